import { shellWord } from "@rstore/proto/program/shell-word";
import type { MemberId } from "../../api/v1alpha1/types.ts";
import { copiesByMember, hasOneAcceptedCopy, isOldCopy } from "../../plan/copied-disks.ts";
import type { Slot } from "../../plan/observation.ts";
import type { AdviceCode } from "../../plan/outcome.ts";
import { hasLostStore, isRefused, reportedId } from "../../plan/view.ts";
import { statusFilePath } from "./status-file.ts";
import { localCommand } from "./store-folder.ts";

export interface AdviceContext {
  readonly folder: string;
  readonly slots: readonly Slot[];
  readonly leader: MemberId | undefined;
  readonly dataDir: (slot: number) => string;
  readonly clientUrl: (slot: number) => string;
}

/** The steps for one machine, which findings advise instead of steps on claims, pods and resources. */
export function localAdvice(context: AdviceContext): Record<AdviceCode, string> {
  const { folder } = context;
  return {
    "majority-lost": afterLostMajority("Put", context),
    "no-leader": afterLostMajority("put", context),
    "first-member-lost": `put its directory back. ${startOver(folder)}`,
    "keep-damaged-disks": "Keep the directories",
    "choose-cluster": `To keep one, stop the store, move away the directories of the others if there are any, ${adoptDirectories(folder)}`,
    "keep-other-cluster": "keep its directories",
    "choose-copy": chooseCopy(context),
    "choose-old-or-new": keepNewerMembers(context),
    "keep-process": "its data is lost when its process ends. Don't stop the store",
    "inspect-process": "see its log",
    "enlarge-disk": "enlarge the disk",
  };
}

/** `verb` begins a sentence or continues one. */
function afterLostMajority(verb: "Put" | "put", { folder, slots, dataDir }: AdviceContext): string {
  const left = slots.filter(mayBeRecovered).map(({ index }) => shellWord(dataDir(index)));
  const putBack = `${verb} the lost directories back in place of the blank ones`;
  if (left.length === 0) return `${putBack}. ${startOver(folder)}`;
  const recover =
    left.length === 1
      ? `run \`rstore recover ${left[0]} --in-place\``
      : `choose a directory with \`rstore recover ${left.join(" ")}\`, move the others away, run \`rstore recover DIRECTORY --in-place\``;
  return `${putBack}. To go on with the data that is left, stop the store, ${recover} and the command that it prints, ${adoptDirectories(folder)}. ${startOver(folder)}`;
}

function mayBeRecovered(slot: Slot): boolean {
  const { kept, claim, report } = slot;
  if (hasLostStore(slot)) return false;
  return kept && claim !== undefined && report.kind !== "blank" && report.kind !== "removed";
}

/** Names the directories that the other members refuse. Without such a refusal, any copy may have writes that the rest lack. */
function chooseCopy(context: AdviceContext): string {
  const groups = [...copiesByMember(context.slots).values()];
  const copies = groups.flat();
  if (groups.every(hasOneAcceptedCopy)) {
    const refused = copies.filter(isRefused).map(({ index }) => context.dataDir(index));
    return `Stop the store, move away ${refused.join(" and ")}, which the other members refuse, and start the store again`;
  }
  const keepOne = "move away all but one of the directories of these slots, and start the store again";
  const withKeys = copies.filter(({ report }) => report.kind === "member");
  if (withKeys.length === 0) return `Stop the store, ${keepOne}`;
  return `Each copy may have writes that the others lack. ${saveKeys(withKeys, context)}. Then stop the store, ${keepOne}`;
}

function keepNewerMembers(context: AdviceContext): string {
  const old = context.slots.find(
    (slot) => slot.report.kind === "member" && reportedId(slot) === context.leader,
  );
  if (old === undefined) return "Keep all directories until the leader answers";
  const copies = context.slots.filter((slot) => slot === old || isOldCopy(slot));
  const directories = copies.map(({ index }) => context.dataDir(index)).join(" and ");
  return `${saveKeys([old], context)}. To go on with the data of the newer members, stop the store, move away ${directories}, and start the store again. To go back to the old copy instead, move away the directories of the newer members`;
}

function saveKeys(slots: readonly Slot[], { clientUrl }: AdviceContext): string {
  const commands = slots.map(
    ({ index }) => `\`rstore export --serializable --endpoints ${clientUrl(index)} r${index}.jsonl\``,
  );
  return `Stop the clients, and save the keys with ${commands.join(" and ")}`;
}

/** The status records the cluster id. Without it the store adopts the cluster of its directories. */
function adoptDirectories(folder: string): string {
  return `delete ${statusFilePath(folder)}, and start the store again`;
}

function startOver(folder: string): string {
  return `To delete all data, stop the store and run \`${localCommand("wipe", folder)}\``;
}
