import { MaintenanceService } from "@rstore/proto/rstore/v1/maintenance";
import { formatId } from "@rstore/proto/words/ids";
import type { Logger } from "../log.ts";
import type { MemberId } from "../raft/types.ts";
import type { CallPeerPort } from "../transport/peer-port-call.ts";
import type { Clock } from "./clock.ts";
import type { DiskWatch } from "./disk-watch.ts";
import { type MemberListing, type ReplicaApi, ReplicaError } from "./replica-api.ts";

const CHECK_EVERY_MS = 5_000;
const CALL_MAX_MS = 2_000;

interface LeaderWithRoomParts {
  readonly api: ReplicaApi;
  readonly disk: Pick<DiskWatch, "report">;
  readonly call: CallPeerPort;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Transfers leadership away from this member while its disk is almost full, because such a leader refuses puts. It stays
 * leader if a majority of the voters has no room: more puts would fill their disks and end them (B11).
 */
export class LeaderWithRoom {
  readonly #parts: LeaderWithRoomParts;
  #isStopped = false;
  #cancel: () => void = () => {};

  constructor(parts: LeaderWithRoomParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#cancel = this.#parts.clock.after(CHECK_EVERY_MS, () => {
      void this.#check().then(() => {
        if (!this.#isStopped) this.start();
      });
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  async #check(): Promise<void> {
    const { api, disk } = this.#parts;
    const { state, reason } = disk.report;
    if (state !== "low" || reason !== "disk") return;
    try {
      if (api.status().role !== "leader") return;
      const deadlineMs = this.#parts.clock.nowMs() + CALL_MAX_MS;
      const listing = await api.listMembers({ deadlineMs, consistency: "serializable", minRevision: 0n });
      if (listing.joint) return;
      const voters = listing.members.filter(({ kind }) => kind === "voter");
      const roomy = await this.#withRoom(voters);
      if (2 * roomy.length > voters.length) await this.#handOver(roomy);
    } catch (error) {
      // This member no longer leads, or is being reset.
      if (!(error instanceof ReplicaError)) throw error;
    }
  }

  /** Returns the voters with room. Those that do not answer, and earlier versions, which do not report it, are left out. */
  async #withRoom(voters: MemberListing["members"]): Promise<readonly MemberId[]> {
    const { api, call } = this.#parts;
    const { memberId } = api.identity();
    const answers = voters.map(async ({ id, peerUrl }) => {
      if (id === memberId) return [];
      const asked = call(peerUrl, MaintenanceService.method.status, {}, CALL_MAX_MS);
      return (await asked.catch(() => undefined))?.hasRoom === true ? [id] : [];
    });
    return (await Promise.all(answers)).flat();
  }

  async #handOver(candidates: readonly MemberId[]): Promise<void> {
    const { api, clock, log } = this.#parts;
    for (const candidate of candidates) {
      const beganMs = clock.nowMs();
      const transfer = api.transferLeadership(candidate, { deadlineMs: beganMs + CALL_MAX_MS });
      const done = await transfer.then(
        () => true,
        () => false,
      );
      log.record("raft.handover", { to: formatId(candidate), done, tookMs: clock.nowMs() - beganMs });
      if (done) return;
    }
  }
}
