import { isDecided } from "@rstore/replica/internal/raft/schedule-check";
import type { MemberId, Role } from "@rstore/replica/internal/raft/types";
import { countLeaderRemoved } from "./configuration-rules.ts";
import { describeConfiguration, describeRecord, formatId } from "./describe.ts";
import { type ConfigurationRecord, type EntryRecord, recordAt } from "./entry-ledger.ts";
import type { Ledgers } from "./ledgers.ts";

/** A change of a member's commit index, or its initial value. */
export interface CommitMove {
  readonly member: MemberId;
  /** The end of its log now, and before the step that changed the index. */
  readonly tip: EntryRecord;
  readonly tipBefore: EntryRecord;
  readonly from: number;
  readonly to: number;
  /** The term in which the member was leader during the step. Undefined if it learned the index from another leader. */
  readonly ledIn: number | undefined;
  /** This is the initial value of a process. The leader that committed it may have stopped within the same step. */
  readonly mayBeUnseen: boolean;
}

/**
 * For a member that is no longer the leader: the term in which it was leader when its commit index changed. A leader
 * may commit and be deposed within one step. It may also be deposed first and learn the commit index from the same
 * message. In that case the newest committed entry has a later term than its own.
 */
export function termLedBefore(
  { role, term }: { readonly role: Role; readonly term: bigint },
  committed: EntryRecord | undefined,
): bigint | undefined {
  const isLearned = committed !== undefined && committed.term > Number(term);
  return role === "leader" && !isLearned ? term : undefined;
}

/** Returns whether the commit index of the cluster has increased. */
export function checkCommitMove(ledgers: Ledgers, move: CommitMove): boolean {
  const { commits, world } = ledgers;
  const { member, tip, to, ledIn } = move;
  const record = recordAt(tip, to);
  if (record === undefined) {
    world.fail("commit-durable", `${formatId(member)} commits ${to}, its log ends with ${tip.index}`);
    return false;
  }
  if (to <= commits.index && commits.at(to) !== record) {
    const committed = describeRecord(commits.at(to));
    world.fail(
      "state-machine-safety",
      `${formatId(member)} commits ${describeRecord(record)}, committed is ${committed}`,
    );
    return false;
  }
  if (ledIn === undefined) {
    if (to <= commits.index) return false;
    if (!move.mayBeUnseen) {
      world.fail(
        "commit-durable",
        `${formatId(member)} commits ${to}, leaders no more than ${commits.index}`,
      );
      return false;
    }
  } else if (record.term !== ledIn) {
    world.fail(
      "commit-own-term",
      `${formatId(member)} commits ${describeRecord(record)} by counting, leading in term ${ledIn} (Raft §5.4.2)`,
    );
  }
  checkDurable(ledgers, move, record);
  if (to <= commits.index) return false;
  const configurations = commits.extend(record, ledIn ?? record.term);
  if (configurations === undefined) {
    world.fail(
      "state-machine-safety",
      `${formatId(member)} commits ${describeRecord(record)}, which does not follow the committed ${describeRecord(commits.at(commits.index))}`,
    );
    return false;
  }
  countLeaderRemoved(ledgers, configurations, member);
  return true;
}

/**
 * The entry must be durable on a majority of each half of the configuration in force. In one step, a leader may commit
 * under one configuration and then append the next one. It must not commit the next one in the same step, unless it has
 * a single voter.
 */
function checkDurable(ledgers: Ledgers, move: CommitMove, record: EntryRecord): void {
  const { member, tip, tipBefore, from, to } = move;
  const fail = (one: ConfigurationRecord, entry: EntryRecord): void =>
    ledgers.world.fail(
      "commit-durable",
      `${formatId(member)} commits ${describeRecord(entry)}, durable on ${entry.durableOn.map(formatId).join(",") || "no member"}; ` +
        `in force is that of ${one.index}: ${describeConfiguration(one.configuration)}`,
    );
  const inForce = tip.configuration;
  if (inForce === undefined) return;
  const before = inForce.previous;
  const appendedNow = recordAt(tip, tipBefore.index) === tipBefore && inForce.index > tipBefore.index;
  const mayBeBefore = appendedNow && inForce.index > to && before !== undefined;
  if (!isDurable(inForce, record) && !(mayBeBefore && isDurable(before, record))) {
    fail(mayBeBefore ? before : inForce, record);
  }
  // Each configuration that was committed and replaced in this step was in force at the time of its commit.
  for (let one = before; one !== undefined && one.index > from; one = one.previous) {
    const own = one.index <= to ? recordAt(tip, one.index) : undefined;
    if (own !== undefined && !isDurable(one, own)) fail(one, own);
  }
}

function isDurable({ configuration }: ConfigurationRecord, record: EntryRecord): boolean {
  return isDecided(configuration, (id) => record.durableOn.includes(id));
}
