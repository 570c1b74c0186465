import { type FileHandle, open } from "node:fs/promises";
import { BBOLT_MAGIC } from "../../file-format.ts";
import { BackupError } from "../backup-error.ts";

const VERSION = 2;
const META_BYTES = 64;
const PAGE_HEAD_BYTES = 16;
const ELEMENT_BYTES = 16;
const IS_BRANCH = 1;
const IS_LEAF = 2;
const IS_BUCKET = 1;

/** Trees of etcd are three or four pages deep. A damaged file could have a loop. */
const DEPTH_MAX = 32;

/** Pages with a large value take up many bytes. */
const PAGE_MAX_BYTES = 256 * 1024 * 1024;

export interface BboltEntry {
  readonly key: Buffer;
  readonly value: Buffer;
}

interface Element extends BboltEntry {
  readonly isBucket: boolean;
  /** The page below, for an element of a branch. */
  readonly child: number;
}

/** Reads a bbolt database, the file format of etcd, page by page: https://github.com/etcd-io/bbolt */
export class BboltFile {
  readonly #file: FileHandle;
  readonly #pageBytes: number;
  readonly #root: number;

  private constructor(file: FileHandle, pageBytes: number, root: number) {
    this.#file = file;
    this.#pageBytes = pageBytes;
    this.#root = root;
  }

  static async open(path: string): Promise<BboltFile> {
    const file = await open(path);
    // The second meta page follows the first one, whose page size is valid if it is intact.
    const first = await readMeta(file, 0);
    const pageSizes = first === undefined ? [4096, 8192, 16_384, 65_536] : [first.pageBytes];
    const metas = [first, ...(await Promise.all(pageSizes.map((bytes) => readMeta(file, bytes))))];
    const newest = metas
      .filter((meta) => meta !== undefined)
      .reduce<Meta | undefined>(
        (best, meta) => (best && best.transaction > meta.transaction ? best : meta),
        undefined,
      );
    if (newest !== undefined) return new BboltFile(file, newest.pageBytes, newest.root);
    await file.close();
    throw new BackupError(`${path} is not a database of etcd`);
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  /** The entries of a bucket in the order of their keys; none if there is no such bucket. */
  async *entries(bucket: string): AsyncGenerator<BboltEntry> {
    for await (const { key, value, isBucket } of this.#leaves(this.#root, DEPTH_MAX)) {
      if (!isBucket || key.toString("latin1") !== bucket) continue;
      const root = Number(value.readBigUInt64LE());
      // A small bucket is stored in its element.
      const elements =
        root === 0 ? elementsOf(value.subarray(PAGE_HEAD_BYTES)) : this.#leaves(root, DEPTH_MAX);
      let last: Buffer | undefined;
      for await (const element of elements) {
        // After a lost write, a page has the keys of its earlier use.
        if (last !== undefined && last.compare(element.key) >= 0) throw damaged("its keys are out of order");
        last = element.key;
        yield element;
      }
      return;
    }
  }

  async *#leaves(id: number, depth: number): AsyncGenerator<Element> {
    const page = await this.#page(id);
    const isBranch = (page.readUInt16LE(8) & IS_BRANCH) !== 0;
    if (!isBranch) {
      yield* elementsOf(page);
      return;
    }
    if (depth === 0) throw damaged("its pages form a loop");
    for (const { child } of elementsOf(page)) yield* this.#leaves(child, depth - 1);
  }

  async #page(id: number): Promise<Buffer> {
    const head = await this.#read(id, PAGE_HEAD_BYTES);
    const bytes = (head.readUInt32LE(12) + 1) * this.#pageBytes;
    const isKnown = (head.readUInt16LE(8) & (IS_BRANCH | IS_LEAF)) !== 0;
    if (!isKnown || Number(head.readBigUInt64LE()) !== id || bytes > PAGE_MAX_BYTES) throw damagedPage(id);
    return this.#read(id, bytes);
  }

  async #read(id: number, bytes: number): Promise<Buffer> {
    const { buffer, bytesRead } = await this.#file.read(Buffer.alloc(bytes), 0, bytes, id * this.#pageBytes);
    if (bytesRead < bytes) throw damagedPage(id);
    return buffer;
  }
}

/** The SHA-256 of a snapshot does not show damage that the disk of the etcd had before. */
function damaged(what: string): BackupError {
  return new BackupError(
    `the database of etcd is damaged: ${what}. Use a snapshot of another member, or an older one`,
  );
}

function damagedPage(id: number): BackupError {
  return damaged(`page ${id} can't be read`);
}

interface Meta {
  readonly pageBytes: number;
  readonly root: number;
  readonly transaction: bigint;
}

/** Undefined if the page is damaged or is no meta page. */
async function readMeta(file: FileHandle, at: number): Promise<Meta | undefined> {
  const { buffer: meta } = await file.read(Buffer.alloc(META_BYTES), 0, META_BYTES, at + PAGE_HEAD_BYTES);
  if (meta.readUInt32LE(0) !== BBOLT_MAGIC || meta.readUInt32LE(4) !== VERSION) return undefined;
  if (meta.readBigUInt64LE(56) !== fnv1a(meta.subarray(0, 56))) return undefined;
  return {
    pageBytes: meta.readUInt32LE(8),
    root: Number(meta.readBigUInt64LE(16)),
    transaction: meta.readBigUInt64LE(48),
  };
}

function fnv1a(bytes: Buffer): bigint {
  let hash = 0xcbf2_9ce4_8422_2325n;
  for (const byte of bytes) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100_0000_01b3n);
  return hash;
}

function* elementsOf(page: Buffer): Generator<Element> {
  const isBranch = (page.readUInt16LE(8) & IS_BRANCH) !== 0;
  const count = page.readUInt16LE(10);
  // The first key directly follows the elements, so its position confirms their number. An empty page has zeros there.
  const firstKeyAt =
    page.length > PAGE_HEAD_BYTES ? page.readUInt32LE(PAGE_HEAD_BYTES + (isBranch ? 0 : 4)) : 0;
  if (firstKeyAt !== count * ELEMENT_BYTES) throw damaged("a page has a wrong number of elements");
  for (let i = 0; i < count; i++) {
    const at = PAGE_HEAD_BYTES + i * ELEMENT_BYTES;
    const [first, second, third, fourth] = [0, 4, 8, 12].map((offset) => page.readUInt32LE(at + offset));
    const start = at + (isBranch ? first! : second!);
    const keyEnd = start + (isBranch ? second! : third!);
    const valueEnd = keyEnd + (isBranch ? 0 : fourth!);
    if (valueEnd > page.length) throw damaged("an element exceeds its page");
    yield {
      key: page.subarray(start, keyEnd),
      value: page.subarray(keyEnd, valueEnd),
      isBucket: !isBranch && (first! & IS_BUCKET) !== 0,
      child: isBranch ? Number(page.readBigUInt64LE(at + 8)) : 0,
    };
  }
}
