import { existsSync } from "node:fs";
import { basename } from "node:path";
import type { ListenAddress } from "@rstore/proto/program/listen";
import type { Client } from "../../client.ts";
import { takeSignals } from "../child-command.ts";
import type { CommandContext } from "../context.ts";
import { CliError, exitCodes } from "../exit-codes.ts";
import { ByteProgress, sizeText } from "./byte-progress.ts";
import { type ClusterChoice, chooseCluster, nextChoice } from "./cluster-choice.ts";
import { continued } from "./continued.ts";
import { type CreateOptions, createNext } from "./create-backup.ts";
import { readEncryptionKey } from "./encryption-key.ts";
import type { FollowOptions } from "./follow.ts";
import type { Compression } from "./format/header.ts";
import type { MarkedEntry } from "./history-mark.ts";
import { refuseUnencrypted } from "./refuse-unencrypted.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import { FileTarget } from "./targets/file-target.ts";
import { FolderTarget } from "./targets/folder-target.ts";
import { openTarget } from "./targets/open-target.ts";
import type { BackupTarget } from "./targets/target.types.ts";

/** The check is rare, because S3 needs hundreds of requests to list a month of increments. */
const CHECK_EVERY_MS = 600_000;

/** Longer than the minute that a backup waits for an unreachable cluster, which has its own message. */
const STALL_MS = 90_000;

/** A second cluster is noticed within this time, also if increments are rare. */
const CHOOSE_EVERY_MAX_MS = 60_000;

export interface CreateFlags {
  readonly incremental?: boolean;
  readonly serializable?: boolean;
  readonly encryptionKeyFile?: string;
  readonly unencrypted?: boolean;
  readonly compression?: Compression;
  readonly follow?: boolean;
  readonly every: number;
  readonly fullEvery: number;
  readonly keep?: number;
  readonly statusListen?: ListenAddress;
}

export async function runCreate(context: CommandContext, place: string, flags: CreateFlags): Promise<void> {
  const { io } = context;
  const ending = new AbortController();
  const target = await openTarget(io, place, ending.signal);
  if (target instanceof FileTarget && (flags.follow === true || flags.incremental === true)) {
    throw new CliError(
      exitCodes.usage,
      `${place} is a single backup: increments need a folder or s3://bucket/prefix`,
    );
  }
  const { RSTORE_UNENCRYPTED } = io.env;
  const mayBePlain = flags.unencrypted === true || RSTORE_UNENCRYPTED === "true";
  if (flags.encryptionKeyFile === undefined && !mayBePlain && !(target instanceof FileTarget)) {
    await refuseUnencrypted(target, await listed(target), (line) => context.progress(line));
  }
  const releaseSignals = takeSignals(() => ending.abort(), ["SIGINT", "SIGTERM", "SIGHUP"]);
  const progress = new ByteProgress(io, "backing up");
  const options: Omit<CreateOptions, "after" | "earlier"> = {
    key: readEncryptionKey(io, flags.encryptionKeyFile),
    compression: flags.compression ?? "zstd",
    serializable: flags.serializable ?? false,
    timeoutMs: context.options.timeout,
    signal: ending.signal,
    progress: (bytes) => progress.show(bytes),
    say: (line) => {
      progress.clear();
      context.progress(line);
    },
  };
  const show = (entry: BackupEntry): Promise<void> => {
    progress.clear();
    return context.print(entryJson(entry), () => createdText(entry));
  };
  try {
    if (flags.follow === true)
      await follow(
        context,
        target,
        { ...options, ...followOptions(flags), created: show },
        flags.statusListen,
      );
    else {
      const { endpoints, problem } = await chooseCluster(context);
      if (problem !== undefined) options.say(problem);
      const earlier =
        flags.incremental === true ? await continued(target, await listed(target), options) : [];
      const create = (client: Client) => createNext(client, target, { ...options, earlier });
      await show(await context.withClient(create, { endpoints, discover: true }));
    }
  } finally {
    progress.clear();
    releaseSignals();
  }
}

