import { MEMBERS_MAX, VOTERS_MAX } from "@rstore/proto/words/limits";
import { type JoinToken, withInvitation, withoutInvitation } from "./invitations.ts";
import { isSettled } from "./membership.ts";
import {
  type CallOptions,
  type Invitation,
  type MemberListing,
  type ReplicaApi,
  ReplicaError,
  type TargetMember,
} from "./replica-api.ts";

/** A replica that has not asked for this time no longer wants to join. They ask about once a second. */
const ASKED_RECENTLY_MS = 5_000;
/** The longest time that a replica waits for others, so that they get their votes together. */
const TOGETHER_MAX_MS = 10_000;
/** Shorter than the newcomer waits, so that it gets the reason when there is no majority. */
const LISTING_MAX_MS = 5_000;

const TOO_MANY_MEMBERS = `a cluster has at most ${MEMBERS_MAX} members: remove a learner with "rstore member remove MEMBER"`;
const TOO_MANY_VOTERS = `a cluster has at most ${VOTERS_MAX} voters: this replica stays a learner until a voter is removed`;

export type Newcomer = Omit<TargetMember, "kind"> & {
  /** 0n if the replica belongs to no cluster yet. */
  readonly clusterId: bigint;
};

/** Both in milliseconds: `nowMs` by `performance.now()`, `wallMs` since 1970. */
export interface AdmissionTime {
  readonly nowMs: number;
  readonly wallMs: number;
}

export interface Admission {
  /** The newcomer's kind now. Undefined if this member does not lead, or during another change. */
  readonly kind: TargetMember["kind"] | undefined;
  /** Set if this member does not lead. */
  readonly leaderPeerUrl: string;
}

/** The replicas that want to join now. */
export interface Company {
  readonly ids: ReadonlySet<bigint>;
  /** Whether the newcomer can wait longer for the others. */
  readonly isPatient: boolean;
}

/** Takes the next step towards a vote for each replica that asks for it. */
export class Admissions {
  readonly #api: Pick<ReplicaApi, "answerState" | "listMembers" | "changeMembership">;
  /** When each replica asked first and last. A new leader starts without it. */
  readonly #asked = new Map<bigint, { readonly firstMs: number; readonly lastMs: number }>();

  constructor(api: Pick<ReplicaApi, "answerState" | "listMembers" | "changeMembership">) {
    this.#api = api;
  }

  /** `token` is undefined if replicas may join without an invitation. */
  async admit(
    newcomer: Newcomer,
    token: JoinToken | undefined,
    options: CallOptions,
    time: AdmissionTime,
  ): Promise<Admission> {
    const deadlineMs = Math.min(options.deadlineMs, time.nowMs + LISTING_MAX_MS);
    const listing = await this.#list({ ...options, deadlineMs });
    const { clusterId, leaderId, memberId } = this.#api.answerState();
    if (newcomer.clusterId !== 0n && newcomer.clusterId !== clusterId) {
      const message = "the replica's data belongs to another cluster: start it with an empty data directory";
      throw new ReplicaError("wrong-cluster", message, { outcome: "not-applied" });
    }
    if (leaderId !== memberId) {
      const leader = listing.members.find(({ id }) => id === leaderId);
      return { kind: undefined, leaderPeerUrl: leader?.peerUrl ?? "" };
    }
    const { invitations, members, configurationIndex } = listing;
    const isNew = !members.some(({ id }) => id === newcomer.id);
    // Checked first, so that no learner waits for a replica that is refused.
    const left = isNew && token ? withoutInvitation(invitations, token, time.wallMs) : invitations;
    const company = this.#companyOf(newcomer.id, listing, time.nowMs);
    if (!isSettled(listing)) return { kind: undefined, leaderPeerUrl: "" };
    let target: TargetMember[] | undefined;
    try {
      target = planAdmission(listing, memberId, newcomer, company);
    } catch (error) {
      // Other learners must not wait for a replica that is refused.
      this.#asked.delete(newcomer.id);
      throw error;
    }
    if (target !== undefined) await this.#api.changeMembership(configurationIndex, target, options, left);
    const isVoter = (target ?? members).some(({ id, kind }) => id === newcomer.id && kind === "voter");
    return { kind: isVoter ? "voter" : "learner", leaderPeerUrl: "" };
  }

  /** Permits one replica to join. */
  async invite(invitation: Invitation, options: CallOptions, wallMs: number): Promise<void> {
    const { members, invitations, configurationIndex } = await this.#list(options);
    const present = withInvitation(invitations, invitation, wallMs);
    await this.#api.changeMembership(configurationIndex, members.map(targetFrom), options, present);
  }

