import { ScratchFile, type ScratchOptions } from "./scratch-file.ts";

/** Records that are sorted in one turn of the event loop. */
const BLOCK_RECORDS = 2048;

/** An estimate of the memory that a record needs besides its value. */
const RECORD_BYTES = 200;

/** Limits of one step of a merge. */
const STEP_RECORDS = 1024;
const STEP_BYTES = 256 * 1024;

/** An entry in the index of a run: the revision (8 bytes) and the length of the value (4 bytes). */
const INDEX_BYTES = 12;

const READ_MAX_BYTES = 64 * 1024;
const READ_MIN_BYTES = 4 * 1024;

/** The memory for records that are not on disk yet. The buffers that read them back are limited to the same size. */
const MEMORY_BYTES = 32 * 1024 * 1024;

export interface RevisionRecord {
  readonly revision: number;
  readonly valueBytes: number;
  /** undefined if the caller asked only for sizes. */
  readonly value: Uint8Array | undefined;
}

/** Sorted records in the scratch file: their values, and then an index. */
interface Run {
  readonly valuesAt: number;
  readonly indexAt: number;
  readonly count: number;
}

/**
 * Sorts records by revision in bounded memory. Records of the same revision keep the order in which they were added. When the
 * memory is full, the records are sorted and written to a scratch file as a run. Reading merges all runs.
 */
export class RevisionSort {
  readonly #scratch: ScratchOptions;
  readonly #memoryBytes: number;
  #file: ScratchFile | undefined;
  #isClosed = false;
  #runs: Run[] = [];
  #blocks: RevisionRecord[][] = [];
  #block: RevisionRecord[] = [];
  #bytes = 0;

  constructor(scratch: ScratchOptions, memoryBytes = MEMORY_BYTES) {
    this.#scratch = scratch;
    this.#memoryBytes = memoryBytes;
  }

