import { existsSync } from "node:fs";
import { readdir, readlink, realpath } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { chooseSurvivor, recoveryPlanId } from "@rstore/proto/backup/recovery-plan";
import type {
  RecoverRequest,
  ReplacedRequest,
  ReplacedResult,
  RestoreResult,
  SurvivorReport,
} from "@rstore/proto/backup/restore-stream";
import { shellWord } from "@rstore/proto/program/shell-word";
import { noAccessTo } from "@rstore/proto/words/no-access";
import { isRemovedName, REMOVED_PREFIX } from "@rstore/proto/words/removed-prefix";
import type { CliIo, CommandContext } from "../context.ts";
import { CliError, exitCodes } from "../exit-codes.ts";
import { table } from "../output.ts";
import { plural } from "../plural.ts";
import { typedCommand } from "../typed-commands.ts";
import { canElect, findHistoryConflict, type HistoryConflict } from "./compare-histories.ts";
import { newClusterAdvice } from "./new-cluster-advice.ts";
import { RAISE_REVISION_DEFAULT, type ReplicaFlags, replicaFlags } from "./replica-flags.ts";
import { ReplicaTool } from "./replica-tool.ts";

/** As in Linux. */
const LINKS_MAX = 40;

const OTHERS_ADVICE = "add the others with empty disks, and never start a replica of the old cluster again";

const list = new Intl.ListFormat("en-GB");

export interface RecoverFlags extends ReplicaFlags {
  readonly confirm?: string;
  readonly inPlace?: boolean;
  readonly ifNeeded?: boolean;
  readonly raiseRevision: bigint;
}

interface RecoveryPlan {
  readonly id: string;
  readonly chosen: SurvivorReport;
  readonly survivors: readonly SurvivorReport[];
}

/** A recovery in place that has moved DIR to `DIR.recovering/removed-…`, and has not yet renamed `DIR.recovering` to DIR. */
interface InterruptedRecovery {
  readonly folder: string;
  /** Where the old directory is now. */
  readonly aside: string;
}

/** Shows what is left of a cluster without a majority, and makes a new cluster of it when that plan is confirmed. */
export async function recoverCluster(
  context: CommandContext,
  given: readonly string[],
  flags: RecoverFlags,
): Promise<void> {
  const { io } = context;
  const folders =
    flags.inPlace === true ? await Promise.all(given.map((one) => behindLinks(resolve(io.cwd, one)))) : given;
  const interrupted = await interruptedAmong(folders.map((one) => resolve(io.cwd, one)));
  if (await isReplaced(context, folders, flags)) {
    if (interrupted !== undefined) {
      const lines = [
        `finished the interrupted recovery: start the first replica on ${interrupted.folder}`,
        OTHERS_ADVICE,
      ];
      return context.print({ recovered: true }, () => lines.join("\n"));
    }
    const message = `${folders[0]} does not belong to the plan's member, and is unchanged: it was recovered or emptied before, or the plan is for another disk`;
    if (flags.ifNeeded !== true) throw new CliError(exitCodes.notApplied, message);
    return context.print({ recovered: false }, () => message);
  }
  if (interrupted !== undefined) throw await interruptionError(io, interrupted);
  const survivors: SurvivorReport[] = [];
  for (const folder of folders) {
    context.progress(`checking all data in ${folder}`);
    survivors.push(await inspect(io, resolve(io.cwd, folder)));
  }
  const plan = planRecovery(survivors);
  if (flags.confirm === undefined) {
    const shown = survivors.map(({ history: _, ...rest }) => rest);
    await context.print({ plan: plan.id, chosen: plan.chosen.memberId, survivors: shown }, () =>
      planText(io, plan, flags),
    );
    return;
  }
  if (flags.confirm !== plan.id) {
    const message = `plan ${flags.confirm} is not the present one: look at it again without --confirm`;
    throw new CliError(exitCodes.notApplied, message);
  }
  const { dataDir: from, memberId } = plan.chosen;
  const dataDir = flags.inPlace === true ? besides(from) : flags.dataDir;
  if (dataDir === undefined) {
    const message = "give --data-dir with an empty folder for the new cluster, or --in-place";
    throw new CliError(exitCodes.usage, message);
  }
  const tool = new ReplicaTool(io, "recover", replicaFlags({ ...flags, dataDir }));
  const request: RecoverRequest = {
    from,
    raiseRevision: String(flags.raiseRevision),
    ...(flags.inPlace === true && { replaces: memberId }),
  };
  await tool.write(Buffer.from(JSON.stringify(request)));
  const result = await tool.end<RestoreResult>().catch(async (cause: Error) => {
    // If the removal fails, too, the first error is the one to report.
    const isRemoved = await removeUnfinishedCopy(context, from, flags).catch(() => false);
    if (!isRemoved) throw cause;
    const message = `${cause.message}. The unfinished copy was removed, and the old data is unchanged`;
    throw new CliError(exitCodes.error, message, { cause });
  });
  const [kept, made] =
    flags.inPlace === true
      ? [`the old data is in ${join(from, REMOVED_PREFIX + memberId)}`, from]
      : [`${from} is unchanged`, dataDir];
  await context.print({ ...result, revision: Number(result.revision) }, () =>
    [
      `recovered ${result.keys} ${plural(result.keys, "key")} and ${result.leases} ${plural(result.leases, "lease")}; ${kept}`,
      newClusterAdvice(context.io, { ...result, dataDir: made }, OTHERS_ADVICE),
    ].join("\n"),
  );
}

