import { type ObservedReplica, observeConfiguration, observeReplica } from "../member/observe-members.ts";
import type { ReplicaAddress } from "../member/replica-client.ts";
import type { Configuration } from "../plan/observation.ts";
import type { ReplicasContext } from "./act-on-replicas.ts";
import { StepOutdatedError } from "./step-outdated-error.ts";

type Asked = ObservedReplica & { readonly address: ReplicaAddress };

/**
 * Checks again before a volume is deleted that the configuration is the same, that the leader does not hear of the
 * slot's member, and that a silent replica is still silent. A plan without a majority needs that there is still none. Rejects
 * with a StepOutdatedError otherwise (E1).
 */
export async function askAgain(slot: number, context: ReplicasContext): Promise<void> {
  const { input, addresses, memberIn } = context;
  // All processes have ended.
  if (input.deleting) return;
  const asked = new Map<number, Asked>();
  await Promise.all(
    [...addresses].map(async ([index, address]) => {
      asked.set(index, { ...(await observeReplica(address, memberIn(index))), address });
    }),
  );
  const planned = input.configuration;
  const now = await observeConfiguration([...asked.values()], () => undefined);
  if (planned !== undefined) assertUnchanged(planned, now);
  else if (now !== undefined) throw new StepOutdatedError("before the deletion, a majority answered again");
  // Not by name: a member keeps its name when its volume comes back in another slot.
  const owners = context.membersAt(slot).map(({ id }) => id);
  if (now?.members.some(({ id, active }) => active && owners.includes(id)))
    throw new StepOutdatedError(`before the deletion, the leader heard of ${memberIn(slot).name} again`);
  const report = input.slots.find(({ index }) => index === slot)?.report;
  const wasSilent = report === undefined || report.kind === "silent" || report.kind === "damaged";
  if (wasSilent && asked.get(slot)?.answer !== undefined)
    throw new StepOutdatedError(`before the deletion, the replica in slot ${slot} answered again`);
}

function assertUnchanged(planned: Configuration, now: Configuration | undefined): void {
  if (now === undefined)
    throw new StepOutdatedError("before the deletion, no member answered with a majority");
  if (now.isLeaderSilent === true)
    throw new StepOutdatedError("before the deletion, the leader did not answer");
  if (now.index !== planned.index || now.joint || !now.committed)
    throw new StepOutdatedError("before the deletion, the configuration changed");
}
