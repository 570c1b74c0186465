import { MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { MembershipService } from "@rstore/proto/rstore/v1/membership";
import { formatId } from "@rstore/proto/words/ids";
import type { Logger } from "../log.ts";
import { type MemberId, NO_MEMBER } from "../raft/types.ts";
import type { FileSystem } from "../storage/machine.types.ts";
import type { CallPeerPort } from "../transport/peer-port-call.ts";
import type { Clock } from "./clock.ts";
import { clustersOf, identitiesAt, type PeerAnswer, type PeerCluster } from "./clusters-at.ts";
import type { ReplicaConfig } from "./config.ts";
import { leaveCluster } from "./leave-cluster.ts";
import { LeftMark } from "./left-mark.ts";
import { isSettled } from "./membership.ts";
import type { Replica } from "./replica.ts";
import { type ReplicaApi, ReplicaError } from "./replica-api.ts";
import { listFrom } from "./setting-types.ts";

const ASK_EVERY_MS = 1_000;
const IDENTITY_MAX_MS = 2_000;
const COMPARE_EVERY_MS = 5_000;
/** A leader that can reach a new learner connects within a fraction of this time. */
const CONTACT_MAX_MS = 5_000;
/** A step waits for two committed configurations. */
const STEP_MAX_MS = 10_000;

interface Removed {
  readonly clusterId: bigint;
  readonly memberId: MemberId;
  readonly removedIndex: bigint;
}

interface JoinerParts {
  readonly api: ReplicaApi & Pick<Replica, "setOtherCluster">;
  readonly call: CallPeerPort;
  readonly config: Pick<ReplicaConfig, "dataDir" | "join" | "joinToken">;
  readonly files: FileSystem;
  readonly clock: Clock;
  /** Returns a number in [0, 1). */
  readonly random: () => number;
  readonly log: Logger;
}

/**
 * Asks a cluster for a place as long as this replica is blank or a learner. It remembers nothing, so it continues after a
 * crash at any point. It never creates a cluster, and resets only a member that has requested its own removal.
 */
export class Joiner {
  readonly #parts: JoinerParts;
  readonly #leftMark: LeftMark;
  /** Of members. */
  readonly #peerUrls: readonly string[];
  /** The leader, as the last answer named it. */
  #leaderPeerUrl = "";
  #next = 0;
  #hasLoggedVote = false;
  /** Undefined until the file was read. */
  #hasLeftMark: boolean | undefined;
  /** When a leader first answered that this replica, which is still blank, is a learner. */
  #addedMs: number | undefined;
  #nextCompareMs = 0;
  #isStopped = false;
  #cancel: () => void = () => {};

  constructor(parts: JoinerParts) {
    this.#parts = parts;
    this.#leftMark = new LeftMark(parts.files, parts.config.dataDir);
    this.#peerUrls = listFrom(parts.config.join);
  }

  start(): void {
    if (this.#peerUrls.length === 0) return;
    // Replicas that start together don't ask at the same moment.
    const delayMs = ASK_EVERY_MS * (0.5 + this.#parts.random());
    this.#cancel = this.#parts.clock.after(delayMs, () => {
      void Promise.all([this.#ask(), this.#compareClusters()]).then(() => {
        if (!this.#isStopped) this.start();
      });
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  /**
   * Refuses a bootstrap while one of the members to join belongs to a cluster, also to one without a majority: clients
   * would go on in the new, empty one, and lose their writes when the other returns (B3). Also refuses it while one of them
   * is being bootstrapped.
   */
  async refuseSecondCluster(newClusterId: bigint): Promise<void> {
    const answers = await this.#askOthers();
    const other = this.#otherCluster(answers, newClusterId);
    if (other?.clusterId === undefined) return this.#refuseRivalBootstrap(answers);
    throw new ReplicaError(
      "already-initialized",
      `${other.peerUrl}, which this replica is to join, belongs to cluster ${formatId(other.clusterId)}: a bootstrap here would create a second, empty cluster. The replica joins that cluster by itself as soon as a majority of its voters is up. If their disks are lost for good, "rstore recover FOLDER" makes a new cluster of what is left`,
      { outcome: "not-applied" },
    );
  }

  #refuseRivalBootstrap(answers: readonly PeerAnswer[]): void {
    // `--join` may name this replica by another address than the one that it advertises.
    const { memberId } = this.#parts.api.identity();
    const rival = answers.find(({ identity }) => identity?.bootstrapping && identity.memberId !== memberId);
    if (rival === undefined) return;
    throw new ReplicaError(
      "already-initialized",
      `${rival.peerUrl}, which this replica is to join, was asked to bootstrap at the same time: nothing was changed here. Bootstrap only one replica`,
      { outcome: "not-applied" },
    );
  }

  /** Removes this member from the cluster, if that succeeds in time. With `--join` the replica joins as a new member when it starts again. */
  async leave(): Promise<void> {
    this.stop();
    const { memberId } = this.#parts.api.identity();
    // A member leaves even if its disk refuses the mark. The last attempt to write it reports the error.
    const record = (mayLeave: boolean) => this.#leftMark.set(memberId, mayLeave).catch(() => {});
    await this.#leftMark.set(memberId, await leaveCluster({ ...this.#parts, record }));
  }

  async #ask(): Promise<void> {
    const { api, call, config, log } = this.#parts;
    let peerUrl = "";
    try {
      const { clusterId, memberId, removedIndex, name, clientUrl, ...identity } = api.identity();
      if (removedIndex !== undefined) {
        if (!(await this.#leftMark.names(memberId))) return;
        peerUrl = this.#choose(identity.peerUrl);
        await this.#comeBack(peerUrl, { clusterId, memberId, removedIndex });
        return;
      }
      const { role } = api.status();
      const isBlank = clusterId === 0n;
      if (!isBlank) {
        // A member that is starting or recovering its store has a cluster and no role.
        if (role === "uninitialized") return;
        await this.#forgetFailedLeave(memberId);
        if (role !== "learner") return this.#logVote();
      }
      this.#hasLoggedVote = false;
      peerUrl = this.#choose(identity.peerUrl);
      if (peerUrl === "") return;
      const token = config.joinToken;
      const request = { memberId, clusterId, name, peerUrl: identity.peerUrl, clientUrl, token };
      const { kind, leaderPeerUrl } = await call(
        peerUrl,
        MembershipService.method.join,
        request,
        STEP_MAX_MS,
      );
      this.#leaderPeerUrl = kind === MemberKind.UNSPECIFIED ? leaderPeerUrl : peerUrl;
      if (kind === MemberKind.LEARNER && isBlank) this.#expectContact(peerUrl, identity.peerUrl);
      else this.#addedMs = undefined;
    } catch (error) {
      this.#leaderPeerUrl = "";
      log.record("replica.join.waits", { peerUrl, why: whyNotJoined(error) });
    }
  }

  /** Also after a restart, since the previous process may have ended between its promotion and this line. */
  #logVote(): void {
    const { api, log } = this.#parts;
    if (this.#hasLoggedVote || api.answerState().leaderId === NO_MEMBER) return;
    this.#hasLoggedVote = true;
    log.record("replica.joined", {});
  }

  /** The previous process may have requested a removal that never took effect. A later removal by somebody else must last. */
  async #forgetFailedLeave(memberId: MemberId): Promise<void> {
    const { api, clock } = this.#parts;
    this.#hasLeftMark ??= await this.#leftMark.names(memberId);
    if (!this.#hasLeftMark) return;
    const options = { minRevision: 0n, deadlineMs: clock.nowMs() + IDENTITY_MAX_MS };
    // Without a majority the read fails, and the next turn repeats it.
    const listing = await api.listMembers({ consistency: "linearizable", ...options }).catch(() => undefined);
    if (listing === undefined || !isSettled(listing) || this.#isStopped) return;
    if (!listing.members.some(({ id }) => id === memberId)) return;
    await this.#leftMark.remove();
    this.#hasLeftMark = false;
  }

  /**
   * A restore, a bootstrap or a copy of a lone member's data directory may have made a second cluster beside the one to
   * join (B3). Only a lone voter compares: the `--join` of older members may name addresses that another store has taken over.
   */
  async #compareClusters(): Promise<void> {
    const { api, clock } = this.#parts;
    if (clock.nowMs() < this.#nextCompareMs) return;
    this.#nextCompareMs = clock.nowMs() + COMPARE_EVERY_MS;
    const isAlone = await this.#isOnlyVoter();
    const { clusterId } = api.identity();
    api.setOtherCluster(isAlone ? this.#otherCluster(await this.#askOthers(), clusterId) : undefined);
  }

  async #isOnlyVoter(): Promise<boolean> {
    const { api, clock } = this.#parts;
    const deadlineMs = clock.nowMs() + IDENTITY_MAX_MS;
    try {
      const { members } = await api.listMembers({ consistency: "serializable", minRevision: 0n, deadlineMs });
      const voters = members.filter(({ kind }) => kind !== "learner");
      return voters.length === 1 && voters[0]!.id === api.identity().memberId;
    } catch {
      // The replica is blank, removed or stopping.
      return false;
    }
  }

  #askOthers(): Promise<readonly PeerAnswer[]> {
    return identitiesAt(this.#parts.call, this.#others(), IDENTITY_MAX_MS);
  }

  #otherCluster(answers: readonly PeerAnswer[], ownClusterId: bigint): PeerCluster | undefined {
    const found = clustersOf(answers, this.#parts.api.identity());
    return found.find(({ clusterId, isCopy }) => clusterId !== ownClusterId || isCopy === true);
  }

  /**
   * A member that had left sets its data aside and becomes blank, once a member of its cluster answers: until then nobody
   * may have newer data.
   */
  async #comeBack(peerUrl: string, { clusterId, memberId, removedIndex }: Removed): Promise<void> {
    const { api, call } = this.#parts;
    const identity = await call(peerUrl, MembershipService.method.getIdentity, {}, IDENTITY_MAX_MS);
    if (identity.clusterId !== clusterId || identity.removed) return;
    await api.reset(clusterId, memberId, removedIndex);
    await this.#leftMark.remove();
  }

  /** Only the leader's messages make a member of a blank replica. They go to the URL that it advertises. */
  #expectContact(leaderPeerUrl: string, ownPeerUrl: string): void {
    const { clock, log } = this.#parts;
    this.#addedMs ??= clock.nowMs();
    if (clock.nowMs() - this.#addedMs < CONTACT_MAX_MS) return;
    const why = `it has added this replica as a learner, and has not reached it at ${ownPeerUrl} since: check --peer-advertise, and whether the members can connect to it`;
    log.record("replica.join.waits", { peerUrl: leaderPeerUrl, why });
  }

  /** The leader if it is known, otherwise the given members in turn. */
  #choose(ownPeerUrl: string): string {
    if (this.#leaderPeerUrl !== "") return this.#leaderPeerUrl;
    const others = this.#others(ownPeerUrl);
    return others[this.#next++ % others.length] ?? "";
  }

  #others(ownPeerUrl = this.#parts.api.identity().peerUrl): readonly string[] {
    return this.#peerUrls.filter((url) => url !== ownPeerUrl);
  }
}

function whyNotJoined(error: unknown): string {
  const message = error instanceof Error ? error.message : `${error}`;
  // An administrator may add any host. That is no advice for a replica.
  if (message.includes("needs the certificate of an administrator")) {
    return `this replica's certificate is not valid for the host of its --peer-advertise: change that setting, or make a certificate with "rstore certificates HOST"`;
  }
  if (message !== "HTTP status 404") return message;
  return `it does not know the call to join (${message}). If it is a member of version 0.1.0, add this replica with "rstore member add --peer-url URL"; otherwise check the port in --join`;
}
