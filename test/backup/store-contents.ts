import { randomBytes } from "node:crypto";
import { Applier } from "@rstore/replica/internal/apply/applier";
import type { Store } from "@rstore/replica/internal/mvcc/store";
import { MemoryBackend } from "@rstore/replica/internal/mvcc/testing/memory-backend";
import { decodeConfiguration } from "@rstore/replica/internal/raft/confchange/codec";
import { openDataDirectory } from "@rstore/replica/internal/storage/open-data-directory";

const nothing = new Uint8Array(0);

/** Everything about the keys of a store that clients can see, and a hash that also covers the places within revisions. */
export interface Contents {
  readonly keys: readonly string[];
  readonly hash: bigint;
}

/** Forgets the history before the revision: only then do the hashes of stores with other histories agree. */
export function contentsOf(store: Store, revision: bigint): Contents {
  store.compact(revision);
  const all = { start: nothing, end: nothing, revision, reverse: false, keysOnly: false, countOnly: false };
  const step = store.rangeStep({ ...all, maxKeys: 1000, maxBytes: 1e9 });
  const hashing = store.hash(revision);
  if ("reason" in step || "reason" in hashing) throw new Error(`revision ${revision} can't be read`);
  const hashed = hashing.step({ maxRecords: 1e6, maxBytes: 1e9 });
  if (hashed === undefined || "reason" in hashed) throw new Error(`revision ${revision} can't be hashed`);
  const keys = step.keyValues.map(({ key, value, createRevision, modRevision, version, lease }) => {
    const text = `${Buffer.from(key)}=${Buffer.from(value).toString("base64")}`;
    return `${text} created ${createRevision} changed ${modRevision} version ${version} lease ${lease}`;
  });
  return { keys, hash: hashed.hash };
}

/** Copies the state of a replica that doesn't run. */
export async function copyState(dataDir: string): Promise<{ clusterId: bigint; base: MemoryBackend }> {
  const onFatal = (error: Error): never => {
    throw error;
  };
  const directory = await openDataDirectory(dataDir, { randomBytes, decodeConfiguration, onFatal });
  const base = new MemoryBackend();
  for (const table of ["meta", "rev", "cur", "idx"] as const) {
    const rows = directory.store.scan(table, { start: nothing, end: undefined });
    base.write([...rows].map(([key, value]) => ({ table, key, value })));
  }
  await directory.close();
  return { clusterId: directory.identity.clusterId ?? 0n, base };
}

/** The revision and the number of keys with which a replica would start from this directory. */
export async function storedIn(dataDir: string): Promise<{ revision: bigint; keys: number }> {
  const { clusterId, base } = await copyState(dataDir);
  const { store } = new Applier({ backend: base, clusterId, decodeConfiguration });
  return { revision: store.revision, keys: [...store.live({ start: nothing, end: nothing })].length };
}
