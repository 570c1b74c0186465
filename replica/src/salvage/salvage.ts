import { readdirSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { SalvagePart, SalvageRequest, SalvageResult } from "@rstore/proto/backup/salvage-stream";
import { formatId } from "@rstore/proto/words/ids";
import { isRemovedName } from "@rstore/proto/words/removed-prefix";
import { FatalError } from "../errors.ts";
import { type Layout, layoutOf } from "../storage/layout.ts";
import { hasSegments } from "../storage/segments/open-segments.ts";
import { lockDirectory } from "../storage/system/directory-lock.ts";
import { systemMachine } from "../storage/system/system-machine.ts";
import { DamagedLmdb } from "./damaged-lmdb.ts";
import { listKeys } from "./list-keys.ts";
import { readLog, type SalvagedLog } from "./read-log.ts";
import { RecordIndex } from "./record-index.ts";
import { replayFromStart, replayLog } from "./replay-log.ts";
import { SalvagedStore } from "./salvaged-store.ts";
import { skippedJournal } from "./skipped-journal.ts";
import { isFilled, type Survey, surveyStore } from "./survey-store.ts";

const PROGRESS_EVERY_RECORDS = 1000;

type Send = (part: SalvagePart) => Promise<void>;

/** Sends the keys that are left in a damaged data directory, which is only read (ADR 25). */
export async function salvage(
  dataDir: string,
  { scratch }: SalvageRequest,
  send: Send,
): Promise<SalvageResult> {
  const layout = layoutOf(dataDir);
  const path = chooseStore(layout);
  const hasFiles = [path, layout.raftFile, layout.superblock].some(exists);
  if (!hasFiles && !(await hasSegments(systemMachine.files, layout.log))) {
    throw new FatalError(
      "wrongDirectory",
      `${dataDir} has no data of a replica: name the folder that contains store/. After a repair of the file system, look in its lost+found (docs/guide/salvage.md)`,
    );
  }
  const open = new DisposableStack();
  try {
    // A replica that has set its store aside only waits for another one, so it may keep running.
    if (path === layout.storeFile) open.defer(lockIfPossible(layout));
    const file = open.adopt(new DamagedLmdb(path), (it) => it.close());
    const index = open.adopt(new RecordIndex(join(scratch, "records.sqlite")), (it) => it.close());
    return await sendKeys(layout, file, index, send);
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (code !== "ERR_SQLITE_ERROR") throw cause;
    const problem = `${dirname(scratch)} can't be written (${message}): choose another destination`;
    throw new FatalError("directoryUnusable", problem, { cause });
  } finally {
    open.dispose();
  }
}

async function sendKeys(
  layout: Layout,
  file: DamagedLmdb,
  index: RecordIndex,
  send: Send,
): Promise<SalvageResult> {
  const survey = await withProgress(surveyStore(file, index), send);
  const log = await readLog(layout, survey.counters?.applied.appliedIndex);
  const clusterId = clusterOf(layout, survey, log);
  const uncompacted = log?.bounds.baseIndex === 0n ? await readLog(layout, 0n) : undefined;
  const fromLog = uncompacted && replayFromStart(uncompacted, survey);
  const store = new SalvagedStore(file, index, survey, fromLog?.reader);
  const fromStore = replayLog(store, survey, log);
  const usesLog =
    fromLog !== undefined && fromLog.revision >= Math.max(fromStore.revision, survey.newestRevision);
  const replayed = usesLog ? fromLog : fromStore;
  const { reader, revision, keys: expectedKeys } = replayed;
  const reasons = [replayed.laterWrites, await skippedJournal(layout.directory)];
  // A missing store file matters only if the log is incomplete.
  if (replayed.laterWrites !== undefined && !exists(chooseStore(layout))) {
    reasons.push("store/data.mdb is missing. After a repair of the file system, look for it in lost+found");
  }
  const laterWrites = reasons.filter((reason) => reason !== undefined).join(". Also, ");
  await send({ type: "begin", revision, clusterId: formatId(clusterId ?? 0n) });
  for (const keys of listKeys(usesLog ? undefined : store, reader, revision))
    await send({ type: "keys", keys });
  return {
    ...(expectedKeys !== undefined && { expectedKeys }),
    ...(laterWrites !== "" && { laterWrites }),
  };
}

/** Unlike `existsSync`, throws if this user may not access the parent folder. */
function exists(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false }) !== undefined;
}

/** The file of the newest store that is not empty. A replica replaces a damaged store by an empty one. */
function chooseStore({ storeFile, newerDamagedStore, damagedStore }: Layout): string {
  const aside = [newerDamagedStore, damagedStore].map((folder) => join(folder, basename(storeFile)));
  const paths = [storeFile, ...aside].filter(exists);
  const filled = paths.find((path) => {
    const file = new DamagedLmdb(path);
    try {
      return isFilled(file);
    } finally {
      file.close();
    }
  });
  return filled ?? paths.at(-1) ?? storeFile;
}

/** Throws if a replica runs. A directory that can't be locked, such as a read-only one, is read without the lock. */
function lockIfPossible(layout: Layout): () => void {
  const { lock, directory } = layout;
  try {
    if (exists(lock)) return lockDirectory(layout, "read");
  } catch (cause) {
    if ((cause as FatalError).reason === "directoryLocked")
      throw new FatalError("directoryLocked", `${directory} is in use: stop its replica first`, { cause });
  }
  return () => {};
}

async function withProgress(steps: Generator<void, Survey>, send: Send): Promise<Survey> {
  for (let records = 1; ; records++) {
    const step = steps.next();
    if (step.done) return step.value;
    if (records % PROGRESS_EVERY_RECORDS === 0) await send({ type: "progress", records });
  }
}

/** Undefined if the id is lost. Throws if the directory has the data of no cluster, or of two. */
function clusterOf({ directory }: Layout, survey: Survey, log: SalvagedLog | undefined): bigint | undefined {
  const [ofStore, ofLog] = [survey.counters?.applied.clusterId, log?.identity?.clusterId];
  if (ofStore !== undefined && ofLog !== undefined && ofStore !== ofLog) {
    const message = `the store and the log in ${directory} belong to different clusters: salvage a copy with only one of them`;
    throw new FatalError("wrongDirectory", message);
  }
  if (log?.bounds.lastIndex === 0n && !log.isEndLost && survey.newestRevision === 0) {
    const former = readdirSync(directory).find(isRemovedName);
    const advice = former
      ? `the data of its former member is in ${join(directory, former)}`
      : "it has no keys";
    throw new FatalError("wrongDirectory", `${directory} belongs to a blank replica: ${advice}`);
  }
  return ofStore ?? ofLog;
}
