import type { Replica } from "@rstore/replica/internal/runtime/replica";
import type { MemberListing, TargetMember } from "@rstore/replica/internal/runtime/replica-api";
import { Administrator } from "../cluster/administrator.ts";
import type { SimCluster, Slot } from "../cluster/types.ts";
import type { Random } from "../world/random.ts";
import type { Holds } from "./holds.ts";
import { type LossLedger, minorityOf } from "./loss-ledger.ts";

const callTimeoutMs = 3000;
/** After this time an unsuccessful change is abandoned. */
const patienceMs = 12_000;
const pauseMs = 300;

type Ask<T> = (replica: Replica, deadlineMs: number) => Promise<T>;

/** The requested members. */
export interface Goal {
  readonly voters: readonly Slot[];
  readonly learners: readonly Slot[];
  /** Slots whose addresses are used for members that do not exist. */
  readonly ghosts: readonly Slot[];
}

interface MembershipAdministratorParts {
  readonly cluster: SimCluster;
  readonly random: Random;
  readonly losses: LossLedger;
  readonly down: Holds<Slot>;
  /** After the end of all faults, no further changes are requested. */
  readonly isOver: () => boolean;
  readonly say: (text: () => string) => void;
}

/**
 * Changes the membership like an operator. New members are started and added as learners. When they have caught up, the
 * target is reached in one change. Lost members are never made voters.
 */
export class MembershipAdministrator {
  readonly #parts: MembershipAdministratorParts;
  readonly #random: Random;
  readonly #caller: Administrator;

  constructor(parts: MembershipAdministratorParts) {
    this.#parts = parts;
    this.#random = parts.random;
    this.#caller = new Administrator(parts.cluster);
  }

  /** Starts a change that runs concurrently with everything else. */
  change(goal: Goal): void {
    this.#begin("change", () => this.#reach(() => goal));
  }

