import { readChanges } from "@rstore/proto/backup/changes";
import { decodeLeases, sectionKinds } from "@rstore/proto/backup/sections";
import type { CommandContext } from "../context.ts";
import { CliError, exitCodes } from "../exit-codes.ts";
import { plural } from "../plural.ts";
import { BackupError } from "./backup-error.ts";
import { ByteProgress, sizeText } from "./byte-progress.ts";
import { readEncryptionKey } from "./encryption-key.ts";
import type { BackupReader } from "./format/backup-reader.ts";
import { type BackupHistory, HistoryCheck, OlderHistoryCheck } from "./history-mark.ts";
import { listEntries } from "./list-entries.ts";
import { openBackup } from "./open-backup.ts";
import { backupsOf, CLUSTERS_SHOWN, clustersIn, planRestore, type RestorePlan } from "./plan-restore.ts";
import { restorable } from "./restorable.ts";
import { setBackWarning } from "./set-back-warning.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import { openTarget } from "./targets/open-target.ts";
import type { BackupTarget } from "./targets/target.types.ts";

interface VerifyFlags {
  readonly cluster?: string;
  readonly encryptionKeyFile?: string;
}

/** Reads every backup of a cluster, and reports what a restore would make of them. */
export async function verifyBackups(
  context: CommandContext,
  place: string,
  flags: VerifyFlags,
): Promise<void> {
  const target = await openTarget(context.io, place);
  const key = readEncryptionKey(context.io, flags.encryptionKeyFile);
  const all = await listEntries(context, target);
  if (all.length === 0 && !place.startsWith("s3://")) {
    const { refuseEtcdFolder } = await import("./etcd/refuse-etcd-folder.ts");
    await refuseEtcdFolder(target.name);
  }
  const entries = backupsOf(all, flags.cluster);
  const plan = planRestore(all, target.name, { clusterId: flags.cluster });
  for (const warning of [setBackWarning(entries, plan), orphanWarning(entries, plan)]) {
    if (warning !== undefined) context.progress(warning);
  }
  const progress = new ByteProgress(context.io, "verifying", sizeOf(entries));
  const problems: string[] = [];
  const damaged = new Map<BackupEntry, string>();
  if (plan.gap !== undefined) {
    problems.push(`${plan.gap} in ${target.name}: a restore ends at revision ${plan.revision}`);
  }
  const needed = new Set(plan.files);
  const newest = new HistoryCheck();
  const older = new OlderHistoryCheck();
  let leases = 0;
  let bytes = 0;
  // The needed backups come last, in the order of a restore.
  for (const entry of [...entries.filter((entry) => !needed.has(entry)), ...plan.files]) {
    try {
      const check = needed.has(entry) ? newest : older;
      const history = check.historyFor(entry);
      const found = await verifyBackup(await openBackup(target, entry, key), entry, history, (read) =>
        progress.show(bytes + read),
      );
      if (entry === plan.files.at(-1)) leases = found;
      check.add(entry, history);
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      damaged.set(entry, error.message);
    }
    bytes += entry.bytes;
  }
  progress.clear();
  // Only a warning: the files are intact, and stay until `--keep` deletes them.
  if (older.warning !== undefined) context.progress(older.warning);
  // `--keep` may have deleted backups since they were listed. That is a problem only if a restore needs them.
  const gone = await deletedAmong([...damaged.keys()], target);
  const skipped = gone.filter((entry) => !needed.has(entry));
  for (const entry of gone) {
    if (skipped.includes(entry)) damaged.delete(entry);
    else damaged.set(entry, `${entry.name} was deleted meanwhile, such as by --keep: verify again`);
  }
  problems.push(...damaged.values());
  const verified = entries.length - skipped.length;
  bytes -= sizeOf(skipped);
  const canRestore = !plan.files.some((entry) => damaged.has(entry));
  const [, ...others] = clustersIn(all);
  if (flags.cluster === undefined && others.length > 0) {
    const message = `${target.name} also has backups of other clusters, which are verified with --cluster. A restore needs --cluster, too`;
    context.progress([message, ...others.slice(0, CLUSTERS_SHOWN)].join("\n  "));
  }
  const report = { ...planJson(plan), leases, verified, bytes, problems };
  await context.print(report, () =>
    [
      `${verified} ${plural(verified, "backup")} read, ${sizeText(bytes)}, ${problems.length === 0 ? "all intact" : `problems: ${problems.length}`}`,
      ...(canRestore ? [planText(plan, leases)] : []),
    ].join("\n"),
  );
  if (problems.length > 0) throw new CliError(exitCodes.error, problems.join("\n"));
}

