import { renameSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { FatalError } from "../errors.ts";
import { keyMaxBytes } from "./environment.ts";
import type { KvWrite } from "./kv-backend.types.ts";
import type { StoreBackend } from "./store-backend.ts";
import {
  appliedWrites,
  clusterId,
  digest,
  openTest,
  put,
  removeFolder,
  seed,
  temporaryFolder,
} from "./testing/fixtures.ts";
import type { DataDirectory } from "./types.ts";

let folder: string;
let directory: DataDirectory;

beforeEach(async () => {
  folder = temporaryFolder();
  directory = await openTest(folder);
});

afterEach(async () => {
  await directory.close();
  removeFolder(folder);
});

const bytes = (...values: number[]): Uint8Array => Uint8Array.from(values);

describe("reading and writing", () => {
  it("stores raw bytes, including the empty value, and deletes", async () => {
    const { store } = directory;
    const large = Buffer.alloc(3 * 1024 * 1024, 0xab);
    const writes: KvWrite[] = [
      { table: "cur", key: bytes(0), value: bytes() },
      { table: "cur", key: Buffer.alloc(keyMaxBytes, 0xff), value: bytes(0, 255, 0) },
      { table: "rev", key: bytes(0), value: large },
    ];
    await store.commit(writes);
    expect(store.get("cur", bytes(0))).toHaveLength(0);
    expect([...store.get("cur", Buffer.alloc(keyMaxBytes, 0xff))!]).toEqual([0, 255, 0]);
    expect(large.equals(store.get("rev", bytes(0))!)).toBe(true);
    expect(store.get("idx", bytes(0))).toBeUndefined();
    await store.commit([{ table: "cur", key: bytes(0), value: undefined }]);
    expect(store.get("cur", bytes(0))).toBeUndefined();
  });

  it("returns copies that later reads don't change", async () => {
    const { store } = directory;
    await store.commit([put("a", "first"), put("b", "other")]);
    const first = store.get("cur", Buffer.from("a"))!;
    store.get("cur", Buffer.from("b"));
    const [, scanned] = store.scan("cur", { start: Buffer.from("b"), end: undefined }).next().value!;
    store.get("cur", Buffer.from("a"));
    expect([String(first), String(scanned)]).toEqual(["first", "other"]);
  });

  it("applies the writes of one commit in order", async () => {
    const { store } = directory;
    await store.commit([
      put("a", "1"),
      put("a", "2"),
      { table: "cur", key: Buffer.from("b"), value: undefined },
      put("b", "3"),
    ]);
    expect([String(store.get("cur", Buffer.from("a"))), String(store.get("cur", Buffer.from("b")))]).toEqual([
      "2",
      "3",
    ]);
  });

  it.each([0, 5000])("does not find a key of %i bytes, and reports no damage", (length) => {
    expect(directory.store.get("cur", Buffer.alloc(length))).toBeUndefined();
  });

  it("refuses an invalid key before LMDB receives any write of the batch", async () => {
    const { store } = directory;
    const bad = (key: Uint8Array) => () =>
      store.commit([put("a", "1"), { table: "cur", key, value: bytes(1) }]);
    expect(bad(bytes())).toThrow("a key of 0 bytes");
    expect(bad(Buffer.alloc(keyMaxBytes + 1))).toThrow(`a key of ${keyMaxBytes + 1} bytes`);
    await store.commit([]);
    expect(store.get("cur", Buffer.from("a"))).toBeUndefined();
  });

  it("scans like a sorted array, in both directions, for every pair of bounds", async () => {
    const keys = [[0], [0, 0], [0, 1], [1], [1, 0], [5], [5, 5], [255], [255, 255]].map((k) =>
      Buffer.from(k),
    );
    const { store } = directory;
    await store.commit(keys.map((k) => ({ table: "idx", key: k, value: k })));
    const bounds = [Buffer.alloc(0), ...keys, Buffer.from([2]), Buffer.from([255, 255, 255])];
    for (const start of bounds) {
      for (const end of [undefined, ...bounds]) {
        const within = keys.filter((k) => k.compare(start) >= 0 && (!end || k.compare(end) < 0)).map(String);
        const forward = [...store.scan("idx", { start, end })].map(([k]) => String(k));
        const backward = [...store.scan("idx", { start, end, reverse: true })].map(([k]) => String(k));
        expect(forward).toEqual(within);
        expect(backward).toEqual(within.toReversed());
      }
    }
  });
});

describe("durability", () => {
  it("commits a batch completely or not at all, in the order of the calls", async () => {
    const { store } = directory;
    await seed(directory, 1, 1);
    await Promise.all(
      Array.from({ length: 10 }, (_, i) => store.commit([put("a", `${i}`), put(`k${i}`, "x")])),
    );
    expect(String(store.get("cur", Buffer.from("a")))).toBe("9");
    const before = digest(store);
    await directory.close();
    directory = await openTest(folder);
    expect(digest(directory.store)).toBe(before);
  });

  it("writes the applied index in the same transaction as the changes (B8)", async () => {
    await directory.stampCluster(clusterId);
    await directory.store.commit(appliedWrites(7, 2, clusterId, [put("a", "1")]));
    await directory.close();
    directory = await openTest(folder);
    expect(directory.log.initialState()).toMatchObject({ appliedIndex: 7n });
  });
});

describe("usage", () => {
  it("counts pages in use, which decrease when keys are deleted, though the file does not shrink", async () => {
    const { store } = directory;
    const empty = store.usage().usedBytes;
    const writes = Array.from({ length: 2000 }, (_, i) => put(`k${i}`, Buffer.alloc(1000)));
    await store.commit(writes);
    const full = store.usage();
    expect(full.usedBytes).toBeGreaterThan(2_000_000);
    expect(full.usedBytes).toBeLessThan(4_000_000);
    await store.commit(writes.map(({ table, key }) => ({ table, key, value: undefined })));
    expect(store.usage().usedBytes).toBeLessThan(empty + 100_000);
    expect(store.usage().fileBytes).toBeGreaterThanOrEqual(full.fileBytes);
  });
});

describe("scrub", () => {
  it("reads every record once in a pass, in steps", async () => {
    const { store } = directory;
    const writes = Array.from({ length: 500 }, (_, i) => put(`k${i}`, "v", i % 2 === 0 ? "cur" : "rev"));
    await store.commit(writes);
    let records = 0;
    let steps = 0;
    for (let passed = false; !passed; steps++) {
      const progress = store.scrubStep({ maxRecords: 100, maxBytes: 1e6 });
      expect(progress.records).toBeLessThanOrEqual(100);
      records += progress.records;
      passed = progress.passed;
    }
    expect(records).toBe(500);
    expect(steps).toBeGreaterThan(5);
  });

  it.each(["meta", "cur", "idx", "rev"] as const)(
    "ends its pass although %s grows faster than it reads",
    async (table) => {
      const { store } = directory;
      const bounds = { maxRecords: 4, maxBytes: 1e6 };
      if (table !== "rev") await store.commit([put("z", "v", table)]);
      let passed = false;
      for (let step = 10; step < 25; step++) {
        await store.commit(Array.from({ length: 6 }, (_, at) => put(`k${step}/${at}`, "v", table)));
        passed ||= store.scrubStep(bounds).passed;
      }
      expect(passed).toBe(true);
    },
  );
});

it("the check of meta begins with the access rules, because a start reads only a part of the table (B7)", async () => {
  const store = directory.store as StoreBackend;
  await store.commit(["access", "x", "y", "z"].map((key) => put(key, "v", "meta")));
  const { environment } = store;
  await environment.commit(() =>
    environment.table("meta").put(Buffer.from("access"), Buffer.from("damaged")),
  );
  expect(() => store.checkMetaStep({ maxRecords: 1, maxBytes: 1e6 })).toThrow("does not match its checksum");
});

describe("faults", () => {
  it("ends with diskFailed on an I/O error, shows nothing of that batch and retries nothing (B5)", async () => {
    const fatal: FatalError[] = [];
    let failing = false;
    await directory.close();
    directory = await openTest(folder, {
      fatal,
      faults: {
        beforeCommit: async () => {
          if (failing) throw Object.assign(new Error("Input/output error"), { code: 5 });
        },
      },
    });
    await directory.store.commit([put("a", "1")]);
    failing = true;
    await expect(directory.store.commit([put("a", "2")])).rejects.toMatchObject({
      reason: "diskFailed",
      exitCode: 75,
    });
    failing = false;
    await expect(directory.store.commit([put("a", "3")])).rejects.toThrow("Input/output error");
    expect(fatal).toHaveLength(1);
    expect(String(directory.store.get("cur", Buffer.from("a")))).toBe("1");
  });

  it("distinguishes a full disk from a broken one (B11)", async () => {
    const fatal: FatalError[] = [];
    let failing = false;
    await directory.close();
    directory = await openTest(folder, {
      fatal,
      faults: {
        beforeCommit: async () => {
          if (failing) throw Object.assign(new Error("No space left on device"), { code: 28 });
        },
      },
    });
    failing = true;
    await expect(directory.store.commit([put("a", "2")])).rejects.toMatchObject({
      reason: "diskFull",
      exitCode: 76,
    });
  });
});

it("frees hundreds of pages in the first commit to a copy, as after the installation of a snapshot", async () => {
  const file = join(folder, "store", "data.mdb");
  const keys = Array.from({ length: 200 }, (_, at) => Buffer.from(`large ${at}`));
  const value = Buffer.alloc(20_000, 7);
  await seed(directory, 2, 0);
  await directory.store.commit(
    appliedWrites(
      1,
      1,
      clusterId,
      keys.map((key) => ({ table: "rev", key, value })),
    ),
  );
  await (directory.store as StoreBackend).environment.copyTo(`${file}.copy`);
  await directory.close();
  renameSync(`${file}.copy`, file);
  directory = await openTest(folder);
  // Otherwise LMDB ends the whole process.
  await directory.store.commit(
    appliedWrites(
      2,
      1,
      clusterId,
      keys.map((key) => ({ table: "rev", key, value: undefined })),
    ),
  );
  expect(directory.store.get("rev", keys[0]!)).toBeUndefined();
});

it("reports damage, and no bug, if the first commit after a start can't read a page (B7)", async () => {
  const meta = (directory.store as StoreBackend).environment.table("meta");
  vi.spyOn(meta, "get").mockImplementationOnce(() => {
    throw new Error("MDB_CORRUPTED: Located page was wrong type");
  });
  const commit = directory.store.commit([{ table: "cur", key: bytes(0), value: bytes() }]);
  await expect(commit).rejects.toMatchObject({ reason: "corruptStore" });
});
