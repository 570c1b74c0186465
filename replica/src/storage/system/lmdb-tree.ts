/** The record of an LMDB tree (MDB_db). */
export interface TreeRoot {
  /** P_INVALID (all ones) if the tree is empty. */
  readonly root: bigint;
  /** The number of levels, including root and leaves. */
  readonly depth: number;
  /** Whether keys are in bytewise order. Keys of the free list are integers in native byte order. */
  readonly bytewise: boolean;
  /** The number of records that LMDB has counted. Only those of tables are compared. */
  readonly records?: number;
}

export interface PageFile {
  readonly pageBytes: number;
  /** Whether the pages are allocated and present in the file. */
  has(page: bigint, count: bigint): boolean;
  /** Whether the pages are allocated. Free pages at the end may be missing from the file. */
  isAllocated(page: bigint, count: bigint): boolean;
  read(page: bigint): Buffer;
}

const noPage = 0xffffffffffffffffn;
const headerBytes = 24;
const nodeHeaderBytes = 8;
const branchFlag = 0x01;
const leafFlag = 0x02;
const overflowFlag = 0x04;
const bigDataFlag = 0x01;
const subTreeFlag = 0x02;
const overflowRecordBytes = 24;
const treeRecordBytes = 48;

interface Node {
  readonly low: number;
  readonly high: number;
  readonly flags: number;
  readonly key: Buffer;
  readonly data: Buffer;
}

class TreeDamage extends Error {}

interface OpenTree extends TreeRoot {
  foundRecords: number;
}

interface OpenPage {
  readonly tree: OpenTree;
  readonly page: bigint;
  readonly depth: number;
  /** The keys that the parents assign to this page: from `start`, and below `end`. */
  readonly start?: Buffer | undefined;
  readonly end?: Buffer | undefined;
}

/**
 * Reads B+trees page by page (mdb.c: MDB_page_header, MDB_node) and describes the first page that is missing, misplaced
 * or inconsistent with its parent; returns undefined if there is none. The free list is read first: LMDB would
 * overwrite a page that is both free and in use. Yields after each page, since a large file takes minutes on a slow disk.
 */
export function* findTreeDamage(
  file: PageFile,
  roots: readonly TreeRoot[],
): Generator<undefined, string | undefined> {
  const pages = new PageMap(file);
  const freeLists: Buffer[] = [];
  const open: OpenPage[] = [];
  const trees: OpenTree[] = [];
  const enter = (root: TreeRoot): void => {
    const tree = { ...root, foundRecords: 0 };
    trees.push(tree);
    if (tree.root !== noPage) open.push({ tree, page: tree.root, depth: tree.depth });
  };
  try {
    roots.forEach(enter);
    for (let next = open.pop(); next; next = open.pop()) {
      const { tree, page, depth } = next;
      pages.use(page, 1n);
      yield;
      const nodes = readNodes(file, next);
      if (depth > 1) {
        // A compacted file has its pages in the order of the keys. The kernel reads ahead only in that direction.
        open.push(...childrenOf(next, nodes).reverse());
        continue;
      }
      tree.foundRecords += nodes.length;
      for (const node of nodes) {
        if (node.flags & subTreeFlag) enter(subTreeOf(page, node, tree.bytewise));
        else if (node.flags & bigDataFlag) yield* readOverflow(file, pages, node);
        if (!tree.bytewise) freeLists.push(contentsOf(file, node));
      }
    }
    trees.forEach(checkCount);
    for (const list of freeLists) checkFreeList(list, pages);
  } catch (error) {
    if (error instanceof TreeDamage) return error.message;
    throw error;
  }
  return undefined;
}

/** The first key of a branch page is not stored, because it covers everything below the second. */
function childrenOf({ tree, depth, start, end }: OpenPage, nodes: readonly Node[]): OpenPage[] {
  return nodes.map((node, i) => ({
    tree,
    page: childOf(node),
    depth: depth - 1,
    start: i === 0 ? start : node.key,
    end: nodes[i + 1]?.key ?? end,
  }));
}

/** A page that is outdated, or whose header has lost a bit, may look intact and still lack records. */
function checkCount({ records, foundRecords }: OpenTree): void {
  if (records !== undefined && records !== foundRecords)
    throw new TreeDamage(`a table has ${foundRecords} records instead of ${records}`);
}

/**
 * Records have their own checksums. But when a large value is deleted, LMDB frees as many pages as their header states, and a
 * page that can't be read would end the process.
 */
function* readOverflow(file: PageFile, pages: PageMap, node: Node): Generator<undefined, void> {
  const [first, count] = overflowOf(node);
  pages.use(first, count);
  const header = file.read(first);
  const isWhole =
    header.readBigUInt64LE(0) === first &&
    (header.readUInt16LE(18) & 0xff) === overflowFlag &&
    BigInt(header.readUInt32LE(20)) === count;
  if (!isWhole) throw new TreeDamage(`page ${first} has an invalid header for ${count} overflow pages`);
  for (let page = first + 1n; page < first + count; page++) {
    file.read(page);
    yield;
  }
}

/** The pages in use, one bit each. */
class PageMap {
  readonly #file: PageFile;
  #bits = new Uint8Array(1024);

  constructor(file: PageFile) {
    this.#file = file;
  }

