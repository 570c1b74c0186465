import { stat } from "node:fs/promises";
import { basename, resolve } from "node:path";
import type { CommandContext } from "../context.ts";
import { CliError, exitCodes } from "../exit-codes.ts";
import { plural } from "../plural.ts";
import { ByteProgress } from "./byte-progress.ts";
import { readEncryptionKey } from "./encryption-key.ts";
import { findRevision } from "./find-revision.ts";
import { listEntries } from "./list-entries.ts";
import { newClusterAdvice } from "./new-cluster-advice.ts";
import { planForKey } from "./plan-for-key.ts";
import { CLUSTERS_SHOWN, clustersIn } from "./plan-restore.ts";
import { type ReplicaFlags, replicaFlags } from "./replica-flags.ts";
import { ReplicaTool } from "./replica-tool.ts";
import { type RestorePart, readPlan, restoreParts } from "./restore-backup.ts";
import { setBackWarning } from "./set-back-warning.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import { openTarget } from "./targets/open-target.ts";
import { withAccessAdvice } from "./with-advice.ts";

const OTHERS_ADVICE =
  "start the other replicas with empty data directories: each further restore makes another cluster";

/** The revisions of a store end at 2⁵³ - 1. A store that begins here has room for 7 × 10¹² changes. */
const FIRST_REVISION_MAX = 9e15;

export interface RestoreFlags extends ReplicaFlags {
  readonly cluster?: string;
  readonly revision?: bigint;
  readonly time?: number;
  readonly raiseRevision: bigint;
  readonly encryptionKeyFile?: string;
  readonly ifNeeded?: boolean;
  readonly without?: readonly string[];
}

/** A state to restore. */
interface Source {
  readonly parts: AsyncIterable<RestorePart>;
  /** The revision of the state, and the newest one that clients may have seen. */
  readonly revision: number;
  readonly newest: number;
  /** For the user, such as "cluster 12ab". */
  readonly of: string;
  readonly clusterId: string | undefined;
  /** When the state was backed up. Only known for the newest state of backups. */
  readonly time?: string;
  close?(): Promise<void>;
}

export async function restoreBackup(
  context: CommandContext,
  place: string,
  flags: RestoreFlags,
): Promise<void> {
  if (flags.revision !== undefined && flags.time !== undefined) {
    throw new CliError(exitCodes.usage, "give --revision or --time, not both");
  }
  const needless = flags.ifNeeded === true ? await whyNeedless(context, flags) : undefined;
  if (needless !== undefined) return context.print({ restored: false }, () => needless);
  const source = await openSource(context, place, flags).catch((error: Error) => {
    throw withAccessAdvice(error);
  });
  const progress = new ByteProgress(context.io, "restoring");
  try {
    const result = await restoreParts(context.io, source.parts, {
      flags: replicaFlags(flags),
      revision: BigInt(source.newest) + flags.raiseRevision,
      progress: (bytes) => progress.show(bytes),
    });
    progress.clear();
    const { clusterId, revision, time } = source;
    const from = { ...(clusterId !== undefined && { clusterId }), revision, ...(time && { time }) };
    const when = time === undefined ? "" : `, backed up at ${time}`;
    await context.print({ ...result, revision: Number(result.revision), from }, () =>
      [
        `restored ${result.keys} ${plural(result.keys, "key")} and ${result.leases} ${plural(result.leases, "lease")} from revision ${revision} of ${source.of}${when}`,
        newClusterAdvice(context.io, result, OTHERS_ADVICE),
      ].join("\n"),
    );
  } finally {
    progress.clear();
    await source.close?.();
  }
}

interface Belonging {
  readonly isMember: boolean;
  /** A member that the replica's setting `join` names, and its cluster. */
  readonly joins?: { readonly peerUrl: string; readonly clusterId: string };
}

/** Undefined if a restore is needed. After the loss of one disk it would make a second cluster (B3). */
async function whyNeedless({ io }: CommandContext, flags: RestoreFlags): Promise<string | undefined> {
  const { isMember, joins } = await new ReplicaTool(io, "belongs", replicaFlags(flags)).end<Belonging>();
  if (isMember) return "the data directory belongs to a member of a cluster already: nothing is restored";
  if (joins === undefined) return undefined;
  return [
    `${joins.peerUrl}, which this replica is to join, belongs to cluster ${joins.clusterId}: nothing is restored`,
    "with an empty data directory the replica joins that cluster. To replace the cluster by the backup, stop its replicas first",
  ].join("\n");
}

async function openSource(context: CommandContext, place: string, flags: RestoreFlags): Promise<Source> {
  const path = resolve(context.io.cwd, place);
  const isFile = !place.startsWith("s3://") && (await stat(path).catch(() => undefined))?.isFile() === true;
  return (isFile ? await openEtcd(context, path, flags) : undefined) ?? openBackups(context, place, flags);
}

