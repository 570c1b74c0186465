import { readFileSync } from "node:fs";
import type { SalvagedKey, SalvageResult } from "@rstore/proto/backup/salvage-stream";
import { Applier } from "../apply/applier.ts";
import { CLUSTER_VERSION_SUPPORTED } from "../apply/cluster-version.ts";
import { encodeCommandBatch } from "../apply/command.ts";
import { encodeMemberRecords } from "../apply/member-records.ts";
import type { DeleteOperation, PutOperation, WriteOperation } from "../apply/operation.ts";
import { NO_BYTES } from "../mvcc/bytes.ts";
import { decodeConfiguration, encodeConfiguration } from "../raft/confchange/codec.ts";
import type { Entry, MemberId } from "../raft/types.ts";
import { layoutOf } from "../storage/layout.ts";
import {
  clusterId,
  hardState,
  openTest,
  removeFolder,
  type TestOptions,
  temporaryFolder,
} from "../storage/testing/fixtures.ts";
import type { DataDirectory } from "../storage/types.ts";
import { salvage } from "./salvage.ts";

export type Values = Readonly<Record<string, string>>;

export function put(key: string, value: string): PutOperation {
  const plain = { lease: 0n, previous: false, expectedModRevision: undefined };
  return { type: "put", key: Buffer.from(key), value: Buffer.from(value), ...plain };
}

export function remove(key: string, end?: string): DeleteOperation {
  const range = { start: Buffer.from(key), end: end === undefined ? undefined : Buffer.from(end) };
  return { type: "delete", ...range, previous: false, expectedModRevision: undefined };
}

export function entryOf(index: bigint, term: bigint, operations: readonly WriteOperation[]): Entry {
  return { index, term, type: "normal", data: encodeCommandBatch({ operations, originTimeMs: 1 }) };
}

/** Writes a real data directory, and flushes its store only on request. */
export class WrittenDisk {
  readonly directory: DataDirectory;
  readonly applier: Applier;
  /** The values after each entry, by revision. */
  readonly states = new Map<number, Values>([[1, {}]]);
  /** The store's file after each flush. */
  readonly files: Buffer[] = [];

  private constructor(directory: DataDirectory) {
    this.directory = directory;
    this.applier = new Applier({ backend: directory.store, clusterId, decodeConfiguration });
  }

  /** The first entry makes `voter` the only member. By default that is the member of this disk. */
  static async create(path: string, options: TestOptions = {}, voter?: MemberId): Promise<WrittenDisk> {
    const directory = await openTest(path, {
      decodeConfiguration,
      segmentLog: true,
      logSegmentMaxBytes: 64 * 1024,
      ...options,
    });
    await directory.stampCluster(clusterId);
    const disk = new WrittenDisk(directory);
    await disk.setVoter(voter ?? directory.identity.memberId);
    return disk;
  }

  async setVoter(id: MemberId): Promise<void> {
    const index = this.applier.appliedIndex + 1n;
    const context = encodeMemberRecords(
      [{ id, name: "r", peerUrl: "", clientUrl: "", joinedIndex: index }],
      CLUSTER_VERSION_SUPPORTED,
    );
    const data = encodeConfiguration({ voters: [id], outgoing: [], learners: [], learnersNext: [], context });
    await this.#append({ index, term: 1n, type: "configuration", data });
  }

  get revision(): number {
    return Number(this.applier.store.revision);
  }

  async write(...operations: WriteOperation[]): Promise<void> {
    const { appliedIndex, store } = this.applier;
    await this.#append(entryOf(appliedIndex + 1n, 1n, operations));
    const values = store
      .live({ start: NO_BYTES, end: NO_BYTES })
      .map((live) => [`${Buffer.from(live.key)}`, `${Buffer.from(store.keyValue(live).value)}`]);
    this.states.set(this.revision, Object.fromEntries(values));
  }

  async #append(entry: Entry): Promise<void> {
    await this.directory.log.append({ hardState: hardState(1, 0n, Number(entry.index)), entries: [entry] });
    this.applier.apply([entry]);
  }

  /** Also removes compacted history, and the first entry, so that the log alone does not suffice. */
  async flush(): Promise<void> {
    const { applier, directory } = this;
    while (applier.store.compactStep({ maxRecords: 1000, maxBytes: 1 << 20 }));
    await directory.store.commit(applier.freeze()!.writes);
    applier.release();
    if (this.files.length === 0) await directory.log.compact(1n);
    this.files.push(readFileSync(layoutOf(directory.path).storeFile));
  }
}

export interface Outcome extends SalvageResult {
  readonly revision: number;
  readonly verified: Values;
  readonly uncertain: Values;
  readonly lost: readonly string[];
}

export async function salvaged(path: string): Promise<Outcome> {
  const scratch = temporaryFolder();
  const keys: SalvagedKey[] = [];
  let revision = -1;
  const result = await salvage(path, { scratch }, async (part) => {
    if (part.type === "begin") revision = part.revision;
    if (part.type === "keys") keys.push(...part.keys);
  }).finally(() => removeFolder(scratch));
  const valuesOf = (wanted: string): Values =>
    Object.fromEntries(
      keys.filter(({ certainty }) => certainty === wanted).map(({ key, value }) => [atob(key), atob(value)]),
    );
  return {
    ...result,
    revision,
    verified: valuesOf("verified"),
    uncertain: valuesOf("uncertain"),
    lost: Object.keys(valuesOf("lost")),
  };
}