  use(first: bigint, count: bigint): void {
    if (first < 2n || count < 1n || !this.#file.has(first, count)) {
      throw new TreeDamage(`${count} pages from ${first} on are used but missing from the data file`);
    }
    for (let page = Number(first); page < Number(first + count); page++) {
      if (this.#has(page)) throw new TreeDamage(`page ${page} is used twice`);
      if (page >> 3 >= this.#bits.length) this.#grow(page);
      this.#bits[page >> 3]! |= 1 << (page & 7);
    }
  }

  uses(first: bigint, count: bigint): boolean {
    for (let page = Number(first); page < Number(first + count); page++) if (this.#has(page)) return true;
    return false;
  }

  isAllocated(first: bigint, count: bigint): boolean {
    return this.#file.isAllocated(first, count);
  }

  #has(page: number): boolean {
    return ((this.#bits[page >> 3] ?? 0) & (1 << (page & 7))) !== 0;
  }

  #grow(page: number): void {
    const bits = new Uint8Array(Math.max(this.#bits.length * 2, (page >> 3) + 1));
    bits.set(this.#bits);
    this.#bits = bits;
  }
}

/**
 * A list begins with its length. A negative number is the length of a run of pages, and the next number its first page.
 */
function checkFreeList(list: Buffer, pages: PageMap): void {
  const entries = list.byteLength / 8 - 1;
  const length = entries < 0 ? -1n : list.readBigInt64LE(0);
  if (length < 0n || length > entries) throw new TreeDamage("a list of free pages has an invalid length");
  for (let i = 1; i <= Number(length); i++) {
    const entry = list.readBigInt64LE(i * 8);
    if (entry === 0n) continue;
    const run = entry < 0n ? -entry : 1n;
    if (entry < 0n && ++i > Number(length)) throw new TreeDamage("a list of free pages ends in a run");
    const first = list.readBigInt64LE(i * 8);
    if (first < 2n || !pages.isAllocated(first, run))
      throw new TreeDamage(`page ${first} is free but was never allocated`);
    if (pages.uses(first, run)) throw new TreeDamage(`page ${first} is both free and in use`);
  }
}

function readNodes(file: PageFile, at: OpenPage): Node[] {
  const { page, depth } = at;
  const bytes = file.read(page);
  const flags = bytes.readUInt16LE(18);
  const free = bytes.readUInt16LE(20);
  const wanted = depth > 1 ? branchFlag : leafFlag;
  if (bytes.readBigUInt64LE(0) !== page || (flags & 0xff) !== wanted || depth < 1) {
    throw new TreeDamage(`page ${page} has an unexpected number or type`);
  }
  const count = free >> 1;
  if (headerBytes + free > file.pageBytes || count === 0)
    throw new TreeDamage(`page ${page} has an invalid header`);
  const nodes = Array.from({ length: count }, (_, i) => readNode(bytes, page, i, depth > 1));
  const keys = nodes.slice(depth > 1 ? 1 : 0).map(({ key }) => key);
  if (!isInOrder(keys, at)) throw new TreeDamage(`page ${page} is out of order`);
  return nodes;
}

function isInOrder(keys: readonly Buffer[], { tree, start, end }: OpenPage): boolean {
  const compare = tree.bytewise ? Buffer.compare : compareIntegers;
  if (start !== undefined && keys.length > 0 && compare(start, keys[0]!) > 0) return false;
  return keys.every((key, i) => {
    const next = keys[i + 1] ?? end;
    return next === undefined || compare(key, next) < 0;
  });
}

/** Keys of the free list are transaction numbers. */
function compareIntegers(a: Buffer, b: Buffer): number {
  if (a.byteLength !== 8 || b.byteLength !== 8)
    throw new TreeDamage("a list of free pages has an invalid key");
  const [left, right] = [a.readBigUInt64LE(), b.readBigUInt64LE()];
  if (left === right) return 0;
  return left < right ? -1 : 1;
}

function readNode(bytes: Buffer, page: bigint, i: number, branch: boolean): Node {
  const start = headerBytes + bytes.readUInt16LE(headerBytes + i * 2);
  if (start + nodeHeaderBytes > bytes.byteLength)
    throw new TreeDamage(`page ${page} has a node outside of the page`);
  const low = bytes.readUInt16LE(start);
  const high = bytes.readUInt16LE(start + 2);
  const flags = bytes.readUInt16LE(start + 4);
  const keyEnd = start + nodeHeaderBytes + bytes.readUInt16LE(start + 6);
  const big = (flags & bigDataFlag) !== 0;
  const dataBytes = branch ? 0 : big ? overflowRecordBytes : low + high * 0x10000;
  if (keyEnd + dataBytes > bytes.byteLength)
    throw new TreeDamage(`page ${page} has a node outside of the page`);
  const key = bytes.subarray(start + nodeHeaderBytes, keyEnd);
  return { low, high, flags, key, data: bytes.subarray(keyEnd, keyEnd + dataBytes) };
}

function childOf({ low, high, flags }: Node): bigint {
  return BigInt(low) | (BigInt(high) << 16n) | (BigInt(flags) << 32n);
}

function subTreeOf(page: bigint, { data }: Node, bytewise: boolean): TreeRoot {
  if (data.byteLength !== treeRecordBytes) throw new TreeDamage(`page ${page} has an invalid tree record`);
  const records = Number(data.readBigUInt64LE(32));
  return { root: data.readBigUInt64LE(40), depth: data.readUInt16LE(6), bytewise, records };
}

function overflowOf({ data }: Node): [first: bigint, count: bigint] {
  return [data.readBigUInt64LE(0), data.readBigUInt64LE(16)];
}

/** The value of a leaf node, which may be on overflow pages. */
function contentsOf(file: PageFile, node: Node): Buffer {
  if (!(node.flags & bigDataFlag)) return node.data;
  const [first, count] = overflowOf(node);
  const bytes = node.low + node.high * 0x10000;
  const pages = Array.from({ length: Number(count) }, (_, i) => file.read(first + BigInt(i)));
  const all = Buffer.concat(pages);
  if (headerBytes + bytes > all.byteLength)
    throw new TreeDamage(`page ${first} is too small for its contents`);
  return all.subarray(headerBytes, headerBytes + bytes);
}
