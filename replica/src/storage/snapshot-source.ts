import { createHash, type Hash } from "node:crypto";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { assert } from "../assert.ts";
import type { StepBudget } from "../mvcc/step-budget.ts";
import type { SnapshotMetadata } from "../raft/types.ts";
import { copyRecords } from "./copy-records.ts";
import { measureSpace } from "./disk-space.ts";
import type { Environment } from "./environment.ts";
import { isFull, isLost, isUnaccounted, shortageAdvice } from "./io-error.ts";
import type { FileSystem } from "./machine.types.ts";
import { type OpenContext, openEnvironment } from "./open-raft.ts";
import { isStoreDamage } from "./open-store.ts";
import { Scrub } from "./scrub.ts";
import { setAsideAmong } from "./set-aside.ts";
import { StoreBackend, tables } from "./store-backend.ts";
import type { StoreMeta } from "./store-meta.ts";
import { systemAfter } from "./system/system-machine.ts";
import { type SnapshotChunk, type SnapshotDescription, type SnapshotSource, StorageError } from "./types.ts";

/** Bytes that are read and sent at once. */
const chunkBytes = 256 * 1024;

const marginBytes = 16 * 1024 * 1024;

/** Records that are verified before other work gets its turn. */
const verifiedAtOnce = { maxRecords: 1000, maxBytes: 512 * 1024 };

interface LocalSnapshot {
  readonly description: SnapshotDescription;
  readonly folder: string;
  readonly file: string;
  readers: number;
  unwanted: boolean;
}

/** Snapshots that this member created, in `snapshots/<id>/`. They are removed when the process ends. */
export class LocalSnapshots implements SnapshotSource {
  readonly #context: OpenContext;
  readonly #environment: () => Environment;
  readonly #budget: StepBudget;
  #current: LocalSnapshot | undefined;
  #creating: Promise<SnapshotDescription> | undefined;
  #isClosing = false;
  #isCopying = false;
  /** The environment that LMDB could not copy because its pages don't add up. */
  #unaccounted: Environment | undefined;

  constructor(context: OpenContext, environment: () => Environment) {
    this.#context = context;
    this.#environment = environment;
    this.#budget = { ...verifiedAtOnce, time: context.options.snapshotStepTime };
  }

  current(): SnapshotDescription | undefined {
    return this.#current?.description;
  }

  /** Whether LMDB copies the store. `close` then waits until it has finished. */
  get isCopying(): boolean {
    return this.#isCopying;
  }

  get storeLeaksPages(): boolean {
    return this.#unaccounted !== undefined && this.#unaccounted === this.#environment();
  }

