import { relative } from "node:path";
import { FatalError } from "../errors.ts";
import { isOfLmdb } from "./io-error.ts";
import { durableRename } from "./layout.ts";
import type { FileCheck } from "./machine.types.ts";
import { type OpenContext, openEnvironment } from "./open-raft.ts";
import { StoreBackend, tables } from "./store-backend.ts";
import { systemAfter } from "./system/system-machine.ts";

/**
 * A damaged LMDB page can crash the process, and would do so at every start. After this many starts without a clean
 * end, all pages are checked before they are mapped. That takes too long to do at every start.
 */
const walkAfterStarts = 2;
const READ_TRIES = 3;
/** An empty store is smaller, also with pages of 64 KiB. */
const EMPTY_MAX_BYTES = 1024 * 1024;
/** A start checks this much of the table `meta`. The check of a larger one continues in the background. */
const START_CHECK = { steps: 100, maxRecords: 1000, maxBytes: 512 * 1024 };

export interface OpenedStore {
  readonly store: StoreBackend;
  /** Why the contents of the store were lost; undefined if they are intact. */
  readonly lost: string | undefined;
}

/**
 * Opens `store/`. A damaged store is renamed to `damaged-store/`, which is kept until the store is complete again, and
 * replaced by an empty one. An unknown format is an error and not damage.
 */
export async function openStore(context: OpenContext): Promise<OpenedStore> {
  const damage = await findDamage(context);
  if (damage !== undefined) return setAside(context, damage);
  let store: StoreBackend;
  try {
    store = await openBackend(context);
  } catch (error) {
    if (!isStoreDamage(error)) throw error;
    if (context.options.keepsDamaged === true && error instanceof FatalError) throw error;
    return setAside(context, (await markedDamage(context)) ?? (error as Error).message);
  }
  await checkMeta(context, store);
  // The store is missing, or an earlier start created it and no snapshot was installed yet.
  return { store, lost: store.meta() ? undefined : "store/ is empty" };
}

async function markedDamage({ layout, machine }: OpenContext): Promise<string | undefined> {
  const mark = await machine.files.readFile(layout.damageMark);
  return mark && `damage was found: ${mark}`;
}

async function findDamage(context: OpenContext): Promise<string | undefined> {
  const { layout, machine } = context;
  const { files } = machine;
  const marked = await markedDamage(context);
  if (marked !== undefined) return marked;
  const starts = Number((await files.readFile(layout.startsMark)) ?? 0);
  const check = await checkFile(
    context,
    context.options.keepsDamaged === true || !(starts < walkAfterStarts),
  );
  if (check.kind === "damaged") return check.what;
  if (check.kind === "good") {
    await files.writeFile(layout.startsMark, `${starts < walkAfterStarts ? starts + 1 : 1}`);
  }
  return undefined;
}

/** A failed read is repeated, since only a bad sector fails again. Other members have the data. */
async function checkFile({ layout, machine, options }: OpenContext, walk: boolean): Promise<FileCheck> {
  for (let tries = 1; ; tries++) {
    try {
      return await machine.checkDataFile(layout.storeFile, {
        walk,
        isOnlyRead: options.keepsDamaged === true,
      });
    } catch (error) {
      const { code, syscall } = error as NodeJS.ErrnoException;
      if (code !== "EIO" || syscall !== "read") throw error;
      if (tries === READ_TRIES) return { kind: "damaged", what: "a part of it can't be read" };
    }
  }
}

/** Called after a clean end, or a commit and a complete scrub, which show that the store is intact. */
export function forgetStarts({ layout, machine }: OpenContext): Promise<void> {
  return machine.files.remove(layout.startsMark);
}

export function isStoreDamage(error: unknown): boolean {
  return error instanceof FatalError ? error.reason === "corruptStore" : isOfLmdb(error);
}

async function openBackend(context: OpenContext): Promise<StoreBackend> {
  const { layout, machine } = context;
  const { files } = machine;
  await files.makeFolder(layout.store);
  const environment = openEnvironment(context, "store", layout.storeFile);
  let isMarked = true;
  const onScrubbed = (): void => {
    if (isMarked) forgetStarts(context).catch(() => undefined);
    isMarked = false;
  };
  const store = new StoreBackend(environment, { onScrubbed });
  try {
    // Such a store would count as empty, and the log would be applied to it a second time.
    if (store.meta() === undefined && tables.some((table) => store.count(table) > 0))
      throw store.damaged("it has records, but no applied index");
    await files.syncFolder(layout.store);
    await files.syncFolder(layout.directory);
    return store;
  } catch (error) {
    await environment.close();
    throw error;
  }
}

/**
 * Runs before the replica serves, because a hidden record could switch access control off. Damage ends the process, because
 * lmdb-js can overwrite memory when it scans a damaged page. The next start sets the store aside.
 */
async function checkMeta({ options }: OpenContext, store: StoreBackend): Promise<void> {
  const { after = systemAfter } = options;
  // A recovery has no background check.
  const steps = options.keepsDamaged === true ? Infinity : START_CHECK.steps;
  try {
    for (let step = 0; step < steps && !store.checkMetaStep(START_CHECK); step++) {
      // Probes are answered meanwhile.
      await new Promise<void>((resolve) => void after(1, resolve));
    }
  } catch (error) {
    await store.environment.close();
    throw error;
  }
}

async function setAside(context: OpenContext, why: string): Promise<OpenedStore> {
  const { layout, machine, notes, options } = context;
  if (options.keepsDamaged === true) throw new FatalError("corruptStore", `store/ is damaged: ${why}`);
  const { files } = machine;
  // An empty store that waited for a snapshot must not replace the last copy of the data.
  const keepsOlder =
    (await files.stat(layout.damagedStore)) !== undefined &&
    ((await files.stat(layout.storeFile))?.sizeBytes ?? 0) <= EMPTY_MAX_BYTES;
  const target = keepsOlder ? layout.newerDamagedStore : layout.damagedStore;
  await files.remove(target);
  await durableRename(files, layout.store, target);
  notes.push(`store/ was set aside as ${relative(layout.directory, target)}/: ${why}`);
  return { store: await openBackend(context), lost: why };
}
