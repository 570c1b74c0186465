import type { Configuration, MemberId } from "@rstore/replica/internal/raft/types";
import type { SimCluster, Slot } from "../cluster/types.ts";
import { establishedLeader } from "./established-leader.ts";

/** A damaged store is complete again after its member has been active for this time without a restart. */
const WHOLE_AFTER_MS = 4000;
const LOOK_EVERY_MS = 500;

/**
 * Records which members are lost permanently, and whether another one may be lost. The store must survive the loss of
 * any minority of its voters, until each was replaced by an empty member. A member is lost after its disk was wiped,
 * its log damaged or an old copy restored, as long as a configuration contains it. A member with a damaged store is
 * lost until the store is complete again.
 */
export class LossLedger {
  readonly #cluster: SimCluster;
  readonly #lost = new Set<MemberId>();
  readonly #atRisk = new Set<MemberId>();
  readonly #damagedStores = new Map<MemberId, { readonly slot: Slot; looks: number; life: unknown }>();

  /** The voters of a change that may be in progress. Empty if there is none. */
  coming: () => readonly MemberId[] = () => [];

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
  }

  /** Whether a member is lost. It must not count for a majority or become a voter again. */
  isLost(member: MemberId): boolean {
    return this.#lost.has(member);
  }

  /** Whether a member may need the state of another one, because it is lost or its store is damaged. */
  lacksState(member: MemberId): boolean {
    return this.#lost.has(member) || this.#damagedStores.has(member);
  }

  get lost(): readonly MemberId[] {
    return [...this.#lost];
  }

  add(member: MemberId): void {
    this.#lost.add(member);
  }

  /** The member is unreachable, so it may be replaced. It counts for the maximum of losses, but may come back. */
  risk(member: MemberId): void {
    this.#atRisk.add(member);
  }

  endRisk(member: MemberId): void {
    this.#atRisk.delete(member);
  }

  /** Its store may be damaged. That loses a copy of the state, but no promise. */
  addDamagedStore(member: MemberId, slot: Slot): void {
    const looked = this.#damagedStores.size > 0;
    this.#damagedStores.set(member, { slot, looks: 0, life: undefined });
    if (!looked) this.#look();
  }

  #look(): void {
    this.#cluster.world.at(LOOK_EVERY_MS * 1000, () => {
      for (const [member, damaged] of this.#damagedStores) {
        const { slot } = damaged;
        const atWork = slot.member?.id === member && slot.life?.isPaused === false;
        damaged.looks = atWork && slot.life === damaged.life ? damaged.looks + 1 : 0;
        damaged.life = atWork ? slot.life : undefined;
        if (damaged.looks * LOOK_EVERY_MS >= WHOLE_AFTER_MS) this.#damagedStores.delete(member);
      }
      if (this.#damagedStores.size > 0) this.#look();
    });
  }

  /** Why the member on this disk must not be lost now. Undefined if it may be. */
  refusal(slot: Slot): string | undefined {
    const member = slot.disk.durableLog()?.memberId;
    if (member === undefined || this.#lost.has(member)) return undefined;
    const leader = establishedLeader(this.#cluster);
    if (leader === undefined) return "no leader is established";
    const { status } = leader;
    const believed = [status.configuration.configuration, status.committedConfiguration.configuration];
    for (const running of this.#cluster.slots) {
      if (running.member !== undefined) believed.push(running.member.node.configuration.configuration);
    }
    for (const half of [...believed.flatMap(halvesOf), this.coming()]) {
      if (!half.includes(member)) continue;
      const lost = half.filter((voter) => voter === member || this.#counts(voter)).length;
      if (lost > minorityOf(half.length)) return `${lost} of ${half.length} voters would be lost`;
    }
    return undefined;
  }

  #counts(member: MemberId): boolean {
    return this.lacksState(member) || this.#atRisk.has(member);
  }
}

/** The groups that need a majority: one, or two while the configuration is joint. */
export function halvesOf({ voters, outgoing }: Configuration): (readonly MemberId[])[] {
  return [voters, outgoing].filter((half) => half.length > 0);
}

/** The largest number of members that is less than a majority. */
export function minorityOf(voters: number): number {
  return Math.floor((voters - 1) / 2);
}
