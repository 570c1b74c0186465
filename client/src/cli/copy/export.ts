import { idText, keyAfter, prefixEnd } from "../../bytes.ts";
import type { Client } from "../../client.ts";
import { RstoreError } from "../../errors.ts";
import { SameCluster } from "../../same-cluster.ts";
import type { KeySelection, KeyValue, RangeOptions } from "../../types.ts";
import { refuseSeveralClusters } from "../ask-replicas.ts";
import type { CommandContext } from "../context.ts";
import { jsonFromKeyValue } from "../encoding.ts";
import { CliError, exitCodeFrom, exitCodes } from "../exit-codes.ts";
import { json } from "../output.ts";
import { plural } from "../plural.ts";
import { staleNote } from "../stale-note.ts";
import { TextSink } from "../text-sink.ts";
import {
  canResume,
  checkExportPath,
  type ExportFileState,
  openExport,
  readExportFile,
} from "./export-file.ts";
import { endLine, headLine } from "./key-line.ts";
import { numberText, ProgressBar } from "./progress-bar.ts";

export interface ExportOptions {
  /** Undefined: standard output. */
  readonly file: string | undefined;
  readonly resume: boolean;
  readonly prefix: Uint8Array | undefined;
  readonly revision: bigint | undefined;
  readonly serializable: boolean;
}

/** Large enough for speed, and small enough that a replica can serve other requests in between. */
const pageKeys = 1_000;
/** An export that has started waits this long for an unreachable cluster. */
const patienceMs = 60_000;

export async function exportKeys(context: CommandContext, options: ExportOptions): Promise<void> {
  const before = await stateBefore(options);
  if (before.state === "finished") {
    context.progress(`${options.file} is complete already, at revision ${before.head.revision}`);
    return;
  }
  await refuseSeveralClusters(context);
  if (options.resume && before.state === "none") {
    const keys = options.prefix === undefined ? "all keys" : "the prefix";
    context.progress(`${options.file} has no export to continue: starting a new one, of ${keys}`);
  }
  const run = (client: Client) => exportWith(client, context, options, before);
  // If disks were restored from old copies, the leader can have different keys than the given member.
  await context.withClient(run, { isLong: !options.serializable, isOnlyGiven: options.serializable });
}

async function exportWith(
  client: Client,
  context: CommandContext,
  options: ExportOptions,
  before: Exclude<ExportFileState, { state: "finished" }>,
): Promise<void> {
  const { file, serializable } = options;
  const begun = before.state === "unfinished" ? before : undefined;
  const prefix = begun?.head.prefix ?? options.prefix ?? new Uint8Array(0);
  const first = begun?.lastKey === undefined ? prefix : keyAfter(begun.lastKey);
  const keys: KeySelection = { key: first, rangeEnd: prefixEnd(prefix) };
  const asked = begun?.head.revision ?? options.revision;
  // The first request fails early if something is wrong, and returns the newest revision.
  const { revision, header } = await client
    .range({
      ...keys,
      limit: 1,
      keysOnly: true,
      consistency: serializable ? "serializable" : "linearizable",
      ...(asked !== undefined && { revision: asked }),
    })
    .catch((error: unknown) => {
      if (begun === undefined || !(error instanceof RstoreError) || error.reason !== "compacted") throw error;
      const message = `${file} can't be continued, because its revision ${asked} was compacted: delete it and start a new export`;
      throw new CliError(exitCodeFrom(error), message, { cause: error });
    });
  if (serializable && asked === undefined && header.leaderId === 0n) {
    context.progress(staleNote(header.memberId, revision));
  }
  const head = { revision, clusterId: idText(header.clusterId), prefix };
  if (begun !== undefined && begun.head.clusterId !== head.clusterId) {
    const message = `${file} is an export of cluster ${begun.head.clusterId}, but this cluster is ${head.clusterId}`;
    throw new CliError(exitCodes.usage, message);
  }
  const sink = file === undefined ? new TextSink(context.io.stdout) : await openExport(file, before.bytes);
  const isOnTerminal = file === undefined && context.io.stdout.isTTY === true;
  const bar = new ProgressBar(context.io, "exporting", isOnTerminal);
  const timeoutMs = Math.max(patienceMs, context.options.timeout);
  // Any member that has this revision returns the same state, so a serializable read is sufficient.
  const all = { ...keys, revision, minRevision: revision, consistency: "serializable", timeoutMs } as const;
  // `rangePages` compares only its own pages, and one address may lead to several clusters.
  const cluster = new SameCluster("read");
  cluster.expect(header.clusterId);
  let count = 0;
  try {
    if (begun === undefined) await sink.write(headLine(head));
    const total = bar.isShown ? totalOf(client, all) : undefined;
    for await (const page of client.rangePages({ ...all, pageSize: pageKeys })) {
      cluster.expect(page.header.clusterId);
      await sink.write(page.keyValues.map(lineOf).join(""));
      count += page.keyValues.length;
      bar.show(count, total?.keys);
    }
    await sink.write(endLine(head));
    await sink.end();
  } catch (error) {
    throw interrupted(error, file, count);
  } finally {
    bar.clear();
  }
  // `kubectl exec -t … > file` saves both outputs of a terminal, and an import would refuse the summary.
  if (isOnTerminal && context.io.stderr.isTTY === true) return;
  const which = begun === undefined ? "" : "the remaining ";
  context.progress(`exported ${which}${numberText(count)} ${plural(count, "key")} at revision ${revision}`);
}

