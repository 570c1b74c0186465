import { createHash } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { create, toBinary } from "@bufbuild/protobuf";
import { createClient } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { KeyValueSchema } from "@rstore/proto/etcd/kv";
import { AlarmMemberSchema, AlarmType, Maintenance } from "@rstore/proto/etcd/rpc";
import { announced } from "@rstore/proto/testing/skips";
import { type Bucket, layOutFile, writeFile } from "@rstore/replica/internal/etcd/snapshot/bbolt-file";
import { describe, expect, it, onTestFinished } from "vitest";
import { clusterForTest } from "../cluster/use-cluster.ts";
import { findEtcd } from "../etcd/find-etcd.ts";
import { EtcdApi, EtcdServer } from "../import/etcd-server.ts";
import { rstore, rstoreJson } from "./commands.ts";
import { storedIn } from "./store-contents.ts";

const etcd = findEtcd();
const missing = "missing" in etcd && etcd.missing;

async function startEtcd(): Promise<string> {
  const server = await EtcdServer.start((etcd as { program: string }).program);
  onTestFinished(() => server.stop());
  return server.url;
}

async function startRstore(): Promise<string> {
  const cluster = await clusterForTest(1);
  return cluster.replica(0).clientUrl;
}

/** Writes the file that `etcdctl snapshot save` would write. */
async function save(url: string, path: string): Promise<void> {
  const blobs: Uint8Array[] = [];
  const client = createClient(Maintenance, createGrpcTransport({ baseUrl: url }));
  for await (const { blob } of client.snapshot({})) blobs.push(blob);
  writeFileSync(path, Buffer.concat(blobs));
}

describe.each<[string, () => Promise<string>]>([
  ["rstore", startRstore],
  ...("program" in etcd ? [["etcd", startEtcd] as [string, () => Promise<string>]] : []),
])("a snapshot of %s", (_, start) => {
  it("is restored with its keys, revisions and leases", async () => {
    const url = await start();
    const api = new EtcdApi(url);
    const { ID: lease } = await api.lease.leaseGrant({ TTL: 3600n });
    for (let at = 0; at < 300; at++)
      await api.put(`k${at % 100}`, `${at}`.repeat(50), at % 7 === 0 ? lease : 0n);
    await api.put("large", Buffer.alloc(1_000_000, "x"));
    await api.kv.deleteRange({ key: Buffer.from("k3"), rangeEnd: Buffer.from("k5") });
    await api.kv.txn({
      success: ["a", "b"].map((key) => ({
        request: { case: "requestPut", value: { key: Buffer.from(key), value: Buffer.from(key) } } as const,
      })),
    });

    const restored = await clusterForTest(0);
    const file = join(restored.directory, "snapshot.db");
    await save(url, file);
    const dataDir = join(restored.directory, "r1");
    const result = await rstoreJson<{ revision: number }>(undefined, [
      "restore",
      file,
      "--data-dir",
      dataDir,
    ]);
    expect(result).toMatchObject({ leases: 1, dataDir, from: { revision: Number(await api.revision()) } });
    const replica = await restored.addReplica();
    await replica.ready();
    const copy = new EtcdApi(replica.clientUrl);
    expect(await copy.contents()).toEqual(await api.contents());
    const revisionsOf = async (from: EtcdApi) => {
      const { kvs } = await from.kv.range({ key: Buffer.from("k"), rangeEnd: Buffer.from("l") });
      return kvs.map(({ createRevision, modRevision, version }) => [createRevision, modRevision, version]);
    };
    expect(await revisionsOf(copy)).toEqual(await revisionsOf(api));
    expect(await copy.revision()).toBe(BigInt(result.revision));
    expect(result.revision).toBeGreaterThan(await api.revision());
    expect(await copy.lease.leaseTimeToLive({ ID: lease })).toMatchObject({ grantedTTL: 3600n });

    const bytes = readFileSync(file);
    bytes[bytes.length >> 1]! ^= 1;
    writeFileSync(file, bytes);
    const again = ["restore", file, "--data-dir", join(restored.directory, "other")];
    expect((await rstore(undefined, again)).stderr).toMatch(
      /snapshot.db is damaged: its SHA-256 is wrong.*`etcdutl hashkv`.*--skip-hash-check/,
    );
    writeFileSync(file, bytes.subarray(0, -100));
    expect((await rstore(undefined, again)).stderr).toMatch(
      /it is cut off, or a copy of a running etcd's file.*only in member\/wal.* A file that is cut off can't be restored/,
    );
  });
});

