import { type V1Lease, V1MicroTime } from "@kubernetes/client-node";
import type { KubeClient } from "./kube-client.ts";
import { isKubeError } from "./kube-error.ts";
import type { QueueClock } from "./work-queue.ts";

export interface LeaderElectionOptions {
  readonly client: KubeClient;
  readonly clock: QueueClock;
  readonly namespace: string;
  readonly name: string;
  /** Unique for this process: the pod's name and a random part. */
  readonly identity: string;
  /** How long others wait after the last renewal that they saw. */
  readonly leaseMs: number;
  /**
   * Without a renewal for this long, the process stops leading. Shorter than `leaseMs`, so that two never lead at
   * once.
   */
  readonly renewDeadlineMs: number;
  readonly retryMs: number;
  readonly started: () => void;
  /** Leadership was lost, and the process must not act any more. */
  readonly lost: (why: string) => void;
  readonly log: (message: string) => void;
}

/** How long `stop` waits for a running call, and then for the release of the lease. */
const stopWaitMs = 3000;

const kind = { apiVersion: "coordination.k8s.io/v1", kind: "Lease" };

/**
 * Elects one operator with a Lease, like client-go. Clocks are never compared: each process measures from when it saw
 * the lease change. A write by a former leader is refused, since it names an outdated configuration index (E17).
 */
export class LeaderElection {
  readonly #options: LeaderElectionOptions;
  #leads = false;
  /** Afterwards another process may lead. */
  #leadsUntilMs = 0;
  #seen: { readonly version: string; readonly atMs: number } | undefined;
  /** The lease as this process last wrote it. Renewed without a read, to save one call on a slow API server. */
  #held: V1Lease | undefined;
  #cancel: () => void = () => {};
  #cancelDeadline: () => void = () => {};
  #stopped = false;
  /** A running call got the lease after the election had stopped. */
  #acquiredLate = false;
  #attempt: Promise<void> = Promise.resolve();

  constructor(options: LeaderElectionOptions) {
    if (options.renewDeadlineMs >= options.leaseMs || options.retryMs >= options.renewDeadlineMs) {
      throw new Error("leader election: retry < renew deadline < lease duration must hold");
    }
    this.#options = options;
  }

  /** False as soon as the deadline has passed: a process that was frozen may ask before its timers run. */
  get leads(): boolean {
    return this.#leads && this.#options.clock.nowMs() < this.#leadsUntilMs;
  }

  start(): void {
    this.#attempt = this.#try();
  }

  /** Releases the lease, so that the next leader does not have to wait. Resolves soon even if calls hang. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#cancel();
    await this.#atMost(this.#attempt);
    this.#cancelDeadline();
    if (!this.#leads && !this.#acquiredLate) return;
    this.#leads = false;
    await this.#atMost(this.#release());
  }

  async #release(): Promise<void> {
    try {
      const lease = await this.#read();
      if (lease?.spec?.holderIdentity !== this.#options.identity) return;
      await this.#options.client.replace({
        ...lease,
        spec: { ...lease.spec, holderIdentity: "", leaseDurationSeconds: 1 },
      });
    } catch (error) {
      this.#options.log(`the lease could not be released: ${(error as Error).message}`);
    }
  }

  async #atMost(work: Promise<void>): Promise<void> {
    let cancel = () => {};
    const late = new Promise<void>((resolve) => {
      cancel = this.#options.clock.after(stopWaitMs, resolve);
    });
    await Promise.race([work, late]);
    cancel();
  }

  async #try(): Promise<void> {
    const { clock, retryMs, log } = this.#options;
    // Measured before the request, since the answer may take long.
    const askedMs = clock.nowMs();
    try {
      if (await this.#acquireOrRenew()) this.#renewed(askedMs);
    } catch (error) {
      if (!isKubeError(error, "conflict")) log(`leader election: ${(error as Error).message}`);
    }
    if (this.#stopped) return;
    // For a leader, the pause begins with the request. So a renewal that has timed out is retried at once.
    const pauseMs = this.#leads ? Math.max(0, askedMs + retryMs - clock.nowMs()) : retryMs;
    this.#cancel = clock.after(pauseMs, () => {
      this.#attempt = this.#try();
    });
  }

  #renewed(atMs: number): void {
    if (this.#stopped) {
      this.#acquiredLate = true;
      return;
    }
    const { clock, renewDeadlineMs, started } = this.#options;
    this.#cancelDeadline();
    this.#leadsUntilMs = atMs + renewDeadlineMs;
    this.#cancelDeadline = clock.after(atMs + renewDeadlineMs - clock.nowMs(), () => {
      this.#lose("the lease could not be renewed in time");
    });
    if (this.#leads) return;
    this.#leads = true;
    started();
  }

  #lose(why: string): void {
    this.#leads = false;
    this.#stopped = true;
    this.#cancel();
    this.#cancelDeadline();
    this.#options.lost(why);
  }

  #read(): Promise<V1Lease | undefined> {
    const { client, namespace, name } = this.#options;
    return client.read<V1Lease>({ ...kind, namespace, name });
  }

  /** Returns whether this process holds the lease. */
  async #acquireOrRenew(): Promise<boolean> {
    const { client, namespace, name, identity } = this.#options;
    if (await this.#renewHeld()) return true;
    const lease = await this.#read();
    if (lease === undefined) {
      this.#held = await client.create({ ...kind, metadata: { namespace, name }, spec: this.#spec(0) });
      return true;
    }
    const holder = lease.spec?.holderIdentity ?? "";
    if (holder === identity) {
      this.#held = await client.replace(this.#withRenewal(lease));
      return true;
    }
    if (this.#leads) {
      this.#lose(`${holder || "nobody"} holds the lease`);
      return false;
    }
    if (holder !== "" && !this.#isExpired(lease)) return false;
    await client.replace({ ...lease, ...kind, spec: this.#spec((lease.spec?.leaseTransitions ?? 0) + 1) });
    return true;
  }

  /** Returns false if the lease is not known or another process wrote it. */
  async #renewHeld(): Promise<boolean> {
    if (!this.#leads || this.#held === undefined) return false;
    try {
      this.#held = await this.#options.client.replace(this.#withRenewal(this.#held));
      return true;
    } catch (error) {
      if (!isKubeError(error, "conflict") && !isKubeError(error, "not-found")) throw error;
      this.#held = undefined;
      return false;
    }
  }

  #withRenewal(lease: V1Lease): V1Lease {
    return { ...lease, ...kind, spec: { ...lease.spec, ...this.#renewal() } };
  }

  #isExpired(lease: V1Lease): boolean {
    const { clock, leaseMs } = this.#options;
    const version = lease.metadata?.resourceVersion ?? "";
    if (this.#seen?.version !== version) this.#seen = { version, atMs: clock.nowMs() };
    const heldMs = (lease.spec?.leaseDurationSeconds ?? leaseMs / 1000) * 1000;
    return clock.nowMs() - this.#seen.atMs >= heldMs;
  }

  #spec(transitions: number): NonNullable<V1Lease["spec"]> {
    return {
      holderIdentity: this.#options.identity,
      acquireTime: new V1MicroTime(),
      leaseTransitions: transitions,
      ...this.#renewal(),
    };
  }

  #renewal() {
    const leaseDurationSeconds = Math.ceil(this.#options.leaseMs / 1000);
    return { leaseDurationSeconds, renewTime: new V1MicroTime() };
  }
}
