import { idText } from "./bytes.ts";
import type { Client } from "./client.ts";
import { type Reason, RstoreError, replacedSubject } from "./errors.ts";
import {
  type Identity,
  type MembershipClient,
  type PeerCallOptions,
  type TargetMember,
  withMembershipClient,
} from "./membership-client.ts";
import {
  caughtUp,
  countVoters,
  hasChange,
  hasSameMembers,
  includesChange,
  isSettled,
  type MemberChange,
  type Newcomer,
  withChange,
} from "./membership-target.ts";
import { pause } from "./pause.ts";
import { passes } from "./retry.ts";
import { defaultConnectionOptions } from "./session.ts";
import type { MemberList, TlsOptions } from "./types.ts";

export interface ChangeOptions {
  /** The timeout of the whole change, including the time to catch up. */
  readonly timeoutMs: number;
  /** For peer ports that speak TLS. */
  readonly tls?: TlsOptions | undefined;
  /** Receives one line per step, and one for each reason why a step is slow, or is refused and repeated. */
  readonly onProgress?: (line: string) => void;
}

export interface Replacement extends Pick<MemberChange, "voters" | "votersMax"> {
  readonly add: readonly Newcomer[];
  readonly remove: readonly bigint[];
}

const pollIntervalMs = 200;
/** A change whose members all work is confirmed within this time. */
const slowChangeMs = 5_000;
/** The longest timeout for connecting to the leader. The timeout doubles with each attempt, in case the leader is far away. */
const connectMaxMs = 8_000;

export function askIdentity(peerUrl: string, options: PeerCallOptions): Promise<Identity> {
  const identity = withMembershipClient(peerUrl, (replica) => replica.identity(), options);
  return identity.catch((error: unknown) => {
    if (!(error instanceof RstoreError) || error.reason !== "unimplemented") throw error;
    const message = `${peerUrl} is not a peer port, perhaps it is the client port: use the replica's --peer-advertise`;
    throw new RstoreError("invalid-argument", message, { cause: error });
  });
}

/** The peer URL of the leader, from a linearizable list of members. */
async function leaderPeerUrl(client: Client): Promise<string> {
  const list = await client.listMembers();
  const leader = list.members.find(({ id }) => id === list.header.leaderId);
  if (leader === undefined) {
    throw new RstoreError("no-leader", "the cluster has no leader now: try again in a few seconds");
  }
  return leader.peerUrl;
}

/** Refusals that last only until an election or another change of the configuration has ended. */
const briefRefusals: readonly Reason[] = [
  "not-leader",
  "no-leader",
  "change-in-progress",
  "configuration-mismatch",
];

/** Calls the peer port of the leader. Repeats a call that is refused because the leader or the configuration changes. */
export async function atLeader<T>(
  client: Client,
  call: (leader: MembershipClient) => Promise<T>,
  options: PeerCallOptions & { readonly timeoutMs: number },
): Promise<T> {
  const deadlineMs = performance.now() + options.timeoutMs;
  for (;;) {
    try {
      return await withMembershipClient(await leaderPeerUrl(client), call, options);
    } catch (error) {
      const isChanging = error instanceof RstoreError && briefRefusals.includes(error.reason);
      if (!isChanging || performance.now() >= deadlineMs) throw error;
    }
    await pause(pollIntervalMs);
  }
}

/**
 * Makes the change. The request contains the index of the configuration on which its target is based. It is therefore
 * safe to send again if its outcome is unknown: it is applied once, or refused because the configuration has changed.
 * After a refusal, the list of members shows whether an earlier attempt was applied. That list may already contain
 * the operator's next change.
 *
 * If another change came first, this one is requested again for the new configuration. A removal is requested again
 * only if the members are still the same, such as after a corrected address: two removals together could leave fewer
 * members than either user intended.
 */
