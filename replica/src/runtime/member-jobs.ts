import { REPLICA } from "../apply/access-state.ts";
import type { WriteOperation } from "../apply/operation.ts";
import type { Entry } from "../raft/types.ts";
import { Compactor } from "./compactor.ts";
import { Expiry } from "./expiry.ts";
import { Housekeeping } from "./housekeeping.ts";
import type { Member } from "./member.ts";
import type { MemberParts } from "./member-parts.ts";
import { OwnAddress } from "./own-address.ts";

type Propose = (operations: readonly WriteOperation[], deadlineMs: number) => Promise<unknown>;

/** The periodic jobs of a member: housekeeping, compaction, and the end of leases and sessions. */
export class MemberJobs {
  readonly #member: Member;
  readonly #housekeeping: Housekeeping;
  readonly #expiry: Expiry;
  readonly #ownAddress: OwnAddress;

  constructor(parts: MemberParts, member: Member, propose: Propose) {
    this.#member = member;
    const { machine, snapshots, clusterVersion, time } = member;
    const isLeader = (): boolean => member.isLeader;
    this.#housekeeping = new Housekeeping({
      ...parts,
      clusterVersion,
      machine,
      snapshotSender: snapshots.sender,
      compactor: new Compactor({
        ...parts,
        isLeader,
        store: () => machine.store,
        propose: (revision, deadlineMs) => {
          // Older replicas, which know no callers, can't be members any more when access control is on.
          const caller = machine.applier.operations.access.isEnabled ? { caller: REPLICA } : {};
          // A proposal that fails is repeated by this leader or the next one.
          propose([{ type: "compact", revision, ...caller }], deadlineMs).catch(() => {});
        },
      }),
      status: () => member.node.status(),
      isLeader,
      handOver: () => member.handOver(),
      writingSinceMs: () => member.loop.writingSinceMs,
    });
    this.#ownAddress = new OwnAddress(parts, member);
    this.#expiry = new Expiry({
      time,
      limits: parts.limits,
      requestTimeoutMs: parts.config.requestTimeoutMs,
      isActive: () => member.isLeader && member.hasTransactions,
      first: () => machine.applier.operations.due.first,
      due: (byMs, limit) => machine.applier.operations.due.next(byMs, limit),
      propose,
    });
  }

  /** Called when the disk is about to write entries. */
  appending(entries: readonly Entry[]): void {
    this.#housekeeping.appended(entries);
  }

  /** Called at the end of each turn. Returns the time at which a job has work again. */
  turnEnded(nowMs: number): number {
    const member = this.#member;
    const { machine, time } = member;
    this.#housekeeping.tick(nowMs);
    this.#ownAddress.tick(nowMs);
    if (member.readiness.isCaughtUp) member.snapshots.receiver.discardRemains();
    if (member.isLeader) time.leads(member.node.term);
    this.#expiry.tick(nowMs);
    // The clock must be read often to be correct, even if no deadline is near.
    if (machine.applier.state.leases > 0) time.nowMs();
    return Math.min(this.#housekeeping.dueMs, this.#expiry.dueMs(nowMs));
  }
}