  /** Each lost member is replaced by the member that is now on the disk at its address. */
  replaceLost(): void {
    this.#begin("replacement", () =>
      this.#reach((listing) => {
        this.#renewDisks(listing);
        const at = (kinds: readonly string[]): Slot[] =>
          this.#parts.cluster.slots.filter(({ peerUrl }) =>
            listing.members.some((member) => member.peerUrl === peerUrl && kinds.includes(member.kind)),
          );
        const voters = at(["voter"]);
        const learners = at(["learner"]).filter((slot) => !voters.includes(slot));
        return { voters, learners, ghosts: [] };
      }),
    );
  }

  /** Immediately asks a leader to promote all learners, or to add or remove the member in this slot. */
  hasten(leader: Slot, slot: Slot): void {
    const { name, peerUrl, clientUrl, replica: newcomer } = slot;
    const id = newcomer?.identity().memberId;
    if (id === undefined || this.#parts.losses.isLost(id)) return;
    this.#begin("hasty change", () =>
      this.#ask(leader, async (replica, deadlineMs) => {
        const read = { consistency: "serializable", minRevision: 0n, deadlineMs } as const;
        const listing = await replica.listMembers(read);
        const voters = listing.members.map((member) => ({ ...member, kind: "voter" }) as const);
        const hasLearners = listing.members.some(({ kind }) => kind === "learner");
        const others = remaining(listing).filter((member) => member.id !== id);
        const isMember = others.length < listing.members.length;
        const learner = { id, name, peerUrl, clientUrl, kind: "learner" } as const;
        const moved = isMember ? others : [...others, learner];
        const target = hasLearners && this.#random.chance(0.7) ? voters : moved;
        await this.#changeMembers(replica, listing, target, deadlineMs);
      }),
    );
  }

  transfer(to: Slot): void {
    this.#begin("transfer", async () => {
      const target = to.disk.durableLog()?.memberId ?? 0n;
      await this.#askLeader((replica, deadlineMs) => replica.transferLeadership(target, { deadlineMs }));
    });
  }

  /** Only for a disk that belongs to a cluster. On a blank one, the bootstrap would create a second cluster. */
  bootstrapAgain(slot: Slot, otherCluster: boolean): void {
    this.#begin("bootstrap", () =>
      this.#ask(slot, async (replica) => {
        const { clusterId, memberId } = replica.identity();
        if (clusterId === 0n) throw new Error(`${slot.name} is blank`);
        await replica.bootstrap(otherCluster ? clusterId + 1n : clusterId, memberId);
        if (!otherCluster) return;
        this.#parts.cluster.world.fail("one-cluster", `${slot.name} became a member of a second cluster`);
      }),
    );
  }

  #begin(what: string, task: () => Promise<void>): void {
    const { say } = this.#parts;
    task().then(
      () => say(() => `the ${what} is done`),
      (error: Error) => say(() => `the ${what} failed: ${error.message}`),
    );
  }

  /** Repeats the change until it succeeds or the time is over. */
  async #reach(goalOf: (listing: MemberListing) => Goal): Promise<void> {
    const { world } = this.#parts.cluster;
    const endUs = world.nowUs + patienceMs * 1000;
    // Sometimes the new members are requested as voters immediately, which the leader must refuse.
    let stage: "hasty" | "first" | "later" = this.#random.chance(0.15) ? "hasty" : "first";
    for (;;) {
      try {
        const listing = await this.#askLeader((replica, deadlineMs) =>
          replica.listMembers({ consistency: "linearizable", minRevision: 0n, deadlineMs }),
        );
        const goal = goalOf(listing);
        await this.#prepare([...goal.voters, ...goal.learners], listing);
        const target = this.#targetOf(goal);
        const joining = stage === "hasty" ? [] : newcomers(target, listing);
        const ghosts = stage === "first" ? goal.ghosts.map((slot) => this.#ghostAt(slot)) : [];
        if (stage === "hasty") stage = "first";
        if (joining.length + ghosts.length === 0) {
          await this.#propose(target, listing);
          return;
        }
        const learners = joining.map((member) => ({ ...member, kind: "learner" as const }));
        await this.#propose([...remaining(listing), ...learners, ...ghosts], listing);
        if (ghosts.length > 0) this.#parts.cluster.world.coverage.count("membership.newcomer-never-up");
        stage = "later";
      } catch (error) {
        if (world.nowUs >= endUs || this.#parts.isOver()) throw error;
      }
      await this.#caller.sleep(pauseMs);
      if (world.nowUs >= endUs) throw new Error("timeout");
    }
  }

  async #propose(target: readonly TargetMember[], listing: MemberListing): Promise<void> {
    await this.#askLeader((replica, deadlineMs) => this.#changeMembers(replica, listing, target, deadlineMs));
    const gone = listing.members.filter(({ id }) => !target.some((member) => member.id === id));
    if (newcomers(target, listing).length + gone.length > 1) {
      this.#parts.cluster.world.coverage.count("membership.several-at-once");
    }
  }

  /** Checked when the call arrives, because a disk may have been lost since it was sent. */
  #changeMembers(
    replica: Replica,
    { configurationIndex }: MemberListing,
    target: readonly TargetMember[],
    deadlineMs: number,
  ): Promise<unknown> {
    const voters = target.filter(({ kind }) => kind === "voter");
    if (voters.length === 0) throw new Error("no voter would be left");
    const lost = voters.filter(({ id }) => this.#parts.losses.lacksState(id));
    if (lost.length > minorityOf(voters.length)) throw new Error("too many of its voters are lost");
    return replica.changeMembership(configurationIndex, target, { deadlineMs });
  }

  #targetOf({ voters, learners }: Goal): TargetMember[] {
    const named = (slots: readonly Slot[], kind: "voter" | "learner"): TargetMember[] =>
      slots.flatMap((slot) => {
        const { name, peerUrl, clientUrl } = slot;
        const id = slot.replica?.identity().memberId ?? slot.disk.durableLog()?.memberId;
        if (id === undefined) throw new Error(`${name} is not up`);
        return this.#parts.losses.isLost(id) ? [] : [{ id, name, peerUrl, clientUrl, kind }];
      });
    return [...named(voters, "voter"), ...named(learners, "learner")];
  }

  #ghostAt({ peerUrl, clientUrl }: Slot): TargetMember {
    const id = (BigInt(this.#random.uint32()) << 32n) | BigInt(this.#random.between(1, 0xffff_ffff));
    return { id, name: "never up", peerUrl, clientUrl, kind: "learner" };
  }

  /** Starts the processes of the new members, and resets members that were removed before. */
  async #prepare(slots: readonly Slot[], { members }: MemberListing): Promise<void> {
    const { down } = this.#parts;
    for (const slot of slots) if (slot.life === undefined && !down.isHeld(slot)) slot.start();
    await this.#caller.sleep(slots.some(({ replica }) => replica === undefined) ? pauseMs : 0);
    for (const slot of slots) {
      const identity = slot.replica?.identity();
      if (identity?.removedIndex === undefined) continue;
      if (members.some(({ id }) => id === identity.memberId)) continue;
      const { clusterId, memberId, removedIndex } = identity;
      await this.#ask(slot, (replica) => replica.reset(clusterId, memberId, removedIndex));
    }
  }

  /** If the disk of a lost member still exists, it is replaced by an empty one. */
  #renewDisks({ members }: MemberListing): void {
    const { cluster, losses, down } = this.#parts;
    for (const { id, peerUrl } of members) {
      // A disk without a readable log does not contain the identity of its member.
      const unnamed = ({ disk, peerUrl: url }: Slot): boolean =>
        url === peerUrl && disk.durableLog() === undefined && disk.tampered > 0;
      const slot = losses.isLost(id) ? (cluster.slotOf(id) ?? cluster.slots.find(unnamed)) : undefined;
      if (slot === undefined) continue;
      down.take(slot);
      slot.crash();
      slot.disk.wipe();
      down.letGo(slot);
    }
  }

  #askLeader<T>(serve: Ask<T>): Promise<T> {
    const leaders = this.#parts.cluster.leaders();
    if (leaders.length === 0) return Promise.reject(new Error("there is no leader"));
    return this.#ask(this.#random.pick(leaders), serve);
  }

  #ask<T>(slot: Slot, serve: Ask<T>): Promise<T> {
    if (this.#parts.isOver()) return Promise.reject(new Error("the faults are over"));
    return this.#caller.call(slot, callTimeoutMs, (replica, { deadlineMs }) => serve(replica, deadlineMs));
  }
}

/** Members of the target that are not members yet. */
function newcomers(target: readonly TargetMember[], { members }: MemberListing): TargetMember[] {
  return target.filter(({ id }) => !members.some((member) => member.id === id));
}

/** The present members. */
function remaining({ members }: MemberListing): TargetMember[] {
  return members.map((member) => ({ ...member, kind: member.kind === "learner" ? "learner" : "voter" }));
}