export async function changeConfiguration(
  client: Client,
  change: MemberChange,
  options: ChangeOptions,
): Promise<void> {
  const deadlineMs = performance.now() + options.timeoutMs;
  let base = await settledList(client, change, deadlineMs);
  let list = base;
  let mayTakeEffect = false;
  let { connectTimeoutMs } = defaultConnectionOptions;
  const reported = new Set<Reason>();
  for (;;) {
    if (isSettled(list)) {
      if (hasChange(list, change)) return;
      if (list.configurationIndex !== base.configurationIndex) {
        if (mayTakeEffect) throw undoneError();
        if (change.remove?.length && !hasSameMembers(list, base)) throw overtakenError(list);
        base = list;
      }
    }
    const target = targetFor(base, change);
    let refusal: RstoreError | undefined;
    try {
      const peerUrl = await leaderPeerUrl(client);
      const timeoutMs = Math.max(1_000, deadlineMs - performance.now());
      const send = (leader: MembershipClient) =>
        reportIfSlow(
          leader.changeMembership(base.configurationIndex, target, { timeoutMs }),
          timeoutMs,
          options,
        );
      await withMembershipClient(peerUrl, send, { tls: options.tls, connectTimeoutMs });
      return;
    } catch (error) {
      if (!mayPass(error)) throw mayTakeEffect ? unfinishedError(error) : error;
      mayTakeEffect ||= error.outcome === "unknown";
      if (performance.now() >= deadlineMs) throw mayTakeEffect ? unfinishedError(error) : error;
      if (error.outcome === "not-applied") refusal = error;
      connectTimeoutMs = Math.min(2 * connectTimeoutMs, connectMaxMs);
    }
    await pause(pollIntervalMs);
    list = await client.listMembers().catch((error: unknown) => {
      throw mayTakeEffect ? unfinishedError(error) : error;
    });
    // After another client's change, the refusal is about a target that is out of date.
    if (refusal && list.configurationIndex === base.configurationIndex && !reported.has(refusal.reason)) {
      reported.add(refusal.reason);
      options.onProgress?.(`${refusal.message}; trying again`);
    }
  }
}

function targetFor(list: MemberList, change: MemberChange): TargetMember[] {
  const target = withChange(list, change);
  // For example, another client has removed the learner. The target would then only remove the voter that it was to replace.
  if (!includesChange(target, change)) throw overtakenError(list);
  // If another client has replaced the old member already, the target would add a second voter in its place.
  const isOldMemberGone = change.remove?.some((id) => !list.members.some((member) => member.id === id));
  if (isOldMemberGone && countVoters(target) > (change.votersMax ?? Infinity)) throw replacedError(list);
  return target;
}

/** The leader answers only when the change is committed, which a member that has just failed can prevent. */
function reportIfSlow<T>(change: Promise<T>, timeoutMs: number, { onProgress }: ChangeOptions): Promise<T> {
  const leftSeconds = Math.ceil((timeoutMs - slowChangeMs) / 1_000);
  const line = `the change is not confirmed yet: a member that it needs may be down or behind; waiting for up to ${leftSeconds} s`;
  const timer = setTimeout(() => onProgress?.(line), slowChangeMs);
  return change.finally(() => clearTimeout(timer));
}

function overtakenError({ configurationIndex: index }: MemberList): RstoreError {
  return new RstoreError("configuration-mismatch", "another client has changed the members", {
    facts: { index },
  });
}

function replacedError({ configurationIndex: index }: MemberList): RstoreError {
  const message =
    "another client has replaced or removed the old member, so the new one stays a learner: remove it with `rstore member remove NAME`, or make it one more voter with `rstore member promote NAME`";
  return new RstoreError("configuration-mismatch", message, { facts: { index, subject: replacedSubject } });
}

function undoneError(): RstoreError {
  const message =
    "the change is not confirmed, and another client has changed the members meanwhile: check `rstore member list`";
  return new RstoreError("outcome-unknown", message, { outcome: "unknown" });
}

/** The failure of a later call says nothing about an earlier attempt, which may be in the log of the leader. */
function unfinishedError(cause?: unknown): RstoreError {
  const message =
    "the change is not confirmed, and may still take effect: a member that it needs may be down or behind; check `rstore status` and `rstore member list`";
  return new RstoreError("outcome-unknown", message, { outcome: "unknown", cause });
}

