import { existsSync, mkdirSync, readdirSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { quotaError } from "@rstore/proto/testing/quota-error";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";

import type { FatalError } from "../errors.ts";
import type { Machine } from "./machine.types.ts";
import { Scrub } from "./scrub.ts";
import { withCode } from "./system/copy-error.ts";
import { LmdbEngine } from "./system/lmdb-engine.ts";
import { systemMachine } from "./system/system-machine.ts";
import {
  appliedWrites,
  clusterId,
  digest,
  entriesOf,
  hardState,
  key,
  openTest,
  put,
  removeFolder,
  temporaryFolder,
  transfer,
} from "./testing/fixtures.ts";
import { leakPage } from "./testing/leak-page.ts";
import { overwrite } from "./testing/overwrite.ts";
import { runChild } from "./testing/run-child.ts";
import type { DataDirectory, SnapshotChunk, SnapshotDescription } from "./types.ts";

const snapshotChunkBytes = 256 * 1024;

let scratch: string;
let leader: DataDirectory;
let follower: DataDirectory;
const path = (name: string): string => join(scratch, name);

beforeEach(async () => {
  scratch = temporaryFolder();
  leader = await openTest(path("leader"));
  await leader.stampCluster(clusterId);
  await leader.log.append({ hardState: hardState(2, 7n, 500), entries: entriesOf(1, 600, 2) });
  await fill(leader, 500, 2000);
  follower = await openTest(path("follower"));
  await follower.stampCluster(clusterId);
  await follower.log.append({ hardState: hardState(1, 7n, 5), entries: entriesOf(1, 8, 1) });
  await follower.store.commit(appliedWrites(5, 1, clusterId, [put("stale", "1")]));
});

afterEach(async () => {
  await leader.close();
  await follower.close();
  removeFolder(scratch);
});

async function fill(directory: DataDirectory, index: number, keys: number): Promise<void> {
  const writes = Array.from({ length: keys }, (_, i) => put(key(i), Buffer.alloc(800, i)));
  await directory.store.commit(appliedWrites(index, 2, clusterId, writes));
}

async function chunksOf(description: SnapshotDescription, offset = 0): Promise<SnapshotChunk[]> {
  const found: SnapshotChunk[] = [];
  for await (const chunk of leader.snapshots.read(description.snapshotId, offset)!) found.push(chunk);
  return found;
}

describe("making a snapshot", () => {
  it("copies the store at one applied index while commits continue", async () => {
    const before = digest(leader.store);
    const creating = leader.snapshots.create();
    const commit = leader.store.commit(appliedWrites(501, 2, clusterId, [put("later", "1")]));
    const description = await creating;
    await commit;
    expect([500n, 501n]).toContain(description.snapshot.index);
    expect(description.snapshot.term).toBe(2n);
    expect(description.snapshot.configuration.configuration.voters).toEqual([1n, 2n, 3n]);
    if (description.snapshot.index === 500n) {
      await transfer(leader, follower, description);
      await follower.install(await follower.incoming.finish());
      expect(digest(follower.store)).toBe(before);
    }
  });

  it("creates one snapshot at a time and shares it", async () => {
    const [a, b] = await Promise.all([leader.snapshots.create(), leader.snapshots.create()]);
    expect(a.snapshotId).toBe(b.snapshotId);
    expect(leader.snapshots.current()).toBe(a);
    expect(readdirSync(path("leader/snapshots"))).toEqual([a.snapshotId]);
  });

  it("keeps an old snapshot until its readers have finished", async () => {
    const old = await leader.snapshots.create();
    const reading = leader.snapshots.read(old.snapshotId, 0)![Symbol.asyncIterator]();
    await reading.next();
    const young = await leader.snapshots.create();
    expect(leader.snapshots.read(old.snapshotId, 0)).toBeUndefined();
    expect((await reading.next()).value.offset).toBe(snapshotChunkBytes);
    expect(readdirSync(path("leader/snapshots")).sort()).toEqual([old.snapshotId, young.snapshotId].sort());
    await reading.return!();
    expect(readdirSync(path("leader/snapshots"))).toEqual([young.snapshotId]);
    await leader.snapshots.discard();
    expect(readdirSync(path("leader/snapshots"))).toEqual([]);
  });

  it("sends no damaged records to others, because every record is verified first (B7)", async () => {
    await leader.close();
    const fatal: FatalError[] = [];
    leader = await openTest(path("leader"), { fatal });
    overwrite(join(path("leader"), "store", "data.mdb"), Buffer.alloc(800, 199), Buffer.alloc(800, 200));
    await expect(leader.snapshots.create()).rejects.toThrow("does not match its checksum");
    expect(fatal.map(({ reason }) => reason)).toEqual(["corruptStore"]);
    expect(leader.snapshots.current()).toBeUndefined();
    expect(existsSync(join(path("leader"), "store", "damaged"))).toBe(true);
  });

  it.each<[string, (file: string) => void]>([
    ["changed", (file) => overwrite(file, Buffer.alloc(800, 199), Buffer.alloc(800, 200))],
    ["cut off", (file) => truncateSync(file, snapshotChunkBytes)],
    ["deleted", () => rmSync(path("leader/snapshots"), { recursive: true })],
  ])("discards a snapshot whose file was %s, and can create another", async (_what, damage) => {
    const description = await leader.snapshots.create();
    damage(join(path("leader/snapshots"), description.snapshotId, "data.mdb"));
    await expect(chunksOf(description)).rejects.toThrow("a new snapshot is created");
    expect(leader.snapshots.current()).toBeUndefined();
    await transfer(leader, follower, await leader.snapshots.create());
    await follower.install(await follower.incoming.finish());
    expect(digest(follower.store)).toBe(digest(leader.store));
  });

  it("is stopped when the process ends", async () => {
    const creating = leader.snapshots.create();
    await leader.close();
    await expect(creating).rejects.toThrow("the process is ending");
  });

  it("doesn't delay the end of the process, and leaves a clean directory (B8)", async () => {
    await leader.close();
    const copying = Promise.withResolvers<void>();
    const copied = Promise.withResolvers<void>();
    const openTables: Machine["openTables"] = (file, tables) => {
      const engine = systemMachine.openTables(file, tables);
      engine.copyTo = () => {
        copying.resolve();
        return copied.promise;
      };
      return engine;
    };
    leader = await openTest(path("leader"), { machine: { ...systemMachine, openTables } });
    const creating = leader.snapshots.create();
    await copying.promise;
    await leader.close();
    expect(existsSync(path("leader/store/starts")), "it counts as a clean end").toBe(false);
    await expect(openTest(path("leader"))).rejects.toMatchObject({ reason: "directoryLocked" });
    copied.resolve();
    await expect(creating).rejects.toThrow("the process is ending");
    await expect.poll(() => openTest(path("leader")).then((opened) => (leader = opened))).toBeDefined();
  });

  it.each([
    ["Resource temporarily unavailable", "raise the limit of threads"],
    ["Too many open files", "raise the limit of open files"],
    ["Cannot allocate memory", "too little memory"],
  ])("is refused if the copy fails with '%s', and succeeds later", async (text, advice) => {
    const copyTo = vi.spyOn(LmdbEngine.prototype, "copyTo").mockRejectedValueOnce(withCode(new Error(text)));
    onTestFinished(() => copyTo.mockRestore());
    await expect(leader.snapshots.create()).rejects.toMatchObject({
      code: "noResources",
      message: expect.stringContaining(advice),
    });
    await expect(leader.snapshots.create()).resolves.toBeDefined();
  });

  it("is refused when the disk has no room (B11)", async () => {
    await leader.close();
    let freeBytes = 1e12;
    leader = await openTest(path("leader"), {
      faults: { statfs: async () => ({ freeBytes, totalBytes: 1e12 }) },
    });
    freeBytes = leader.store.usage().usedBytes + 1024;
    await expect(leader.snapshots.create()).rejects.toMatchObject({ code: "noSpace" });
    freeBytes = 1e12;
    await leader.snapshots.create();
  });

  it("is created record by record when LMDB cannot account for all pages of the store", async () => {
    await leader.close();
    leakPage(path("leader/store/data.mdb"));
    const fatal: FatalError[] = [];
    leader = await openTest(path("leader"), { fatal });
    const description = await leader.snapshots.create();
    expect(leader.snapshots.storeLeaksPages).toBe(true);
    await transfer(leader, follower, description);
    await follower.install(await follower.incoming.finish());
    expect(digest(follower.store)).toBe(digest(leader.store));
    await follower.snapshots.create();
    expect(follower.snapshots.storeLeaksPages, "the copy leaks no pages").toBe(false);
    expect(fatal).toEqual([]);
  });

  it("reads one record in each step if the disk is slow, also to copy a store that leaks pages", async () => {
    const small = await openTest(path("small"));
    await small.stampCluster(clusterId);
    await small.log.append({ hardState: hardState(2, 7n, 5), entries: entriesOf(1, 5, 2) });
    await fill(small, 5, 30);
    await small.close();
    leakPage(path("small/store/data.mdb"));
    const slow = await openTest(path("small"), { snapshotStepTime: { clock: { nowMs: () => 0 }, maxMs: 0 } });
    const [verify, copy] = [vi.spyOn(Scrub.prototype, "step"), vi.spyOn(LmdbEngine.prototype, "batch")];
    onTestFinished(() => void vi.restoreAllMocks());
    await slow.snapshots.create();
    await slow.close();
    expect(verify.mock.calls.length).toBeGreaterThan(30);
    expect(copy.mock.calls.length).toBeGreaterThan(30);
  });

  it("after the store was given up, the next start sets it aside and keeps the log", async () => {
    const fatal: FatalError[] = [];
    await leader.close();
    leader = await openTest(path("leader"), { fatal });
    await leader.log.compact(400n);
    leader.giveUpStore("it leaks pages");
    expect(fatal).toMatchObject([{ reason: "corruptStore" }]);
    await leader.close();
    leader = await openTest(path("leader"));
    expect(existsSync(path("leader/damaged-store/data.mdb"))).toBe(true);
    expect(leader.start).toMatchObject({ kind: "needsSnapshot", minIndex: 400n });
    expect(leader.log.lastIndex()).toBe(600n);
  });

  it("leaves no files after a restart", async () => {
    await leader.snapshots.create();
    const { said } = await runChild({ do: "inspect", path: path("leader") });
    expect(said.at(-1)!.error).toBe("directoryLocked");
    writeFileSync(path("leader/snapshots/0123456789abcdef"), "");
    await leader.close();
    leader = await openTest(path("leader"));
    expect(leader.snapshots.current()).toBeUndefined();
    expect(existsSync(path("leader/snapshots"))).toBe(false);
  });
});

describe("receiving and installing", () => {
  it("replaces the store and begins the log after the snapshot; term and vote are kept (A15)", async () => {
    const description = await leader.snapshots.create();
    await transfer(leader, follower, description);
    const received = await follower.incoming.finish();
    expect(String(follower.store.get("cur", Buffer.from("stale")))).toBe("1");
    let atSwap: string | undefined;
    await follower.install(received, () => {
      atSwap = digest(follower.store);
    });
    expect(atSwap).toBe(digest(leader.store));
    const { log } = follower;
    expect([log.firstIndex(), log.lastIndex(), log.term(500n)]).toEqual([501n, 500n, 2n]);
    expect(log.initialState()).toMatchObject({
      appliedIndex: 500n,
      hardState: { term: 1n, vote: 7n, commit: 500n },
    });
    await log.append({ hardState: hardState(2, 0n, 501), entries: entriesOf(501, 502, 2) });
    await follower.store.commit(appliedWrites(501, 2, clusterId, [put("new", "1")]));
    await follower.close();
    follower = await openTest(path("follower"));
    expect(follower.log.initialState()).toMatchObject({ appliedIndex: 501n });
    expect(follower.log.lastIndex()).toBe(502n);
    expect(String(follower.store.get("cur", Buffer.from("new")))).toBe("1");
    expect(follower.store.get("cur", Buffer.from("stale"))).toBeUndefined();
  });

  it("doesn't close a store of which a former leader still makes a snapshot", async () => {
    await follower.close();
    const begun = Promise.withResolvers<void>();
    const installed = Promise.withResolvers<void>();
    const makeFolder: Machine["files"]["makeFolder"] = async (folder) => {
      if (dirname(folder) === path("follower/snapshots")) {
        begun.resolve();
        await installed.promise;
      }
      return systemMachine.files.makeFolder(folder);
    };
    const files = { ...systemMachine.files, makeFolder };
    follower = await openTest(path("follower"), { machine: { ...systemMachine, files } });
    await transfer(leader, follower, await leader.snapshots.create());
    const creating = follower.snapshots.create();
    await begun.promise;
    await follower.install(await follower.incoming.finish());
    installed.resolve();
    expect((await creating).snapshot.index).toBe(5n);
    expect(digest(follower.store)).toBe(digest(leader.store));
  });

  it("installs two that arrive close together (A16)", async () => {
    for (const index of [500, 550]) {
      await fill(leader, index, 10);
      const description = await leader.snapshots.create();
      await transfer(leader, follower, description);
      await follower.install(await follower.incoming.finish());
      expect(follower.log.lastIndex()).toBe(BigInt(index));
    }
    expect(digest(follower.store)).toBe(digest(leader.store));
  });

  it.each(["incoming", "incoming/data.mdb"])(
    "starts over if %s was deleted during the transfer",
    async (name) => {
      const description = await leader.snapshots.create();
      await transfer(leader, follower, description);
      rmSync(join(path("follower"), name), { recursive: true });
      await expect(follower.incoming.finish()).rejects.toMatchObject({ code: "badSnapshot" });
      await transfer(leader, follower, description);
      await follower.install(await follower.incoming.finish());
      expect(digest(follower.store)).toBe(digest(leader.store));
    },
  );

  it("continues at the last received byte, also after a restart", async () => {
    const description = await leader.snapshots.create();
    await transfer(leader, follower, description, 3 * snapshotChunkBytes);
    expect(await follower.incoming.begin(description)).toBe(3 * snapshotChunkBytes);
    await follower.close();
    follower = await openTest(path("follower"));
    expect(await follower.incoming.begin(description)).toBe(3 * snapshotChunkBytes);
    await transfer(leader, follower, description);
    await follower.install(await follower.incoming.finish());
    expect(digest(follower.store)).toBe(digest(leader.store));
  });

  it("reads the received part again only after a restart, and can be stopped meanwhile", async () => {
    const description = await leader.snapshots.create();
    await transfer(leader, follower, description, 3 * snapshotChunkBytes);
    const stop = (): void => {
      throw new Error("stopped");
    };
    expect(await follower.incoming.begin(description, stop)).toBe(3 * snapshotChunkBytes);
    await follower.close();
    follower = await openTest(path("follower"));
    await expect(follower.incoming.begin(description, stop)).rejects.toThrow("stopped");
    expect(await follower.incoming.begin(description)).toBe(3 * snapshotChunkBytes);
  });

  it("starts again for another snapshot", async () => {
    const old = await leader.snapshots.create();
    await transfer(leader, follower, old, 2 * snapshotChunkBytes);
    const young = await leader.snapshots.create();
    expect(await follower.incoming.begin(young)).toBe(0);
  });

  it("refuses a gap, a damaged chunk, an early end and a damaged file (C2)", async () => {
    const description = await leader.snapshots.create();
    const chunks = await chunksOf(description);
    const { incoming } = follower;
    await incoming.begin(description);
    await expect(incoming.write(chunks[1]!)).rejects.toMatchObject({ code: "badSnapshot" });
    const damaged = { ...chunks[0]!, data: Buffer.from(chunks[0]!.data).fill(1, 100, 101) };
    await expect(incoming.write(damaged)).rejects.toThrow("does not match its checksum");
    await incoming.write(chunks[0]!);
    await expect(incoming.finish()).rejects.toThrow("it ends at");
    for (const chunk of chunks.slice(1)) await incoming.write(chunk);
    // If the file is damaged on disk before a restart, only the checksum of the whole file detects it.
    await incoming.abort();
    overwrite(path("follower/incoming/data.mdb"), Buffer.alloc(800, 7), Buffer.alloc(800, 8));
    expect(await incoming.begin(description)).toBe(description.sizeBytes);
    await expect(incoming.finish()).rejects.toThrow("the file does not match its checksum");
    expect(await incoming.begin(description)).toBe(0);
    for (const chunk of chunks) await incoming.write(chunk);
    await follower.install(await incoming.finish());
    expect(digest(follower.store)).toBe(digest(leader.store));
  });

  it("refuses the snapshot of another cluster (B3)", async () => {
    const other = await openTest(path("other"));
    await other.stampCluster(99n);
    const description = await leader.snapshots.create();
    await transfer(leader, other, description);
    await expect(other.incoming.finish()).rejects.toMatchObject({ code: "wrongCluster" });
    await other.close();
  });

  it.each([
    ["index", { index: 499n }],
    ["term", { term: 1n }],
  ])(
    "refuses a snapshot whose %s differs from the offer, because the log would continue in the wrong place (A15)",
    async (_, offered) => {
      const description = await leader.snapshots.create();
      const snapshot = { ...description.snapshot, ...offered };
      await transfer(leader, follower, { ...description, snapshot });
      await expect(follower.incoming.finish()).rejects.toThrow("its applied index differs");
    },
  );

  it("refuses a snapshot that is older than the store (D6)", async () => {
    const description = await leader.snapshots.create();
    await follower.store.commit(appliedWrites(501, 2, clusterId));
    await transfer(leader, follower, description);
    await expect(follower.incoming.finish().then((r) => follower.install(r))).rejects.toThrow(
      "is older than",
    );
  });

  it("repairs a member that lost its store, and keeps log entries after the snapshot (B7)", async () => {
    await follower.log.append({ hardState: hardState(2, 0n, 600), entries: entriesOf(1, 600, 2) });
    await follower.store.commit(appliedWrites(400, 2, clusterId));
    await follower.log.compact(300n);
    await follower.close();
    truncateSync(path("follower/store/data.mdb"), 100);
    follower = await openTest(path("follower"));
    expect(follower.start).toMatchObject({ kind: "needsSnapshot", minIndex: 300n });
    await transfer(leader, follower, await leader.snapshots.create());
    await follower.install(await follower.incoming.finish());
    expect(follower.start).toEqual({ kind: "ready" });
    expect(follower.log.initialState()).toMatchObject({
      appliedIndex: 500n,
      hardState: { term: 2n, commit: 600n },
    });
    expect([follower.log.firstIndex(), follower.log.lastIndex()]).toEqual([301n, 600n]);
    expect(existsSync(path("follower/damaged-store"))).toBe(false);
  });

  it("is refused when the disk has no room (B11)", async () => {
    const description = await leader.snapshots.create();
    await follower.close();
    const freeBytes = description.sizeBytes;
    follower = await openTest(path("follower"), {
      faults: { statfs: async () => ({ freeBytes, totalBytes: 1e12 }) },
    });
    await expect(follower.incoming.begin(description)).rejects.toMatchObject({ code: "noSpace" });
  });

  it("takes the room of data that was set aside, and of no more than it needs", async () => {
    const description = await leader.snapshots.create();
    await follower.close();
    const aside = ["removed-0000000000000001", "damaged-store"];
    for (const name of [...aside, "removed-0000000000000001.keep"]) mkdirSync(path(`follower/${name}`));
    const left = (): string[] => aside.filter((name) => existsSync(path(`follower/${name}`)));
    const roomOf = 2 * description.sizeBytes;
    let enoughWith = 1;
    const statfs = async () => ({ freeBytes: left().length > enoughWith ? 0 : roomOf, totalBytes: 1e12 });
    const notes: string[] = [];
    follower = await openTest(path("follower"), {
      faults: { statfs },
      snapshotMarginBytes: 0,
      noted: (note) => notes.push(note),
    });
    await follower.incoming.begin(description);
    expect(left()).toEqual(["damaged-store"]);
    enoughWith = 0;
    await follower.incoming.begin({ ...description, snapshotId: "another" });
    expect(left()).toEqual([]);
    expect(notes).toEqual(aside.map((name) => expect.stringContaining(`${name}/ was deleted`)));
  });

  it("completes before the directory is closed", async () => {
    await transfer(leader, follower, await leader.snapshots.create());
    const installed = follower.install(await follower.incoming.finish());
    const closed = follower.close();
    await installed;
    await closed;
    follower = await openTest(path("follower"));
    expect(follower.notes).toEqual([]);
    expect(digest(follower.store)).toBe(digest(leader.store));
  });

  it("fails with code 76 if renaming the received file exceeds a quota", async () => {
    await transfer(leader, follower, await leader.snapshots.create());
    const received = await follower.incoming.finish();
    using _rename = vi.spyOn(systemMachine.files, "rename").mockRejectedValueOnce(quotaError());
    const failure = { exitCode: 76, message: expect.stringMatching(/moved into place.*quota/) };
    await expect(follower.install(received)).rejects.toMatchObject(failure);
  });

  it("keeps the store when the next snapshot has removed the received file (A16)", async () => {
    const before = digest(follower.store);
    await transfer(leader, follower, await leader.snapshots.create());
    const received = await follower.incoming.finish();
    await fill(leader, 550, 10);
    await follower.incoming.begin(await leader.snapshots.create());
    await expect(follower.install(received)).rejects.toMatchObject({ code: "badSnapshot" });
    expect(digest(follower.store)).toBe(before);
    expect([follower.log.firstIndex(), follower.log.lastIndex()]).toEqual([1n, 8n]);
  });
});

describe("SIGKILL while a snapshot is received and installed", () => {
  const steps = [
    "receive: verified",
    "receive: flushed",
    "install: begin",
    "install: renamed",
    "install: aligned",
  ];

  it.each(steps)("leaves the complete old or new state: %s (B8, B9)", async (killAt) => {
    const expected = digest(leader.store);
    const stale = digest(follower.store);
    await leader.close();
    await follower.close();
    const { signal, said } = await runChild({
      do: "receive",
      path: path("follower"),
      from: path("leader"),
      killAt,
    });
    expect(signal).toBe("SIGKILL");
    expect(said.at(-1)).toEqual({ step: killAt });
    follower = await openTest(path("follower"));
    expect(follower.start).toEqual({ kind: "ready" });
    const isNew = steps.indexOf(killAt) >= steps.indexOf("install: renamed");
    expect(digest(follower.store)).toBe(isNew ? expected : stale);
    expect(follower.log.initialState()).toMatchObject({
      appliedIndex: isNew ? 500n : 5n,
      hardState: { term: 1n, vote: 7n, commit: isNew ? 500n : 5n },
    });
    expect([follower.log.firstIndex(), follower.log.lastIndex()]).toEqual(isNew ? [501n, 500n] : [1n, 8n]);
    leader = await openTest(path("leader"));
    if (isNew) return;
    await transfer(leader, follower, await leader.snapshots.create());
    await follower.install(await follower.incoming.finish());
    expect(digest(follower.store)).toBe(expected);
  });

  it("keeps the received part and continues after it", async () => {
    const description = await leader.snapshots.create();
    await transfer(leader, follower, description);
    await follower.incoming.finish();
    await follower.close();
    expect(statSync(path("follower/incoming/data.mdb")).size).toBe(description.sizeBytes);
    follower = await openTest(path("follower"));
    expect(await follower.incoming.begin(description)).toBe(description.sizeBytes);
    await follower.install(await follower.incoming.finish());
    expect(digest(follower.store)).toBe(digest(leader.store));
  });
});
