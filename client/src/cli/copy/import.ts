import { shortened } from "@rstore/proto/words/shortened";
import type { Client } from "../../client.ts";
import { RstoreError } from "../../errors.ts";
import { putOperation } from "../../operations.ts";
import { refuseSeveralClusters } from "../ask-replicas.ts";
import { codeOfSignal, takeSignals } from "../child-command.ts";
import type { CommandContext } from "../context.ts";
import { printable } from "../encoding.ts";
import { CliError, exitCodeFrom, exitCodes, KeyError } from "../exit-codes.ts";
import { plural } from "../plural.ts";
import { execInputAdvice } from "../standard-input.ts";
import { lineError, textLines } from "../text-lines.ts";
import { ImportCluster } from "./import-cluster.ts";
import { JoinedExports, unfinishedMax } from "./joined-exports.ts";
import { type KeyLine, parseExportLine, parseSkippedLine } from "./key-line.ts";
import { openSource, type Source } from "./open-source.ts";
import { numberText, ProgressBar } from "./progress-bar.ts";
import { PutWindow } from "./put-window.ts";
import { refuseOtherFormat } from "./refuse-other-format.ts";

export interface ImportOptions {
  /** Undefined: standard input. */
  readonly file: string | undefined;
  /** Only keys with this prefix are imported. */
  readonly prefix: Uint8Array;
  /** Replaces `prefix` in the key. */
  readonly destination: Uint8Array;
  readonly skipExisting: boolean;
  readonly withLeases: boolean;
  readonly fromLine: number;
  readonly dryRun: boolean;
}

/** An import that has started waits this long for an unreachable cluster. */
const patienceMs = 60_000;
const shownKeyMaxCharacters = 100;

interface Counts {
  imported: number;
  existing: number;
  leased: number;
}

/** Puts the keys of an export into the store, many at once. If it fails, it reports the last line that was imported. */
export async function importKeys(context: CommandContext, options: ImportOptions): Promise<void> {
  const { file, dryRun } = options;
  if (file === undefined && context.io.stdin.isTTY === true) {
    const message = "name a file or pipe its contents to standard input: rstore import keys.jsonl";
    throw new CliError(exitCodes.usage, message);
  }
  if (!dryRun) await refuseSeveralClusters(context);
  const source = file === undefined ? { stream: context.io.stdin } : await openSource(file);
  const name = file ?? "standard input";
  const counts: Counts = { imported: 0, existing: 0, leased: 0 };
  const exports = new JoinedExports();
  // `readInto` may not listen for errors yet, and an error without a listener would end the process.
  const stopReading = (): void => {
    if (!source.stream.destroyed) source.stream.on("error", () => {}).destroy(new Error("stopped"));
  };
  let endedBy: NodeJS.Signals | undefined;
  const releaseSignals = takeSignals(
    (signal) => {
      endedBy = signal;
      releaseSignals();
      // The import ends after its writes in progress. Without a majority, they fail only after `patienceMs`.
      const waiting =
        "waiting until the lines in progress are written. A second signal ends the import at once";
      if (!dryRun) context.progress(`${signal}: ${waiting}`);
      stopReading();
    },
    ["SIGINT", "SIGTERM", "SIGHUP"],
  );
  const firstPut = Promise.withResolvers<void>();
  const run = async (client: Client | undefined): Promise<void> => {
    const window = new PutWindow((item) => {
      firstPut.resolve();
      const done = put(client, item, options, counts, context);
      // The next line of a pipe may never come.
      done.catch(stopReading);
      return done;
    });
    try {
      await readInto(window, source, name, { context, options, counts, exports });
      await window.settled();
    } catch (error) {
      const putError = await window.settled().catch((failure: unknown) => failure);
      const signal = endedBy && new CliError(codeOfSignal(endedBy), `${name}: ended by ${endedBy}`);
      const rest = dryRun ? "" : importedText(window, counts, inputAdvice(source, exports));
      throw stopped(signal ?? putError ?? error, name, window, rest);
    }
  };
  const runInOneCluster = (client: Client) => ImportCluster.with(client, () => run(client));
  try {
    if (dryRun) await run(undefined);
    else await context.withClient(runInOneCluster, { isLong: true, firstCall: firstPut.promise });
    await context.print(countsJson(counts, options), () => countsText(counts, options));
    if (exports.unfinishedCount === 0) return;
  } finally {
    releaseSignals();
    // After a failure, a pipe that is still open would keep the process running.
    source.stream.destroy();
  }
  const which = exports.unfinishedLines.map((line) => `line ${line}`).join(" and ");
  const message = `${name} is incomplete: the export was interrupted, and keys are missing. There is no end for the export that begins in ${which}`;
  throw new CliError(exitCodes.error, message);
}

interface Reading {
  readonly context: CommandContext;
  readonly options: ImportOptions;
  readonly counts: Counts;
  readonly exports: JoinedExports;
}