/** Waits until no change is in progress, so that a target is never based on an incomplete change. */
async function settledList(client: Client, change: MemberChange, deadlineMs: number): Promise<MemberList> {
  for (;;) {
    const list = await client.listMembers();
    if (isSettled(list)) return list;
    if (performance.now() >= deadlineMs) {
      // An earlier run of the same command has begun this change.
      if (hasChange(list, change)) throw unfinishedError();
      throw new RstoreError(
        "change-in-progress",
        "another membership change does not finish: check `member list`",
      );
    }
    await pause(pollIntervalMs);
  }
}

/** Whether the change may have been applied, or may succeed later. */
function mayPass(error: unknown): error is RstoreError {
  if (!(error instanceof RstoreError)) return false;
  if (error.outcome === "unknown") return true;
  return (
    passes(error) ||
    error.reason === "learner-not-ready" ||
    error.reason === "change-in-progress" ||
    error.reason === "configuration-mismatch"
  );
}

/** Waits until the learners have caught up with the log as it was at the start. */
async function waitCaughtUp(client: Client, ids: readonly bigint[], options: ChangeOptions): Promise<void> {
  const deadlineMs = performance.now() + options.timeoutMs;
  let index: bigint | undefined;
  for (;;) {
    const list = await client.listMembers();
    if (ids.some((id) => !list.members.some((member) => member.id === id))) throw overtakenError(list);
    const lastIndex = list.members.find(({ id }) => id === list.header.leaderId)?.progress?.matchIndex;
    if (lastIndex !== undefined) {
      // The log of a new leader may be shorter.
      if (index === undefined || lastIndex < index) index = lastIndex;
      if (caughtUp(list, ids, index)) return;
    }
    if (performance.now() >= deadlineMs) {
      const message = `the learners have not caught up within ${Math.round(options.timeoutMs / 1_000)} s. They stay members without a vote, and the voters are unchanged: check \`rstore member list\` and their logs, then run the command again or remove them`;
      throw new RstoreError("learner-not-ready", message);
    }
    await pause(pollIntervalMs);
  }
}

/**
 * Adds new members as learners, waits until they have caught up, then promotes them and removes others in one joint
 * change. An interrupted change can be repeated, because members that are already in the configuration are not added
 * again.
 */
export async function replaceMembers(
  client: Client,
  change: Replacement,
  options: ChangeOptions & { readonly beforePromotion: () => Promise<void> },
): Promise<void> {
  const promote = change.add.map(({ id }) => id);
  const { members } = await client.listMembers();
  const kindOf = (id: bigint) => members.find((member) => member.id === id)?.kind;
  const names = (entries: readonly { readonly id: bigint; readonly name: string }[]) =>
    entries.map(({ id, name }) => name || idText(id)).join(", ");
  const absent = change.add.filter(({ id }) => kindOf(id) === undefined);
  const withoutVote = change.add.filter(({ id }) => kindOf(id) !== "voter");
  if (absent.length > 0) {
    options.onProgress?.(`adding ${names(absent)} as ${absent.length === 1 ? "learner" : "learners"}`);
    await changeConfiguration(client, { learners: absent }, options);
  }
  if (withoutVote.length > 0) {
    options.onProgress?.(`waiting for ${names(withoutVote)} to catch up`);
    await waitCaughtUp(client, promote, options);
    await options.beforePromotion();
  }
  const removed = members.filter(({ id }) => change.remove.includes(id));
  const steps = [
    ...(withoutVote.length > 0 ? [`promoting ${names(withoutVote)}`] : []),
    ...(removed.length > 0 ? [`removing ${names(removed)}`] : []),
  ];
  if (steps.length > 0) options.onProgress?.(`${steps.join(", ")} in one joint change`);
  const { remove, voters, votersMax } = change;
  await changeConfiguration(client, { promote, remove, voters, votersMax }, options);
}
