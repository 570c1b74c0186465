import { LOW_CLUSTER_VERSION } from "@rstore/proto/words/subjects";
import { FIRST_CLUSTER_VERSION } from "../apply/cluster-version.ts";
import {
  clusterVersionOf,
  decodeInvitations,
  decodeMemberRecords,
  encodeMemberRecords,
} from "../apply/member-records.ts";
import type { NeededVersion } from "../apply/operation-version.ts";
import { membersOf } from "../raft/confchange/configuration.ts";
import type { MemberId } from "../raft/types.ts";
import type { PeerAddress } from "../transport/types.ts";
import type { Member } from "./member.ts";
import type { MemberParts } from "./member-parts.ts";
import { describeMember } from "./membership.ts";
import { type PeerVersions, unsupportedVersion } from "./peer-versions.ts";
import { ReplicaError } from "./replica-api.ts";

type Parts = Pick<MemberParts, "versions" | "clock" | "limits" | "log" | "failed"> & {
  readonly member: Pick<Member, "id" | "node" | "machine" | "loop" | "peers" | "records" | "readiness">;
};

/** A member that prevents a cluster version, and the reason. */
export interface VersionHolder {
  readonly member: MemberId;
  readonly why: string;
}

/**
 * Reads and raises the cluster version, which is a field of the configuration. Peers are checked against the version of
 * the newest configuration in the log, and features use the version of the applied one. A configuration changes either
 * the version or the members.
 */
