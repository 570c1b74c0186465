import { idText } from "./bytes.ts";
import type { Identity, TargetMember } from "./membership-client.ts";
import type { Member, MemberList } from "./types.ts";

/** Computes the next configuration to request. Every request contains the complete configuration. */

export interface Newcomer {
  readonly id: bigint;
  readonly name: string;
  readonly peerUrl: string;
  readonly clientUrl: string;
}

/** The configuration in force as a target, without outgoing members. */
function targetFromList(list: MemberList): TargetMember[] {
  return list.members
    .filter(({ kind }) => kind !== "outgoing")
    .map(({ id, name, peerUrl, clientUrl, kind }) => ({
      id,
      name,
      peerUrl,
      clientUrl,
      kind: kind === "learner" ? "learner" : "voter",
    }));
}

/** What one request changes. Promotions and removals together are one joint change. */
export interface MemberChange {
  readonly learners?: readonly Newcomer[];
  readonly promote?: readonly bigint[];
  readonly remove?: readonly bigint[];
  /** New client URLs of members, by their ids. */
  readonly clientUrls?: ReadonlyMap<bigint, string>;
  /** All voters after the change, if the user has named them. The change is not made if it would give other voters. */
  readonly voters?: ReadonlySet<bigint> | undefined;
  /** The number of voters after a replacement, as planned. If the old member is gone already, there must not be more. */
  readonly votersMax?: number | undefined;
}

/** The present configuration with the change. */
export function withChange(
  list: MemberList,
  { learners = [], promote = [], remove = [], clientUrls }: MemberChange,
): TargetMember[] {
  const staying = targetFromList(list)
    .filter(({ id }) => !remove.includes(id))
    .map((member) => ({ ...member, clientUrl: clientUrls?.get(member.id) ?? member.clientUrl }))
    .map((member): TargetMember => (promote.includes(member.id) ? { ...member, kind: "voter" } : member));
  const added = learners.filter(({ id }) => !staying.some((member) => member.id === id));
  return [...staying, ...added.map((newcomer): TargetMember => ({ ...newcomer, kind: "learner" }))];
}

export function countVoters(members: readonly Pick<Member, "kind">[]): number {
  return members.filter(({ kind }) => kind === "voter").length;
}

export type VoterChange = Required<Pick<MemberChange, "remove" | "promote">>;

/** The ids of the voters after the change. Those to promote need not be members yet. */
export function votersAfter({ members }: MemberList, { remove, promote }: VoterChange): bigint[] {
  const staying = members.filter(({ id, kind }) => kind === "voter" && !remove.includes(id));
  return [...new Set([...staying.map(({ id }) => id), ...promote])];
}

/** Whether no change is in progress. */
export function isSettled(list: MemberList): boolean {
  return !list.joint && list.committed;
}

/** Whether the list has the change, or will have it when the change in progress ends. */
export function hasChange(list: MemberList, change: MemberChange): boolean {
  return includesChange(targetFromList(list), change);
}

/** The target may have other changes, too. If the change names all voters, the target must have exactly those. */
export function includesChange(
  target: readonly TargetMember[],
  { learners = [], promote = [], remove = [], voters, clientUrls = new Map() }: MemberChange,
): boolean {
  const kinds = new Map(target.map(({ id, kind }) => [id, kind]));
  return (
    (voters === undefined || hasExactlyVoters(target, voters)) &&
    [...clientUrls].every(([id, url]) =>
      target.some((member) => member.id === id && member.clientUrl === url),
    ) &&
    learners.every(({ id }) => kinds.has(id)) &&
    promote.every((id) => kinds.get(id) === "voter") &&
    remove.every((id) => !kinds.has(id))
  );
}

/** Whether both lists have the same voters and the same learners. Their names and URLs may differ. */
export function hasSameMembers({ members }: MemberList, other: MemberList): boolean {
  return (
    members.length === other.members.length &&
    members.every(({ id, kind }) => other.members.some((member) => member.id === id && member.kind === kind))
  );
}

function hasExactlyVoters(target: readonly TargetMember[], ids: ReadonlySet<bigint>): boolean {
  const voters = target.filter(({ kind }) => kind === "voter");
  return voters.length === ids.size && voters.every(({ id }) => ids.has(id));
}

/** Whether the leader replicates to these members, they don't lag, and they have all entries up to `index`. */
export function caughtUp(list: MemberList, ids: Iterable<bigint>, index: bigint): boolean {
  const members = new Map(list.members.map((member) => [member.id, member]));
  for (const id of ids) {
    const progress = members.get(id)?.progress;
    if (progress === undefined || !progress.active || progress.lagging) return false;
    if (progress.state !== "replicate" || progress.matchIndex < index) return false;
  }
  return true;
}

/** The members with this id (16 hexadecimal digits), name or URL. */
export function membersNamed(list: MemberList, text: string): readonly Member[] {
  // The name and the client URL of a member may be empty.
  if (text === "") return [];
  return list.members.filter(
    ({ id, name, peerUrl, clientUrl }) =>
      idText(id) === text.toLowerCase() || name === text || peerUrl === text || clientUrl === text,
  );
}

export type Admission =
  | { readonly type: "blank" }
  /** It is already in the configuration, so an interrupted addition continues. */
  | { readonly type: "present"; readonly member: Member }
  | { readonly type: "refused"; readonly message: string };

/** Whether a replica can be added. Only a replica with an empty disk can join. */
export function admissionOf(identity: Identity, list: MemberList): Admission {
  const member = list.members.find(({ id }) => id === identity.memberId);
  if (member?.kind === "voter" && identity.clusterId === 0n) {
    const message = `it has the id of the voter ${member.name}, but no data, so its data directory is a copy, such as from a disk image: start it with an empty one`;
    return { type: "refused", message };
  }
  if (member !== undefined) return { type: "present", member };
  const peerUrl = identity.peerUrl;
  if (identity.removed) {
    const message = `it was removed from the cluster: run "rstore reset --peer-url ${peerUrl}" first to set its data aside`;
    return { type: "refused", message };
  }
  if (identity.clusterId === 0n) return { type: "blank" };
  if (identity.clusterId !== list.header.clusterId) {
    const message = "its data directory belongs to another cluster: start it with an empty one";
    return { type: "refused", message };
  }
  const message = `it belongs to this cluster but is no longer a member: run "rstore reset --peer-url ${peerUrl}" first`;
  return { type: "refused", message };
}
