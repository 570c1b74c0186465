import { closeSync, fdatasyncSync, fstatSync, openSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import type { FileCheck, FileCheckOptions } from "../machine.types.ts";
import { noPage, type PageFile, type TreeRoot, transactionOf } from "./lmdb-page.ts";
import { findTreeDamage } from "./lmdb-tree.ts";
import { readFully } from "./read-fully.ts";

/*
 * Reading an LMDB data file without mapping it. LMDB trusts what it maps: a file that lacks pages ends the
 * process with SIGBUS, and a page that is no page can end it in any way. Layout as in liblmdb of lmdb-js 3.5
 * (mdb.c: MDB_page_header, MDB_meta, MDB_db), 64-bit little-endian.
 */

const magic = 0xbeefc0de;
const dataVersion = 2;
const headerBytes = 24;
const metaBytes = headerBytes + 144;
/** Pages that are checked before other work gets its turn. */
const PAGES_AT_ONCE = 64;
/** Far more than a transaction can allocate and free again. LMDB fails to open a file whose stated size it can't map. */
const UNWRITTEN_MAX_BYTES = 64 * 1024 ** 3;
/** Offsets in MDB_meta, which has magic, version, address and map size, then the trees of free pages and of names. */
const freeTreeAt = headerBytes + 24;
const mainTreeAt = freeTreeAt + 48;

interface MetaPage {
  readonly pageBytes: number;
  readonly lastPage: bigint;
  readonly transaction: bigint;
  readonly trees: readonly [free: TreeRoot, names: TreeRoot];
}

export function decodeMeta(bytes: Buffer): MetaPage | undefined {
  if (bytes.byteLength < metaBytes || bytes.readUInt32LE(headerBytes) !== magic) return undefined;
  if ((bytes.readUInt32LE(headerBytes + 4) & 0xffff) !== dataVersion) return undefined;
  const pageBytes = bytes.readUInt32LE(freeTreeAt);
  const isPowerOfTwo = (pageBytes & (pageBytes - 1)) === 0;
  if (pageBytes < 512 || pageBytes > 65536 || !isPowerOfTwo) return undefined;
  const tree = (at: number): TreeRoot => ({
    depth: bytes.readUInt16LE(at + 6),
    root: bytes.readBigUInt64LE(at + 40),
    bytewise: at === mainTreeAt,
  });
  return {
    pageBytes,
    lastPage: bytes.readBigUInt64LE(mainTreeAt + 48),
    transaction: bytes.readBigUInt64LE(mainTreeAt + 56),
    trees: [tree(freeTreeAt), tree(mainTreeAt)],
  };
}

function readAt(file: number, position: number, size: number): Buffer {
  const bytes = Buffer.alloc(size);
  return bytes.subarray(0, readFully(file, bytes, position));
}

function newestMeta(file: number): MetaPage | undefined {
  const first = decodeMeta(readAt(file, 0, metaBytes));
  // Either may be the newer one, so both must be intact.
  const second = first && decodeMeta(readAt(file, first.pageBytes, metaBytes));
  if (!first || !second) return undefined;
  // Both have the transaction 0 after a failed first commit. LMDB then uses the first page.
  return first.transaction >= second.transaction ? first : second;
}

/**
 * Flushes a data file, so that its contents are durable before anything relies on them, and checks it before it is
 * mapped. An intact file may be shorter than its meta page states if its last pages are free. In that case, with an
 * outdated root, or with `walk`, all trees are searched for missing or damaged pages. Probes are answered meanwhile.
 */
export async function checkDataFile(path: string, options: FileCheckOptions): Promise<FileCheck> {
  let file: number;
  try {
    file = openSync(path, "r+");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return { kind: "missing" };
    throw error;
  }
  try {
    if (options.isTemporary !== true) fdatasyncSync(file);
    const { size } = fstatSync(file);
    if (size === 0) return { kind: "empty" };
    const meta = newestMeta(file);
    if (!meta) return { kind: "damaged", what: "a meta page of the data file is invalid" };
    const unwrittenBytes = Number(meta.lastPage + 1n) * meta.pageBytes - size;
    if (unwrittenBytes > UNWRITTEN_MAX_BYTES)
      return { kind: "damaged", what: "the data file is much smaller than its meta page states" };
    const transaction = options.isOnlyRead === true ? undefined : meta.transaction;
    const pages = { ...pagesOf(file, size, meta), transaction };
    if (unwrittenBytes <= 0 && !options.walk && hasCurrentRoots(pages, meta)) return { kind: "good" };
    const what = await inSteps(findTreeDamage(pages, meta.trees), options.proceed);
    return what === undefined ? { kind: "good" } : { kind: "damaged", what };
  } finally {
    closeSync(file);
  }
}

/**
 * Every commit writes the roots of both trees. After a lost write of one, LMDB would read old tables, or reuse pages that are in
 * use (B7). A compacted copy has no free list until its first commit, and all its pages have the transaction 1.
 */
function hasCurrentRoots(file: PageFile, { trees, transaction }: MetaPage): boolean {
  const isCurrent = (page: bigint): boolean =>
    file.has(page, 1n) && transactionOf(file.read(page)) === transaction;
  const [free, names] = trees;
  return free.root === noPage || (isCurrent(free.root) && isCurrent(names.root));
}

async function inSteps<T>(walk: Generator<undefined, T>, proceed?: () => void): Promise<T> {
  for (let pages = 1; ; pages++) {
    proceed?.();
    const step = walk.next();
    if (step.done) return step.value;
    if (pages % PAGES_AT_ONCE === 0) await setImmediate();
  }
}

function pagesOf(
  file: number,
  size: number,
  { pageBytes, lastPage }: MetaPage,
): Omit<PageFile, "transaction"> {
  const present = BigInt(Math.floor(size / pageBytes));
  const isAllocated = (page: bigint, count: bigint): boolean => page + count <= lastPage + 1n;
  return {
    pageBytes,
    isAllocated,
    has: (page, count) => isAllocated(page, count) && page + count <= present,
    read: (page) => readAt(file, Number(page) * pageBytes, pageBytes),
  };
}