  create(): Promise<SnapshotDescription> {
    if (this.#creating) return this.#creating;
    const environment = this.#environment();
    // A former leader may install a snapshot meanwhile, which closes this environment.
    const release = environment.use();
    this.#creating = this.#create(environment).finally(() => {
      release();
      this.#creating = undefined;
    });
    return this.#creating;
  }

  async #create(environment: Environment): Promise<SnapshotDescription> {
    const { layout, machine, options } = this.#context;
    const { files } = machine;
    const step = options.faults?.atStep ?? (() => {});
    await this.#verify(environment);
    await requireSpace(this.#context, environment.usage().usedBytes, "a snapshot");
    const snapshotId = Buffer.from(options.randomBytes(8)).toString("hex");
    const folder = join(layout.snapshots, snapshotId);
    const file = join(folder, "data.mdb");
    try {
      await files.makeFolder(folder);
      step("snapshot: begin");
      await this.#copy(environment, file);
      this.#proceed();
      step("snapshot: copied");
      const meta = await readStoreMeta(this.#context, file, (copy) => this.#verifyMeta(copy));
      assert(meta, "a snapshot of a store to which nothing was applied");
      const description: SnapshotDescription = {
        snapshotId,
        snapshot: metadataOf(this.#context, meta),
        sizeBytes: (await files.stat(file))?.sizeBytes ?? 0,
        checksum: await hashFile(files, file, () => this.#proceed()).then((hash) => hash.digest()),
      };
      // LMDB writes past the page cache. The hash has read the file without blocking, so the walk rarely waits for the disk.
      await this.#verifyCopy(environment, file);
      await this.discard();
      this.#current = { description, folder, file, readers: 0, unwanted: false };
      return description;
    } catch (error) {
      await files.remove(folder);
      throw refusalFor(error) ?? error;
    }
  }

  /**
   * A store that leaks pages is copied record by record. Every member may have such a store, and one of them must serve
   * snapshots.
   */
  async #copy(environment: Environment, file: string): Promise<void> {
    const { machine } = this.#context;
    this.#proceed();
    this.#isCopying = true;
    try {
      return await environment.copyTo(file);
    } catch (error) {
      if (!isUnaccounted(error)) throw error;
    } finally {
      this.#isCopying = false;
    }
    this.#unaccounted = environment;
    await machine.files.remove(file);
    const copy = machine.openTables(file, tables);
    try {
      await copyRecords(environment, copy, tables, {
        time: this.#budget.time,
        proceed: () => this.#proceed(),
      });
    } finally {
      await copy.close();
    }
  }

  #proceed(): void {
    if (this.#isClosing)
      throw new StorageError("badSnapshot", "the snapshot was not completed because the process is ending");
  }

  /**
   * Reads every record of the store before it is copied. Damage then ends this process and does not reach other members
   * (B7).
   */
  async #verify(environment: Environment): Promise<void> {
    const store = new StoreBackend(environment, { onScrubbed: () => undefined });
    // Lookups are not needed, because `#verifyCopy` checks the branch pages.
    const scrub = new Scrub((table, range) => store.scan(table, range));
    while (!scrub.step(this.#budget).passed) await this.#pause();
  }

  /** Finds outdated users and leases. Only the snapshot fails: the store's own background check reports its damage. */
  async #verifyMeta(copy: StoreBackend): Promise<void> {
    while (!copy.checkMetaStep(this.#budget)) await this.#pause();
  }

  async #pause(): Promise<void> {
    const { after = systemAfter } = this.#context.options;
    await new Promise<void>((resolve) => void after(1, resolve));
    this.#proceed();
  }

  /** Counts the records in the copy, because the store keeps changing. A record that the store has lost is missing there, too. */
  async #verifyCopy(environment: Environment, file: string): Promise<void> {
    const proceed = (): void => this.#proceed();
    const check = await this.#context.machine.checkDataFile(file, { walk: true, isTemporary: true, proceed });
    proceed();
    if (check.kind === "damaged") throw environment.damaged(`in a copy of it, ${check.what}`);
  }

  read(snapshotId: string, offset: number): AsyncIterable<SnapshotChunk> | undefined {
    const current = this.#current;
    if (current?.description.snapshotId !== snapshotId) return undefined;
    assert(
      offset >= 0 && offset <= current.description.sizeBytes,
      `offset ${offset} lies outside of the snapshot`,
    );
    return this.#chunks(current, offset);
  }

  /** A damaged file is discarded, because every further transfer of it would fail, too. */
  async *#chunks(snapshot: LocalSnapshot, from: number): AsyncGenerator<SnapshotChunk> {
    snapshot.readers++;
    try {
      yield* this.#verifiedChunks(snapshot, from);
    } catch (cause) {
      if (!(cause instanceof StorageError) && !isLost(cause)) throw cause;
      if (this.#current === snapshot) await this.discard();
      const message = `${snapshot.file} is damaged or missing, so a new snapshot is created: ${(cause as Error).message}`;
      throw new StorageError("badSnapshot", message, { cause });
    } finally {
      snapshot.readers--;
      await this.#removeIfUnused(snapshot);
    }
  }

  /**
   * Compares the checksum only if the transfer begins at offset 0. That is enough, because a receiver that finds a wrong
   * checksum begins again there.
   */
  async *#verifiedChunks(
    { description, file: path }: LocalSnapshot,
    from: number,
  ): AsyncGenerator<SnapshotChunk> {
    const bytes = this.#context.options.snapshotChunkBytes ?? chunkBytes;
    const hash = from === 0 ? createHash("sha256") : undefined;
    const file = await this.#files.open(path, "r");
    try {
      for (let offset = from; offset < description.sizeBytes;) {
        const buffer = Buffer.allocUnsafe(bytes);
        const bytesRead = await file.read(buffer, buffer.byteLength, offset);
        if (bytesRead === 0) throw new StorageError("badSnapshot", `the file ends at byte ${offset}`);
        const data = buffer.subarray(0, bytesRead);
        hash?.update(data);
        yield { offset, data, checksum: crc32(data) };
        offset += bytesRead;
      }
    } finally {
      await file.close();
    }
    if (hash !== undefined && !hash.digest().equals(description.checksum)) {
      throw new StorageError("badSnapshot", "the file does not match its checksum");
    }
  }

  async discard(): Promise<void> {
    const current = this.#current;
    this.#current = undefined;
    if (!current) return;
    current.unwanted = true;
    await this.#removeIfUnused(current);
  }

  /** Waits for the copy in progress, because it reads the environment. */
  async close(): Promise<void> {
    this.#isClosing = true;
    await this.#creating?.catch(() => undefined);
    await this.discard();
  }

  async #removeIfUnused({ folder, readers, unwanted }: LocalSnapshot): Promise<void> {
    if (unwanted && readers === 0) await this.#files.remove(folder);
  }

  get #files(): FileSystem {
    return this.#context.machine.files;
  }
}

