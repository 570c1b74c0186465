import { millisecondsFromTimestamp } from "../api/v1alpha1/timestamp.ts";
import type { MemberId } from "../api/v1alpha1/types.ts";
import type { ConfiguredMember } from "./observation.ts";
import { type Outcome, trouble } from "./outcome.ts";
import { hasMajority } from "./quorum-guard.ts";
import type { View } from "./view.ts";

/** The other members take a moment to dial one that has started or joined, and to find its new address. */
const DIAL_GRACE_SECONDS = 30;

/** Drains and handovers wait for a missing connection, and no event reports that it is there. */
const DIAL_POLL_SECONDS = 2;

type Link = readonly [ConfiguredMember, ConfiguredMember];

/**
 * Pairs of live members that have no connection to each other. The leader hears from both, so the store serves: followers need
 * each other only in an election. Replicas before 0.2.0 don't report their connections.
 */
export function missingLinks(view: View, members = view.voters): readonly Link[] {
  const live = members.filter(({ id }) => view.live.has(id));
  return live.flatMap((a, at) =>
    live.slice(at + 1).flatMap((b): Link[] => (isCut(view, a.id, b.id) ? [[a, b]] : [])),
  );
}

/** The members that would be live if this member were the leader. */
export function liveUnder(view: View, leader: MemberId): ReadonlySet<MemberId> {
  return new Set([...view.live].filter((id) => !isCut(view, leader, id)));
}

/** Whether one of the two members reports that it has no connection to the other. */
function isCut(view: View, a: MemberId, b: MemberId): boolean {
  const lacks = (from: MemberId, to: MemberId): boolean => {
    const report = view.slotHolding(from)?.report;
    return report?.kind === "member" && report.disconnectedVoters?.includes(to) === true;
  };
  return lacks(a, b) || lacks(b, a);
}

function cutOffFrom(links: readonly Link[], id: MemberId): readonly MemberId[] {
  return links.flatMap(([a, b]) => (a.id === id ? [b.id] : b.id === id ? [a.id] : []));
}

/**
 * How many voters may stop at once, whichever they are, so that one of the others still has connections to a majority.
 * Infinite if no connection is missing.
 */
export function lossesWithSuccessor(view: View): number {
  const links = missingLinks(view);
  if (links.length === 0) return Number.POSITIVE_INFINITY;
  const voters = view.voters.map(({ id }) => id);
  const canElect = (left: readonly MemberId[]): boolean =>
    left.some((candidate) => {
      const cut = cutOffFrom(links, candidate);
      return hasMajority(voters, new Set(left.filter((id) => !cut.includes(id))));
    });
  // A store has at most nine voters, so every subset can be tried.
  const subsets = voters.reduce<MemberId[][]>((all, id) => all.flatMap((one) => [one, [...one, id]]), [[]]);
  const largestStuck = Math.max(...subsets.filter((left) => !canElect(left)).map(({ length }) => length));
  return Math.max(0, voters.length - largestStuck - 1);
}

/** The missing connections of voters and learners. */
export function allMissingLinks(view: View): readonly Link[] {
  return missingLinks(view, [...view.voters, ...view.learners]);
}

/** What a step that ends the leader waits for. It follows the word "until". */
export function describeNoSuccessor(view: View): string {
  return `another voter can lead: ${describeLinks(allMissingLinks(view))}`;
}

/** The missing connections, except those of members that have just started, joined or stopped answering. */
export function lastingLinks(view: View): readonly Link[] {
  return missingLinks(view).filter((link) => link.every(({ id }) => isSteady(view, id)));
}

export function findMissingLinks(view: View): Outcome {
  if (missingLinks(view).length === 0) return {};
  const lasting = lastingLinks(view);
  if (lasting.length === 0) return { wakeAt: view.input.now + DIAL_POLL_SECONDS * 1_000 };
  const message = `${describeLinks(lasting)}, so the store may elect no leader if a member stops: check firewalls, DNS and certificates for the peer ports`;
  return { findings: [trouble("MembersDisconnected", message)] };
}

function isSteady(view: View, id: MemberId): boolean {
  const { status, now } = view.input;
  const recorded = status.members?.find((member) => member.id === id);
  const slot = view.slotHolding(id);
  if (recorded?.health !== "Healthy" || slot === undefined) return false;
  const changedAt = Math.max(
    millisecondsFromTimestamp(recorded.since) ?? now,
    slot.replica?.madeAt ?? 0,
    slot.report.kind === "silent" ? slot.report.since : 0,
  );
  return now - changedAt >= DIAL_GRACE_SECONDS * 1_000;
}

export function describeLinks(links: readonly Link[]): string {
  return links.map(([a, b]) => `there is no connection between ${a.name} and ${b.name}`).join(", and ");
}
