import { decodeMeta } from "../storage/system/lmdb-file.ts";
import {
  bigDataFlag,
  childrenOf,
  contentsOf,
  leafNodeCount,
  type Node,
  noPage,
  type OpenPage,
  overflowOf,
  readNode,
  readNodes,
  subTreeOf,
  TreeDamage,
  type TreeRoot,
  transactionOf,
} from "../storage/system/lmdb-page.ts";
import { DamagedFile } from "./damaged-file.ts";

/** LMDB uses the page size of the machine that created the file. */
const PAGE_SIZES = [4096, 8192, 16384, 32768, 65536] as const;
const SAMPLED_PAGES = 256;
/** No record is this large, so a node that claims more is damaged. */
const RECORD_MAX_BYTES = 64 * 1024 * 1024;

export interface Place {
  readonly page: number;
  readonly node: number;
}

/** The caller must verify its checksum. */
export interface RawRecord extends Place {
  readonly key: Buffer;
  readonly record: Buffer;
}

/** The tables of one LMDB transaction, by name. Those that can't be found are absent. */
export type Tables = ReadonlyMap<string, TreeRoot>;

/** Reads what is left of an LMDB data file. The file is not mapped, because LMDB crashes on damaged pages. */
export class DamagedLmdb {
  readonly pageBytes: number;
  readonly #file: DamagedFile;

  constructor(path: string) {
    this.#file = new DamagedFile(path);
    this.pageBytes = findPageBytes(this.#file);
  }

  get pages(): number {
    return Math.ceil(this.#file.sizeBytes / this.pageBytes);
  }

  read(page: bigint): Buffer {
    return this.#file.read(Number(page) * this.pageBytes, this.pageBytes);
  }

  /** The last two transactions, newest first, if their meta pages are valid. LMDB overwrites no page of either. */
  transactions(): Tables[] {
    return [0n, 1n]
      .flatMap((page) => decodeMeta(this.read(page)) ?? [])
      .sort((a, b) => Number(b.transaction - a.transaction))
      .map(({ trees: [, names] }) => this.#tablesIn(names));
  }

  /** The few names fit into one page. */
  #tablesIn(tree: TreeRoot): Tables {
    const tables = new Map<string, TreeRoot>();
    for (const node of unlessDamaged(() =>
      readNodes(this.read(tree.root), { tree, page: tree.root, depth: 1 }),
    ) ?? []) {
      const root = unlessDamaged(() => subTreeOf(tree.root, node, true));
      // An outdated list of tables may refer to pages that a later transaction has reused.
      if (root !== undefined && transactionOf(this.read(root.root)) <= transactionOf(this.read(tree.root)))
        tables.set(node.key.toString().replace(/\0$/, ""), root);
    }
    return tables;
  }

  /** Yields the records of a table in order, and undefined in the place of each part that can't be read. */
  *walk(tree: TreeRoot | undefined): Generator<RawRecord | undefined> {
    if (tree === undefined) return yield undefined;
    const open: OpenPage[] = tree.root === noPage ? [] : [{ tree, page: tree.root, depth: tree.depth }];
    for (let next = open.pop(); next !== undefined; next = open.pop()) {
      const at = next;
      const nodes = unlessDamaged(() => readNodes(this.read(at.page), at));
      if (nodes === undefined) yield undefined;
      else if (at.depth > 1) open.push(...childrenOf(at, nodes).reverse());
      else
        for (const [i, node] of nodes.entries())
          yield this.#recordOf(node, { page: Number(at.page), node: i });
    }
  }

  /** The readable records of any page, whether or not a table refers to it. */
  *recordsIn(page: number): Generator<RawRecord> {
    const bytes = this.read(BigInt(page));
    for (let node = 0; node < leafNodeCount(bytes); node++) {
      const found = this.recordAt({ page, node }, bytes);
      if (found !== undefined) yield found;
    }
  }

  recordAt(place: Place, bytes = this.read(BigInt(place.page))): RawRecord | undefined {
    const node = unlessDamaged(() => readNode(bytes, BigInt(place.page), place.node, false));
    return node && this.#recordOf(node, place);
  }

  #recordOf(node: Node, place: Place): RawRecord | undefined {
    if (node.flags & bigDataFlag && overflowOf(node)[1] > RECORD_MAX_BYTES / this.pageBytes) return undefined;
    const record = unlessDamaged(() => contentsOf(this, node));
    return record && { page: place.page, node: place.node, key: node.key, record };
  }

  close(): void {
    this.#file.close();
  }
}

/** Each page begins with its number. The size in the meta pages is not used, because they may be damaged. */
function findPageBytes(file: DamagedFile): number {
  const matches = PAGE_SIZES.map((size) => {
    const step = Math.ceil(file.sizeBytes / size / SAMPLED_PAGES);
    let count = 0;
    for (let page = 1; page * size < file.sizeBytes; page += step) {
      if (file.read(page * size, 8).readBigUInt64LE() === BigInt(page)) count++;
    }
    return count;
  });
  return PAGE_SIZES[matches.indexOf(Math.max(...matches))]!;
}

function unlessDamaged<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof TreeDamage) return undefined;
    throw error;
  }
}
