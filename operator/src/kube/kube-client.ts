import {
  type Configuration,
  CoreV1Api,
  CustomObjectsApi,
  createConfiguration,
  type KubeConfig,
  type KubernetesObject,
  KubernetesObjectApi,
  OpenidApi,
  PatchStrategy,
  type RequestContext,
  ServerConfiguration,
  type V1DeleteOptions,
  WellKnownApi,
} from "@kubernetes/client-node";
import { isKubeError, kubeErrorFrom } from "./kube-error.ts";

export interface ObjectRef {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace?: string;
  readonly name: string;
}

export interface DeletePreconditions {
  readonly uid: string;
  readonly resourceVersion?: string;
}

export interface DeleteManner {
  /** For pods; absent: the pod's own grace period. */
  readonly graceSeconds?: number;
  /** Keeps dependent objects, without an owner. */
  readonly orphans?: boolean;
}

export interface StatusManner {
  /** Rejects with unknown-field if the object has a field, also in its spec, that the definition lacks. */
  readonly isStrict?: boolean;
  /** Checks the request, and changes nothing. */
  readonly isDryRun?: boolean;
}

export interface ListOptions {
  /** Absent: all namespaces, or a kind without namespaces. */
  readonly namespace?: string;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
}

/**
 * The operator's calls to the API server. Reads are not cached. Every call has a deadline, and rejects with a
 * KubeError. Nothing is retried.
 */
export interface KubeClient {
  read<T extends KubernetesObject>(ref: ObjectRef): Promise<T | undefined>;
  list<T extends KubernetesObject>(kind: Kind, options: ListOptions): Promise<ObjectList<T>>;
  create<T extends KubernetesObject>(object: T): Promise<T>;
  /** Server-side apply. Takes over fields of other managers and creates a missing object. */
  apply<T extends KubernetesObject>(object: T): Promise<T>;
  /** Like `apply`, for an object that must not exist yet. Rejects with a conflict if it does. */
  applyNew<T extends KubernetesObject>(object: T): Promise<T>;
  /** Rejects with a conflict if the object changed since it was read. */
  replace<T extends KubernetesObject>(object: T): Promise<T>;
  /** Like `replace`, for the status only. */
  replaceStatus<T extends CustomObject>(object: T, how?: StatusManner): Promise<T>;
  /** A JSON merge patch. Rejects with a conflict if it has another metadata.uid or resourceVersion than the object. */
  mergePatch<T extends KubernetesObject>(ref: ObjectRef, patch: object): Promise<T>;
  /** Returns false if the object does not exist. Rejects with a conflict if a precondition does not hold. */
  delete(ref: ObjectRef, preconditions: DeletePreconditions, how?: DeleteManner): Promise<boolean>;
  /** Evicts a pod if its disruption budget allows it; otherwise rejects with too-many-requests. */
  evict(pod: { readonly namespace: string; readonly name: string }, uid: string): Promise<void>;
  /** What verifies the tokens of service accounts. */
  tokenIssuer(): Promise<TokenIssuer>;
}

export interface TokenIssuer {
  /** The `iss` of the tokens. */
  readonly issuer: string;
  /** The public keys, a JSON Web Key Set. */
  readonly keys: string;
}

export interface Kind {
  readonly apiVersion: string;
  readonly kind: string;
}

export interface ObjectList<T> {
  readonly items: readonly T[];
  /** Where a watch continues. */
  readonly resourceVersion: string;
}

export interface CustomObject extends KubernetesObject {
  readonly apiVersion: string;
  readonly kind: string;
}

export interface KubeClientOptions {
  /** The manager of the applied fields. */
  readonly fieldManager: string;
  /** Plural names of custom kinds, for the path of their status. */
  readonly plurals: Readonly<Record<string, string>>;
  /** Replaces the timeouts of both reads and writes. */
  readonly callTimeoutMs?: number;
}

const READ_TIMEOUT_MS = 10_000;

/**
 * By default the API server waits 10 s for an admission webhook, and may then go on without it. This leaves time for a
 * mutating and a validating one. It must stay below 30 s, or a write could outlive its latch (ADR 8).
 */
const WRITE_TIMEOUT_MS = 25_000;

export function createKubeClient(config: KubeConfig, options: KubeClientOptions): KubeClient {
  return new ApiServerClient(config, options);
}