/** `reading` is called for each part that is read, and may throw to end it. */
export async function hashFile(
  files: FileSystem,
  path: string,
  reading: () => void = () => {},
  bytes = Number.POSITIVE_INFINITY,
): Promise<Hash> {
  const hash = createHash("sha256");
  const file = await files.open(path, "r");
  try {
    const buffer = Buffer.allocUnsafe(chunkBytes);
    for (let at = 0; at < bytes;) {
      const bytesRead = await file.read(buffer, Math.min(buffer.byteLength, bytes - at), at);
      if (bytesRead === 0) break;
      reading();
      hash.update(buffer.subarray(0, bytesRead));
      at += bytesRead;
    }
  } finally {
    await file.close();
  }
  return hash;
}

export function metadataOf({ options }: OpenContext, meta: StoreMeta): SnapshotMetadata {
  const configuration = options.decodeConfiguration(meta.configuration);
  return {
    index: meta.appliedIndex,
    term: meta.appliedTerm,
    configuration: { index: meta.configurationIndex, configuration },
  };
}

/** Reads the state record of a copy of the store, which must have been checked. */
export async function readStoreMeta(
  context: OpenContext,
  file: string,
  verify?: (copy: StoreBackend) => Promise<void>,
): Promise<StoreMeta | undefined> {
  let environment: Environment | undefined;
  try {
    environment = openEnvironment(context, "copy", file);
    const copy = new StoreBackend(environment, { onScrubbed: () => undefined });
    await verify?.(copy);
    return copy.meta();
  } catch (cause) {
    if (!isStoreDamage(cause)) throw cause;
    const message = `the snapshot cannot be used: ${(cause as Error).message}`;
    throw new StorageError("badSnapshot", message, { cause });
  } finally {
    await environment?.close();
    // Removes LMDB's lock file.
    await context.machine.files.remove(`${file}-lock`);
  }
}

/** Deletes data that was set aside if there is no room otherwise: first that of a removed member, then a damaged store. */
export async function requireSpace(context: OpenContext, bytes: number, what: string): Promise<void> {
  const { layout, machine, options } = context;
  const { files } = machine;
  const hasRoom = async (): Promise<boolean> => {
    const { freeBytes } = await measureSpace(files, layout.directory, options.faults);
    return freeBytes >= bytes + (options.snapshotMarginBytes ?? marginBytes);
  };
  if (await hasRoom()) return;
  for (const name of setAsideAmong(await files.list(layout.directory))) {
    await files.remove(join(layout.directory, name));
    options.noted?.(`${name}/ was deleted, because the disk had no room for ${what}`);
    if (await hasRoom()) return;
  }
  throw noSpace(what);
}

/** These failures leave the store intact, so the process continues and the snapshot is tried again. */
function refusalFor(cause: unknown): StorageError | undefined {
  if (isFull(cause)) return noSpace("a snapshot", cause);
  const advice = shortageAdvice(cause);
  if (advice === undefined) return undefined;
  return new StorageError("noResources", `${(cause as Error).message}; ${advice}`, { cause });
}

function noSpace(what: string, cause?: unknown): StorageError {
  return new StorageError("noSpace", `the disk has no room for ${what}`, { cause });
}
