import { type Finding, trouble } from "./outcome.ts";
import { describeSlots } from "./slots.ts";
import { orderedSlots, type View } from "./view.ts";

/**
 * Reports members that have lost their data directory, or may not write to it. They serve with their open files and are
 * ready, so nothing else in the status shows that they will end.
 */
export function findUnusableDirectories(view: View): readonly Finding[] {
  const slotsWith = (problem: "lost" | "denied"): readonly number[] =>
    orderedSlots(view)
      .filter(({ report }) => report.kind === "member" && report.directory === problem)
      .map(({ index }) => index);
  const [lost, denied] = [slotsWith("lost"), slotsWith("denied")];
  const findings: Finding[] = [];
  if (lost.length > 0) {
    const message = `the data directory, or a file in it, was deleted, unmounted or replaced under a running replica: ${describeSlots(view, lost)}. Such a replica can end at any time, and then loses its data: if these are a majority, save the keys now (\`rstore export\`) and check the file (\`rstore import --dry-run\`), before you end any replica`;
    findings.push(trouble("DirectoryLost", message));
  }
  if (denied.length > 0) {
    const message = `a replica may no longer write to its data directory: ${describeSlots(view, denied)}. It can end at any time, and fail to start: give the directory and all its files back to the replica's user (\`rstore status\` names the path)`;
    findings.push(trouble("DirectoryNotWritable", message));
  }
  return findings;
}
