import type { WatchCall } from "../watch/watch-call.ts";
import type { RuntimeLimits } from "./limits.ts";

/**
 * Divides the memory for whole revisions among interactive streams. Each open stream has an equal share. A few may exceed
 * theirs, because most streams are idle, and some clients of etcd can miss events of a revision that comes in parts.
 */
export class RevisionRoom {
  readonly #limits: RuntimeLimits;
  /** The calls that may exceed their share. */
  readonly #large = new Set<WatchCall>();

  constructor(limits: RuntimeLimits) {
    this.#limits = limits;
  }

  /** The size of the largest revision that this call gets in one output. A call that needs more may get a higher limit. */
  maxBytes(call: WatchCall, neededBytes: number, streams: number): number {
    const { watchMessageMaxBytes, watchRevisionMaxBytes, watchRevisionsMaxBytes } = this.#limits;
    const shareBytes = Math.max(
      watchMessageMaxBytes,
      Math.min(watchRevisionMaxBytes, watchRevisionsMaxBytes / streams),
    );
    if (neededBytes > shareBytes && !this.#large.has(call)) this.#admit(call, shareBytes);
    return this.#large.has(call) ? watchRevisionMaxBytes : shareBytes;
  }

  forget(call: WatchCall): void {
    this.#large.delete(call);
  }

  #admit(call: WatchCall, shareBytes: number): void {
    for (const other of this.#large) if (other.bytes <= shareBytes) this.#large.delete(other);
    if (this.#large.size < this.#limits.watchLargeStreamsMax) this.#large.add(call);
  }
}