export class ClusterVersion {
  readonly #parts: Parts;
  /** The last version for which `followApplied` ran. */
  #reached = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** The version of the newest configuration in the log. Nothing is sent to replicas that don't support it. */
  get inForce(): number {
    return clusterVersionOf(this.#parts.member.node.configuration.configuration.context);
  }

  /** The applied version. Features may use it: every member supports it, and no older replica can join. */
  get applied(): number {
    return this.#parts.member.machine.applier.clusterVersion;
  }

  /** The members that don't support this version. Former members count while the leader sends them entries. */
  heldBackBy(version: number): VersionHolder[] {
    const { member: self, versions, limits } = this.#parts;
    const { configuration, members: followers, leavers } = self.node.status();
    // A leader that no longer hears from a member may not know that its connections are gone.
    const silent = new Set(
      [...followers, ...leavers].flatMap(({ id, recentActive }) => (recentActive ? [] : id)),
    );
    const members = new Set([...membersOf(configuration.configuration), ...leavers.map(({ id }) => id)]);
    const holders: VersionHolder[] = [];
    for (const member of members) {
      const support =
        member === self.id ? versions.own : silent.has(member) ? undefined : versions.of(member);
      const why =
        support === undefined && leavers.some(({ id }) => id === member)
          ? `was removed and is not connected: the leader waits for it up to ${limits.leaverMaxMs / 1000} s`
          : whyNot(version, support);
      if (why !== undefined) holders.push({ member, why });
    }
    return holders;
  }

  /** Like {@link heldBackBy}, as text. */
  describeHolders(version: number): string[] {
    const { records } = this.#parts.member;
    return this.heldBackBy(version).map(
      ({ member, why }) => `member ${describeMember(records, member)} ${why}`,
    );
  }

  /** The members that prevent the next version that this member supports, as text. */
  waitsFor(): string[] {
    const next = this.inForce + 1;
    return next > this.#parts.versions.own.clusterVersionSupported ? [] : this.describeHolders(next);
  }

  /** Throws an error for the caller if the cluster version is too low for a feature. */
  expect(version: number, feature: string): void {
    const refusal = this.refusal({ version, feature });
    if (refusal !== undefined) throw refusal;
  }

  /** The error that {@link expect} throws. A member that has not caught up may know an old version and old members. */
  refusal(needed: NeededVersion | undefined): ReplicaError | undefined {
    if (needed === undefined || this.applied >= needed.version) return undefined;
    const { version, feature } = needed;
    if (!this.#parts.member.readiness.isCaughtUp) {
      const message = `${feature}: this member has not caught up with a leader: ask another one, or wait`;
      return new ReplicaError("not-ready", message, { outcome: "not-applied" });
    }
    const holders = this.describeHolders(version);
    // This happens after a start and after the last old replica was replaced. Callers should retry.
    const isRising = holders.length === 0;
    const why = isRising ? "it is about to be raised: try again in a moment" : holders.join("; ");
    return new ReplicaError(
      isRising ? "not-ready" : "unsupported-version",
      `${feature}: this needs cluster version ${version}, and the cluster has ${this.applied}: ${why}`,
      { outcome: "not-applied", detail: { subject: LOW_CLUSTER_VERSION, limit: this.applied } },
    );
  }

  /** Waits until the version is applied, a member turns out not to support it, or it takes too long. */
  async waitFor(version: number, deadlineMs: number): Promise<void> {
    const { clock, limits, member } = this.#parts;
    const endMs = Math.min(deadlineMs, clock.nowMs() + limits.clusterVersionWaitMs);
    const mayRise = (): boolean => !member.readiness.isCaughtUp || this.describeHolders(version).length === 0;
    while (this.applied < version && clock.nowMs() < endMs && mayRise()) {
      await new Promise<void>((resolve) => {
        clock.after(limits.clusterVersionCheckMs, resolve);
      });
    }
  }

  /**
   * Asks new members which versions they support, and waits `newcomerAskMs` for the answers. A member that does not
   * answer is accepted, because its version is checked again when it connects.
   */
  async askNewcomers(newcomers: readonly PeerAddress[]): Promise<void> {
    if (this.inForce === FIRST_CLUSTER_VERSION) return;
    const { member, versions, clock, limits } = this.#parts;
    const isKnown = (): boolean => newcomers.every(({ memberId }) => versions.of(memberId) !== undefined);
    for (const newcomer of newcomers) {
      // A replica that was refused before may have been upgraded since.
      if (!member.peers.isDialled(newcomer.memberId)) versions.disconnected(newcomer.memberId);
      member.peers.called(newcomer);
    }
    if (isKnown()) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const ended = versions.onHeard(() => {
      if (isKnown()) resolve();
    });
    const cancel = clock.after(limits.newcomerAskMs, resolve);
    await promise;
    ended();
    cancel();
  }

  /** Throws if a new member is known to lack the version in force. */
  refuseNewcomer(id: MemberId): void {
    const { versions } = this.#parts;
    const supported = versions.of(id)?.clusterVersionSupported;
    if (supported === undefined || supported >= this.inForce) return;
    throw new ReplicaError("unsupported-version", unsupportedVersion(id, supported, this.inForce), {
      outcome: "not-applied",
      detail: { subject: "members", limit: supported },
    });
  }

  /** Must be called after a configuration is applied, installed or loaded. */
  followApplied(): void {
    const { log, versions, failed } = this.#parts;
    const { applied } = this;
    if (applied <= this.#reached) return;
    const unknown = versions.unknown(applied);
    if (unknown !== undefined) {
      failed(unknown);
      return;
    }
    if (this.#reached > 0) log.record("cluster.version", { version: applied });
    this.#reached = applied;
  }

  /** Raises the version if this member is the leader and every member supports the next version. */
  tick(): void {
    const { node, loop } = this.#parts.member;
    if (node.role === "leader" && this.#isDue()) loop.run(() => this.#raise());
  }

  #isDue(): boolean {
    const next = this.inForce + 1;
    return next <= this.#parts.versions.own.clusterVersionSupported && this.heldBackBy(next).length === 0;
  }

  /**
   * The core refuses the proposal during a membership change, and until the leader has committed an entry of its term.
   * The next tick tries again.
   */
  #raise(): void {
    if (!this.#isDue()) return;
    const { node } = this.#parts.member;
    const { index, configuration } = node.configuration;
    const { voters, learners, context } = configuration;
    const records = decodeMemberRecords(context);
    node.proposeConfiguration(index, {
      voters,
      learners,
      context: encodeMemberRecords(records, this.inForce + 1, decodeInvitations(context)),
    });
  }
}

function whyNot(version: number, support: PeerVersions["own"] | undefined): string | undefined {
  if (support === undefined) return "is not connected, so the version that it supports is unknown";
  const { clusterVersionSupported, clusterVersionMax } = support;
  if (clusterVersionSupported < version) return `supports versions up to ${clusterVersionSupported}`;
  if (clusterVersionMax >= FIRST_CLUSTER_VERSION && clusterVersionMax < version) {
    return `limits it to ${clusterVersionMax} (clusterVersionMax)`;
  }
  return undefined;
}
