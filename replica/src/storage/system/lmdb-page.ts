/* The pages of an LMDB data file (mdb.c: MDB_page_header, MDB_node). Functions throw TreeDamage for an invalid page. */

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
  /** Pages are accepted although their keys are out of order. */
  readonly ignoresOrder?: boolean;
}

export interface PageFile {
  readonly pageBytes: number;
  /** The newest transaction. Undefined if the file is only read, so that damage which only harms writes is ignored. */
  readonly transaction: bigint | undefined;
  /** Whether the pages are allocated and present in the file. */
  has(page: bigint, count: bigint): boolean;
  /** Whether the pages are allocated. Free pages at the end may be missing from the file. */
  isAllocated(page: bigint, count: bigint): boolean;
  read(page: bigint): Buffer;
}

export const noPage = 0xffffffffffffffffn;
const headerBytes = 24;
const nodeHeaderBytes = 8;
const branchFlag = 0x01;
const leafFlag = 0x02;
export const overflowFlag = 0x04;
/** P_LOOSE and P_KEEP. LMDB never writes a page that has one of them. */
const unwrittenFlags = 0xc000;
export const bigDataFlag = 0x01;
export const subTreeFlag = 0x02;
/** F_DUPDATA of a node, and MDB_DUPSORT of a table. No table has several values for a key. */
const duplicatesFlag = 0x04;
const overflowRecordBytes = 24;
const treeRecordBytes = 48;

export interface Node {
  readonly low: number;
  readonly high: number;
  readonly flags: number;
  readonly key: Buffer;
  readonly data: Buffer;
}

export class TreeDamage extends Error {}

export interface OpenPage<Tree extends TreeRoot = TreeRoot> {
  readonly tree: Tree;
  readonly page: bigint;
  readonly depth: number;
  /** The keys that the parents assign to this page: from `start`, and below `end`. */
  readonly start?: Buffer | undefined;
  readonly end?: Buffer | undefined;
}

/** The first key of a branch page is not stored, because it covers everything below the second. */
export function childrenOf<Tree extends TreeRoot>(
  { tree, depth, start, end }: OpenPage<Tree>,
  nodes: readonly Node[],
): OpenPage<Tree>[] {
  return nodes.map((node, i) => ({
    tree,
    page: childOf(node),
    depth: depth - 1,
    start: i === 0 ? start : node.key,
    end: nodes[i + 1]?.key ?? end,
  }));
}

export function readNodes(bytes: Buffer, at: OpenPage): Node[] {
  const { page, depth } = at;
  const flags = bytes.readUInt16LE(18);
  const free = bytes.readUInt16LE(20);
  const wanted = depth > 1 ? branchFlag : leafFlag;
  if (bytes.readBigUInt64LE(0) !== page || (flags & 0xff) !== wanted || depth < 1) {
    throw new TreeDamage(`page ${page} has an unexpected number or type`);
  }
  const count = free >> 1;
  if (headerBytes + free > bytes.byteLength || count === 0)
    throw new TreeDamage(`page ${page} has an invalid header`);
  const nodes = Array.from({ length: count }, (_, i) => readNode(bytes, page, i, depth > 1));
  const keys = nodes.slice(depth > 1 ? 1 : 0).map(({ key }) => key);
  if (!isInOrder(keys, at)) throw new TreeDamage(`page ${page} is out of order`);
  return nodes;
}

/** The transaction that wrote a page. It is never above that of a page that refers to it. */
export function transactionOf(bytes: Buffer): bigint {
  return bytes.readBigUInt64LE(8);
}

/** Refuses a page whose header marks it as uncommitted. A write to such a page fails, or crashes LMDB. */
export function checkCommitted(bytes: Buffer, page: bigint, newest: bigint): void {
  if (transactionOf(bytes) > newest || bytes.readUInt16LE(18) & unwrittenFlags)
    throw new TreeDamage(`page ${page} belongs to no committed transaction`);
}

/** Nodes fill a page from its end without gaps. With a wrong offset or size, LMDB copies the wrong bytes when it changes the page. */
export function checkPacked(bytes: Buffer, page: bigint, nodes: readonly Node[]): void {
  let end = headerBytes + bytes.readUInt16LE(22);
  for (const { key, data } of nodes) end += (nodeHeaderBytes + key.byteLength + data.byteLength + 1) & ~1;
  if (end !== bytes.byteLength) throw new TreeDamage(`page ${page} has an invalid amount of free space`);
}

/** The number of nodes that a leaf claims to have, as far as they fit into the page; 0 for other pages. */
export function leafNodeCount(bytes: Buffer): number {
  if ((bytes.readUInt16LE(18) & 0xff) !== leafFlag) return 0;
  return Math.min(bytes.readUInt16LE(20), bytes.byteLength - headerBytes) >> 1;
}

function isInOrder(keys: readonly Buffer[], { tree, start, end }: OpenPage): boolean {
  if (tree.ignoresOrder === true) return true;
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

export function readNode(bytes: Buffer, page: bigint, i: number, branch: boolean): Node {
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

export function subTreeOf(page: bigint, { data }: Node, bytewise: boolean): TreeRoot {
  if (data.byteLength !== treeRecordBytes) throw new TreeDamage(`page ${page} has an invalid tree record`);
  const records = Number(data.readBigUInt64LE(32));
  return { root: data.readBigUInt64LE(40), depth: data.readUInt16LE(6), bytewise, records };
}

export function overflowOf({ data }: Node): [first: bigint, count: bigint] {
  return [data.readBigUInt64LE(0), data.readBigUInt64LE(16)];
}

/** The bytes of its overflow pages that a node claims, including their header. */
export function overflowBytes({ low, high }: Node): number {
  return headerBytes + low + high * 0x10000;
}

/** Whether a node of a leaf, or the table that it describes, claims to have duplicates. */
export function hasDuplicates({ flags, data }: Node): boolean {
  const ofTable = flags & subTreeFlag ? (data[4] ?? 0) : 0;
  return ((flags | ofTable) & duplicatesFlag) !== 0;
}

/** The value of a leaf node, which may be on overflow pages. */
export function contentsOf(file: Pick<PageFile, "read">, node: Node): Buffer {
  if (!(node.flags & bigDataFlag)) return node.data;
  const [first, count] = overflowOf(node);
  const bytes = overflowBytes(node);
  const pages = Array.from({ length: Number(count) }, (_, i) => file.read(first + BigInt(i)));
  const all = Buffer.concat(pages);
  if (bytes > all.byteLength) throw new TreeDamage(`page ${first} is too small for its contents`);
  return all.subarray(headerBytes, bytes);
}
