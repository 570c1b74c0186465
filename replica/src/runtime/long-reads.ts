import type { StepTime } from "../mvcc/step-budget.ts";
import type { KeyRange, KeyValue, RevisionRefusal } from "../mvcc/types.ts";
import { hasEnded } from "./call-end.ts";
import type { Clock } from "./clock.ts";
import type { RuntimeLimits } from "./limits.ts";
import type { RangePlaces } from "./range-places.ts";
import type { ReadPacer } from "./read-pacer.ts";
import {
  type CallOptions,
  type HashAnswer,
  type RangeAnswer,
  type RangeRequest,
  ReplicaError,
} from "./replica-api.ts";
import type { ScanTurns } from "./scan-turns.ts";
import type { StateMachine } from "./state-machine.ts";

export function revisionRefusalError(refusal: RevisionRefusal): ReplicaError {
  return refusal.reason === "compacted"
    ? new ReplicaError(
        "compacted",
        `history before revision ${refusal.compactedRevision} was compacted: read at that revision or later`,
        { detail: { revision: refusal.compactedRevision } },
      )
    : new ReplicaError(
        "future-revision",
        `the store is at revision ${refusal.revision}: that revision does not exist yet`,
        {
          detail: { revision: refusal.revision },
        },
      );
}

const REMOVAL_CHECK_MS = 10;

/** Keys that a range reads before it joins a backlog. Whole steps of hundreds of ranges would leave no time to finish any. */
const BACKLOG_STEP_MAX_KEYS = 100;

interface ReadQueues {
  readonly pacer: ReadPacer;
  readonly places: RangePlaces;
  readonly scans: ScanTurns;
}

/** Reads at one revision that take several turns of the loop. */
export class LongReads {
  readonly #clock: Clock;
  readonly #responseMaxBytes: number;
  readonly #limits: RuntimeLimits;
  readonly #pacer: ReadPacer;
  readonly #scans: ScanTurns;
  readonly #places: RangePlaces;
  readonly #stepTime: StepTime;

  constructor(
    clock: Clock,
    responseMaxBytes: number,
    limits: RuntimeLimits,
    { pacer, places, scans }: ReadQueues,
  ) {
    this.#scans = scans;
    this.#places = places;
    this.#pacer = pacer;
    this.#limits = limits;
    this.#clock = clock;
    this.#stepTime = { clock, maxMs: limits.scanStepMaxMs };
    this.#responseMaxBytes = responseMaxBytes;
  }

