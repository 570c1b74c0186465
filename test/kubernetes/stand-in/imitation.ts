import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as timer } from "node:timers/promises";
import type { ReplicatedStore, ReplicatedStoreSpec } from "@rstore/operator/internal/api/v1alpha1/types";
import { Reconciler } from "@rstore/operator/internal/controller/reconcile";
import { EventRecorder } from "@rstore/operator/internal/kube/event-recorder";
import type { TokenIssuer } from "@rstore/operator/internal/kube/kube-client";
import type {
  KubernetesObject,
  V1Pod,
  V1Secret,
  V1StatefulSet,
} from "@rstore/operator/internal/kube/objects";
import { createLogger } from "@rstore/operator/internal/log";
import { FakeKubeClient } from "../../../operator/testing/fake-kube-client.ts";
import { eventually } from "../../cluster/eventually.ts";
import { scratchDirectory } from "../../cluster/reaper.ts";
import { backupsIn } from "./command-line.ts";
import { ReplicaPod } from "./replica-pod.ts";
import { writeSecrets } from "./secret-volumes.ts";
import { writePodNames } from "./write-pod-names.ts";

const roundMs = 100;
const namespace = "shop";
const store = "demo";
const slots = [0, 1, 2];
/** 127.x.y: other runs on this machine use other networks. */
const network = `127.${192 + Math.floor(Math.random() * 60)}.${Math.floor(Math.random() * 256)}`;

class Objects extends FakeKubeClient {
  /** Called after an operator has written a Secret, before it gets the answer. */
  secretWritten: () => void = () => {};
  readonly #issuer: TokenIssuer;

  constructor(issuer: TokenIssuer) {
    super();
    this.#issuer = issuer;
  }

  override async tokenIssuer(): Promise<TokenIssuer> {
    return this.#issuer;
  }

  override async apply<T extends KubernetesObject>(object: T): Promise<T> {
    const written = await super.apply(object);
    if (object.kind === "Secret") this.secretWritten();
    return written;
  }

  override async applyNew<T extends KubernetesObject>(object: T): Promise<T> {
    const written = await super.applyNew(object);
    if (object.kind === "Secret") this.secretWritten();
    return written;
  }

  override async evict(pod: { readonly namespace: string; readonly name: string }): Promise<void> {
    this.objects.delete(`Pod ${namespace}/${pod.name}`);
  }
}

/**
 * An operator and real replicas without an API server: its objects are in memory, and a loop does the work of kubelets and
 * of the StatefulSet controller for one store of three.
 */
export class Imitation {
  readonly folder = scratchDirectory("imitation");
  /** For the resolver in pod-names.ts. */
  readonly names = join(this.folder, "names.json");
  readonly #objects: Objects;
  readonly #program: string;
  readonly #pods = new Map<number, ReplicaPod>();
  readonly #addresses = new Map<string, string>();
  #operator: Reconciler | undefined;
  #started = 0;
  #stopped = false;
  #loops: readonly Promise<void>[] = [];

