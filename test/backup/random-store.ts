import type { SeededRandom } from "@rstore/proto/testing/seeded-random";
import type { AccessChange } from "@rstore/replica/internal/apply/access-change";
import { REPLICA } from "@rstore/replica/internal/apply/access-state";
import { Applier } from "@rstore/replica/internal/apply/applier";
import { CLUSTER_VERSION_SUPPORTED } from "@rstore/replica/internal/apply/cluster-version";
import { encodeCommandBatch } from "@rstore/replica/internal/apply/command";
import { encodeMemberRecords } from "@rstore/replica/internal/apply/member-records";
import type { DeleteOperation, PutOperation, WriteOperation } from "@rstore/replica/internal/apply/operation";
import { MemoryBackend } from "@rstore/replica/internal/mvcc/testing/memory-backend";
import { decodeConfiguration, encodeConfiguration } from "@rstore/replica/internal/raft/confchange/codec";
import type { Entry } from "@rstore/replica/internal/raft/types";
import { DiskRefusals } from "@rstore/replica/internal/runtime/disk-refusals";
import type { Lifecycle } from "@rstore/replica/internal/runtime/lifecycle";
import { limits } from "@rstore/replica/internal/runtime/limits";
import { loadConfig } from "@rstore/replica/internal/runtime/load-config";
import { healthyDisk } from "@rstore/replica/internal/runtime/lone-member-harness";
import { Replica } from "@rstore/replica/internal/runtime/replica";
import type { HistoryCursor, ReplicaStatus } from "@rstore/replica/internal/runtime/replica-api";
import { noMetrics } from "@rstore/replica/internal/runtime/runtime-metrics";
import { StateMachine } from "@rstore/replica/internal/runtime/state-machine";
import type { DurableStore } from "@rstore/replica/internal/storage/types";
import { type Contents, contentsOf } from "./store-contents.ts";

const KEYS = 14;
const LEASES = 5;
const NAMES = ["root", "alice", "bob"];

/** Small, so that every job of a few keys takes several steps. */
const smallLimits = { ...limits, backupStepMaxKeys: 3, deleteStepMaxKeys: 2 };

/**
 * A replica without log, peers and disk. All that happens in it depends on the seed. Most stores also change while their
 * history is read.
 */
export class RandomStore extends Replica {
  readonly clusterId: bigint;
  /** The time of the leader. */
  nowMs: number;
  readonly #keepsHistory: boolean;
  readonly #changesWhileRead: boolean;
  /** When each revision was proposed. */
  readonly proposedMs = new Map<number, number>();
  readonly #random: SeededRandom;
  /** The state before the first entry of the log. */
  readonly #base: MemoryBackend;
  readonly #log: Entry[] = [];
  readonly #machine: StateMachine;
  /** Set while an entry needs further steps. */
  #unfinished: Entry | undefined;

  constructor(
    random: SeededRandom,
    { clusterId, nowMs, base }: { clusterId: bigint; nowMs: number; base?: MemoryBackend },
  ) {
    const backend = base?.fork() ?? new MemoryBackend();
    const machine = new StateMachine({
      store: Object.assign(backend, {
        commit: async (writes: Parameters<MemoryBackend["write"]>[0]) => backend.write(writes),
      }) as unknown as DurableStore,
      clock: { nowMs: () => 0 } as never,
      flushBytes: 0,
      flushRoomBytes: () => Number.POSITIVE_INFINITY,
      flushIntervalMs: 0,
      diskDeadlineMs: 30_000,
      isCaughtUp: () => true,
      slowFlushMs: Number.POSITIVE_INFINITY,
      clusterId,
      logLastIndex: 0n,
      failed: (error) => {
        throw error;
      },
      flushed: () => {},
      metrics: noMetrics,
      limits: smallLimits,
    });
    const member = {
      machine,
      leader: 1n,
      node: { term: 1n },
      record: () => undefined,
      time: { estimateMs: () => machine.applier.state.timeMs },
      read: async <T>(_options: unknown, now: () => T): Promise<T> => now(),
    };
    const identity = { memberId: 1n, clusterId };
    const lifecycle = {
      member,
      expectMember: () => member,
      identity: () => identity,
      directory: { identity },
    };
    const clock = { nowMs: () => 0 } as never;
    super({
      lifecycle: lifecycle as unknown as Lifecycle,
      config: loadConfig({}, {}),
      version: "test",
      clock,
      disk: healthyDisk,
      limits: smallLimits,
      diskRefusals: new DiskRefusals(clock, smallLimits),
    });
    this.#random = random;
    this.#machine = machine;
    this.#base = base ?? new MemoryBackend();
    this.clusterId = clusterId;
    this.nowMs = nowMs;
    this.#keepsHistory = random.chance(0.3);
    this.#changesWhileRead = random.chance(0.7);
    if (base === undefined) this.#found();
  }

  #found(): void {
    const record = { id: 1n, name: "a", peerUrl: "http://a:1", clientUrl: "http://a:2", joinedIndex: 1n };
    const context = encodeMemberRecords([record], CLUSTER_VERSION_SUPPORTED);
    const configuration = { voters: [1n], outgoing: [], learners: [], learnersNext: [], context };
    this.#apply("configuration", encodeConfiguration(configuration));
    if (this.#random.chance(0.5)) return;
    const change = { action: "add-user", user: "root", password: "of root" } as const;
    this.#apply("normal", this.#encode([{ type: "access", change }]));
  }

