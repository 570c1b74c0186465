import { problemPhrases } from "@rstore/proto/words/problems";
import type { CertificateProblem, Report } from "../plan/observation.ts";

/** The fields of a replica's status that `reportedProblems` reads. */
interface Status {
  readonly problems: readonly string[];
  readonly storeBytesUsed: bigint | number;
  readonly storeBytesQuota: bigint | number;
}

/**
 * The fields of a member's report that follow from its problems. Leaked pages are left out: the store serves as before, and
 * the replica reclaims them without the operator.
 */
export function reportedProblems(status: Status): Partial<Report & { kind: "member" }> {
  const full = fullnessOf(status);
  const lacksSnapshotRoom = snapshotProblemOf(status);
  const directory = directoryProblemOf(status);
  const otherProcess = status.problems.find((problem) => problem.startsWith(problemPhrases.otherProcess));
  const certificateProblems = status.problems.flatMap((problem) => certificateProblemOf(problem) ?? []);
  return {
    ...(full && { full }),
    ...(lacksSnapshotRoom && { lacksSnapshotRoom }),
    ...(hasProblem(status, "noInodes") && { isOutOfInodes: true }),
    ...(hasProblem(status, "diskStalled") && { isDiskStalled: true }),
    ...(hasProblem(status, "commitStalled") && { isCommitStalled: true }),
    ...(directory && { directory }),
    ...(hasProblem(status, "storeLost") && { isStoreLost: true }),
    ...(otherProcess && { otherProcess }),
    ...(certificateProblems.length > 0 && { certificateProblems }),
  };
}

/** Only the replica can tell when its disk is almost full, because the threshold depends on the size of the disk. */
function fullnessOf(status: Status): "quota" | "disk" | undefined {
  if (hasProblem(status, "diskAlmostFull")) return "disk";
  const { storeBytesQuota, storeBytesUsed } = status;
  return storeBytesQuota > 0 && storeBytesUsed >= storeBytesQuota ? "quota" : undefined;
}

function snapshotProblemOf(status: Status): "create" | "receive" | undefined {
  if (hasProblem(status, "noRoomToCreateSnapshot")) return "create";
  return hasProblem(status, "noRoomToReceiveSnapshot") ? "receive" : undefined;
}

function directoryProblemOf(status: Status): "lost" | "denied" | undefined {
  if (hasProblem(status, "directoryLost")) return "lost";
  return hasProblem(status, "directoryDenied") ? "denied" : undefined;
}

function certificateProblemOf(message: string): CertificateProblem | undefined {
  if (message.startsWith(problemPhrases.certificateNotUsed)) return { message, isRefused: false };
  if (!message.startsWith(problemPhrases.certificate)) return undefined;
  return { message, isRefused: !message.includes(problemPhrases.certificateExpires) };
}

function hasProblem({ problems }: Status, kind: keyof typeof problemPhrases): boolean {
  return problems.some((problem) => problem.includes(problemPhrases[kind]));
}