function followOptions({ every, fullEvery, keep }: CreateFlags) {
  return {
    everyMs: every,
    fullEveryMs: fullEvery,
    checkEveryMs: CHECK_EVERY_MS,
    stallMs: STALL_MS,
    keepMs: keep,
  };
}

/** Runs until a signal arrives. */
async function follow(
  context: CommandContext,
  target: BackupTarget,
  options: Omit<FollowOptions, "state">,
  statusAddress: ListenAddress | undefined,
): Promise<void> {
  // The output is only a log. The backups must go on when journald restarts, or the disk of the log is full.
  context.io.outliveOutput?.();
  const { FollowState } = await import("./follow-state.ts");
  const state = new FollowState();
  const { serveStatus } = await import("./status-server.ts");
  const server = statusAddress && (await serveStatus(state, statusAddress));
  try {
    await followChosen(context, target, { ...options, state });
  } finally {
    server?.close();
  }
}

/** Follows one cluster at a time, and starts again when endpoints of other clusters appear or go. */
async function followChosen(
  context: CommandContext,
  target: BackupTarget,
  options: FollowOptions,
): Promise<void> {
  const { state, say } = options;
  const chosen = ({ problem }: ClusterChoice): void => {
    if (problem !== undefined && problem !== state.clusterProblem) say(problem);
    state.clusterProblem = problem;
  };
  const everyMs = Math.min(options.everyMs, CHOOSE_EVERY_MAX_MS);
  let choice = await chooseCluster(context);
  chosen(choice);
  while (!options.signal.aborted) {
    const ending = new AbortController();
    const signal = AbortSignal.any([options.signal, ending.signal]);
    [choice] = await Promise.all([
      nextChoice(context, choice, { everyMs, signal, chosen }).finally(() => ending.abort()),
      followFrom(context, target, { ...options, signal }, choice).finally(() => ending.abort()),
    ]);
  }
}

async function followFrom(
  context: CommandContext,
  target: BackupTarget,
  options: FollowOptions,
  { clusterId, endpoints }: ClusterChoice,
): Promise<void> {
  const { last, fullMs } = await startingPoint(target, options, clusterId);
  const { Follower } = await import("./follow.ts");
  await context.withClient((client) => new Follower(client, target, options).run(last, fullMs), {
    endpoints,
    discover: true,
  });
}

/** The listing may have hundreds of thousands of entries. In the caller it would stay in memory until the process ends. */
async function startingPoint(
  target: BackupTarget,
  options: FollowOptions,
  clusterId: string | undefined,
): Promise<{ readonly last: MarkedEntry | undefined; readonly fullMs: number }> {
  const all = await listed(target);
  options.state.listed(all);
  const entries = all.filter((entry) => clusterId === undefined || entry.clusterId === clusterId);
  const fullMs = entries.reduce(
    (newest, { afterRevision, timeMs }) => (afterRevision === 0 ? Math.max(newest, timeMs) : newest),
    Number.NEGATIVE_INFINITY,
  );
  const [last] = await continued(target, entries, options);
  return { last, fullMs };
}

/** The folder is created with the first backup. */
async function listed(target: BackupTarget): Promise<readonly BackupEntry[]> {
  return target instanceof FolderTarget && !existsSync(target.name) ? [] : target.list();
}

/** `name` is the one that `backup delete` takes, without its place. */
export function entryJson({ name, bytes, clusterId, afterRevision, revision, timeMs }: BackupEntry): unknown {
  return {
    name: basename(name),
    bytes,
    clusterId,
    afterRevision,
    revision,
    time: new Date(timeMs).toISOString(),
  };
}

function createdText({ name, bytes, afterRevision, revision }: BackupEntry): string {
  const what = afterRevision === 0 ? "the store" : `the changes after revision ${afterRevision}`;
  return `${name}: ${what} up to revision ${revision}, ${sizeText(bytes)}`;
}
