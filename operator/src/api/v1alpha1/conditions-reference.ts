import { reasonsByCondition } from "./reasons.ts";

const introductions: Readonly<Record<keyof typeof reasonsByCondition, string>> = {
  Available:
    "Whether the store serves reads and writes: True with `Serving`, Unknown with `NotObserved`, otherwise False.",
  Progressing: "Whether a change is in progress: False with `Settled` and `Paused`, otherwise True.",
  Degraded:
    "Whether something is wrong: False with `FullStrength`, `NotFounded`, `VotersShareNode`, `OutOfMemory`, `OtherStorageClass` and `OtherVolumeSize`, otherwise True. The last four are also reported as an Event. `CertificateProblem` can have either status.",
};

/** docs/reference/conditions.md: what each reason means, and what to do. */
export function conditionsReference(): string {
  const sections = Object.entries(reasonsByCondition).map(([condition, reasons]) => {
    const rows = Object.entries(reasons).map(
      ([reason, { meaning, action = "–" }]: [string, { meaning: string; action?: string }]) =>
        `| \`${reason}\` | ${meaning} | ${action} |`,
    );
    const introduction = introductions[condition as keyof typeof introductions];
    return `## ${condition}\n\n${introduction}\n\n| reason | meaning | what to do |\n| --- | --- | --- |\n${rows.join("\n")}`;
  });
  return `# Conditions

<!-- Made by \`npm run generate\` from operator/src/api/v1alpha1/reasons.ts. -->

A \`ReplicatedStore\` has three conditions. Each has a reason, and a message that names members and slots; a slot is the
number in a pod's name. A reason that several conditions can have is listed once. With \`NotObserved\` each of them is Unknown.
To read the conditions of a store:

\`\`\`sh
kubectl describe rstore example
\`\`\`

${sections.join("\n\n")}
`;
}
