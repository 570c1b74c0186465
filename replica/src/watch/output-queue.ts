import type { WatchNote, WatchOutput } from "./watch-call.ts";

type QueuedOutput = WatchOutput | WatchNote;

/** The outputs that a caller has not taken yet, in order. */
export class OutputQueue {
  readonly #joinsParts: boolean;
  /** The places of taken outputs are cleared, because the queue of a slow caller may never become empty. */
  #outputs: (QueuedOutput | undefined)[] = [];
  #taken = 0;
  #bytes = 0;
  #openId: number | undefined;
  /** Outputs that must follow the last part of the open revision. */
  #held: QueuedOutput[] = [];

  /**
   * `joinsParts`: no other output may come between the parts of a revision. etcd's Go client joins the parts and drops
   * every message of another watch in between.
   */
  constructor(joinsParts: boolean) {
    this.#joinsParts = joinsParts;
  }

  /** The size of the events that can be taken. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The size of the events of the output that `take` returns next. */
  get nextBytes(): number {
    const output = this.#outputs[this.#taken];
    return output === undefined ? 0 : eventBytes(output);
  }

  /** The watch whose last output was a part of a revision. The rest of the revision comes next. */
  get openId(): number | undefined {
    return this.#openId;
  }

  push(output: QueuedOutput): void {
    if (this.#openId !== undefined && this.#openId !== output.id) {
      this.#held.push(output);
      return;
    }
    this.#outputs.push(output);
    this.#bytes += eventBytes(output);
    if (!this.#joinsParts) return;
    if (output.type === "events" && output.partial) this.#openId = output.id;
    else this.#close();
  }

  #close(): void {
    this.#openId = undefined;
    if (this.#held.length === 0) return;
    const held = this.#held;
    this.#held = [];
    for (const output of held) this.push(output);
  }

  /** Replaces the last progress if it was not taken yet. */
  pushProgress(revision: number): void {
    const last = this.#outputs.at(-1);
    if (last?.type === "progress" && last.id === undefined) this.#outputs.pop();
    this.push({ type: "progress", revision });
  }

  take(): QueuedOutput | undefined {
    const output = this.#outputs[this.#taken];
    if (output === undefined) return undefined;
    this.#outputs[this.#taken++] = undefined;
    if (2 * this.#taken >= this.#outputs.length) {
      this.#outputs = this.#outputs.slice(this.#taken);
      this.#taken = 0;
    }
    this.#bytes -= eventBytes(output);
    return output;
  }

  *[Symbol.iterator](): Generator<QueuedOutput> {
    for (let at = this.#taken; at < this.#outputs.length; at++) yield this.#outputs[at]!;
    yield* this.#held;
  }

  /** Removes all outputs of a watch. */
  drop(id: number): void {
    const kept = this.#outputs.filter((output) => output !== undefined).filter((output) => output.id !== id);
    this.#outputs = kept;
    this.#taken = 0;
    this.#bytes = kept.reduce((sum, output) => sum + eventBytes(output), 0);
    this.#held = this.#held.filter((output) => output.id !== id);
    if (this.#openId === id) this.#close();
  }
}

export function eventBytes(output: QueuedOutput): number {
  return output.type === "events" ? output.bytes : 0;
}