  /**
   * Reads a range at one revision. The store is looked up again in each step: after the installation of a snapshot, the
   * old store object is invalid, because it would read the new store's disk.
   */
  async range(
    machine: Pick<StateMachine, "store">,
    request: RangeRequest,
    options: CallOptions,
  ): Promise<RangeAnswer> {
    for (;;) {
      const answer = await this.#rangeAt(
        machine,
        request.revision ?? machine.store.revision,
        request,
        options,
      );
      if (!("reason" in answer)) return answer;
      // The caller asked for the newest revision, which has been compacted meanwhile. Starts again with the new one.
      if (request.revision !== undefined || answer.reason !== "compacted") throw revisionRefusalError(answer);
    }
  }

  async #rangeAt(
    machine: Pick<StateMachine, "store">,
    revision: bigint,
    request: RangeRequest,
    options: CallOptions,
  ): Promise<RangeAnswer | RevisionRefusal> {
    const limit = request.limit === 0 || request.countOnly ? Number.POSITIVE_INFINITY : request.limit;
    const keyValues: KeyValue[] = [];
    let count = 0;
    let bytes = 0;
    let left: KeyRange | undefined = { start: request.start, end: request.end };
    const scanTurn = this.#scans.open(options);
    let heldBytes = 0;
    let leave: (() => void) | undefined;
    const { scanStepMaxKeys, smallReadMaxBytes } = this.#limits;
    const mayBeLong = limit > scanStepMaxKeys && !request.countOnly;
    let stepMaxKeys: number = mayBeLong && this.#places.hasBacklog ? BACKLOG_STEP_MAX_KEYS : scanStepMaxKeys;
    try {
      for (;;) {
        const step = machine.store.rangeStep({
          start: left.start,
          end: left.end,
          revision,
          reverse: request.reverse,
          keysOnly: request.keysOnly,
          countOnly: request.countOnly,
          maxKeys: Math.min(limit - count, stepMaxKeys),
          maxBytes: this.#responseMaxBytes - bytes,
          time: this.#stepTime,
        });
        if ("reason" in step) return step;
        for (const keyValue of step.keyValues) {
          keyValues.push(keyValue);
          bytes += keyValue.key.length + keyValue.value.length;
          heldBytes += this.#pacer.count(keyValue);
        }
        count += step.count;
        left = step.next;
        if (left === undefined || count >= limit || bytes >= this.#responseMaxBytes) break;
        const isLarge = keyValues.length >= stepMaxKeys || heldBytes > smallReadMaxBytes;
        if (isLarge) leave ??= await this.#places.take(heldBytes, options);
        stepMaxKeys = scanStepMaxKeys;
        await (leave === undefined ? scanTurn() : this.#turn());
        if (hasEnded(options, this.#clock.nowMs())) throw expiredError();
      }
    } finally {
      leave?.();
    }
    const more =
      left !== undefined && (await this.#isMore(machine, { ...request, ...left, revision }, options));
    return { keyValues, count, more, revision };
  }

  /** At an older revision, and during a long delete, the rest of a range may have only keys that don't exist at the revision. */
  async #isMore(
    machine: Pick<StateMachine, "store">,
    request: RangeRequest & { readonly revision: bigint },
    options: CallOptions,
  ): Promise<boolean> {
    const scanTurn = this.#scans.open(options);
    let left: KeyRange | undefined = request;
    while (left !== undefined) {
      const { start, end } = left;
      const step = machine.store.rangeStep({
        ...request,
        start,
        end,
        keysOnly: true,
        maxKeys: 1,
        maxBytes: this.#responseMaxBytes,
        time: this.#stepTime,
      });
      // The revision was compacted meanwhile. The caller learns this with its next request.
      if ("reason" in step || step.count > 0) return true;
      left = step.next;
      if (left !== undefined) await scanTurn();
      if (hasEnded(options, this.#clock.nowMs())) throw expiredError();
    }
    return false;
  }

  /** Starts again if a compaction or a snapshot intervened, so that the hash covers a single state. */
  async hash(machine: StateMachine, revision: bigint | undefined, options: CallOptions): Promise<HashAnswer> {
    let { appliedIndex, store } = machine;
    let hashing = store.hash(revision);
    let compactions = 0;
    const scanTurn = this.#scans.open(options);
    for (;;) {
      if (store !== machine.store) {
        ({ appliedIndex, store } = machine);
        hashing = store.hash(revision);
      }
      if ("reason" in hashing) throw revisionRefusalError(hashing);
      const step = hashing.step({
        maxRecords: this.#limits.scanStepMaxKeys,
        maxBytes: this.#limits.scanStepMaxBytes,
        time: this.#stepTime,
      });
      if (step !== undefined && "hash" in step) return { ...step, appliedIndex };
      if (step !== undefined) {
        compactions++;
        appliedIndex = machine.appliedIndex;
        hashing = store.hash(revision);
      }
      await scanTurn();
      if (hasEnded(options, this.#clock.nowMs())) throw hashExpiredError(compactions);
    }
  }

  async historyRemoved(machine: Pick<StateMachine, "store">, options: CallOptions): Promise<void> {
    while (machine.store.compactionPending) {
      if (hasEnded(options, this.#clock.nowMs())) {
        const message = "the history is compacted, and was not removed from this member before the deadline";
        throw new ReplicaError("deadline-exceeded", message);
      }
      await new Promise<void>((resolve) => {
        this.#clock.after(REMOVAL_CHECK_MS, resolve);
      });
    }
  }

  /** Lets other work of the loop run first. */
  #turn(): Promise<void> {
    return new Promise((resolve) => this.#clock.soon(resolve));
  }
}

/** After two compactions it is certain that the hash takes longer than the time between them. */
function hashExpiredError(compactions: number): ReplicaError {
  const advice =
    compactions < 2
      ? "allow more time, and raise the replica's --request-max-timeout-ms if that is shorter"
      : `each of ${compactions} compactions started the hash again; pause the writes or the compaction`;
  return new ReplicaError("deadline-exceeded", `the history was not hashed before the deadline: ${advice}`);
}

function expiredError(): ReplicaError {
  return new ReplicaError(
    "deadline-exceeded",
    "the range was not read before the deadline: ask for fewer keys at once",
  );
}