it.skipIf(announced(missing))(
  "a deleted key beyond the limit is refused, with advice that works",
  async () => {
    const url = await startEtcd();
    const api = new EtcdApi(url);
    const key = "k".repeat(1025);
    await api.put(key, "long");
    await api.kv.deleteRange({ key: Buffer.from(key) });
    await api.put("short", "stays");
    const { directory } = await clusterForTest(0);
    const file = join(directory, "snapshot.db");
    const restore = ["restore", file, "--data-dir", join(directory, "r1")];
    await save(url, file);
    expect((await rstore(undefined, restore)).stderr).toMatch(/has 1025 bytes.*etcdctl compact --physical/);
    await api.kv.compact({ revision: await api.revision(), physical: true });
    await save(url, file);
    expect(await rstoreJson(undefined, restore)).toMatchObject({ keys: 1 });
  },
);

/** Writes a snapshot with these buckets. Returns the arguments that restore it. */
async function restoreCommandFor(
  buckets: readonly Bucket[],
  damage?: (database: Buffer) => void,
): Promise<string[]> {
  const proceed = async (): Promise<void> => {};
  const database = await buffer(writeFile(buckets, await layOutFile(buckets, proceed), proceed));
  damage?.(database);
  const { directory } = await clusterForTest(0);
  const file = join(directory, "snapshot.db");
  writeFileSync(file, Buffer.concat([database, createHash("sha256").update(database).digest()]));
  return ["restore", file, "--data-dir", join(directory, "r1")];
}

it("a snapshot whose newest revisions were compacted away, as by etcd 3.4, is restored at its revision", async () => {
  const value = Buffer.from("000000000000000c5f0000000000000000", "hex");
  const compaction = { key: Buffer.from("finishedCompactRev"), value, valueBytes: value.length };
  const buckets: readonly Bucket[] = [
    { name: "key", entries: () => [] },
    { name: "meta", entries: () => [[compaction]] },
  ];
  const restore = await restoreCommandFor(buckets);
  expect(await rstoreJson(undefined, restore)).toMatchObject({ from: { revision: 12 } });
  expect(await storedIn(restore.at(-1)!)).toEqual({ revision: 1_000_000_012n, keys: 0 });
});

describe("a snapshot of an etcd whose revision was raised by --bump-revision", () => {
  function restoreCommandAt(revision: bigint): Promise<string[]> {
    const key = Buffer.from(`${revision.toString(16).padStart(16, "0")}5f${"0".repeat(16)}`, "hex");
    const put = { key: Buffer.from("k"), version: 1n, createRevision: revision };
    const value = toBinary(KeyValueSchema, create(KeyValueSchema, put));
    return restoreCommandFor([{ name: "key", entries: () => [[{ key, value, valueBytes: value.length }]] }]);
  }

  it("is restored if the revision is a time in microseconds", async () => {
    const restore = await restoreCommandAt(1_700_000_000_000_000n);
    await rstoreJson(undefined, restore);
    expect(await storedIn(restore.at(-1)!)).toEqual({ revision: 1_700_001_000_000_000n, keys: 1 });
  });

  it.each([
    ["is a time in nanoseconds", 1_700_000_000_000_000_000n, "1000000000"],
    ["exceeds the limit after it is raised", 8_500_000_000_000_000n, "1000000000000000"],
    ["leaves room for only a few writes", 2n ** 53n - 10n, "0"],
  ])("is refused if the revision %s", async (_, revision, raise) => {
    const restore = await restoreCommandAt(revision);
    expect(await rstore(undefined, [...restore, "--raise-revision", raise])).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(
        /^rstore: the revision of the etcd, .* is too high.*--from-etcd[^\n]*\n$/,
      ),
    });
    expect(existsSync(restore.at(-1)!)).toBe(false);
  });
});

