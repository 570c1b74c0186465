import { mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import type {
  Certainty,
  SalvagedKey,
  SalvagePart,
  SalvageRequest,
  SalvageResult,
} from "@rstore/proto/backup/salvage-stream";
import type { CliIo, CommandContext } from "../context.ts";
import { openExport } from "../copy/export-file.ts";
import { type ExportHead, endLine, headLine } from "../copy/key-line.ts";
import { numberText } from "../copy/progress-bar.ts";
import { makeDurableFolder } from "../durable-folder.ts";
import { jsonFromKey, jsonFromKeyValue } from "../encoding.ts";
import { CliError, exitCodes, messageFrom } from "../exit-codes.ts";
import { json, table } from "../output.ts";
import { plural } from "../plural.ts";
import type { TextSink } from "../text-sink.ts";
import { ReplicaTool } from "./replica-tool.ts";

const SCRATCH_NAME = "unfinished";
const PROGRESS_EVERY_MS = 5000;

const files: Readonly<Record<Certainty, { readonly name: string; readonly contents: string }>> = {
  verified: { name: "keys.jsonl", contents: "verified values" },
  uncertain: { name: "uncertain.jsonl", contents: "values that may have been changed or deleted later" },
  lost: { name: "lost.jsonl", contents: "keys without a readable value" },
};
const certainties = Object.keys(files) as readonly Certainty[];

interface Salvaged extends SalvageResult, Readonly<Record<Certainty, number>> {
  readonly revision: bigint;
}

/** Saves the keys of a damaged data directory as exports, and reports what is missing. */
export async function salvageKeys(
  context: CommandContext,
  folder: string,
  destination: string,
): Promise<void> {
  const { io } = context;
  const target = resolve(io.cwd, destination);
  const scratch = await prepare(target);
  let salvaged: Salvaged;
  try {
    const tool = new ReplicaTool(io, "salvage", ["--data-dir", resolve(io.cwd, folder)]);
    salvaged = await writeFiles(tool, { scratch }, target, progressLines(io));
  } catch (error) {
    for (const { name } of Object.values(files)) await rm(join(target, name), { force: true });
    throw (error as NodeJS.ErrnoException).syscall === undefined ? error : unwritable(target, error);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
  const complete = salvaged.verified === salvaged.expectedKeys && salvaged.laterWrites === undefined;
  await context.print({ complete, ...salvaged }, () => reportText(salvaged, destination));
  if (!complete) throw new CliError(exitCodes.incomplete);
}

/** Returns a new folder for temporary files. */
async function prepare(target: string): Promise<string> {
  const scratch = join(target, SCRATCH_NAME);
  let names: string[];
  try {
    await makeDurableFolder(target);
    names = await readdir(target);
    if (names.every((name) => name === "lost+found")) {
      await mkdir(scratch, { mode: 0o700 });
      return scratch;
    }
  } catch (error) {
    throw unwritable(target, error);
  }
  const problem = names.includes(SCRATCH_NAME)
    ? "has the files of an unfinished salvage: delete them, or name a new folder"
    : "is not empty: name a new folder";
  throw new CliError(exitCodes.usage, `the destination ${target} ${problem}`);
}

function unwritable(target: string, cause: unknown): CliError {
  const message = `${target} can't be written (${messageFrom(cause)}): choose another destination`;
  return new CliError(exitCodes.error, message, { cause });
}

function progressLines({ stderr }: CliIo): (line: string) => void {
  let shownMs = performance.now();
  return (line) => {
    if (performance.now() - shownMs < PROGRESS_EVERY_MS) return;
    shownMs = performance.now();
    stderr.write(`${line}\n`);
  };
}

async function writeFiles(
  tool: ReplicaTool,
  request: SalvageRequest,
  target: string,
  progress: (line: string) => void,
): Promise<Salvaged> {
  const counts = { verified: 0, uncertain: 0, lost: 0 };
  const sinks = new Map<Certainty, TextSink>();
  let head: ExportHead | undefined;
  for await (const part of tool.parts<SalvagePart>(request)) {
    if (part.type === "progress") progress(`read ${numberText(part.records)} records`);
    else if (part.type === "begin") {
      head = { revision: BigInt(part.revision), clusterId: part.clusterId, prefix: new Uint8Array() };
      for (const certainty of certainties) sinks.set(certainty, await beginFile(target, certainty, head));
    } else {
      for (const [certainty, sink] of sinks) {
        const keys = part.keys.filter((key) => key.certainty === certainty);
        if (keys.length === 0) continue;
        await sink.write(keys.map(lineOf).join(""));
        counts[certainty] += keys.length;
      }
      progress(`saved ${numberText(counts.verified + counts.uncertain)} keys`);
    }
  }
  const result = await tool.end<SalvageResult>();
  for (const [certainty, sink] of sinks) {
    if (certainty !== "lost") await sink.write(endLine(head!));
    await sink.end();
  }
  return { revision: head!.revision, ...counts, ...result };
}

/** Only the owner can read the file, because it bypasses the store's access control. */
async function beginFile(target: string, certainty: Certainty, head: ExportHead): Promise<TextSink> {
  const path = join(target, files[certainty].name);
  await writeFile(path, "", { flag: "wx", mode: 0o600 });
  const sink = await openExport(path, 0);
  if (certainty !== "lost") await sink.write(headLine(head));
  return sink;
}

function lineOf(found: SalvagedKey): string {
  const key = Buffer.from(found.key, "base64");
  const modRevision = BigInt(found.modRevision);
  if (found.certainty === "lost") return `${json({ ...jsonFromKey(key, "utf8"), modRevision })}\n`;
  const keyValue = {
    key,
    value: Buffer.from(found.value, "base64"),
    createRevision: BigInt(found.createRevision),
    modRevision,
    version: BigInt(found.version),
    ...(found.lease !== "0" && { lease: BigInt(found.lease) }),
  };
  return `${json(jsonFromKeyValue(keyValue, "utf8"))}\n`;
}

async function reportText(salvaged: Salvaged, destination: string): Promise<string> {
  const { revision, expectedKeys, verified, laterWrites } = salvaged;
  const rows = certainties.map((certainty) => {
    const { name, contents } = files[certainty];
    return [join(destination, name), numberText(salvaged[certainty]), contents];
  });
  return [
    await table(["file", "keys", "contents"], rows),
    "",
    expectedKeys === undefined
      ? `The store's count of keys is lost, so any number may be missing. The newest change found has revision ${revision}.`
      : `Verified ${numberText(verified)} of the ${numberText(expectedKeys)} ${plural(expectedKeys, "key")} that the store had at revision ${revision}.`,
    ...(laterWrites === undefined ? [] : [`Later writes may be missing: ${laterWrites}.`]),
    "Users, roles and leases are not saved. Next steps: docs/guide/salvage.md",
  ].join("\n");
}
