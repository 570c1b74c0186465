import type { BackupBegin } from "@rstore/proto/rstore/v1/backup";
import { Consistency } from "@rstore/proto/rstore/v1/kv";
import type { AttemptError } from "../../attempt-error.ts";
import { idText } from "../../bytes.ts";
import type { Client } from "../../client.ts";
import { RstoreError } from "../../errors.ts";
import { type BackupPart, readBackup } from "../../read-backup.ts";
import { version } from "../../version.ts";
import { CliError, exitCodes } from "../exit-codes.ts";
import { staleNote } from "../stale-note.ts";
import { BackupError } from "./backup-error.ts";
import { BackupWriter, type WriterOptions } from "./format/backup-writer.ts";
import { BackupHistory, type MarkedEntry, OtherHistoryError } from "./history-mark.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import type { BackupSink, BackupTarget } from "./targets/target.types.ts";

export interface CreateOptions extends WriterOptions {
  /** The backup that the new one continues; undefined for a full copy. */
  readonly after: Pick<MarkedEntry, "clusterId" | "revision" | "mark"> | undefined;
  /** The newest backup of each cluster in the target, as far as the caller knows them. */
  readonly earlier: readonly MarkedEntry[];
  readonly serializable: boolean;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** Called after each part with the bytes that were written. */
  readonly progress?: (bytes: number) => void;
  /** Called while the member reads on, but has no changes to send yet. */
  readonly onKeepAlive?: () => void;
  /** Called when a member begins to answer, with a note if its state may be stale. By default `say` gets the note. */
  readonly answered?: (note: string | undefined) => void;
  /** Called with what the user should know. */
  readonly say: (line: string) => void;
}

/** Whether no increment can continue the earlier backup. */
export function needsFullCopy(error: unknown): error is RstoreError | OtherHistoryError {
  if (error instanceof OtherHistoryError) return true;
  return error instanceof RstoreError && (error.reason === "compacted" || error.reason === "wrong-cluster");
}

/** A backup that has begun waits this long for an unreachable cluster. */
const PATIENCE_MS = 60_000;
/** Restarts of replicas explain fewer breaks. Behind a proxy with a time limit, each attempt breaks off. */
const BREAKS_BEFORE_ADVICE = 3;
const BREAKS_MAX = 30;
/** A full member ends each backup until it has removed its compacted history. These attempts take about an hour. */
const NOT_READY_BREAKS_MAX = 600;
const PROXY_ADVICE = "remove the proxy's time limit for responses, or call a replica directly";
const TOO_OLD =
  "the replicas can't make backups, as with version 0.1.0: upgrade them, or save their keys with `rstore export`";

/**
 * Writes the changes since the last backup of this cluster, or a full copy if there is none, some changes were
 * compacted, or the store was set back.
 */
export async function createNext(
  client: Client,
  target: BackupTarget,
  options: Omit<CreateOptions, "after">,
): Promise<BackupEntry> {
  for (const after of options.earlier) {
    try {
      return await createBackup(client, target, { ...options, after });
    } catch (error) {
      if (!needsFullCopy(error)) throw error;
      if (error instanceof RstoreError && error.reason === "wrong-cluster") continue;
      options.say(`no changes can follow revision ${after.revision} (${error.message}): making a full copy`);
      break;
    }
  }
  return createBackup(client, target, { ...options, after: undefined });
}

/** Writes the store's state, or its changes since an earlier backup, to the target. */
export async function createBackup(
  client: Client,
  target: BackupTarget,
  options: CreateOptions,
): Promise<MarkedEntry> {
  const entry = await writeBackup(readParts(client, options), target, options);
  if (entry === undefined) {
    throw new BackupError("the replica ended the backup before it was complete: try again");
  }
  return entry;
}

/** Reads the data of a backup from the cluster. */
export async function* readParts(client: Client, options: CreateOptions): AsyncGenerator<BackupPart> {
  const { after, serializable, timeoutMs, signal } = options;
  const request = {
    afterRevision: BigInt(after?.revision ?? 0),
    clusterId: after === undefined ? 0n : BigInt(`0x${after.clusterId}`),
    consistency: serializable ? Consistency.SERIALIZABLE : Consistency.LINEARIZABLE,
  };
  const onBreak = limitBreaks(options.say);
  try {
    const parts = readBackup(client.calls, request, { timeoutMs, patienceMs: PATIENCE_MS, signal, onBreak });
    for await (const part of after === undefined ? parts : continuing(after, parts)) {
      if (part.case === "begin") reportAnswer(part.value, options);
      yield part;
    }
  } catch (error) {
    if (signal.aborted) throw new BackupError("the backup was interrupted", { cause: error });
    if (!(error instanceof RstoreError)) throw error;
    if (error.reason === "unimplemented") throw new RstoreError(error.reason, TOO_OLD, { cause: error });
    if (error.reason !== "future-revision") throw error;
    const behind = `is behind the last backup, which has revision ${request.afterRevision}`;
    const message = serializable
      ? `the answering member ${behind}: if a majority is up, leave out --serializable`
      : `the store ${behind}, as after a return to a snapshot of its disk: restore that backup, or write new backups to another place`;
    throw new RstoreError(error.reason, message, { cause: error });
  }
}