/** Counts the keys in the background, because that takes a while for many keys. */
function totalOf(client: Client, range: RangeOptions): { readonly keys: number | undefined } {
  const total: { keys: number | undefined } = { keys: undefined };
  client.range({ ...range, countOnly: true }).then(
    ({ count }) => {
      total.keys = Number(count);
    },
    () => {},
  );
  return total;
}

async function stateBefore({ file, resume, revision, prefix }: ExportOptions): Promise<ExportFileState> {
  if (file !== undefined) await checkExportPath(file);
  if (!resume) return { state: "none" };
  if (file === undefined || !canResume(file)) {
    throw new CliError(exitCodes.usage, "--resume needs the name of an uncompressed file");
  }
  const before = await readExportFile(file);
  if (before.state === "none") return before;
  const { head } = before;
  const isOtherPrefix = prefix !== undefined && Buffer.compare(prefix, head.prefix) !== 0;
  if (isOtherPrefix || (revision || head.revision) !== head.revision) {
    const option = isOtherPrefix ? "prefix" : "revision";
    const message = `${file} is an export of another ${option}: leave out --${option} to continue it, or give another name`;
    throw new CliError(exitCodes.usage, message);
  }
  return before;
}

function lineOf(keyValue: KeyValue): string {
  return `${json(jsonFromKeyValue(keyValue, "utf8"))}\n`;
}

function adviceFor(file: string | undefined): string {
  if (file === undefined) return "The output is incomplete";
  return canResume(file)
    ? "Continue it with --resume"
    : "A compressed file can't be continued: delete it and start again";
}

function restartAdvice({ facts }: RstoreError): string {
  return facts.subject === "cluster"
    ? "Start a new export, with --endpoints that lead to only one cluster"
    : "Its revision is no longer available: start a new export";
}

function interrupted(error: unknown, file: string | undefined, count: number): unknown {
  if (file !== undefined && error instanceof Error && "syscall" in error) {
    // After a failed flush, any part of the file may be missing on disk.
    const advice = error.syscall === "write" ? adviceFor(file) : "Delete it and start again";
    const message = `${file} is incomplete, because a write failed: ${error.message}. ${advice}`;
    return new CliError(exitCodes.error, message, { cause: error });
  }
  if (!(error instanceof RstoreError)) return error;
  const advice = error.reason === "compacted" ? restartAdvice(error) : adviceFor(file);
  const message = `the export stopped after ${numberText(count)} ${plural(count, "key")}: ${error.message}. ${advice}`;
  return new CliError(exitCodeFrom(error), message, { cause: error });
}