  override status(): ReplicaStatus {
    return { clusterVersion: CLUSTER_VERSION_SUPPORTED } as ReplicaStatus;
  }

  override openHistory(after: bigint): HistoryCursor {
    const cursor = super.openHistory(after);
    return {
      revision: cursor.revision,
      step: (visit) => {
        if (this.#changesWhileRead) this.change(this.#random.below(6));
        return cursor.step(visit);
      },
      fingerprints: (revision) => cursor.fingerprints(revision),
      close: () => cursor.close(),
    };
  }

  get revision(): number {
    return Number(this.#machine.store.revision);
  }

  /** The state of this store at a revision, according to its log. Nothing was ever removed from it. */
  at(revision: number): Contents {
    const { clusterId } = this;
    const applier = new Applier({ backend: this.#base.fork(), clusterId, decodeConfiguration });
    for (const entry of this.#log) {
      if (applier.store.revision >= revision) break;
      applier.apply([entry]);
    }
    return contentsOf(applier.store, BigInt(revision));
  }

  change(steps: number): void {
    for (let left = steps; left > 0; left--) {
      if (this.#unfinished !== undefined) this.#step(this.#unfinished);
      else if (!this.#keepsHistory && this.#random.chance(0.08)) this.#compact();
      else {
        this.nowMs += this.#random.chance(0.03) ? this.#random.below(300_000) : this.#random.below(3000);
        const operations = Array.from({ length: 1 + this.#random.below(2) }, () => this.#draw());
        this.#apply("normal", this.#encode(operations));
      }
      if (this.#random.chance(0.3)) this.#machine.tick(0);
    }
  }

  /** Puts a key at the present time. */
  putNow(key: string, value: string): void {
    while (this.#unfinished !== undefined) this.#step(this.#unfinished);
    const put = { ...this.#put(), key: Buffer.from(key), value: Buffer.from(value), lease: 0n };
    this.#apply("normal", this.#encode([put]));
  }

  #encode(operations: readonly WriteOperation[]): Uint8Array {
    const callers = operations.map((operation) => ({ ...operation, caller: REPLICA }));
    return encodeCommandBatch({ originTimeMs: this.nowMs, clusterTimeMs: this.nowMs, operations: callers });
  }

  /** The log gets an empty entry in place of the compaction. `at` replays the log, and needs the whole history. */
  #compact(): void {
    const revision = BigInt(Math.max(1, this.revision - this.#random.below(40)));
    this.#apply("normal", this.#encode([{ type: "compact", revision }]));
    this.#log.push({ ...this.#log.pop()!, data: new Uint8Array(0) });
  }

  #apply(type: Entry["type"], data: Uint8Array): void {
    const entry = { index: this.#machine.appliedIndex + 1n, term: 1n, type, data };
    this.#log.push(entry);
    this.#step(entry);
  }

  #step(entry: Entry): void {
    const before = this.revision;
    this.#unfinished = this.#machine.apply(entry) === undefined ? entry : undefined;
    for (let revision = before + 1; revision <= this.revision; revision++) {
      this.proposedMs.set(revision, this.nowMs);
    }
  }

  #draw(): WriteOperation {
    const random = this.#random;
    const kind = random.below(20);
    const lease = BigInt(1 + random.below(LEASES));
    if (kind < 8) return this.#put();
    if (kind < 11) return this.#delete();
    if (kind < 13) {
      const success = Array.from({ length: random.below(5) }, () =>
        random.chance(0.7) ? this.#put() : this.#delete(),
      );
      return { type: "txn", compares: [], success, failure: [] };
    }
    if (kind < 15) return { type: "lease-grant", lease, ttlMs: 1000 * (1 + random.below(100)) };
    if (kind === 15) return { type: "lease-revoke", lease };
    if (kind === 16) return { type: "lease-renew", lease };
    if (kind === 17) return { type: "expire", kind: "lease", id: lease };
    return { type: "access", change: this.#accessChange() };
  }

  #key(): Buffer {
    return Buffer.from(`k${String(this.#random.below(KEYS)).padStart(2, "0")}`);
  }

  #put(): PutOperation {
    const random = this.#random;
    return {
      type: "put",
      key: this.#key(),
      value: Buffer.alloc(random.chance(0.05) ? random.below(100_000) : random.below(50), `${this.revision}`),
      lease: random.chance(0.3) ? BigInt(1 + random.below(LEASES)) : 0n,
      previous: false,
      expectedModRevision: undefined,
    };
  }

  #delete(): DeleteOperation {
    const end = this.#random.chance(0.4) ? this.#key() : undefined;
    return { type: "delete", start: this.#key(), end, previous: false, expectedModRevision: undefined };
  }

  #accessChange(): AccessChange {
    const pick = (): string => NAMES[this.#random.below(NAMES.length)]!;
    const [user, role] = [pick(), pick()];
    const changes: readonly AccessChange[] = [
      { action: "add-user", user, password: `of ${user}` },
      { action: "delete-user", user },
      { action: "add-role", role },
      { action: "delete-role", role },
      { action: "grant-role", user, role },
      { action: "grant-role", user: "root", role: "root" },
      { action: "grant-keys", role, permission: { right: "write", start: this.#key(), end: undefined } },
      { action: "enable", tokenKey: Buffer.alloc(32, 1) },
      { action: "disable" },
      { action: "set-issuer", issuer: user, audience: role, keys: "{}" },
    ];
    return changes[this.#random.below(changes.length)]!;
  }
}