  /** Calls must not overlap. */
  async add(records: Iterable<{ readonly revision: number; readonly value: Uint8Array }>): Promise<void> {
    for (const { revision, value } of records) {
      this.#block.push({ revision, valueBytes: value.length, value });
      this.#bytes += value.length + RECORD_BYTES;
      if (this.#block.length === BLOCK_RECORDS) this.#endBlock();
    }
    if (this.#bytes >= this.#memoryBytes) await this.#writeRun();
  }

  /** Returns all records in steps. Every call returns the same order. */
  sorted(values: boolean): AsyncGenerator<readonly RevisionRecord[]> {
    this.#endBlock();
    const readBytes = Math.floor(this.#memoryBytes / Math.max(1, this.#runs.length));
    const options = { values, readBytes: Math.min(READ_MAX_BYTES, Math.max(READ_MIN_BYTES, readBytes)) };
    const runs = this.#runs.map((run) => new RunCursor(this.#file!, run, options));
    return merge([...runs, ...this.#blocks.map((block) => new BlockCursor(block))]);
  }

  /** Removes all records. */
  async clear(): Promise<void> {
    this.#runs = [];
    this.#blocks = [];
    this.#block = [];
    this.#bytes = 0;
    await this.#file?.clear();
  }

  /** Frees memory and disk. Calls that are still running fail. Closing twice is allowed. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#blocks = [];
    await this.#file?.close();
  }

  #endBlock(): void {
    if (this.#block.length === 0) return;
    this.#blocks.push(this.#block.sort((a, b) => a.revision - b.revision));
    this.#block = [];
  }

  async #writeRun(): Promise<void> {
    this.#endBlock();
    this.#file ??= await this.#openFile();
    await this.#file.requireSpace(this.#bytes);
    const index: Buffer[] = [];
    let valuesAt: number | undefined;
    let count = 0;
    for await (const records of merge(this.#blocks.map((block) => new BlockCursor(block)))) {
      const position = await this.#file.append(Buffer.concat(records.map(({ value }) => value!)));
      valuesAt ??= position;
      index.push(indexOf(records));
      count += records.length;
    }
    const indexAt = await this.#file.append(Buffer.concat(index));
    this.#runs.push({ valuesAt: valuesAt!, indexAt, count });
    this.#blocks = [];
    this.#bytes = 0;
  }

  async #openFile(): Promise<ScratchFile> {
    const file = await ScratchFile.create(this.#scratch);
    // `close` ran before there was a file.
    if (this.#isClosed) await file.close();
    return file;
  }
}

function indexOf(records: readonly RevisionRecord[]): Buffer {
  const index = Buffer.allocUnsafe(records.length * INDEX_BYTES);
  let at = 0;
  for (const { revision, valueBytes } of records) {
    index.writeDoubleLE(revision, at);
    index.writeUInt32LE(valueBytes, at + 8);
    at += INDEX_BYTES;
  }
  return index;
}

/** Reads sorted records one by one. */
interface Cursor {
  /** undefined before the first record and after the last. */
  readonly head: RevisionRecord | undefined;
  /** Goes to the next record. Returns a promise if the disk must be read. */
  advance(): Promise<void> | undefined;
}

class BlockCursor implements Cursor {
  readonly #block: readonly RevisionRecord[];
  #next = 0;
  head: RevisionRecord | undefined;

  constructor(block: readonly RevisionRecord[]) {
    this.#block = block;
  }

  advance(): undefined {
    this.head = this.#block[this.#next++];
  }
}

class RunCursor implements Cursor {
  readonly #index: FileReader;
  readonly #values: FileReader | undefined;
  #left: number;
  head: RevisionRecord | undefined;

  constructor(
    file: ScratchFile,
    { valuesAt, indexAt, count }: Run,
    { values, readBytes }: { readonly values: boolean; readonly readBytes: number },
  ) {
    this.#left = count;
    this.#index = new FileReader(file, indexAt, indexAt + count * INDEX_BYTES, READ_MIN_BYTES);
    this.#values = values ? new FileReader(file, valuesAt, indexAt, readBytes) : undefined;
  }

  advance(): Promise<void> | undefined {
    if (this.#left === 0) {
      this.head = undefined;
      return undefined;
    }
    this.#left--;
    return this.#index.has(INDEX_BYTES) ? this.#takeHead() : this.#advanceSlowly();
  }

  async #advanceSlowly(): Promise<void> {
    await this.#index.fill(INDEX_BYTES);
    await this.#takeHead();
  }

  #takeHead(): Promise<void> | undefined {
    const index = this.#index.take(INDEX_BYTES);
    const revision = index.readDoubleLE(0);
    const valueBytes = index.readUInt32LE(8);
    const values = this.#values;
    const take = (): void => {
      this.head = { revision, valueBytes, value: values?.take(valueBytes) };
    };
    if (values === undefined || values.has(valueBytes)) return void take();
    return values.fill(valueBytes).then(take);
  }
}

/** Reads a section of a file sequentially. */
class FileReader {
  readonly #file: ScratchFile;
  readonly #end: number;
  readonly #readBytes: number;
  #position: number;
  #buffer: Buffer = Buffer.alloc(0);

  constructor(file: ScratchFile, start: number, end: number, readBytes: number) {
    this.#file = file;
    this.#position = start;
    this.#end = end;
    this.#readBytes = readBytes;
  }

  has(bytes: number): boolean {
    return this.#buffer.length >= bytes;
  }

  async fill(bytes: number): Promise<void> {
    const rest = this.#buffer;
    const wanted = Math.max(bytes - rest.length, this.#readBytes);
    const read = await this.#file.read(this.#position, Math.min(wanted, this.#end - this.#position));
    this.#position += read.length;
    this.#buffer = rest.length === 0 ? read : Buffer.concat([rest, read]);
  }

  take(bytes: number): Buffer {
    const taken = this.#buffer.subarray(0, bytes);
    this.#buffer = this.#buffer.subarray(bytes);
    return taken;
  }
}

/** Merges sorted records. Records of the same revision are in the order of their cursors. */
async function* merge(cursors: readonly Cursor[]): AsyncGenerator<readonly RevisionRecord[]> {
  const queue = new CursorQueue();
  for (const [place, cursor] of cursors.entries()) {
    await cursor.advance();
    queue.add({ place, cursor });
  }
  for (let next = queue.take(); next !== undefined;) {
    const step: RevisionRecord[] = [];
    let bytes = 0;
    while (next !== undefined && step.length < STEP_RECORDS && bytes < STEP_BYTES) {
      const { cursor }: Queued = next;
      const record: RevisionRecord = cursor.head!;
      step.push(record);
      bytes += record.value?.length ?? 0;
      const reading = cursor.advance();
      if (reading !== undefined) await reading;
      queue.add(next);
      next = queue.take();
    }
    yield step;
  }
}

interface Queued {
  readonly place: number;
  readonly cursor: Cursor;
}

/** Cursors in descending order of their next record, so that `take` removes the last element of an array. */
class CursorQueue {
  readonly #queue: Queued[] = [];

  take(): Queued | undefined {
    return this.#queue.pop();
  }

  /** Ignores a cursor without further records. */
  add(added: Queued): void {
    const { head } = added.cursor;
    if (head === undefined) return;
    let low = 0;
    let high = this.#queue.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const { place, cursor } = this.#queue[middle]!;
      const order = cursor.head!.revision - head.revision || place - added.place;
      if (order > 0) low = middle + 1;
      else high = middle;
    }
    this.#queue.splice(low, 0, added);
  }
}
