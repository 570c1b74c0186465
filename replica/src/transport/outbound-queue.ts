import type { Message } from "../raft/types.ts";
import type { Frame } from "./frame-codec.ts";
import type { SnapshotOffer, SnapshotRequest } from "./types.ts";

/** Estimated memory of a message, and of a landmark or an entry, in addition to the entry's data. */
const MESSAGE_OVERHEAD_BYTES = 128;
const ENTRY_OVERHEAD_BYTES = 64;

interface QueueLimits {
  readonly maxMessages: number;
  readonly maxBytes: number;
  /** Most bytes of a frame, unless a single message is larger. */
  readonly frameTargetBytes: number;
}

/**
 * Messages that wait for a stream to a peer, bounded in number and bytes. A full queue refuses new messages and keeps
 * the old ones: Raft sends again, and newer messages build on older ones.
 */
export class OutboundQueue {
  readonly #limits: QueueLimits;
  #messages: Message[] = [];
  #sizes: number[] = [];
  #sizeBytes = 0;
  #offers: SnapshotOffer[] = [];
  #requests: SnapshotRequest[] = [];

  constructor(limits: QueueLimits) {
    this.#limits = limits;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get length(): number {
    return this.#messages.length + this.#offers.length + this.#requests.length;
  }

  /**
   * Returns false if the queue is full. An empty queue accepts a message of any size. A message that repeats the last one
   * replaces it.
   */
  push(message: Message): boolean {
    if (repeats(message, this.#messages.at(-1))) {
      this.#messages.pop();
      this.#sizeBytes -= this.#sizes.pop()!;
    }
    const sizeBytes = approximateBytes(message);
    if (this.length >= this.#limits.maxMessages) return false;
    if (this.#sizeBytes > 0 && this.#sizeBytes + sizeBytes > this.#limits.maxBytes) return false;
    this.#messages.push(message);
    this.#sizes.push(sizeBytes);
    this.#sizeBytes += sizeBytes;
    return true;
  }

  pushOffer(offer: SnapshotOffer): boolean {
    if (this.length >= this.#limits.maxMessages) return false;
    this.#offers.push(offer);
    return true;
  }

  pushRequest(request: SnapshotRequest): boolean {
    if (this.length >= this.#limits.maxMessages) return false;
    this.#requests.push(request);
    return true;
  }

  /** Returns the next frame, in the order of `push`, or undefined if the queue is empty. */
  take(): Frame | undefined {
    if (this.length === 0) return undefined;
    let end = 0;
    let sizeBytes = 0;
    while (end < this.#messages.length) {
      const nextBytes = this.#sizes[end]!;
      if (end > 0 && sizeBytes + nextBytes > this.#limits.frameTargetBytes) break;
      sizeBytes += nextBytes;
      end += 1;
    }
    const messages = this.#messages.slice(0, end);
    this.#forgetUpTo(end, sizeBytes);
    const snapshotOffers = this.#offers;
    this.#offers = [];
    const snapshotRequests = this.#requests;
    this.#requests = [];
    return { messages, snapshotOffers, snapshotRequests };
  }

  /** Drops everything. Returns the number of dropped messages. */
  clear(): number {
    const dropped = this.length;
    this.#forgetUpTo(this.#messages.length, this.#sizeBytes);
    this.#offers = [];
    this.#requests = [];
    return dropped;
  }

  #forgetUpTo(end: number, sizeBytes: number): void {
    this.#sizeBytes -= sizeBytes;
    this.#messages = this.#messages.slice(end);
    this.#sizes = this.#sizes.slice(end);
  }
}

/**
 * Whether `message` makes `earlier` needless. A leader sends an append to a lagging follower after every heartbeat. On a slow
 * link these would fill the queue.
 */
function repeats(message: Message, earlier: Message | undefined): boolean {
  return (
    message.type === "AppendEntries" &&
    earlier?.type === "AppendEntries" &&
    message.term === earlier.term &&
    message.previousIndex === earlier.previousIndex &&
    message.entries.length >= earlier.entries.length
  );
}

function approximateBytes(message: Message): number {
  if (message.type !== "AppendEntries") return MESSAGE_OVERHEAD_BYTES;
  let sizeBytes = MESSAGE_OVERHEAD_BYTES + (message.landmarks?.length ?? 0) * ENTRY_OVERHEAD_BYTES;
  for (const entry of message.entries) sizeBytes += ENTRY_OVERHEAD_BYTES + entry.data.length;
  return sizeBytes;
}