class ApiServerClient implements KubeClient {
  readonly #objects: KubernetesObjectApi;
  readonly #custom: CustomObjectsApi;
  readonly #core: CoreV1Api;
  readonly #discovery: WellKnownApi;
  readonly #keys: OpenidApi;
  readonly #options: KubeClientOptions;

  constructor(config: KubeConfig, options: KubeClientOptions) {
    const bounded = configurationOf(config, options.callTimeoutMs);
    this.#objects = new KubernetesObjectApi(bounded);
    this.#custom = new CustomObjectsApi(bounded);
    this.#core = new CoreV1Api(bounded);
    this.#discovery = new WellKnownApi(bounded);
    this.#keys = new OpenidApi(bounded);
    this.#options = options;
  }

  async read<T extends KubernetesObject>(ref: ObjectRef): Promise<T | undefined> {
    try {
      return await called(`read ${describe(ref)}`, this.#objects.read<T>(headerOf(ref) as never));
    } catch (error) {
      if (isKubeError(error, "not-found")) return undefined;
      throw error;
    }
  }

  async list<T extends KubernetesObject>(kind: Kind, options: ListOptions): Promise<ObjectList<T>> {
    const items: T[] = [];
    let resourceVersion = "";
    let next: string | undefined;
    do {
      const page = await called(
        `list ${kind.kind}`,
        this.#objects.list<T>(
          kind.apiVersion,
          kind.kind,
          options.namespace,
          undefined,
          undefined,
          undefined,
          options.fieldSelector,
          options.labelSelector,
          LIST_PAGE_OBJECTS,
          next,
        ),
      );
      // The API server omits apiVersion and kind of items.
      items.push(...page.items.map((item) => ({ ...item, ...kind })));
      resourceVersion ||= page.metadata?.resourceVersion ?? "";
      next = page.metadata?._continue || undefined;
    } while (next !== undefined);
    return { items, resourceVersion };
  }

  create<T extends KubernetesObject>(object: T): Promise<T> {
    const { fieldManager } = this.#options;
    return called(
      `create ${describeObject(object)}`,
      this.#objects.create(object, undefined, undefined, fieldManager),
    );
  }

  apply<T extends KubernetesObject>(object: T): Promise<T> {
    const { fieldManager } = this.#options;
    return called(
      `apply ${describeObject(object)}`,
      this.#objects.patch(object, undefined, undefined, fieldManager, true, PatchStrategy.ServerSideApply),
    );
  }

  applyNew<T extends KubernetesObject>(object: T): Promise<T> {
    const metadata = { ...object.metadata, resourceVersion: NO_VERSION };
    return this.apply({ ...object, metadata });
  }

  replace<T extends KubernetesObject>(object: T): Promise<T> {
    const { fieldManager } = this.#options;
    return called(
      `replace ${describeObject(object)}`,
      this.#objects.replace(object, undefined, undefined, fieldManager),
    );
  }

  replaceStatus<T extends CustomObject>(
    object: T,
    { isStrict = false, isDryRun = false }: StatusManner = {},
  ): Promise<T> {
    const [group = "", version = ""] = object.apiVersion.split("/");
    const plural = this.#options.plurals[object.kind];
    if (plural === undefined) throw new Error(`no plural is known of ${object.kind}`);
    return called(
      `update the status of ${describeObject(object)}`,
      this.#custom.replaceNamespacedCustomObjectStatus({
        group,
        version,
        plural,
        namespace: object.metadata?.namespace ?? "",
        name: object.metadata?.name ?? "",
        fieldManager: this.#options.fieldManager,
        ...(isStrict && { fieldValidation: "Strict" }),
        ...(isDryRun && { dryRun: "All" }),
        body: object,
      }) as Promise<T>,
    );
  }

  mergePatch<T extends KubernetesObject>(ref: ObjectRef, patch: object): Promise<T> {
    const { metadata, ...fields } = patch as { metadata?: object };
    const header = headerOf(ref);
    const body = { ...header, ...fields, metadata: { ...metadata, ...header.metadata } };
    return called(
      `patch ${describe(ref)}`,
      this.#objects.patch(
        body as unknown as T,
        undefined,
        undefined,
        this.#options.fieldManager,
        undefined,
        PatchStrategy.MergePatch,
      ),
    );
  }

  async delete(
    ref: ObjectRef,
    preconditions: DeletePreconditions,
    { graceSeconds, orphans = false }: DeleteManner = {},
  ): Promise<boolean> {
    const body: V1DeleteOptions = {
      preconditions: { ...preconditions },
      propagationPolicy: orphans ? "Orphan" : "Background",
      ...(graceSeconds === undefined ? {} : { gracePeriodSeconds: graceSeconds }),
    };
    try {
      await called(
        `delete ${describe(ref)}`,
        this.#objects.delete(headerOf(ref), undefined, undefined, undefined, undefined, undefined, body),
      );
      return true;
    } catch (error) {
      if (isKubeError(error, "not-found")) return false;
      throw error;
    }
  }

  async evict({ namespace, name }: { namespace: string; name: string }, uid: string): Promise<void> {
    await called(
      `evict pod ${namespace}/${name}`,
      this.#core.createNamespacedPodEviction({
        namespace,
        name,
        body: {
          apiVersion: "policy/v1",
          kind: "Eviction",
          metadata: { name, namespace },
          deleteOptions: { preconditions: { uid } },
        },
      }),
    );
  }

  async tokenIssuer(): Promise<TokenIssuer> {
    const [discovery, keys]: unknown[] = await called(
      "read the issuer of service account tokens",
      Promise.all([
        this.#discovery.getServiceAccountIssuerOpenIDConfiguration(),
        this.#keys.getServiceAccountIssuerOpenIDKeyset(),
      ]),
    );
    // The library returns the parsed documents, although its types say that they are text.
    return { issuer: (discovery as { readonly issuer: string }).issuer, keys: JSON.stringify(keys) };
  }
}

