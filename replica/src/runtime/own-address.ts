import { membersOf } from "../raft/confchange/configuration.ts";
import type { Member } from "./member.ts";
import { changeMembership } from "./member-admin.ts";
import type { MemberParts } from "./member-parts.ts";
import { sameMembers } from "./membership.ts";
import { ReplicaError } from "./replica-api.ts";
import { isOutdated, ownWhereabouts, updated } from "./whereabouts.ts";

/**
 * Updates the record of the leader in the configuration after it was restarted at other addresses. The records of other
 * members are updated by moved-peers.ts. If a cluster has one member, its name and URLs are always taken from its
 * settings. A restore needs this, because without `--name` it names the member after the host.
 */
export class OwnAddress {
  readonly #parts: Pick<MemberParts, "clock" | "config" | "limits" | "failed">;
  readonly #member: Member;
  #nextMs = 0;

  constructor(parts: Pick<MemberParts, "clock" | "config" | "limits" | "failed">, member: Member) {
    this.#parts = parts;
    this.#member = member;
  }

  tick(nowMs: number): void {
    const member = this.#member;
    if (!member.isLeader || nowMs < this.#nextMs) return;
    const { clock, config, limits, failed } = this.#parts;
    this.#nextMs = nowMs + limits.housekeepingMs;
    const { configuration, index: expectedIndex } = member.node.configuration;
    const record = member.record(member.id);
    if (record === undefined || configuration.outgoing.length > 0) return;
    const own = ownWhereabouts(config);
    const isAlone = membersOf(configuration).length === 1;
    const isOther = isAlone && (record.name !== own.name || record.clientUrl !== own.clientUrl);
    if (!isOther && !isOutdated(record, own)) return;
    const target = sameMembers(configuration, new Map([[member.id, isAlone ? own : updated(record, own)]]));
    const deadlineMs = clock.nowMs() + limits.movedPeerMs;
    changeMembership(member, { expectedIndex, target }, { deadlineMs }).catch((error: unknown) => {
      // Another change is in progress. Retried as long as the configuration is wrong.
      if (!(error instanceof ReplicaError)) failed(error);
    });
  }
}