  /** @param program the replica as one JavaScript file */
  constructor(program: string, issuer: TokenIssuer) {
    this.#program = program;
    this.#objects = new Objects(issuer);
    writePodNames(this.names, this.#addresses);
  }

  /** Waits until the store is as the spec asks. */
  async start(spec: ReplicatedStoreSpec): Promise<void> {
    for (const slot of slots) {
      await this.#create("Node", `n${slot}`, { status: { conditions: [{ type: "Ready", status: "True" }] } });
      await this.#create("PersistentVolume", `pv-${slot}`, {});
    }
    const metadata = { name: store, namespace, uid: "u-1" };
    await this.#create("ReplicatedStore", store, { metadata, spec });
    this.#startOperator();
    this.#loops = [
      this.#repeat(() => this.#keepPods()),
      // Like the work queue, it tries again after an error.
      this.#repeat(async () => this.#operator?.reconcile(namespace, store).catch(() => {})),
    ];
    await this.#settled();
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await Promise.allSettled(this.#loops);
    for (const pod of this.#pods.values()) pod.end("SIGKILL");
  }

  /**
   * Waits until all members have gone over to a new authority. The operator is killed after each Secret that it writes, and
   * another one begins. Returns how many were killed.
   * @param replace begins the change; by default the Secret with the authority is deleted
   */
  async replaceAuthority(
    replace = (): void => void this.#objects.objects.delete(`Secret ${namespace}/${store}-authority`),
  ): Promise<number> {
    let killed = 0;
    this.#objects.secretWritten = () => {
      killed += 1;
      this.#startOperator();
      throw new Error("the operator was killed");
    };
    const textOf = (name: string, key: string): string => {
      const { data } = this.#read<V1Secret>("Secret", `${store}-${name}`) ?? {};
      return Buffer.from(data?.[key] ?? "", "base64").toString();
    };
    const former = textOf("member-tls", "ca.crt");
    replace();
    const isDone = (): boolean => {
      const trusted = textOf("member-tls", "ca.crt");
      return trusted !== former && textOf("authority", "tls.crt").startsWith(trusted);
    };
    await eventually("members trust only the new authority", isDone, { timeoutMs: 300_000 });
    await this.#settled();
    return killed;
  }

  /** Writes a Secret in place of cert-manager. */
  giveSecret(name: string, files: Readonly<Record<string, string>>): void {
    const data = Object.fromEntries(Object.entries(files).map(([file, text]) => [file, btoa(text)]));
    const secret: V1Secret = { apiVersion: "v1", kind: "Secret", metadata: { name, namespace }, data };
    this.#objects.objects.set(`Secret ${namespace}/${name}`, secret);
  }

  async #settled(): Promise<void> {
    const wanted = { Available: "True", Progressing: "False", Degraded: "False" };
    const isSettled = (): boolean => {
      const { status, metadata } = this.#resource;
      const conditions = status?.conditions ?? [];
      const others = conditions.filter(({ type, status }) => wanted[type] !== status);
      if (others.length > 0) throw new Error(others.map(({ message }) => message).join("; "));
      return conditions.length > 0 && status?.observedGeneration === metadata.generation;
    };
    // A step without an effect is repeated after two minutes.
    await eventually("the store is settled", isSettled, { timeoutMs: 300_000, intervalMs: roundMs });
  }

  /** URLs of the members for clients. */
  get urls(): string[] {
    return slots.map((slot) => `https://${store}-${slot}.${store}-peers.${namespace}.svc:4001`);
  }

