import type { Configuration, MemberId } from "@rstore/replica/internal/raft/types";
import type { SimCluster, Slot } from "../cluster/types.ts";
import { establishedLeader } from "../plan/established-leader.ts";
import { halvesOf } from "../plan/loss-ledger.ts";

const LOOK_US = 50_000;
/** A member that lacks more entries has not caught up. The limit is larger than that of an operator. */
const LAG_MAX = 1000n;

export interface KnownConfiguration {
  readonly index: bigint;
  readonly configuration: Configuration;
  readonly committed: Configuration;
  readonly isSettled: boolean;
  readonly leader: MemberId;
}

/** The true state of all members. */
export class Truth {
  /** The last configuration that an established leader had in force. */
  known: KnownConfiguration | undefined;
  /** The time since which there is no established leader. Undefined if there is one. */
  leaderlessSinceUs: number | undefined = 0;
  /** The voters of all committed configurations. A promotion that was not committed can be rolled back. */
  readonly everVoters = new Set<MemberId>();
  readonly #cluster: SimCluster;
  readonly #lastAliveUs = new Map<MemberId, number>();
  readonly #aliveSinceUs = new Map<MemberId, number>();
  readonly #learnerSinceUs = new Map<MemberId, number>();
  readonly #clusterIds = new Set<bigint>();
  #highestCommit = 0n;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
  }

  start(): void {
    this.look();
    this.#cluster.world.at(LOOK_US, () => this.start());
  }

  look(): void {
    const { world } = this.#cluster;
    this.#lookAtDisks();
    const hasCommitted = this.#lookAtCommits();
    const leader = establishedLeader(this.#cluster);
    if (leader === undefined) {
      // A leader can be established and step down between two looks.
      if (hasCommitted) this.leaderlessSinceUs = world.nowUs;
      this.leaderlessSinceUs ??= world.nowUs;
      this.#aliveSinceUs.clear();
      return;
    }
    this.leaderlessSinceUs = undefined;
    const { status } = leader;
    const { configuration, index } = status.configuration;
    const committed = status.committedConfiguration.configuration;
    const isSettled = status.configurationCommitted && !status.joint;
    this.known = { index, configuration, committed, isSettled, leader: status.id };
    for (const id of halvesOf(committed).flat()) this.everVoters.add(id);
    this.#lookAtLearners([...configuration.learners, ...committed.learners]);
    for (const { id, match, recentActive } of status.members) {
      const isAlive =
        id === status.id || (recentActive && match + LAG_MAX >= status.commit && this.#runs(id));
      if (isAlive) {
        this.#lastAliveUs.set(id, world.nowUs);
        if (!this.#aliveSinceUs.has(id)) this.#aliveSinceUs.set(id, world.nowUs);
      } else this.#aliveSinceUs.delete(id);
    }
  }

  /** Whether it has been down for this time. */
  isDead(id: MemberId, forUs: number): boolean {
    const { nowUs } = this.#cluster.world;
    return nowUs - (this.#lastAliveUs.get(id) ?? Number.NEGATIVE_INFINITY) >= forUs;
  }

  /** Whether it has been running without interruption for this time. */
  isSteady(id: MemberId, forUs: number): boolean {
    const since = this.#aliveSinceUs.get(id);
    return since !== undefined && this.#cluster.world.nowUs - since >= forUs;
  }

  /** Whether it is a learner that was added at this time or later, and has had no vote. */
  isLearnerAddedSince(id: MemberId, sinceUs: number): boolean {
    const addedUs = this.#learnerSinceUs.get(id);
    const hasVote = this.everVoters.has(id) || this.known?.configuration.voters.includes(id) === true;
    return addedUs !== undefined && addedUs >= sinceUs && !hasVote;
  }

  /** The slot of its disk. */
  slotOf(id: MemberId): Slot | undefined {
    return this.#cluster.slots.find(({ disk }) => disk.durableLog()?.memberId === id);
  }

  #runs(id: MemberId): boolean {
    return this.#cluster.slots.some(({ member, life }) => member?.id === id && life?.isPaused === false);
  }

  #lookAtLearners(learners: readonly MemberId[]): void {
    const since = this.#learnerSinceUs;
    for (const id of since.keys()) if (!learners.includes(id)) since.delete(id);
    for (const id of learners) if (!since.has(id)) since.set(id, this.#cluster.world.nowUs);
  }

  /** Whether an entry was committed since the last look. */
  #lookAtCommits(): boolean {
    const before = this.#highestCommit;
    for (const { member } of this.#cluster.slots) {
      const committed = member?.node.log.committed ?? 0n;
      if (committed > this.#highestCommit) this.#highestCommit = committed;
    }
    return this.#highestCommit > before;
  }

  #lookAtDisks(): void {
    for (const { disk } of this.#cluster.slots) {
      const clusterId = disk.durableLog()?.clusterId;
      if (clusterId !== undefined) this.#clusterIds.add(clusterId);
    }
    if (this.#clusterIds.size < 2) return;
    const ids = [...this.#clusterIds].map((id) => id.toString(16)).join(" and ");
    this.#cluster.world.fail("one-cluster", `disks of clusters ${ids}: a second one was founded`);
  }
}
