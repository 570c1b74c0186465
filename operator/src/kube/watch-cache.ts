import { type KubeConfig, type KubernetesObject, ListWatch } from "@kubernetes/client-node";
import type { Kind, KubeClient, ListOptions } from "./kube-client.ts";
import { KubeError, messageWithCauses } from "./kube-error.ts";
import { ReportingWatch } from "./reporting-watch.ts";
import type { QueueClock } from "./work-queue.ts";

export interface WatchCacheOptions extends ListOptions {
  readonly config: KubeConfig;
  readonly client: KubeClient;
  readonly clock: QueueClock;
  readonly kind: Kind;
  /** As in URLs, such as `statefulsets`. */
  readonly plural: string;
  /** An object was added, changed or removed. */
  readonly changed: (object: KubernetesObject, isGone: boolean) => void;
  /** Reduces an object to what is kept, at least name, namespace and resourceVersion. */
  readonly outline?: <T extends KubernetesObject>(object: T) => T;
  /** The watch failed and is retried. */
  readonly interrupted: (kind: string, message: string) => void;
}

const RESTART_MIN_MS = 500;
const RESTART_MAX_MS = 30_000;

/**
 * Watches the objects of one kind. Only tells which stores to reconcile: decisions need a read. A watch that ends is
 * renewed, after a new list if it can't continue.
 */
export class WatchCache<T extends KubernetesObject> {
  readonly #options: WatchCacheOptions;
  readonly #watch: ListWatch<T>;
  #restartMs = RESTART_MIN_MS;
  #cancel: () => void = () => {};
  #stopped = false;
  #lastContactMs: number;
  #synced = false;

  constructor(options: WatchCacheOptions) {
    this.#options = options;
    this.#lastContactMs = options.clock.nowMs();
    const { config, kind, namespace, plural, labelSelector } = options;
    const root = kind.apiVersion.includes("/") ? `/apis/${kind.apiVersion}` : `/api/${kind.apiVersion}`;
    const path = namespace === undefined ? `${root}/${plural}` : `${root}/namespaces/${namespace}/${plural}`;
    const { outline = (object) => object } = options;
    const reports = { answered: () => this.#answered(), worked: () => this.#worked(), outline };
    const watch = new ReportingWatch(config, reports);
    this.#watch = new ListWatch<T>(path, watch, () => this.#list(), false, labelSelector);
    for (const verb of ["add", "update"] as const)
      this.#watch.on(verb, (object) => options.changed(object, false));
    this.#watch.on("delete", (object) => options.changed(object, true));
    this.#watch.on("error", (error: unknown) => this.#restart(error));
  }

  /** undefined: all. */
  get namespace(): string | undefined {
    return this.#options.namespace;
  }

  /** The objects were listed at least once. */
  get synced(): boolean {
    return this.#synced;
  }

  /** When the API server last answered, even with an error; on the given clock. */
  get lastContactMs(): number {
    return this.#lastContactMs;
  }

  list(): readonly T[] {
    return this.#watch.list();
  }

  start(): void {
    this.#watch.start().catch((error: unknown) => this.#restart(error));
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#cancel();
    await this.#watch.stop();
  }

  async #list() {
    const { client, kind, outline = (object) => object } = this.#options;
    try {
      const { items, resourceVersion } = await client.list<T>(kind, this.#options);
      this.#answered();
      // Later lists follow failed watches, whose attempts must still get rarer.
      if (!this.#synced) this.#worked();
      this.#synced = true;
      return { ...kind, items: items.map((item) => outline(item)), metadata: { resourceVersion } };
    } catch (error) {
      // A refusal is an answer, too: the namespace may be gone, and with it the right to read it.
      if (error instanceof KubeError && error.status !== undefined) this.#answered();
      throw error;
    }
  }

  #answered(): void {
    this.#lastContactMs = this.#options.clock.nowMs();
  }

  #worked(): void {
    this.#restartMs = RESTART_MIN_MS;
  }

  #restart(error: unknown): void {
    if (this.#stopped) return;
    const { kind, clock, interrupted } = this.#options;
    interrupted(kind.kind, messageWithCauses(error));
    const delayMs = this.#restartMs;
    this.#restartMs = Math.min(RESTART_MAX_MS, delayMs * 2);
    this.#cancel();
    this.#cancel = clock.after(delayMs, () => this.start());
  }
}