async function openEtcd(
  context: CommandContext,
  path: string,
  flags: RestoreFlags,
): Promise<Source | undefined> {
  const { openEtcdSnapshot } = await import("./etcd/etcd-snapshot.ts");
  const snapshot = await openEtcdSnapshot(path);
  if (snapshot === undefined) return undefined;
  const choices = (["revision", "time", "cluster", "without"] as const).filter(
    (name) => flags[name] !== undefined,
  );
  if (choices.length > 0) {
    await snapshot.close();
    const options = choices.map((name) => `--${name}`).join(", ");
    throw new CliError(
      exitCodes.usage,
      `a snapshot of etcd is restored at its newest revision: leave out ${options}`,
    );
  }
  if (snapshot.revision + Number(flags.raiseRevision) > FIRST_REVISION_MAX) {
    await snapshot.close();
    throw new CliError(
      exitCodes.error,
      `the revision of the etcd, about ${snapshot.revision.toExponential(2)}, is too high: with --raise-revision added, it must be at most ${FIRST_REVISION_MAX.toExponential()}. Copy the keys from a running etcd with "rstore import --from-etcd HOST:PORT" instead, which gives them new revisions`,
    );
  }
  // A snapshot that etcdctl saved from rstore contains no users, even if access control was on.
  const users = snapshot.hasUsers
    ? "the users and roles of the etcd are not taken over"
    : "the snapshot has no users";
  context.progress(`${users}: access control is off in the new store`);
  if (snapshot.hasCorruptAlarm) {
    context.progress(
      'warning: the etcd had the alarm CORRUPT: its members had different data, and this snapshot may be of a damaged one. Use a snapshot of a member that has the hash of the majority in "etcdctl endpoint hashkv --cluster", or one from before the damage',
    );
  }
  const { revision, missingRevision } = snapshot;
  if (missingRevision !== undefined) {
    context.progress(
      `warning: the snapshot lacks revision ${missingRevision}, which is not compacted: the database of the etcd was damaged or edited, and keys may be missing or outdated. Prefer a snapshot of another member`,
    );
  }
  return { ...snapshot, newest: revision, of: "an etcd", clusterId: undefined };
}

/** Chooses the backups that lead to the state that was asked for. */
export async function openBackups(
  context: Pick<CommandContext, "io" | "progress">,
  place: string,
  flags: RestoreFlags,
): Promise<Source> {
  const { io } = context;
  const { cluster: clusterId, revision: asked, time: timeMs, encryptionKeyFile } = flags;
  const key = readEncryptionKey(io, encryptionKeyFile);
  const target = await openTarget(io, place);
  const all = await listEntries(context, target);
  if (all.length === 0 && !place.startsWith("s3://")) {
    const { refuseEtcdFolder } = await import("./etcd/refuse-etcd-folder.ts");
    await refuseEtcdFolder(target.name);
  }
  const entries = withoutSome(all, flags.without ?? [], target.name);
  const clusters = clustersIn(entries);
  if (clusters.length > 1 && clusterId === undefined) {
    // The newest one may be an empty store that was created after the loss.
    const message = `${target.name} has backups of ${clusters.length} clusters: choose one with --cluster`;
    throw new CliError(exitCodes.usage, [message, ...clusters.slice(0, CLUSTERS_SHOWN)].join("\n  "));
  }
  let revision = asked === undefined ? undefined : Number(asked);
  if (timeMs !== undefined) {
    const found = await findRevision(target, entries, { clusterId, timeMs, key });
    revision = found.revision;
    if (found.skewMs !== undefined) {
      context.progress(
        `warning: the clocks of the members seem to have differed by ${Math.ceil(found.skewMs / 1000)} s or more, so revision ${revision} may have changes after ${new Date(timeMs).toISOString()}. Check the restored keys, and restore an earlier time or revision if needed`,
      );
    }
    if (found.endsMs !== undefined) {
      const [ends, wanted] = [found.endsMs, timeMs].map((ms) => new Date(ms).toISOString());
      context.progress(
        `no backup has the changes between ${ends} and ${wanted}: restoring the state of ${ends}`,
      );
    }
  }
  const plan = await planForKey(target, entries, { clusterId, revision, timeMs }, key);
  if (plan.gap !== undefined) {
    context.progress(
      `${plan.gap}: the newer increments can't be used, and revision ${plan.revision} is restored`,
    );
  }
  const warning = asked === undefined ? setBackWarning(entries, plan, timeMs) : undefined;
  if (warning !== undefined) context.progress(warning);
  const from = plan.files[0]!.clusterId;
  return {
    parts: readPlan(target, plan, key),
    revision: plan.revision,
    // The old cluster may have gone on after the restored revision.
    newest: all.reduce((newest, entry) => Math.max(newest, entry.revision), 0),
    of: `cluster ${from}`,
    clusterId: from,
    ...(revision === undefined && { time: new Date(plan.files.at(-1)!.timeMs).toISOString() }),
  };
}

/** A backup is given by its name, or by its path as `backup create` prints it. */
function withoutSome(
  entries: readonly BackupEntry[],
  given: readonly string[],
  place: string,
): readonly BackupEntry[] {
  const names = given.map((text) => basename(text));
  const unknown = names.find((name) => !entries.some((entry) => entry.name === name));
  if (unknown !== undefined)
    throw new CliError(exitCodes.usage, `--without: ${place} has no backup ${unknown}`);
  return entries.filter(({ name }) => !names.includes(name));
}
