import { createHash } from "node:crypto";
import { fromBinary } from "@bufbuild/protobuf";
import { KeyValueSchema } from "@rstore/proto/etcd/kv";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { StateReads } from "../../runtime/replica-api.ts";
import { readBbolt } from "./testing/bbolt-reader.ts";
import { openSavedStore, put, remove, type SavedStore, together } from "./testing/saved-store.ts";

let store: SavedStore;
beforeEach(async () => {
  store = await openSavedStore();
});
afterEach(() => store.close());

type Buckets = Map<string, [Buffer, Buffer][]>;

/** `changed` replaces some of the member's answers. */
async function savedBuckets(changed?: Partial<StateReads>): Promise<Buckets> {
  const file = await store.save(changed);
  const database = file.subarray(0, -32);
  expect(file.length % 512).toBe(32);
  expect(file.subarray(-32)).toEqual(createHash("sha256").update(database).digest());
  return readBbolt(database);
}

/** Returns `main_sub` with a `t` for tombstones, `key=value`, and the create revision, mod revision, version and lease. */
function keysOf(buckets: Buckets): [string, string, ...bigint[]][] {
  return buckets.get("key")!.map(([revision, record]) => {
    const numbers = `${revision.readBigUInt64BE(0)}${revision.toString("latin1", 8, 9)}${revision.readBigUInt64BE(9)}`;
    const { key, value, ...rest } = fromBinary(KeyValueSchema, record);
    const { createRevision, modRevision, version, lease } = rest;
    const text = `${Buffer.from(key)}=${Buffer.from(value)}`;
    return [numbers + revision.toString("latin1", 17), text, createRevision, modRevision, version, lease];
  });
}