  #list(options: CallOptions): Promise<MemberListing> {
    return this.#api.listMembers({ ...options, consistency: "linearizable", minRevision: 0n });
  }

  #companyOf(id: bigint, { members }: MemberListing, nowMs: number): Company {
    const firstMs = this.#asked.get(id)?.firstMs ?? nowMs;
    this.#asked.set(id, { firstMs, lastMs: nowMs });
    for (const [other, { lastMs }] of this.#asked) {
      const isVoter = members.some((member) => member.id === other && member.kind === "voter");
      if (isVoter || nowMs - lastMs > ASKED_RECENTLY_MS) this.#asked.delete(other);
    }
    return { ids: new Set(this.#asked.keys()), isPatient: nowMs - firstMs < TOGETHER_MAX_MS };
  }
}

/**
 * The next configuration towards a vote for the newcomer. Undefined if there is nothing to change now.
 *
 * Learners that have caught up are promoted in one change, until there are `VOTERS_MAX` voters. An even number of voters
 * tolerates no more failures than one voter less, so such a change waits up to `TOGETHER_MAX_MS` for another learner.
 *
 * A server that lost its disk comes back with a new id under its old name and address. It takes the place of its former
 * self, which can't return.
 */
export function planAdmission(
  listing: Pick<MemberListing, "members" | "progress">,
  leaderId: bigint,
  { clusterId: _clusterId, ...newcomer }: Newcomer,
  company: Company,
): TargetMember[] | undefined {
  const { members, progress } = listing;
  const own = members.find(({ id }) => id === newcomer.id);
  if (own?.kind === "voter") return undefined;
  const isActive = (id: bigint): boolean =>
    id === leaderId || progress.some(({ memberId, active }) => memberId === id && active);
  refuseSharedAddress(newcomer, members, isActive);
  const isFormerSelf = (member: ListedMember, of: Omit<TargetMember, "kind">): boolean =>
    member.id !== of.id && member.peerUrl === of.peerUrl && member.name === of.name && !isActive(member.id);
  if (own === undefined) {
    // A former voter keeps its vote until the newcomer has caught up.
    const staying = members.filter((one) => one.kind !== "learner" || !isFormerSelf(one, newcomer));
    if (staying.length >= MEMBERS_MAX) throw limitError(TOO_MANY_MEMBERS);
    return [...staying.map(targetFrom), { ...newcomer, kind: "learner" }];
  }
  const ready = members.filter(
    (member) => member.kind === "learner" && company.ids.has(member.id) && hasCaughtUp(member, listing),
  );
  if (!ready.includes(own)) return undefined;
  let target = members.map(targetFrom);
  for (const learner of new Set([own, ...ready])) {
    const leaving = members.filter((one) => one === learner || isFormerSelf(one, targetFrom(learner)));
    const staying = target.filter(({ id }) => !leaving.some((one) => one.id === id));
    if (countVoters(staying) < VOTERS_MAX) target = [...staying, { ...targetFrom(learner), kind: "voter" }];
    else if (learner === own) throw limitError(TOO_MANY_VOTERS);
  }
  const shouldWait = countVoters(target) % 2 === 0 && company.ids.size > ready.length && company.isPatient;
  return shouldWait ? undefined : target;
}

function countVoters(members: readonly TargetMember[]): number {
  return members.filter(({ kind }) => kind === "voter").length;
}

function limitError(message: string): ReplicaError {
  return new ReplicaError("invalid-argument", message, { outcome: "not-applied" });
}

type ListedMember = MemberListing["members"][number];

function refuseSharedAddress(
  { id, peerUrl }: Pick<TargetMember, "id" | "peerUrl">,
  members: readonly ListedMember[],
  isActive: (id: bigint) => boolean,
): void {
  const other = members.find((one) => one.id !== id && one.peerUrl === peerUrl && isActive(one.id));
  if (other === undefined) return;
  const message = `member ${other.name} is at ${peerUrl}, too: if it still runs, give each replica its own --peer-advertise`;
  throw new ReplicaError("invalid-argument", message, {
    outcome: "not-applied",
    detail: { subject: "peer_url" },
  });
}

/** Whether the learner has everything up to the entry that added it, and keeps up with later ones. */
function hasCaughtUp(
  { id, joinedIndex }: ListedMember,
  { progress }: Pick<MemberListing, "progress">,
): boolean {
  const reached = progress.find(({ memberId }) => memberId === id);
  if (reached === undefined || !reached.active || reached.lagging) return false;
  return reached.state === "replicate" && reached.matchIndex >= joinedIndex;
}

function targetFrom({ id, name, peerUrl, clientUrl, kind }: ListedMember): TargetMember {
  return { id, name, peerUrl, clientUrl, kind: kind === "learner" ? "learner" : "voter" };
}