/** Resolves when every key has been added. */
async function readInto(
  window: PutWindow,
  { stream, size }: Source,
  name: string,
  { context, options, counts, exports }: Reading,
): Promise<void> {
  const bar = new ProgressBar(context.io, options.dryRun ? "checking" : "importing");
  let lastLine = 0;
  try {
    for await (const { number, text: raw } of textLines(stream, name, refuseOtherFormat)) {
      // Each of several joined files may begin with a byte-order mark.
      const text = raw.replace(/^\uFEFF/, "");
      if (text.trim() === "") continue;
      lastLine = number;
      const lines = number < options.fromLine ? parseSkippedLine(text) : [parseExportLine(text)];
      for (const line of lines) {
        if (typeof line === "string") throw lineError(name, number, line);
        if (line.type === "keys")
          for (const one of line.keys) await add(window, number, one, options, counts);
        else if (line.type === "end") exports.end();
        else exports.begin(line.head, number);
      }
      if (exports.unfinishedCount > unfinishedMax)
        throw lineError(name, number, `more than ${numberText(unfinishedMax)} exports have no end`);
      bar.show(counts.imported, undefined, size && (stream.bytesRead ?? 0) / size);
    }
  } finally {
    bar.clear();
  }
  // The export of an empty store has two lines, so an empty file is an error.
  if (lastLine === 0) {
    const cause =
      options.file === undefined
        ? `the export has failed, or did not reach this command. ${execInputAdvice}`
        : "the export that wrote it has failed";
    throw new CliError(exitCodes.error, `${name} is empty: ${cause}`);
  }
  if (options.fromLine > lastLine + 1) {
    throw new CliError(
      exitCodes.usage,
      `--from-line is ${options.fromLine}, but ${name} ends with line ${lastLine}`,
    );
  }
}

async function add(
  window: PutWindow,
  line: number,
  { key, value, hasLease }: KeyLine,
  { prefix, destination, withLeases }: ImportOptions,
  counts: Counts,
): Promise<void> {
  if (Buffer.compare(key.subarray(0, prefix.length), prefix) !== 0) return;
  if (hasLease && !withLeases) counts.leased++;
  else await window.add(line, { key: Buffer.concat([destination, key.subarray(prefix.length)]), value });
}

async function put(
  client: Client | undefined,
  { key, value }: Pick<KeyLine, "key" | "value">,
  { skipExisting }: ImportOptions,
  counts: Counts,
  context: CommandContext,
): Promise<void> {
  const isFirst = counts.imported + counts.existing === 0;
  const timeoutMs = Math.max(isFirst ? 0 : patienceMs, context.options.timeout);
  try {
    // Checks the limits as a put does.
    if (client === undefined) putOperation(key, value, {});
    await client?.put(key, value, { timeoutMs, ...(skipExisting && { expectedModRevision: 0n }) });
    counts.imported++;
  } catch (error) {
    const exists = skipExisting && error instanceof RstoreError && error.reason === "compare-failed";
    if (!exists) throw error;
    counts.existing++;
  }
}

/** A command that feeds a pipe prints different lines in its next run, if keys were added or deleted meanwhile. */
function inputAdvice({ size }: Source, { revision }: JoinedExports): string {
  if (size !== undefined) return "";
  return revision === undefined
    ? " and the same input. If the input may have changed, import all of it again"
    : ` and the same input. A new export needs --revision ${revision}, or keys may be skipped`;
}

/** Continues the message of a failure. Puts run concurrently, so those after a failed one may have succeeded. */
function importedText({ doneLine, failedLine }: PutWindow, { imported }: Counts, advice: string): string {
  if (doneLine > 0) {
    const later = failedLine === undefined ? "" : ", and later ones may be";
    return `. The lines up to ${doneLine} are imported${later}: continue with --from-line ${doneLine + 1}${advice}`;
  }
  return imported === 0 ? "" : `. The import has written ${numberText(imported)} ${plural(imported, "key")}`;
}

function stopped(error: unknown, name: string, { failedLine, failedKey }: PutWindow, rest: string): unknown {
  if (failedKey !== undefined && error instanceof RstoreError) {
    // The store is unavailable, and there is no progress to report. A line number and a key in the message would
    // suggest that the input is wrong.
    if (rest === "" && exitCodeFrom(error) === exitCodes.unavailable) return error;
    const key = shortened(printable(failedKey, "utf8"), shownKeyMaxCharacters);
    const message = `${name}, line ${failedLine}: key ${key}: ${error.message}${rest}`;
    return new KeyError(message, error);
  }
  if (error instanceof CliError)
    return new CliError(error.exitCode, `${error.message}${rest}`, { cause: error });
  return error;
}

function countsJson({ imported, existing, leased }: Counts, { dryRun }: ImportOptions): unknown {
  return { imported: dryRun ? 0 : imported, existing, leased, ...(dryRun && { checked: imported }) };
}

function countsText({ imported, existing, leased }: Counts, { dryRun }: ImportOptions): string {
  return [
    `${dryRun ? "can import" : "imported"} ${numberText(imported)} ${plural(imported, "key")}`,
    ...(existing === 0 ? [] : [`left ${numberText(existing)} existing ${plural(existing, "key")} unchanged`]),
    ...(leased === 0
      ? []
      : [
          `skipped ${numberText(leased)} ${plural(leased, "key")} with a lease (--with-leases imports them as permanent keys)`,
        ]),
  ].join("; ");
}
