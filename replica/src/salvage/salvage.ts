import { statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { SalvagePart, SalvageRequest, SalvageResult } from "@rstore/proto/backup/salvage-stream";
import { formatId } from "@rstore/proto/words/ids";
import { FatalError } from "../errors.ts";
import { EMPTY_HISTORY } from "../mvcc/meta.ts";
import { type Layout, layoutOf } from "../storage/layout.ts";
import { systemMachine } from "../storage/system/system-machine.ts";
import { DamagedLmdb } from "./damaged-lmdb.ts";
import { listKeys } from "./list-keys.ts";
import { readLog, type SalvagedLog } from "./read-log.ts";
import { RecordIndex } from "./record-index.ts";
import { entriesAfter, replayLog } from "./replay-log.ts";
import { SalvagedStore } from "./salvaged-store.ts";
import { hasEvents, noGaps, type Survey, surveyStore, versionsIn } from "./survey-store.ts";

const PROGRESS_EVERY_RECORDS = 1000;

type Send = (part: SalvagePart) => Promise<void>;

/** The state to begin with, and the log that continues it. */
interface Source {
  readonly survey: Survey;
  readonly log: SalvagedLog | undefined;
}

/** Sends the keys that are left in a damaged data directory, which is only read (ADR 25). */
export async function salvage(
  dataDir: string,
  { scratch }: SalvageRequest,
  send: Send,
): Promise<SalvageResult> {
  const layout = layoutOf(dataDir);
  const path = chooseStore(layout);
  if (![path, layout.raftFile, layout.superblock].some(exists)) {
    throw new FatalError(
      "wrongDirectory",
      `${dataDir} has no data of a replica: name the folder that contains store/`,
    );
  }
  const open = new DisposableStack();
  try {
    // A replica that has set its store aside only waits for another one, so it may keep running.
    if (path === layout.storeFile) open.defer(lockIfPossible(layout));
    const file = open.adopt(new DamagedLmdb(path), (it) => it.close());
    const index = open.adopt(new RecordIndex(join(scratch, "records.sqlite")), (it) => it.close());
    const { survey, log } =
      (await fromWholeLog(layout, file)) ?? (await fromStore(layout, surveyStore(file, index), send));
    const store = new SalvagedStore(file, index, survey);
    const { reader, revision, keys: expectedKeys, laterWrites } = replayLog(store, log);
    await send({
      type: "begin",
      revision,
      clusterId: formatId(survey.counters?.applied.clusterId ?? log?.clusterId ?? 0n),
    });
    for (const keys of listKeys(store, reader)) await send({ type: "keys", keys });
    return {
      ...(expectedKeys !== undefined && { expectedKeys }),
      ...(laterWrites !== undefined && { laterWrites }),
    };
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (code !== "ERR_SQLITE_ERROR") throw cause;
    const problem = `${dirname(scratch)} can't be written (${message}): choose another destination`;
    throw new FatalError("directoryUnusable", problem, { cause });
  } finally {
    open.dispose();
  }
}

/** Throws if permissions hide the path. */
function exists(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false }) !== undefined;
}

/** `damaged-store/` has the data unless `store/` was filled again. */
function chooseStore({ storeFile, damagedStore }: Layout): string {
  const aside = join(damagedStore, basename(storeFile));
  if (!exists(aside)) return storeFile;
  const file = new DamagedLmdb(storeFile);
  try {
    return versionsIn(file).length > 0 || hasEvents(file) ? storeFile : aside;
  } finally {
    file.close();
  }
}

/** Throws if a replica runs. A directory that can't be locked, such as a read-only one, is read without the lock. */
function lockIfPossible({ lock, directory }: Layout): () => void {
  try {
    if (exists(lock)) return systemMachine.lockDirectory(lock, directory);
  } catch (cause) {
    if ((cause as FatalError).reason === "directoryLocked")
      throw new FatalError("directoryLocked", `${directory} is in use: stop its replica first`, { cause });
  }
  return () => {};
}

/** A log that was never compacted replaces the store, if it has the store's last entry. */
async function fromWholeLog(layout: Layout, file: DamagedLmdb): Promise<Source | undefined> {
  if ((await readLog(layout))?.bounds.baseIndex !== 0n) return undefined;
  const log = await readLog(layout, 0n);
  if (log?.clusterId === undefined || entriesAfter(log, 0n).length < log.bounds.lastIndex) return undefined;
  const stored = versionsIn(file)[0]?.counters.applied;
  const last = log.entries.find(({ index }) => index === stored?.appliedIndex);
  if (stored && (last?.term !== stored.appliedTerm || stored.clusterId !== log.clusterId)) return undefined;
  const applied = { appliedIndex: 0n, appliedTerm: 0n, clusterId: log.clusterId };
  return {
    survey: { counters: { applied, history: EMPTY_HISTORY }, gaps: noGaps(), newestRevision: 0 },
    log,
  };
}

async function fromStore(layout: Layout, steps: Generator<void, Survey>, send: Send): Promise<Source> {
  let step = steps.next();
  for (let records = 1; !step.done; records++, step = steps.next()) {
    if (records % PROGRESS_EVERY_RECORDS === 0) await send({ type: "progress", records });
  }
  const applied = step.value.counters?.applied;
  const log = await readLog(layout, applied?.appliedIndex);
  if (applied !== undefined && log?.clusterId !== undefined && log.clusterId !== applied.clusterId) {
    const message = `the store and the log in ${layout.directory} belong to different clusters: salvage a copy with only one of them`;
    throw new FatalError("wrongDirectory", message);
  }
  return { survey: step.value, log };
}
