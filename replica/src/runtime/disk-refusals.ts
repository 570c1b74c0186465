import type { MemberId } from "../raft/types.ts";
import type { PeerRefusal } from "../transport/types.ts";
import type { Clock } from "./clock.ts";
import type { RuntimeLimits } from "./limits.ts";

/** The problem of a replica whose disk is refused, and its solution. */
export const DISK_REFUSED =
  "peers refuse the disk as an old copy: if the others are a majority, replace it with an empty member";

/**
 * Remembers whether peers refuse this member, because its disk is an old copy (B2) or because another process of the
 * same member is running. Peers repeat this at each attempt to connect.
 */
export class DiskRefusals {
  readonly #clock: Clock;
  readonly #rememberedMs: number;
  /** The last refusal by reason, with the member that was refused. After a reset this replica is another member. */
  readonly #last = new Map<PeerRefusal["reason"], { self: MemberId; atMs: number; message: string }>();

  constructor(clock: Clock, { diskRefusalMs }: RuntimeLimits) {
    this.#clock = clock;
    this.#rememberedMs = diskRefusalMs;
  }

  note(self: MemberId, refusal: PeerRefusal): void {
    if (refusal.reason !== "stale-disk" && refusal.reason !== "already-running") return;
    const { reason } = refusal;
    // Each peer names the other process by the URL that it knows. With changing messages the problem would seem solved.
    const message = this.#lately(reason, self) ?? refusal.message;
    this.#last.set(reason, { self, atMs: this.#clock.nowMs(), message });
  }

  /** Whether peers refuse the disk as an old copy. */
  isRefused(self: MemberId): boolean {
    return this.#lately("stale-disk", self) !== undefined;
  }

  /** The message of peers about another process of this member. */
  otherProcess(self: MemberId): string | undefined {
    return this.#lately("already-running", self);
  }

  #lately(reason: PeerRefusal["reason"], self: MemberId): string | undefined {
    const last = this.#last.get(reason);
    if (last?.self !== self || this.#clock.nowMs() - last.atMs >= this.#rememberedMs) return undefined;
    return last.message;
  }
}