/**
 * Returns whether a failed recovery in place had left a copy, which may fill the disk of the only data. A copy that
 * contains the old directory stays.
 */
async function removeUnfinishedCopy(
  context: CommandContext,
  folder: string,
  flags: RecoverFlags,
): Promise<boolean> {
  if (flags.inPlace !== true || !existsSync(besides(folder))) return false;
  if ((await interruptedAmong([folder])) !== undefined) return false;
  return !(await isReplaced(context, [folder], flags));
}

async function interruptionError(io: CliIo, { folder, aside }: InterruptedRecovery): Promise<CliError> {
  const advice = (planId: string): string =>
    `the recovery of ${folder} was interrupted, and the data is in ${besides(folder)}: finish it with \`rstore recover ${shellWord(folder)} --in-place --confirm ${planId}\``;
  const message = await inspect(io, aside).then(
    (survivor) => advice(recoveryPlanId(survivor)),
    (error: Error) =>
      `${advice("PLAN")}. PLAN is the id that the first run had. It can't be read now: ${error.message}`,
  );
  return new CliError(exitCodes.error, message);
}

function inspect(io: CliIo, folder: string): Promise<SurvivorReport> {
  return new ReplicaTool(io, "inspect", ["--data-dir", folder]).end<SurvivorReport>();
}

/**
 * To replace a symbolic link would put the new directory on the disk of the link. `realpath` does not suffice, because the
 * target is missing after an interrupted replacement.
 */
async function behindLinks(path: string, linksMax = LINKS_MAX): Promise<string> {
  const target = await readlink(path).catch(() => undefined);
  if (target === undefined || linksMax === 0) return path;
  return behindLinks(resolve(await realpath(dirname(path)), target), linksMax - 1);
}

/** Where the new directory is until it takes the place of the old one. */
function besides(folder: string): string {
  return `${folder}.recovering`;
}

async function interruptedAmong(paths: readonly string[]): Promise<InterruptedRecovery | undefined> {
  for (const folder of await Promise.all(paths.map((path) => behindLinks(path)))) {
    const asideName = (await namesIn(besides(folder))).find(isRemovedName);
    if (asideName !== undefined) return { folder, aside: join(besides(folder), asideName) };
  }
  return undefined;
}

/** Throws a CliError if the folder exists and may not be read, because it may have the only copy of the data. */
async function namesIn(folder: string): Promise<readonly string[]> {
  try {
    return await readdir(folder);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== "EACCES" || !existsSync(folder)) return [];
    const message = `${noAccessTo(folder)}. An interrupted recovery has left this folder`;
    throw new CliError(exitCodes.error, message, { cause });
  }
}

/**
 * Whether the confirmed plan was carried out in place before. Finishes one that was interrupted at its end, and removes
 * the copy of one that was interrupted earlier.
 */
async function isReplaced(
  { io }: CommandContext,
  folders: readonly string[],
  { inPlace, confirm, dataDir }: RecoverFlags,
): Promise<boolean> {
  if (inPlace !== true) return false;
  if (folders.length > 1 || dataDir !== undefined) {
    throw new CliError(exitCodes.usage, "--in-place takes one folder, and no --data-dir");
  }
  const memberId = /^([0-9a-f]{16})-/.exec(confirm ?? "")?.[1];
  if (memberId === undefined) return false;
  const old = resolve(io.cwd, folders[0]!);
  const tool = new ReplicaTool(io, "replaced", ["--data-dir", old]);
  const request: ReplacedRequest = { recovered: besides(old), memberId };
  await tool.write(Buffer.from(JSON.stringify(request)));
  return (await tool.end<ReplacedResult>()).isReplaced;
}

export function planRecovery(survivors: readonly SurvivorReport[]): RecoveryPlan {
  const chosen = chooseSurvivor(survivors);
  const stranger = survivors.find(({ clusterId }) => clusterId !== chosen.clusterId);
  if (stranger !== undefined) {
    const message = `${stranger.dataDir} belongs to cluster ${stranger.clusterId}, and ${chosen.dataDir} to ${chosen.clusterId}`;
    throw new CliError(exitCodes.usage, message);
  }
  const conflict = findHistoryConflict(survivors);
  if (conflict !== undefined) throw new CliError(exitCodes.notApplied, conflictText(conflict));
  if (canElect(survivors)) throw new CliError(exitCodes.notApplied, majorityText(chosen, survivors));
  return { id: recoveryPlanId(chosen), chosen, survivors };
}