describe("a snapshot", () => {
  it("of an empty store has all buckets and no keys", async () => {
    const buckets = await savedBuckets();
    expect([...buckets.keys()]).toEqual([
      "alarm",
      "auth",
      "authRoles",
      "authUsers",
      "cluster",
      "key",
      "lease",
      "members",
      "members_removed",
      "meta",
    ]);
    expect(keysOf(buckets)).toEqual([]);
  });

  it("has every key with its revisions, version and lease, in the order of changes", async () => {
    await store.write(
      { type: "lease-grant", lease: 7n, ttlMs: 60_500 },
      { type: "lease-grant", lease: 0xffff_ffff_ffff_fff0n, ttlMs: 5000 },
      put("a", "1"),
      put("b", "1", 7n),
      together(put("z", "2"), put("a", "2", 0xffff_ffff_ffff_fff0n)),
      put("gone", "3"),
      remove("gone"),
      put("c", ""),
    );
    const buckets = await savedBuckets();
    expect(keysOf(buckets)).toEqual([
      ["3_0", "b=1", 3n, 3n, 1n, 7n],
      ["4_0", "a=2", 2n, 4n, 2n, -16n],
      ["4_1", "z=2", 4n, 4n, 1n, 0n],
      ["7_0", "c=", 7n, 7n, 1n, 0n],
    ]);
    expect(buckets.get("lease")).toEqual([
      [Buffer.from("0000000000000007", "hex"), Buffer.from("0807103d", "hex")],
      [Buffer.from("fffffffffffffff0", "hex"), Buffer.from("08f0ffffffffffffffff011005", "hex")],
    ]);
    const compacted = Buffer.from("00000000000000075f0000000000000000", "hex");
    expect(Object.fromEntries(buckets.get("meta")!.map(([key, value]) => [key, value]))).toMatchObject({
      finishedCompactRev: compacted,
      scheduledCompactRev: compacted,
      storageVersion: Buffer.from("3.6.0"),
    });
  });

  it("has a record at the store's revision if the last change was a delete", async () => {
    await store.write(put("a", "1"), put("b", "1"), remove("b"));
    expect(keysOf(await savedBuckets())).toEqual([
      ["2_0", "a=1", 2n, 2n, 1n, 0n],
      ["4_0t", "=", 0n, 0n, 0n, 0n],
    ]);
  });

  it("is refused if the disk has lost a key (B7)", async () => {
    await store.write(put("a", "1"), put("b", "1"));
    const saving = store.save({
      rangeStep: (query) => store.api.rangeStep({ ...query, start: Buffer.from("b") }),
    });
    await expect(saving).rejects.toThrow("is damaged (it lacks 1 of its 2 keys)");
  });

  it("may have more keys than the store counts, as during a delete of several turns", async () => {
    await store.write(put("a", "1"), put("b", "1"));
    const file = await store.save({ status: () => ({ ...store.api.status(), totalKeys: 1 }) });
    expect(keysOf(readBbolt(file.subarray(0, -32)))).toHaveLength(2);
  });

  it("of 200,000 keys has the state at one revision while clients write", async () => {
    const keys = Array.from({ length: 200_000 }, (_, i) => `k${i}`);
    for (let at = 0; at < keys.length; at += 4000) {
      await store.write(...keys.slice(at, at + 4000).map((key) => put(key, "first")));
    }
    const revision = store.api.answerState().revision;
    let isSaved = false;
    const saving = savedBuckets().finally(() => {
      isSaved = true;
    });
    for (let round = 0; round < 200; round++) {
      await store.write(put("k9", "later"), put(`new${round}`, ""), remove("k5"));
    }
    expect(isSaved, "the writes end before the snapshot").toBe(false);
    const records = keysOf(await saving);
    expect(records.map(([, text]) => text)).toEqual(keys.map((key) => `${key}=first`));
    expect(records.at(-1)![0]).toBe(`${revision}_0`);
  });

  it("has every lease if they are read in several steps", async () => {
    for (const lease of [1n, 2n, 3n]) await store.write({ type: "lease-grant", lease, ttlMs: 60_000 });
    const all = store.api.leases;
    const leases = { ...all, get: (id: bigint) => all.get(id), list: (after: bigint) => all.list(after, 1) };
    expect((await savedBuckets({ leases })).get("lease")).toHaveLength(3);
  });

  it("has a short lease for keys whose lease ended while they were read", async () => {
    await store.write({ type: "lease-grant", lease: 7n, ttlMs: 60_000 }, put("a", "1", 7n));
    const leases = { ...store.api.leases, list: () => [] };
    const buckets = await savedBuckets({ leases });
    expect(buckets.get("lease")).toEqual([
      [Buffer.from("0000000000000007", "hex"), Buffer.from("08071001", "hex")],
    ]);
  });

  describe("whose revision is compacted while it is read", () => {
    /** The revision is compacted after the first key was read. */
    function overtaken(times: number): Partial<StateReads> {
      let left = times;
      return {
        rangeStep(query) {
          const isOvertaken = query.start.length > 0 && left-- > 0;
          return store.api.rangeStep({ ...query, maxKeys: 1, revision: isOvertaken ? 2n : query.revision });
        },
      };
    }

    beforeEach(() =>
      store.write(put("a", "1"), put("a", "2"), put("b", "1"), { type: "compact", revision: 3n }),
    );

    it("is read again at a newer revision", async () => {
      const names = keysOf(await savedBuckets(overtaken(2))).map(([name]) => name);
      expect(names).toEqual(["3_0", "4_0"]);
    });

    it("fails after three attempts, before anything is sent", async () => {
      const parts = store.snapshots(overtaken(3)).stream(new AbortController().signal);
      const message = expect.stringContaining("was compacted 3 times");
      await expect(parts.next()).rejects.toMatchObject({ reason: "limit-exceeded", message });
    });
  });

  it("frees its place when its caller goes away", async () => {
    const snapshots = store.snapshots();
    const calls = [new AbortController(), new AbortController()];
    const parts = calls.map(({ signal }) => snapshots.stream(signal));
    for (const part of parts) await part.next();
    const next = () => snapshots.stream(new AbortController().signal).next();
    await expect(next()).rejects.toThrow("already sends 2 snapshots");
    calls[0]!.abort();
    expect(await next()).toMatchObject({ done: false });
    await expect(parts[0]!.next()).rejects.toThrow("aborted");
  });
});
