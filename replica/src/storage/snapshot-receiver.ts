import { createHash, type Hash } from "node:crypto";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { assert } from "../assert.ts";
import { isFull } from "./io-error.ts";
import type { FileSystem, OpenFile } from "./machine.types.ts";
import type { OpenContext } from "./open-raft.ts";
import { hashFile, metadataOf, readStoreMeta, requireSpace } from "./snapshot-source.ts";
import type { StoreMeta } from "./store-meta.ts";
import {
  type ReceivedSnapshot,
  type SnapshotChunk,
  type SnapshotDescription,
  type SnapshotSink,
  StorageError,
} from "./types.ts";

/** The file is flushed after this many bytes, so that the last flush is short. */
const flushBytes = 32 * 1024 * 1024;

interface Receiving {
  readonly description: SnapshotDescription;
  readonly path: string;
  readonly file: OpenFile;
  hash: Hash;
  offset: number;
  flushed: number;
}

/**
 * Writes a snapshot to `incoming/` as it arrives. After a crash the file may be damaged. The transfer continues at its
 * end, because the checksum of the whole file is verified at the end.
 */
export class SnapshotReceiver implements SnapshotSink {
  readonly #context: OpenContext;
  readonly #clusterId: () => bigint | undefined;
  #receiving: Receiving | undefined;

  constructor(context: OpenContext, clusterId: () => bigint | undefined) {
    this.#context = context;
    this.#clusterId = clusterId;
  }

  get #files(): FileSystem {
    return this.#context.machine.files;
  }

  get #path(): string {
    return join(this.#context.layout.incoming, "data.mdb");
  }

  get #descriptionPath(): string {
    return join(this.#context.layout.incoming, "description.json");
  }

  begin(description: SnapshotDescription, reading?: () => void): Promise<number> {
    return refusingWhenFull(this.#begin(description, reading));
  }

  async #begin(description: SnapshotDescription, reading: (() => void) | undefined): Promise<number> {
    const text = textOf(description);
    // After an interrupted connection the hash of the received part is still known.
    if (this.#receiving && textOf(this.#receiving.description) === text) return this.#receiving.offset;
    await this.abort();
    const { incoming } = this.#context.layout;
    const files = this.#files;
    const known = await files.readFile(this.#descriptionPath);
    if (known?.toString() !== text) {
      await files.remove(incoming);
      await files.makeFolder(incoming);
      await files.writeFile(this.#descriptionPath, text);
    }
    const found = await files.stat(this.#path);
    const present = Math.min(found?.sizeBytes ?? 0, description.sizeBytes);
    await requireSpace(this.#context, description.sizeBytes - present, "the snapshot of another member");
    const hash = present > 0 ? await hashFile(files, this.#path, reading, present) : createHash("sha256");
    const file = await files.open(this.#path, present > 0 ? "r+" : "w");
    this.#receiving = { description, path: this.#path, file, hash, offset: present, flushed: present };
    return present;
  }

  write(chunk: SnapshotChunk): Promise<void> {
    return refusingWhenFull(this.#write(chunk));
  }

  async #write({ offset, data, checksum }: SnapshotChunk): Promise<void> {
    const receiving = this.#receiving;
    assert(receiving, "a chunk of a snapshot arrived before it began");
    const end = receiving.offset + data.byteLength;
    if (offset !== receiving.offset || end > receiving.description.sizeBytes) {
      throw badSnapshot(`a chunk at ${offset} does not follow the received ${receiving.offset} bytes`);
    }
    if (crc32(data) !== checksum) throw badSnapshot(`the chunk at ${offset} does not match its checksum`);
    try {
      await receiving.file.write(data, offset);
      receiving.hash.update(data);
      receiving.offset = end;
      if (end - receiving.flushed >= flushBytes) {
        receiving.flushed = end;
        await receiving.file.sync();
      }
    } catch (cause) {
      await this.#startOver();
      throw cause;
    }
  }

  finish(): Promise<ReceivedSnapshot> {
    return refusingWhenFull(this.#finish());
  }

  async #finish(): Promise<ReceivedSnapshot> {
    const receiving = this.#receiving;
    assert(receiving, "a snapshot ended before it began");
    const { description, file, path, offset } = receiving;
    const step = this.#context.options.faults?.atStep ?? (() => {});
    if (offset !== description.sizeBytes)
      throw badSnapshot(`it ends at ${offset} of ${description.sizeBytes} bytes`);
    if (!receiving.hash.digest().equals(description.checksum)) {
      await this.#startOver();
      throw badSnapshot("the file does not match its checksum");
    }
    step("receive: verified");
    try {
      await file.sync();
    } catch (cause) {
      // A second flush could succeed although the data is only in the page cache (B5).
      await this.#startOver();
      throw cause;
    }
    await this.abort();
    try {
      await this.#files.syncFolder(this.#context.layout.incoming);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
      throw badSnapshot("its folder was deleted");
    }
    await this.#files.syncFolder(this.#context.layout.directory);
    step("receive: flushed");
    const meta = await this.#checkContents(description, path);
    return { snapshotId: description.snapshotId, snapshot: metadataOf(this.#context, meta), path };
  }

  /** The checksum shows that the file arrived intact. This checks that its contents match the description. */
  async #checkContents({ snapshot }: SnapshotDescription, path: string): Promise<StoreMeta> {
    const check = await this.#context.machine.checkDataFile(path, { walk: false });
    if (check.kind !== "good") {
      await this.#startOver();
      throw badSnapshot(check.kind === "damaged" ? check.what : "it is empty");
    }
    const meta = await readStoreMeta(this.#context, path).catch(async (error: unknown) => {
      await this.#startOver();
      throw error;
    });
    if (!meta || meta.clusterId !== this.#clusterId()) {
      await this.#startOver();
      throw new StorageError("wrongCluster", "the snapshot belongs to another cluster");
    }
    if (meta.appliedIndex !== snapshot.index || meta.appliedTerm !== snapshot.term) {
      await this.#startOver();
      throw badSnapshot("its applied index differs from the description");
    }
    return meta;
  }

  /** Closes the file. The received part stays, and `begin` continues after it. */
  async abort(): Promise<void> {
    const receiving = this.#receiving;
    this.#receiving = undefined;
    await receiving?.file.close();
  }

  async discard(): Promise<void> {
    await this.abort();
    if (!(await this.#files.stat(this.#path))) return;
    await this.#files.remove(this.#path);
    await this.#files.remove(this.#descriptionPath);
  }

  async #startOver(): Promise<void> {
    await this.abort();
    await this.#files.remove(this.#context.layout.incoming);
  }

  /** The file was moved into place, so its description is removed. */
  async installed(): Promise<void> {
    if (await this.#files.stat(this.#path)) return;
    await this.#files.remove(this.#descriptionPath);
  }
}

function textOf({ snapshotId, snapshot, sizeBytes, checksum }: SnapshotDescription): string {
  const { index, term } = snapshot;
  const sha256 = Buffer.from(checksum).toString("hex");
  return JSON.stringify({ version: 1, snapshotId, index: `${index}`, term: `${term}`, sizeBytes, sha256 });
}

/** A full disk refuses the snapshot, but does not end the process. */
function refusingWhenFull<T>(step: Promise<T>): Promise<T> {
  return step.catch((cause: unknown) => {
    if (!isFull(cause)) throw cause;
    throw new StorageError("noSpace", "the disk has no room for the snapshot of another member", { cause });
  });
}

function badSnapshot(what: string): StorageError {
  return new StorageError("badSnapshot", `the snapshot cannot be used: ${what}`);
}