function majorityText(chosen: SurvivorReport, survivors: readonly SurvivorReport[]): string {
  const voters = votersOf(chosen);
  const present = voters.length - absentVoters(chosen, survivors).length;
  const only = survivors.find(({ memberId }) => voters.length === 1 && memberId === voters[0]);
  const caveat = "This does not hold if a disk of the cluster was restored from an old copy";
  if (only !== undefined) {
    return `${only.dataDir} belongs to the only voter, and needs no recovery: start its replica on this folder. ${caveat}`;
  }
  return [
    `${present} of ${voters.length} voters are here, which is a majority: start their replicas, and nothing is lost`,
    caveat,
    `If no member can be reached at its old peer address again, stop all replicas, and run this command with only ${chosen.dataDir}, which has the newest log`,
  ].join(". ");
}

/** The text does not say which disk was restored: a restored disk can have the higher term or the longer log. */
function conflictText({ kind, owner, others }: HistoryConflict): string {
  const folders = list.format(others.map(({ dataDir }) => dataDir));
  const advice =
    "Keep all folders, and start no replica on them. Run the command again without the folders that were restored from old copies: a recovery then lacks the writes that only those copies have";
  switch (kind) {
    case "different":
      return `the committed entries in ${owner.dataDir} differ from those in ${folders}. ${advice}`;
    case "missing":
      return `${owner.dataDir} has committed entries that are missing in ${folders}. ${advice}. If none was restored, leave out ${folders}`;
    case "unproven":
      return `the member of ${owner.dataDir} has met a leader that lacked its committed entries, and they may be missing in ${folders}, too. ${advice}. If none was restored, delete ${join(owner.dataDir, "ahead")} and run the command again`;
  }
}

function votersOf({ voters, outgoing = [] }: SurvivorReport): readonly string[] {
  return [...new Set([...voters, ...outgoing])];
}

function absentVoters(chosen: SurvivorReport, survivors: readonly SurvivorReport[]): readonly string[] {
  return votersOf(chosen).filter((voter) => !survivors.some(({ memberId }) => memberId === voter));
}

async function planText(io: CliIo, plan: RecoveryPlan, flags: RecoverFlags): Promise<string> {
  const { id, chosen, survivors } = plan;
  const rows = survivors.map((survivor) => [
    survivor.dataDir,
    survivor.memberId,
    String(survivor.lastTerm),
    String(survivor.lastIndex),
    String(survivor.revision),
    String(survivor.keys),
    survivor.time ?? "-",
  ]);
  return [
    await table(["folder", "member", "term", "index", "revision", "keys", "last write"], rows),
    "",
    `Plan ${id}: create a new cluster from ${chosen.dataDir}, with ${extentText(chosen)}.`,
    ...lossLines(plan),
    `  $ ${typedCommand("rstore recover", io.env)} ${survivors.map(({ dataDir }) => shellWord(dataDir)).join(" ")} ${optionsText(flags)} --confirm ${id}`,
  ].join("\n");
}

/** What the plan loses, and what to do before it is confirmed. */
export function lossLines({ chosen, survivors }: RecoveryPlan): readonly string[] {
  if (chosen.isCatchingUp) {
    return [
      `Warning: ${chosen.dataDir} belongs to a new member that had not caught up. It may lack most of the data, and have outdated users and rights.`,
      "Prefer the disk of another member, a backup, or a salvage of a damaged disk. Otherwise make sure that no member of the old cluster starts again, and run",
    ];
  }
  const lost = absentVoters(chosen, survivors);
  const [disk, neverStart] =
    lost.length === 1 ? ["its disk", "it never starts"] : ["one of their disks", "they never start"];
  return [
    `Whatever ${plural(lost.length, "member")} ${list.format(lost)} acknowledged after that is lost, and nobody can say what it was.`,
    `If ${disk} can be brought back, do that instead; an old copy of a disk does not count. Otherwise make sure that ${neverStart} again, and run`,
  ];
}

export function extentText({ lastIndex, lastTerm, unfinishedIndex, revision }: SurvivorReport): string {
  return unfinishedIndex === undefined
    ? `everything up to index ${lastIndex} of term ${lastTerm}`
    : `everything up to revision ${revision}. The disk has only a part of entry ${unfinishedIndex}, and no valid entry after it`;
}

/** The options of the command that confirms a plan: those that were given, and a placeholder for a missing destination. */
function optionsText(flags: RecoverFlags): string {
  const { inPlace, dataDir, raiseRevision } = flags;
  const words = replicaFlags(flags).map(shellWord);
  if (inPlace === true) words.unshift("--in-place");
  else if (dataDir === undefined) words.unshift("--data-dir <empty folder>");
  if (raiseRevision !== RAISE_REVISION_DEFAULT) words.push(`--raise-revision ${raiseRevision}`);
  return words.join(" ");
}
