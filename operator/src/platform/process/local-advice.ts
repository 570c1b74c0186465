import { shellWord } from "@rstore/proto/program/shell-word";
import type { Reason } from "../../api/v1alpha1/reasons.ts";
import type { Slot } from "../../plan/observation.ts";
import type { Finding } from "../../plan/outcome.ts";
import { hasLostStore } from "../../plan/view.ts";
import { statusFilePath } from "./status-file.ts";
import { localCommand } from "./store-folder.ts";

export interface AdviceContext {
  readonly folder: string;
  readonly slots: readonly Slot[];
  readonly dataDir: (slot: number) => string;
}

interface Replacement {
  /** Matches the advice for Kubernetes at the end of a message. */
  readonly pattern: RegExp;
  readonly advice: (context: AdviceContext) => string;
}

const replacements: Partial<Record<Reason, Replacement>> = {
  MajorityLost: {
    pattern: /Restore the original volumes.*/,
    advice: (context) => afterLostMajority("Put", context),
  },
  NoQuorum: {
    pattern: /restore the original volumes.*/,
    advice: (context) => afterLostMajority("put", context),
  },
  BootstrapMemberLost: {
    pattern: /restore the volume.*/,
    advice: ({ folder }) => `put its directory back. ${startOver(folder)}`,
  },
  TwoClusters: {
    pattern: /Nothing is changed until the claims.*/,
    advice: ({ folder }) =>
      `To keep one, stop the store, move away the directories of the others if there are any, ${adoptDirectories(folder)}`,
  },
  DiskFull: { pattern: /raise spec\.storage\.size$/, advice: () => "enlarge the disk" },
};

/** The plan advises steps on claims, pods and resources. Replaces them with the steps for one machine. */
export function withLocalAdvice(finding: Finding, context: AdviceContext): Finding {
  const replacement = replacements[finding.reason];
  if (replacement === undefined) return finding;
  const message = finding.message
    .replace(replacement.pattern, () => replacement.advice(context))
    .replace("Keep the claims until", "Keep the directories until");
  return { ...finding, message };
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

/** The status records the cluster id. Without it the store adopts the cluster of its directories. */
function adoptDirectories(folder: string): string {
  return `delete ${statusFilePath(folder)}, and start the store again`;
}

function startOver(folder: string): string {
  return `To delete all data, stop the store and run \`${localCommand("wipe", folder)}\``;
}
