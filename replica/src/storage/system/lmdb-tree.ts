import {
  bigDataFlag,
  checkCommitted,
  checkPacked,
  childrenOf,
  contentsOf,
  hasDuplicates,
  type Node,
  noPage,
  type OpenPage,
  overflowBytes,
  overflowFlag,
  overflowOf,
  type PageFile,
  readNodes,
  subTreeFlag,
  subTreeOf,
  TreeDamage,
  type TreeRoot,
} from "./lmdb-page.ts";

interface OpenTree extends TreeRoot {
  foundRecords: number;
}

/**
 * Reads B+trees page by page and describes the first page that is missing, misplaced
 * or inconsistent with its parent; returns undefined if there is none. The free list is read first: LMDB would
 * overwrite a page that is both free and in use. Yields after each page, since a large file takes minutes on a slow disk.
 */
export function* findTreeDamage(
  file: PageFile,
  roots: readonly TreeRoot[],
): Generator<undefined, string | undefined> {
  const pages = new PageMap(file);
  const freeLists: Buffer[] = [];
  const open: OpenPage<OpenTree>[] = [];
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
      const bytes = file.read(page);
      const nodes = readNodes(bytes, next);
      if (file.transaction !== undefined) {
        checkCommitted(bytes, page, file.transaction);
        checkPacked(bytes, page, nodes);
      }
      if (depth > 1) {
        // A compacted file has its pages in the order of the keys. The kernel reads ahead only in that direction.
        open.push(...childrenOf(next, nodes).reverse());
        continue;
      }
      tree.foundRecords += nodes.length;
      for (const node of nodes) {
        if (hasDuplicates(node)) throw new TreeDamage(`page ${page} has a node with invalid flags`);
        if (node.flags & subTreeFlag) enter(subTreeOf(page, node, tree.bytewise));
        else if (node.flags & bigDataFlag) yield* readOverflow(file, pages, node);
        if (!tree.bytewise) freeLists.push(contentsOf(file, node));
      }
    }
    trees.forEach(checkCount);
    const free = file.transaction === undefined ? undefined : new PageMap(file);
    for (const list of freeLists) checkFreeList(list, pages, free);
  } catch (error) {
    if (error instanceof TreeDamage) return error.message;
    throw error;
  }
  return undefined;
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
  if (overflowBytes(node) > Number(count) * file.pageBytes)
    throw new TreeDamage(`page ${first} is too small for its contents`);
  const header = file.read(first);
  const isWhole =
    header.readBigUInt64LE(0) === first &&
    (header.readUInt16LE(18) & 0xff) === overflowFlag &&
    BigInt(header.readUInt32LE(20)) === count;
  if (!isWhole) throw new TreeDamage(`page ${first} has an invalid header for ${count} overflow pages`);
  if (file.transaction !== undefined) checkCommitted(header, first, file.transaction);
  for (let page = first + 1n; page < first + count; page++) {
    file.read(page);
    yield;
  }
}

/** A set of pages, one bit each. */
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
    this.add(first, count, "used");
  }

  add(first: bigint, count: bigint, state: "used" | "listed as free"): void {
    for (let page = Number(first); page < Number(first + count); page++) {
      if (this.#has(page)) throw new TreeDamage(`page ${page} is ${state} twice`);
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
function checkFreeList(list: Buffer, pages: PageMap, free: PageMap | undefined): void {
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
    free?.add(first, run, "listed as free");
  }
}
