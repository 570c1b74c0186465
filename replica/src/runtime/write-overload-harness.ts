import { decodeCommandBatch } from "../apply/command.ts";
import type { WriteOperation, WriteResult } from "../apply/operation.ts";
import type { ProposeResult } from "../raft/types.ts";
import { Forwarder } from "./forwarder.ts";
import { encodeOutcomes } from "./forwarding-codec.ts";
import { limits } from "./limits.ts";
import { Proposals } from "./proposals.ts";
import { ManualClock } from "./raft-loop-harness.ts";
import type { ReplicaError, WriteOptions, WriteOutcome } from "./replica-api.ts";
import { expiredError, WriteQueue } from "./write-queue.ts";

export type Role = "leader" | "follower";

export interface LinkSpeed {
  readonly bytesPerMs: number;
  readonly delayMs: number;
}

export interface CallerCounts {
  answered: number;
  failed: number;
  slowestMs: number;
}

const RETRY_MS = 500;
const APPLIED: WriteResult = { type: "put", revision: 2n, previous: undefined };

/** The write paths of a leader and a follower in simulated time. Entries and forwarded writes each pass a link. */
export class SlowCluster {
  readonly #clock = new ManualClock();
  readonly #queues = { leader: new WriteQueue(limits), follower: new WriteQueue(limits) };
  readonly #linkFreeMs = { leader: 0, follower: 0 };
  readonly #speed: LinkSpeed;
  #index = 0n;
  readonly #proposals = new Proposals({
    queue: this.#queues.leader,
    limits,
    wallMs: () => 0,
    nowMs: () => this.#clock.nowMs(),
  });
  readonly #forwarder = new Forwarder({
    queue: this.#queues.follower,
    transport: { forward: (_, data, deadlineMs) => this.#forward(data, deadlineMs) },
    clock: this.#clock,
    limits,
    wakeLoop: () => {},
    isLeaderSilent: () => false,
    awaitRevision: async () => {},
  });

  constructor(speed: LinkSpeed) {
    this.#speed = speed;
    this.#forwarder.leaderIs(1n, 0);
  }

  /** Starts callers that repeat a write. The counts grow during `run`. */
  callers(count: number, role: Role, operation: WriteOperation, timeoutMs = 5000): CallerCounts {
    const counts = { answered: 0, failed: 0, slowestMs: 0 };
    const call = async (): Promise<void> => {
      const startMs = this.#clock.nowMs();
      const [outcome] = await this.#write(role, [operation], {
        deadlineMs: startMs + timeoutMs,
        forward: true,
      });
      const hasFailed = outcome?.type === "failed";
      counts[hasFailed ? "failed" : "answered"] += 1;
      counts.slowestMs = Math.max(counts.slowestMs, this.#clock.nowMs() - startMs);
      this.#clock.after(hasFailed ? RETRY_MS : 0, call);
    };
    for (let at = 0; at < count; at++) this.#clock.after((at * RETRY_MS) / count, call);
    return counts;
  }

  async run(durationMs: number): Promise<void> {
    for (let passedMs = 0; passedMs < durationMs; passedMs += limits.tickMs) {
      await this.#clock.advance(limits.tickMs);
      const nowMs = this.#clock.nowMs();
      this.#proposals.expire(nowMs);
      this.#forwarder.expire(nowMs);
      for (const queue of Object.values(this.#queues)) queue.expire(nowMs, expiredError);
      this.#proposals.proposeWaiting((data) => this.#propose(data));
      this.#forwarder.sendWaiting(nowMs);
    }
  }

  #write(
    role: Role,
    operations: readonly WriteOperation[],
    options: WriteOptions,
  ): Promise<readonly WriteOutcome[]> {
    return this.#queues[role]
      .add(operations, options)
      .catch((error: ReplicaError) => operations.map(() => ({ type: "failed", error })));
  }

  #propose(data: Uint8Array): ProposeResult {
    const entry = { type: "normal", term: 1n, index: ++this.#index, data } as const;
    const results = decodeCommandBatch(data).operations.map(() => APPLIED);
    void this.#transmit("leader", data).then(() => this.#proposals.applied(entry, results));
    return { ok: true, term: entry.term, index: entry.index };
  }

  async #forward(data: Uint8Array, deadlineMs: number): Promise<Uint8Array> {
    await this.#transmit("follower", data);
    return encodeOutcomes(
      await this.#write("leader", decodeCommandBatch(data).operations, { deadlineMs, forward: false }),
    );
  }

  #transmit(from: Role, { length }: Uint8Array): Promise<void> {
    const { bytesPerMs, delayMs } = this.#speed;
    const nowMs = this.#clock.nowMs();
    this.#linkFreeMs[from] = Math.max(this.#linkFreeMs[from], nowMs) + length / bytesPerMs;
    return new Promise((resolve) => this.#clock.after(this.#linkFreeMs[from] + delayMs - nowMs, resolve));
  }
}