/** Older increments that lack an earlier backup only get a warning, because a lifecycle rule leaves some each day. */
function orphanWarning(entries: readonly BackupEntry[], plan: RestorePlan): string | undefined {
  const canReach = restorable(entries);
  const orphans = entries.filter(({ revision }) => revision < plan.revision && !canReach(revision));
  if (orphans.length === 0) return undefined;
  const [from, to] = [orphans[0]!, orphans.at(-1)!].map(({ timeMs }) => new Date(timeMs).toISOString());
  return `warning: ${orphans.length} older ${plural(orphans.length, "increment")} from ${from} to ${to} can't be restored, because an earlier backup is missing. A restore of the newest state is not affected`;
}

/** The backups that the target no longer lists. Empty if listing fails, so that their problems are still reported. */
async function deletedAmong(entries: readonly BackupEntry[], target: BackupTarget): Promise<BackupEntry[]> {
  if (entries.length === 0) return [];
  const listed = await target.list().catch(() => entries);
  const names = new Set(listed.map(({ name }) => name));
  return entries.filter(({ name }) => !names.has(name));
}

/** Decodes everything in a backup, fills `history`, and returns the number of leases. Throws a BackupError. */
async function verifyBackup(
  reader: BackupReader,
  entry: BackupEntry,
  history: BackupHistory,
  progress: (bytes: number) => void,
): Promise<number> {
  const order = new ChangeOrder(entry);
  let leases = 0;
  for await (const block of reader.blocks()) {
    if (block.type === "changes") {
      order.check(block.data);
      history.overlap?.add(block.data);
    } else if (block.kind === sectionKinds.leases) leases += decodeLeases(block.data).length;
    else history.add(block);
    progress(reader.bytesRead);
  }
  if (order.changes !== reader.changes) {
    throw new BackupError(
      `${entry.name} can't be used: ${reader.changes - order.changes} changes are missing`,
    );
  }
  return leases;
}

/** Checks that changes ascend within the revisions of their backup. */
class ChangeOrder {
  readonly #entry: BackupEntry;
  #revision: number;
  #sub = Number.POSITIVE_INFINITY;
  changes = 0;

  constructor(entry: BackupEntry) {
    this.#entry = entry;
    this.#revision = entry.afterRevision;
  }

  check(data: Uint8Array): void {
    for (const { revision, sub } of readChanges(data)) {
      const ascends = revision > this.#revision || (revision === this.#revision && sub > this.#sub);
      if (!ascends || revision > this.#entry.revision) {
        throw new BackupError(
          `${this.#entry.name} can't be used: revision ${revision} follows revision ${this.#revision}`,
        );
      }
      this.#revision = revision;
      this.#sub = sub;
      this.changes++;
    }
  }
}

export function sizeOf(entries: readonly BackupEntry[]): number {
  return entries.reduce((sum, { bytes }) => sum + bytes, 0);
}

function planJson({ files, revision }: RestorePlan): Readonly<Record<string, unknown>> {
  const { clusterId, timeMs } = files.at(-1)!;
  const time = new Date(timeMs).toISOString();
  return { clusterId, revision, time, restores: files.map(({ name }) => name) };
}

function planText({ files, revision }: RestorePlan, leases: number): string {
  const { clusterId, timeMs } = files.at(-1)!;
  const more = files.length - 1;
  const increments = more === 0 ? "" : ` and ${more} ${plural(more, "increment")}`;
  return `a restore gives cluster ${clusterId} at revision ${revision}, ${new Date(timeMs).toISOString()}, with ${leases} ${plural(leases, "lease")}, from a full copy${increments}`;
}