const LIST_PAGE_OBJECTS = 500;

/**
 * No object has this version, since versions count from the first entry of the API server's store. So an apply with
 * it changes nothing and can only create. An object made by `create` would have a second owner of its fields, and
 * later applies could not remove them.
 */
const NO_VERSION = "1";

/** The longest time that connections are reused. Certificates are read again afterwards. */
const CONNECTIONS_MS = 10 * 60_000;

/** By default the library waits minutes for an answer and opens a new connection for each request. */
function configurationOf(config: KubeConfig, callTimeoutMs: number | undefined): Configuration {
  const server = config.getCurrentCluster()?.server;
  if (server === undefined) throw new Error("the kubeconfig names no cluster");
  let pool: ReturnType<RequestContext["getDispatcher"]>;
  let pooledMs = Number.NEGATIVE_INFINITY;
  let answers = 0;
  const deadline = (timeoutMs: number): AbortSignal => {
    const controller = new AbortController();
    const answersBefore = answers;
    setTimeout(() => {
      // A load balancer may have dropped the connection without notice. With HTTP/2 all calls would go on using it.
      if (answers === answersBefore) pooledMs = Number.NEGATIVE_INFINITY;
      // Not `AbortSignal.timeout`: the library changes the message of the error, which is read-only there.
      controller.abort(new Error(`no answer of the API server within ${timeoutMs} ms`));
    }, timeoutMs).unref();
    return controller.signal;
  };
  return createConfiguration({
    baseServer: new ServerConfiguration(server, {}),
    authMethods: { default: config },
    promiseMiddleware: [
      {
        async pre(request) {
          const isRead = request.getHttpMethod() === "GET";
          request.setSignal(deadline(callTimeoutMs ?? (isRead ? READ_TIMEOUT_MS : WRITE_TIMEOUT_MS)));
          if (performance.now() - pooledMs > CONNECTIONS_MS) {
            pool = request.getDispatcher();
            pooledMs = performance.now();
          }
          if (pool !== undefined) request.setDispatcher(pool);
          return request;
        },
        async post(response) {
          answers += 1;
          return response;
        },
      },
    ],
  });
}

async function called<T>(what: string, call: Promise<T>): Promise<T> {
  try {
    return await call;
  } catch (error) {
    throw kubeErrorFrom(error, what);
  }
}

function headerOf({ apiVersion, kind, namespace, name }: ObjectRef) {
  return { apiVersion, kind, metadata: { name, ...(namespace === undefined ? {} : { namespace }) } };
}

function describe({ kind, namespace, name }: ObjectRef): string {
  return `${kind} ${namespace === undefined ? "" : `${namespace}/`}${name}`;
}

function describeObject({ kind = "object", metadata }: KubernetesObject): string {
  const namespace = metadata?.namespace;
  return describe({
    apiVersion: "",
    kind,
    name: metadata?.name ?? "?",
    ...(namespace === undefined ? {} : { namespace }),
  });
}
