import type { TimedKind } from "@rstore/replica/internal/apply/operation";
import type { SimCluster, Slot } from "../cluster/types.ts";
import type { LifeListener } from "./reference-model.ts";

/** Clocks differ by up to a fifth, and times are rounded to milliseconds. */
const FASTEST = 1.21;
const SLOWEST = 0.79;
const ROUNDED_MS = 2;
const LOOK_MS = 20;
/** The time to commit the entry that ends a lease, beyond an election timeout. */
const COMMIT_MAX_MS = 1000;

interface Life {
  readonly ttlMs: number;
  /** The start time of the last renewal that was answered. */
  takenUs: number;
  /** The cluster's available time at the last renewal in the log. */
  countedMs: number;
  allowedMs: number;
  endedUs: number | undefined;
  isExpired: boolean;
}

export interface LifeBoundsParts {
  readonly cluster: SimCluster;
  /** The maximum of the cluster's time that a leader has not written to the log yet. */
  readonly clusterTimeSavedMs: number;
}

/**
 * Checks both limits of ADR 17 for the life of leases and sessions. The minimum is the TTL after the start of the last
 * answered renewal. The maximum is the TTL after the last renewal in the log, plus the time in which no leader could
 * commit, plus for each new leader an election timeout and the time that the previous leader had not written.
 */
export class LifeBounds implements LifeListener {
  readonly #parts: LifeBoundsParts;
  readonly #lives = new Map<string, Life>();
  readonly #running = new Set<string>();
  /** The time in which entries could be committed, and the possible cost of elections so far. */
  #countedMs = 0;
  #allowedMs = 0;
  #leader: { readonly term: bigint; readonly appliedIndex: bigint } | undefined;

  constructor(parts: LifeBoundsParts) {
    this.#parts = parts;
  }

  start(): void {
    const { world } = this.#parts.cluster;
    world.at(LOOK_MS * 1000, () => {
      this.#look();
      this.start();
    });
  }

  renewed(kind: TimedKind, id: bigint, ttlMs: number): void {
    const name = nameOf(kind, id);
    const counted = { countedMs: this.#countedMs, allowedMs: this.#allowedMs };
    const life = this.#running.has(name) ? this.#lives.get(name) : undefined;
    if (life !== undefined) Object.assign(life, counted);
    else this.#lives.set(name, { ttlMs, ...counted, takenUs: 0, endedUs: undefined, isExpired: false });
    this.#running.add(name);
  }

  ended(kind: TimedKind, id: bigint, isExpired: boolean): void {
    const name = nameOf(kind, id);
    const life = this.#lives.get(name)!;
    this.#running.delete(name);
    life.endedUs = this.#parts.cluster.world.nowUs;
    life.isExpired = isExpired;
    if (isExpired) this.#parts.cluster.world.coverage.count(`${kind}s.expired`);
    this.#checkEarly(name, life);
  }

  /** Called when a grant, a renewal, or a write of a session was answered that began at this time. */
  answered(kind: TimedKind, id: bigint, beganUs: number): void {
    const name = nameOf(kind, id);
    const life = this.#lives.get(name);
    const { world } = this.#parts.cluster;
    if (life === undefined) {
      world.fail("renewal-in-log", `${name} was renewed, and the log has no such ${kind}`);
      return;
    }
    life.takenUs = Math.max(life.takenUs, beganUs);
    this.#checkEarly(name, life);
  }

  #checkEarly(name: string, { ttlMs, takenUs, endedUs, isExpired }: Life): void {
    if (endedUs === undefined || takenUs === 0) return;
    const livedMs = (endedUs - takenUs) / 1000;
    const leastMs = isExpired ? ttlMs / FASTEST - ROUNDED_MS : 0;
    if (livedMs >= leastMs) return;
    const { world } = this.#parts.cluster;
    const what = livedMs < 0 ? "had ended before" : `ended ${livedMs.toFixed(1)} ms after`;
    world.fail("lives-its-ttl", `${name} of ${ttlMs} ms ${what} a renewal began that was answered`);
  }

  /** Checks the maximum while the leases still exist. */
  #look(): void {
    const { cluster, clusterTimeSavedMs } = this.#parts;
    const { electionTimeoutMs } = cluster.shape;
    const leader = leaderOf(cluster)?.member;
    const before = this.#leader;
    if (leader === undefined) return;
    const { term, log } = leader.node;
    const { appliedIndex } = leader.machine;
    this.#leader = { term, appliedIndex };
    // The followers may have committed the whole log while the leader's own disk keeps it from proposing more.
    const isIdle = appliedIndex === log.lastIndex && !leader.loop.waitsForDisk;
    if (term !== before?.term) this.#allowedMs += (electionTimeoutMs + clusterTimeSavedMs) / SLOWEST;
    else if (isIdle || appliedIndex !== before.appliedIndex) this.#countedMs += LOOK_MS;
    for (const name of this.#running) this.#checkLate(name, this.#lives.get(name)!);
  }

  #checkLate(name: string, { ttlMs, countedMs, allowedMs }: Life): void {
    const { world, shape } = this.#parts.cluster;
    const livedMs = this.#countedMs - countedMs;
    const mostMs =
      ttlMs / SLOWEST + this.#allowedMs - allowedMs + shape.electionTimeoutMs + COMMIT_MAX_MS + LOOK_MS;
    if (livedMs <= mostMs) return;
    const beyond = `${livedMs} ms after its last renewal, without the time in which nothing was committed`;
    world.fail("ends-in-time", `${name} of ${ttlMs} ms lives on ${beyond}; ${mostMs.toFixed(0)} ms is most`);
  }
}

/** The leader of the newest term. A suspended process is not a leader. */
function leaderOf(cluster: SimCluster): Slot | undefined {
  const leaders = cluster.leaders().sort((a, b) => Number(b.member!.node.term - a.member!.node.term));
  return leaders[0]?.life?.isPaused === true ? undefined : leaders[0];
}

function nameOf(kind: TimedKind, id: bigint): string {
  return `${kind} ${id}`;
}
