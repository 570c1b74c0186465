import type { MemberId } from "../api/v1alpha1/types.ts";
import { idToWire } from "../member/member-id.ts";
import { type ReplicaAddress, ReplicaClient, type TargetMember } from "../member/replica-client.ts";
import { isRemovedRefusal } from "../member/replica-error.ts";
import type { ConfiguredMember, Handover, PlanInput } from "../plan/observation.ts";
import type { ChangeMembership, Step } from "../plan/step.ts";
import { StepOutdatedError } from "./step-outdated-error.ts";

/** The oldest are dropped. An id matters until its disk is reset, and is refused again if it still occurs. */
const removedMax = 64;
/** More than the plan counts at a time. */
const handoversMax = 16;

/** Steps that are calls to replicas, the same on every platform. */
export type ReplicaStep = Extract<
  Step,
  { readonly kind: "bootstrap" | "changeMembership" | "transferLeadership" | "resetMember" }
>;

export interface ReplicasContext {
  readonly input: PlanInput;
  /** Addresses of the observed replicas, by slot. */
  readonly addresses: ReadonlyMap<number, ReplicaAddress>;
  /** Removed ids, with the index of their removal, from refused changes. Kept between reconciles. */
  readonly removed: Map<MemberId, bigint>;
  /** Requests to hand over leadership. Kept between reconciles. */
  readonly handovers: Handover[];
  /** Name and URLs of the replica in a slot. */
  readonly memberIn: (slot: number) => Pick<TargetMember, "name" | "peerUrl" | "clientUrl">;
  /** The members whose disk the plan has seen in a slot. */
  readonly membersAt: (slot: number) => readonly ConfiguredMember[];
}

/**
 * Every call is idempotent: it names its target by id and configuration index. Rejects with a ReplicaCallError or a
 * StepOutdatedError.
 */
export async function actOnReplicas(step: ReplicaStep, context: ReplicasContext): Promise<void> {
  switch (step.kind) {
    case "bootstrap":
      return replicaIn(step.slot, context).bootstrap(idToWire(step.clusterId), idToWire(step.memberId));
    case "changeMembership":
      return changeMembership(step, context);
    case "transferLeadership":
      return transferLeadership(step.to, context);
    case "resetMember": {
      const { slot, clusterId, memberId, removedIndex } = step;
      return replicaIn(slot, context).reset(idToWire(clusterId), idToWire(memberId), removedIndex);
    }
  }
}

function transferLeadership(to: MemberId, context: ReplicasContext): Promise<void> {
  const { input, handovers } = context;
  const replica = leader(context);
  handovers.push({ from: input.configuration!.leader!, to, at: input.now });
  handovers.splice(0, handovers.length - handoversMax);
  return replica.transferLeadership(idToWire(to));
}

async function changeMembership(
  { expectedIndex, target }: ChangeMembership,
  context: ReplicasContext,
): Promise<void> {
  const { input, removed, memberIn } = context;
  const known = new Set((input.configuration?.members ?? []).map(({ id }) => id));
  const members = target.map(({ id, kind, slot }): TargetMember => {
    // Known members keep their name and URLs.
    if (known.has(id)) return { id: idToWire(id), kind, name: "", peerUrl: "", clientUrl: "" };
    if (slot === undefined) throw new StepOutdatedError(`the new member ${id} has no slot`);
    return { id: idToWire(id), kind, ...memberIn(slot) };
  });
  try {
    await leader(context).changeMembership(expectedIndex, members);
  } catch (error) {
    // The refusal does not name the removed member, so all newcomers are noted. Each can draw a new id.
    const newcomers = target.filter(({ id }) => !known.has(id));
    if (isRemovedRefusal(error)) for (const { id } of newcomers) removed.set(id, error.index);
    for (const id of removed.keys()) if (removed.size > removedMax) removed.delete(id);
    throw error;
  }
}

function leader(context: ReplicasContext): ReplicaClient {
  const { input } = context;
  const id = input.configuration?.leader;
  const slot = input.slots.find(({ report }) => report.kind === "member" && report.memberId === id);
  if (slot === undefined) throw new StepOutdatedError("the leader does not answer");
  return replicaIn(slot.index, context);
}

/** Uses the observed address, since a name may lead to another replica by now. */
function replicaIn(slot: number, { addresses }: ReplicasContext): ReplicaClient {
  const address = addresses.get(slot);
  if (address === undefined) throw new StepOutdatedError(`the replica in slot ${slot} has no address`);
  return new ReplicaClient(address);
}
