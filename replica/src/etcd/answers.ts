import { setImmediate as turn } from "node:timers/promises";
import { limitExceeded } from "../rpc/errors.ts";
import { hasEnded } from "../runtime/call-end.ts";
import { limits } from "../runtime/limits.ts";
import { ITEM_OVERHEAD_BYTES } from "../runtime/read-memory.ts";
import { type CallOptions, ReplicaError, type StateReads } from "../runtime/replica-api.ts";
import { type Form, ListMemory, type ListRoom, type ReplicaMemory, unlimitedMemory } from "./list-memory.ts";

/** A response with more memory needs a place to grow further. */
const PLACELESS_MAX_BYTES = limits.smallReadMaxBytes;

/** The same for a page whose limit is at most `PAGE_MAX_ITEMS` away. Such pages should not wait for long lists. */
const PLACELESS_PAGE_MAX_BYTES = 512 * 1024;
const PAGE_MAX_ITEMS = 1000;

type Queues = Pick<StateReads, "takeRangePlace" | "openScan">;

/** The time that all responses have spent on encoding while they were read. */
interface EncodingTime {
  totalMs: number;
}

/**
 * The responses that are being read, in several turns of the event loop. Their length is not limited, but their memory is,
 * for all callers together. A complete response is counted by rpc/admission.ts.
 *
 * Responses are counted against two limits. This class counts the bytes of their items against `inflight_max_bytes`.
 * `ListMemory` estimates the peak memory of long lists, which is several times as much, against the replica's memory limit.
 */
export class Answers {
  readonly #maxBytes: number;
  readonly #encoding: EncodingTime = { totalMs: 0 };
  readonly #room: ListRoom;
  #bytes = 0;

  constructor(maxBytes: number, memory: ReplicaMemory = unlimitedMemory) {
    this.#room = { ...memory, usedBytes: 0 };
    this.#maxBytes = maxBytes;
  }

  async read<T>(queues: Queues, call: CallOptions, run: (answer: Answer) => Promise<T>): Promise<T> {
    const memory = new ListMemory(this.#room);
    const answer = new Answer(queues, call, { encoding: this.#encoding, memory }, (bytes) =>
      this.#take(answer, bytes),
    );
    try {
      return await run(answer);
    } finally {
      answer.leavePlace();
      memory.close();
      this.#bytes -= answer.bytes;
    }
  }

  #take(answer: Answer, bytes: number): void {
    const limit = this.#maxBytes;
    if (answer.bytes + bytes > limit) {
      const message = `the response needs more memory than inflight_max_bytes (${limit}): set a limit and read in pages`;
      throw new ReplicaError("limit-exceeded", message, { detail: { subject: "answer_max_bytes", limit } });
    }
    if (this.#bytes + bytes > limit) {
      throw limitExceeded("inflight_max_bytes", limit, "try again when other reads have finished");
    }
    this.#bytes += bytes;
    answer.bytes += bytes;
  }
}

/** A response that is being read. */
export class Answer {
  bytes = 0;
  readonly memory: ListMemory;
  readonly #call: CallOptions & { deadlineMs: number };
  readonly #encoding: EncodingTime;
  readonly #take: (bytes: number) => void;
  readonly #queues: Queues;
  #leave: (() => void) | undefined;
  #scanTurn: (() => Promise<void>) | undefined;
  #turnMs = performance.now();

  constructor(
    queues: Queues,
    call: CallOptions,
    { encoding, memory }: { readonly encoding: EncodingTime; readonly memory: ListMemory },
    take: (bytes: number) => void,
  ) {
    this.memory = memory;
    this.#queues = queues;
    // etcd has no deadline for reads, and Go's client repeats a read that has timed out up to 100 times.
    const { deadlineMs, extensionMs = 0 } = call;
    this.#call = {
      ...call,
      deadlineMs: deadlineMs + extensionMs,
      ...(extensionMs > 0 && { backlogDeadlineMs: deadlineMs }),
    };
    this.#encoding = encoding;
    this.#take = take;
  }

  /** Counts a key, value or lease that stays in memory. */
  take(bytes: number, form: Form = "name"): void {
    this.#take(bytes + ITEM_OVERHEAD_BYTES);
    this.memory.add(form, bytes);
  }

  /** Stops counting an item that was taken. */
  release(bytes: number, form: Form = "name"): void {
    this.memory.remove(form, bytes);
    this.#take(-bytes - ITEM_OVERHEAD_BYTES);
  }

  /** Whether the read has kept the event loop for a whole slice of time. */
  get isTurnDue(): boolean {
    return performance.now() - this.#turnMs >= limits.readTurnMaxMs;
  }

  /** Postpones the deadline by the time that `encode` takes. The deadline is for reading: callers by JSON can't raise it. */
  untimed(encode: () => void): void {
    const startMs = performance.now();
    encode();
    const spentMs = performance.now() - startMs;
    this.#call.deadlineMs += spentMs;
    this.#encoding.totalMs += spentMs;
  }

  leavePlace(): void {
    this.#leave?.();
    this.#leave = undefined;
  }

  /** Lets other calls run first. The next steps add at most `itemsLeft` items to the response. */
  async turn(itemsLeft: number = Number.POSITIVE_INFINITY): Promise<void> {
    if (itemsLeft === 0) this.leavePlace();
    else if (this.bytes > (itemsLeft > PAGE_MAX_ITEMS ? PLACELESS_MAX_BYTES : PLACELESS_PAGE_MAX_BYTES)) {
      this.#leave ??= await this.#queues.takeRangePlace(this.bytes, this.#call);
    }
    this.#scanTurn ??= this.#queues.openScan(this.#call);
    const encodedMs = this.#encoding.totalMs;
    await (this.#leave === undefined ? this.#scanTurn() : turn());
    // Lists with a place take turns. If the encoding of the others counted, they would all time out together.
    if (this.#leave !== undefined) this.#call.deadlineMs += this.#encoding.totalMs - encodedMs;
    this.#turnMs = performance.now();
    if (!hasEnded(this.#call, this.#turnMs)) return;
    throw new ReplicaError(
      "deadline-exceeded",
      "the deadline passed before everything was read: read in pages",
    );
  }
}