  /** The certificate of the authority, as pods of clients mount it. */
  get authority(): string {
    const found = this.#read<KubernetesObject & { data: Record<string, string> }>(
      "ConfigMap",
      `rstore-ca.${store}.${namespace}`,
    );
    return found?.data["ca.crt"] ?? "";
  }

  /** The private keys of all Secrets: as the API server has them, and a line of the PEM format. */
  get privateKeys(): readonly string[] {
    const secrets = [...this.#objects.objects.values()].filter(({ kind }) => kind === "Secret") as V1Secret[];
    return secrets.flatMap(({ data }) => {
      const key = data!["tls.key"]!;
      return [key, Buffer.from(key, "base64").toString().split("\n")[1]!];
    });
  }

  /** What people see without a right to Secrets, by its place: logs and all other objects, with their status and Events. */
  get visible(): ReadonlyMap<string, string> {
    const logs = readdirSync(this.folder).filter((name) => name.endsWith(".log"));
    return new Map([
      ...logs.map((name): [string, string] => [name, readFileSync(join(this.folder, name), "utf8")]),
      ...[...this.#objects.objects]
        .filter(([, { kind }]) => kind !== "Secret")
        .map(([name, object]): [string, string] => [name, JSON.stringify(object)]),
    ]);
  }

  get #resource(): ReplicatedStore {
    return this.#read("ReplicatedStore", store) as unknown as ReplicatedStore;
  }

  /** The operator before it may not act any more. */
  #startOperator(): void {
    const clock = { nowMs: () => Date.now(), after: () => () => {} };
    const client = this.#objects;
    const operator: Reconciler = new Reconciler({
      client,
      events: new EventRecorder({ client, clock, controller: "", instance: "", failed: () => {} }),
      log: createLogger("debug", join(this.folder, "operator.log")),
      images: { repository: "rstore", defaultVersion: "1.0.0" },
      operator: { namespace: "system", podLabels: {} },
      nowMs: () => Date.now(),
      mayAct: () => !this.#stopped && this.#operator === operator,
      stepTaken: () => {},
      observed: () => {},
      gone: () => {},
    });
    this.#operator = operator;
  }

  async #repeat(act: () => Promise<unknown>): Promise<void> {
    while (!this.#stopped) {
      await act();
      await timer(roundMs);
    }
  }

  async #keepPods(): Promise<void> {
    const set = this.#read<V1StatefulSet>("StatefulSet", store);
    for (const slot of slots.slice(0, set?.spec?.replicas ?? 0)) {
      const pod = this.#read<V1Pod>("Pod", `${store}-${slot}`);
      const running = this.#pods.get(slot);
      if (running !== undefined && running.uid !== pod?.metadata?.uid) {
        if (running.end("SIGTERM")) this.#pods.delete(slot);
      } else if (pod === undefined) await this.#createPod(set!, slot);
      else await this.#keepPod(pod, slot);
    }
  }

  async #createPod({ metadata, spec }: V1StatefulSet, slot: number): Promise<void> {
    const { template } = spec!;
    const name = `${store}-${slot}`;
    const owner = {
      apiVersion: "apps/v1",
      kind: "StatefulSet",
      name: store,
      uid: metadata!.uid!,
      controller: true,
    };
    await this.#create("Pod", name, {
      metadata: { ...template.metadata, name, namespace, ownerReferences: [owner] },
      spec: { ...template.spec, nodeName: `n${slot}` },
    });
    const claim = `data-${name}`;
    if (this.#read("PersistentVolumeClaim", claim) !== undefined) return;
    await this.#create("PersistentVolumeClaim", claim, {
      metadata: { name: claim, namespace, labels: spec!.selector.matchLabels! },
      spec: { volumeName: `pv-${slot}` },
      status: { phase: "Bound" },
    });
  }

  async #keepPod(pod: V1Pod, slot: number): Promise<void> {
    const running = this.#pods.get(slot);
    if (running !== undefined) await this.#writeSecrets(pod);
    const replica = running ?? (await this.#run(pod, slot));
    replica?.keep(pod, performance.now());
    const status = await replica?.status();
    const name = `${store}-${slot}`;
    const now = this.#read<V1Pod>("Pod", name);
    const isSame = JSON.stringify(now?.status) === JSON.stringify(status);
    if (isSame || now?.metadata?.uid !== pod.metadata?.uid) return;
    await this.#objects.mergePatch({ apiVersion: "v1", kind: "Pod", namespace, name }, { status });
  }

  /** undefined: a Secret does not exist yet. */
  async #run(pod: V1Pod, slot: number): Promise<ReplicaPod | undefined> {
    const secrets = await this.#writeSecrets(pod);
    if (secrets === undefined) return undefined;
    this.#started += 1;
    const replica = new ReplicaPod({
      pod,
      ip: `${network}.${this.#started}`,
      dataFolder: join(this.folder, `volume-${slot}`),
      program: this.#program,
      cacheFolder: join(this.folder, "compiled"),
      names: this.names,
      logFile: join(this.folder, `${store}-${slot}.log`),
      backups: backupsIn(this.folder),
      secrets,
    });
    this.#pods.set(slot, replica);
    this.#addresses.set(`${store}-${slot}.${store}-peers.${namespace}.svc`, replica.ip);
    writePodNames(this.names, this.#addresses);
    return replica;
  }

  #writeSecrets(pod: V1Pod): Promise<ReadonlyMap<string, string> | undefined> {
    const read = async (_kind: string, { name }: { readonly name: string }) => this.#read("Secret", name);
    return writeSecrets({ read } as never, pod, join(this.folder, "secrets"));
  }

  #read<T extends KubernetesObject>(kind: string, name: string): T | undefined {
    return this.#objects.objects.get(`${kind} ${namespace}/${name}`) as T | undefined;
  }

  async #create(kind: string, name: string, fields: object): Promise<void> {
    await this.#objects.create({ apiVersion: "v1", kind, metadata: { name }, ...fields } as KubernetesObject);
  }
}