it.each([
  ["warns of the alarm CORRUPT", AlarmType.CORRUPT, true],
  ["ignores the alarm NOSPACE", AlarmType.NOSPACE, false],
])("the restore of a snapshot %s", async (_, alarm, isWarned) => {
  const key = toBinary(AlarmMemberSchema, create(AlarmMemberSchema, { memberID: 7n, alarm }));
  const entry = { key, value: new Uint8Array(0), valueBytes: 0 };
  const restore = await restoreCommandFor([{ name: "alarm", entries: () => [[entry]] }]);
  const { code, stderr } = await rstore(undefined, restore);
  expect([code, stderr.includes("had the alarm CORRUPT")]).toEqual([0, isWarned]);
});

const user = { key: Buffer.from("root"), value: new Uint8Array(0), valueBytes: 0 };

it.each([
  ["with", [user], "the users and roles of the etcd are not taken over"],
  ["without", [], "the snapshot has no users"],
])("the restore of a snapshot %s users says that access control is off", async (_, users, cause) => {
  const restore = await restoreCommandFor([{ name: "authUsers", entries: () => [users] }]);
  expect((await rstore(undefined, restore)).stderr).toContain(`${cause}: access control is off`);
});

it("the restore of a snapshot refuses the options that choose among backups", async () => {
  const restore = await restoreCommandFor([]);
  const choices = ["--revision", "5", "--cluster", "00000000000000c1", "--without", "one"];
  expect(await rstore(undefined, [...restore, ...choices])).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("leave out --revision, --cluster, --without"),
  });
});

describe("a snapshot with the right SHA-256, of an etcd whose disk is damaged", () => {
  const pageBytes = 4096;
  const countAt = 10;
  const revisionKey = (main: number) =>
    Buffer.from(`${main.toString(16).padStart(16, "0")}5f${"0".repeat(16)}`, "hex");
  const entryOf = (key: Uint8Array, value: Uint8Array) => ({ key, value, valueBytes: value.length });

  function putsAt(revisions: readonly number[]): Bucket {
    const entries = revisions.map((main) => {
      const put = {
        key: Buffer.from(`k${main}`),
        value: Buffer.alloc(1000),
        version: 1n,
        createRevision: BigInt(main),
      };
      return entryOf(revisionKey(main), toBinary(KeyValueSchema, create(KeyValueSchema, put)));
    });
    return { name: "key", entries: () => [entries] };
  }

  // Pages 3 to 5 are leaves with three keys each, and page 6 is their parent.
  it.each<[string, (page: (id: number) => Buffer) => void]>([
    ["a leaf hides a key", (page) => page(5).writeUInt16LE(2, countAt)],
    ["a leaf hides all its keys", (page) => page(5).writeUInt16LE(0, countAt)],
    ["a branch hides a leaf", (page) => page(6).writeUInt16LE(2, countAt)],
    ["a leaf has older contents", (page) => page(3).copy(page(5), 8, 8)],
  ])("is refused if %s", async (_, damage) => {
    const restore = await restoreCommandFor([putsAt([2, 3, 4, 5, 6, 7, 8, 9, 10])], (database) =>
      damage((id) => database.subarray(id * pageBytes, (id + 1) * pageBytes)),
    );
    const stderr = expect.stringMatching(/the database of etcd is damaged.*another member/);
    expect(await rstore(undefined, restore)).toMatchObject({ code: 1, stderr });
  });

  it("is restored with a warning if it lacks a revision that is not compacted", async () => {
    const compaction = entryOf(Buffer.from("scheduledCompactRev"), revisionKey(5));
    const restore = await restoreCommandFor([
      putsAt([3, 6, 7, 9]),
      { name: "meta", entries: () => [[compaction]] },
    ]);
    const stderr = expect.stringContaining("lacks revision 8,");
    expect(await rstore(undefined, restore)).toMatchObject({ code: 0, stderr });
  });
});
