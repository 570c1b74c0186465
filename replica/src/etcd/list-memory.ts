import { ReplicaError } from "../runtime/replica-api.ts";

/** The share of the replica's memory for long lists. The rest is for the replica itself, and for garbage. */
const MEMORY_PERCENT = 50;

/** Shorter responses are limited by `inflight_max_bytes` alone, so that a long list can't make them fail. */
const LONG_MIN_BYTES = 32 * 1024 * 1024;

/** Estimates of the most memory that a part of a list needs until the response is sent, by the form of that part. */
const estimates = {
  /** A key that waits to be sorted. */
  row: (bytes: number) => bytes + 1000,
  /** A key with its value, if the response is encoded at once. */
  object: (bytes: number) => 10 * bytes + 2000,
  /** The id of a lease, or the name of one of its keys. */
  name: (bytes: number) => 4 * bytes + 500,
  /** Encoded keys, which are copied once more into the response. */
  encoded: (bytes: number) => 2 * bytes,
} as const;

export type Form = keyof typeof estimates;

export interface ReplicaMemory {
  /** The memory limit of the replica, which can change while it runs, or the memory of its machine. */
  readonly limitBytes: () => number;
  /** Bytes of the responses that callers have not received yet. */
  readonly unsentBytes: () => number;
}

export const unlimitedMemory: ReplicaMemory = {
  limitBytes: () => Number.POSITIVE_INFINITY,
  unsentBytes: () => 0,
};

/** What all long lists of a replica share. */
export interface ListRoom extends ReplicaMemory {
  usedBytes: number;
}

/**
 * Refuses a list before it exceeds the memory limit. Otherwise the kernel kills the replica, and the caller's retries kill
 * the other members.
 */
export class ListMemory {
  readonly #room: ListRoom;
  #bytes = 0;
  /** Defined once the list is long. From then on it counts in the room. */
  #maxBytes: number | undefined;

  constructor(room: ListRoom) {
    this.#room = room;
  }

  /** Throws a ReplicaError if there is no room. */
  add(form: Form, bytes: number): void {
    this.#change(estimates[form](bytes));
    if (this.#bytes < LONG_MIN_BYTES) return;
    if (this.#maxBytes === undefined) {
      this.#maxBytes = Math.floor((this.#room.limitBytes() * MEMORY_PERCENT) / 100);
      this.#room.usedBytes += this.#bytes;
    }
    const limit = this.#maxBytes;
    if (this.#room.usedBytes + this.#room.unsentBytes() <= limit) return;
    const [what, advice] =
      this.#bytes > limit
        ? ["the list needs", "set a limit and read in pages"]
        : ["the responses in progress need", "try again later, read in pages"];
    const message = `${what} more than ${limit} bytes, ${MEMORY_PERCENT} percent of the replica's memory: ${advice}, or raise its memory limit`;
    throw new ReplicaError("limit-exceeded", message, { detail: { subject: "list_memory_bytes", limit } });
  }

  remove(form: Form, bytes: number): void {
    this.#change(-estimates[form](bytes));
  }

  close(): void {
    this.#change(-this.#bytes);
  }

  #change(bytes: number): void {
    this.#bytes += bytes;
    if (this.#maxBytes !== undefined) this.#room.usedBytes += bytes;
  }
}