/** Passes on the parts of an increment. Throws before its first change if the store has another history than the earlier backup. */
async function* continuing(
  after: NonNullable<CreateOptions["after"]>,
  parts: AsyncIterable<BackupPart>,
): AsyncGenerator<BackupPart> {
  let history = new BackupHistory();
  for await (const part of parts) {
    if (part.case === "begin") history = new BackupHistory();
    else if (part.case === "section") history.add(part.value);
    else if (history.contradicts(after)) {
      throw new OtherHistoryError(
        "the store has another history than the last backup, as after a return to a snapshot of its disk",
      );
    }
    yield part;
  }
}

/** Reports each break of one backup, and throws after too many. No attempt keeps the data of the one before. */
export function limitBreaks(
  say: CreateOptions["say"],
): (url: string, error: AttemptError, waitMs: number) => void {
  let breaks = 0;
  let notReadyBreaks = 0;
  return (url, { reason, message }, waitMs) => {
    const isNotReady = reason === "not-ready";
    const isLast = isNotReady ? ++notReadyBreaks >= NOT_READY_BREAKS_MAX : ++breaks >= BREAKS_MAX;
    if (isLast) {
      const failure = `the backup broke off ${breaks + notReadyBreaks} times, the last time at ${url}: ${message}`;
      const advice = isNotReady ? "" : `. If the backup passes a proxy, ${PROXY_ADVICE}`;
      throw new CliError(exitCodes.unavailable, failure + advice);
    }
    say(`the backup from ${url} broke off: ${message}. Trying again for up to ${waitMs / 1000} s`);
    if (!isNotReady && breaks === BREAKS_BEFORE_ADVICE) {
      say(`the backup keeps breaking off: if it passes a proxy, ${PROXY_ADVICE}`);
    }
  };
}

function reportAnswer(
  { header, revision }: BackupBegin,
  { serializable, answered, say }: CreateOptions,
): void {
  const note = serializable && header?.leaderId === 0n ? staleNote(header.memberId, revision) : undefined;
  if (answered !== undefined) answered(note);
  else if (note !== undefined) say(note);
}

/** Undefined if the parts end before the last one. Nothing is left in the target then. */
export async function writeBackup(
  parts: AsyncIterable<BackupPart>,
  target: BackupTarget,
  options: CreateOptions,
): Promise<MarkedEntry | undefined> {
  let backup: OpenBackup | undefined;
  try {
    for await (const part of parts) {
      switch (part.case) {
        case "begin":
          if (backup !== undefined) options.say("the backup starts again from the beginning");
          await backup?.sink.abort();
          backup = await openBackup(target, part.value, options);
          break;
        case "section":
          backup!.history.add(part.value);
          await backup!.writer.section(part.value.kind, part.value.data);
          break;
        case "changes":
          await backup!.writer.changes(part.value);
          options.progress?.(backup!.writer.bytes);
          break;
        case undefined:
          options.onKeepAlive?.();
          break;
        case "end": {
          const { writer, sink, entry, history } = backup!;
          await writer.end(Number(part.value.changes));
          await sink.commit();
          backup = undefined;
          return { ...entry, name: sink.name, bytes: writer.bytes, mark: history.markOf(entry.revision) };
        }
      }
    }
  } finally {
    await backup?.sink.abort();
  }
  return undefined;
}

interface OpenBackup {
  readonly entry: Omit<BackupEntry, "name" | "bytes">;
  readonly sink: BackupSink;
  readonly writer: BackupWriter;
  readonly history: BackupHistory;
}

async function openBackup(
  target: BackupTarget,
  { header, afterRevision, revision, timeMs, clusterVersion }: BackupBegin,
  options: CreateOptions,
): Promise<OpenBackup> {
  const read = {
    clusterId: idText(header?.clusterId ?? 0n),
    afterRevision: Number(afterRevision),
    revision: Number(revision),
    timeMs: Number(timeMs),
  };
  const entry = { ...read, timeMs: orderedTime(read, options) };
  const sink = await target.create(entry);
  const { timeMs: _timeMs, ...content } = entry;
  const writer = new BackupWriter(
    {
      ...content,
      time: new Date(entry.timeMs).toISOString(),
      clusterVersion,
      writtenBy: version,
      ...(entry.afterRevision > 0 && { historyChecked: true }),
    },
    options,
    (bytes) => sink.write(bytes),
  );
  try {
    await writer.begin();
  } catch (error) {
    await sink.abort();
    throw error;
  }
  return { entry, sink, writer, history: new BackupHistory() };
}

/**
 * Backups of one revision can differ in users, roles and leases, and only their times tell which is newer. So the time of a new
 * one must not be before that of an earlier one, even if a clock was wrong. Otherwise a restore could bring back a removed user.
 */
function orderedTime(
  { clusterId, revision, timeMs }: OpenBackup["entry"],
  { earlier, say }: CreateOptions,
): number {
  const last = earlier.find((entry) => entry.clusterId === clusterId && entry.revision === revision);
  if (last === undefined || last.timeMs < timeMs) return timeMs;
  if (last.timeMs > timeMs) {
    const [lastTime, time] = [last.timeMs, timeMs].map((ms) => new Date(ms).toISOString());
    say(
      `the last backup has the time ${lastTime}, but the answering member has ${time}: check the clocks of the members. The new backup gets a time just after the last one`,
    );
  }
  return last.timeMs + 1;
}
