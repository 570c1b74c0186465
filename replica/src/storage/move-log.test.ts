import { cpSync, existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { quotaError } from "@rstore/proto/testing/quota-error";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { FatalError } from "../errors.ts";
import type { RaftLog } from "./raft-log.ts";
import {
  appliedWrites,
  clusterId,
  entriesOf,
  hardState,
  openTest,
  removeFolder,
  seed,
  type TestOptions,
  temporaryFolder,
} from "./testing/fixtures.ts";
import { withFailingWrites, withLogFiles } from "./testing/log-file-faults.ts";
import { runChild } from "./testing/run-child.ts";
import type { DataDirectory } from "./types.ts";

const slotBytes = 4096;
let folder: string;
let directory: DataDirectory | undefined;

beforeEach(() => {
  folder = temporaryFolder();
});

afterEach(async () => {
  await directory?.close();
  directory = undefined;
  removeFolder(folder);
});

async function open(options: TestOptions = {}): Promise<DataDirectory> {
  directory = await openTest(folder, options);
  return directory;
}

const at = (...names: string[]): string => join(folder, ...names);

/** The contents of the log and the identity, except for the incarnation. */
function contents({ log, identity }: DataDirectory): string {
  const entries = log.entries(log.firstIndex(), log.lastIndex() + 1n, Number.MAX_SAFE_INTEGER);
  const texts = entries.map(
    ({ index, term, data }) => `${index}/${term}/${Buffer.from(data).toString("hex")}`,
  );
  const { hardState, appliedIndex } = log.initialState();
  const { memberId, clusterId, joinedIndex, removedIndex } = identity;
  const state = [...Object.values(hardState), appliedIndex, memberId, clusterId, joinedIndex, removedIndex];
  return `${state} ${log.firstIndex()} ${log.bytesAfter(0n)} ${texts}`;
}

/** The formats of both superblock slots. */
function formats(): number[] {
  const bytes = readFileSync(at("superblock"));
  return [0, slotBytes].map((slot) => bytes.readUInt32LE(slot + 12));
}

async function seeded(): Promise<DataDirectory> {
  const made = await open();
  await seed(made, 900, 400);
  await made.markJoined(3n);
  await made.log.append({ hardState: hardState(2, 9n, 900), entries: entriesOf(901, 1500, 2, 2000) });
  await made.log.compact(300n);
  return made;
}

describe("moving the log to segments", () => {
  it("keeps all entries, and includes appends, a conflict and a compaction during the move", async () => {
    const { log, store } = await seeded();
    const moved = directory!.moveLog();
    expect(directory!.moveLog()).toBe(moved);
    const written: Promise<void>[] = [];
    for (let i = 0; i < 40; i++) {
      const first = i % 4 === 3 ? 1501 + 2 * i - 3 : 1501 + 2 * i;
      written.push(
        log.append({ hardState: hardState(3 + i, 9n, 900), entries: entriesOf(first, 1502 + 2 * i, 3 + i) }),
      );
      if (i % 8 === 0) await written.at(-1);
    }
    await store.commit(appliedWrites(600, 1, clusterId));
    await Promise.all([...written, log.compact(500n)]);
    await moved;
    const before = contents(directory!);
    expect(log.firstIndex()).toBe(501n);
    expect(log.lastIndex()).toBe(1580n);
    expect(existsSync(at("raft"))).toBe(false);
    expect(formats()).toEqual([2, 2]);
    await directory!.close();
    const next = await open();
    expect(contents(next)).toBe(before);
    expect(next.start).toEqual({ kind: "ready" });
    await next.moveLog();
    await next.log.append({ hardState: undefined, entries: entriesOf(1581, 1590, 50) });
    await next.close();
    expect((await open()).log.lastIndex()).toBe(1590n);
    expect(readdirSync(folder).sort()).toEqual(["lock", "log", "store", "superblock"]);
  });

  it("is discarded or finished by the next start after a kill at any step", async () => {
    const steps = ["copied", "verified", "switched", "set aside"];
    for (const [i, step] of steps.entries()) {
      await seeded();
      const before = contents(directory!);
      await directory!.close();
      const { signal } = await runChild({ do: "move", path: folder, killAt: `move: ${step}` });
      expect(signal).toBe("SIGKILL");
      const next = await open();
      expect(contents(next)).toBe(before);
      expect([existsSync(at("raft")), existsSync(at("log"))]).toEqual(i < 2 ? [true, false] : [false, true]);
      expect(formats()).toEqual(i < 2 ? [1, 1] : [2, 2]);
      await next.moveLog();
      expect(contents(next)).toBe(before);
      await next.close();
      removeFolder(folder);
    }
  });

  it("reads raft/ if the superblock is lost before raft/ is set aside, and log/ afterwards", async () => {
    await seeded();
    const before = contents(directory!);
    await directory!.close();
    await runChild({ do: "move", path: folder, killAt: "move: verified" });
    rmSync(at("superblock"));
    expect(contents(await open())).toBe(before);
    expect(existsSync(at("raft"))).toBe(true);
    await directory!.moveLog();
    await directory!.close();
    rmSync(at("superblock"));
    expect(contents(await open())).toBe(before);
    expect(formats().includes(2)).toBe(true);
  });

  it("reads raft/ if the superblock is lost and the copy ends before the commit index", async () => {
    let writes = 0;
    await seeded();
    await directory!.log.append({ hardState: hardState(2, 9n, 1500), entries: [] });
    await directory!.close();
    // A failing disk leaves the unfinished copy behind, as a crash does.
    await open({ fatal: [], machine: withFailingWrites("EIO", () => ++writes >= 4) });
    const before = contents(directory!);
    await expect(directory!.moveLog()).rejects.toMatchObject({ reason: "diskFailed" });
    await directory!.close();
    rmSync(at("superblock"));
    renameSync(at("raft"), at("aside"));
    await expect(open()).rejects.toThrow("before the commit index 1500");
    renameSync(at("aside"), at("raft"));
    expect(contents(await open())).toBe(before);
  });

  it("keeps log/ if the superblock is lost and an outdated raft/ was put back", async () => {
    await seeded();
    await directory!.moveLog();
    await directory!.log.append({ hardState: undefined, entries: entriesOf(1501, 1510, 2) });
    const before = contents(directory!);
    await directory!.close();
    cpSync(at("replaced-raft"), at("raft"), { recursive: true });
    rmSync(at("superblock"));
    for (const _start of [1, 2]) {
      expect(contents(await open())).toBe(before);
      await directory!.close();
    }
  });

  it("refuses raft/ and log/ of different members without a superblock, and keeps both", async () => {
    await seeded();
    await directory!.moveLog();
    const before = contents(directory!);
    await directory!.close();
    await (await openTest(at("other"))).close();
    cpSync(at("other", "raft"), at("raft"), { recursive: true });
    rmSync(at("superblock"));
    for (const _start of [1, 2]) await expect(open()).rejects.toThrow("are not logs of the same member");
    rmSync(at("raft"), { recursive: true });
    expect(contents(await open())).toBe(before);
  });

  it("does not return to raft/ when one slot of the superblock is damaged", async () => {
    await seeded();
    await directory!.moveLog();
    await directory!.close();
    const bytes = readFileSync(at("superblock"));
    for (const slot of [0, slotBytes]) {
      writeFileSync(at("superblock"), Buffer.from(bytes).fill(0, slot, slot + 100));
      const { log } = await open();
      expect([log.lastIndex(), existsSync(at("log")), existsSync(at("raft"))]).toEqual([1500n, true, false]);
      await directory!.close();
    }
  });
});

it("answers an empty append while the medium is replaced, right after an append with entries", async () => {
  const log = (await open()).log as RaftLog;
  const written = log.append({ hardState: hardState(1, 0n, 0), entries: entriesOf(1, 3) });
  const replaced = log.replaceMedium(async () => {
    await log.append({ hardState: undefined, entries: [] });
    throw new Error("the old medium stays");
  });
  await expect(replaced).rejects.toThrow("stays");
  await written;
});

describe("a store that fails while the log is moved", () => {
  it("leaves the log in raft/, since nothing is written after a failure (B5)", async () => {
    const fatal: FatalError[] = [];
    let failing = false;
    await open({
      fatal,
      faults: {
        beforeCommit: async (name) => {
          if (failing && name === "store") throw Object.assign(new Error("refused"), { code: "EIO" });
        },
        atStep: (step) => {
          if (step !== "move: copied") return;
          failing = true;
          directory!.store.commit(appliedWrites(6, 1, clusterId)).catch(() => undefined);
        },
      },
    });
    await seed(directory!, 10, 5);
    await expect(directory!.moveLog()).rejects.toMatchObject({ reason: "diskFailed" });
    expect(fatal.map(({ reason }) => reason)).toEqual(["diskFailed"]);
    expect([formats(), existsSync(at("raft"))]).toEqual([[1, 1], true]);
    await directory!.close();
    expect((await open()).log.lastIndex()).toBe(10n);
  });
});

describe("a disk without room for both logs", () => {
  it("changes nothing, and a later attempt succeeds (B11)", async () => {
    let freeBytes = 1e6;
    await open({ faults: { statfs: async () => ({ freeBytes, totalBytes: 1e10 }) } });
    await seed(directory!, 10, 5);
    await expect(directory!.moveLog()).rejects.toMatchObject({ code: "noSpace" });
    await directory!.log.append({ hardState: undefined, entries: entriesOf(11, 12) });
    freeBytes = 1e9;
    await directory!.moveLog();
    expect(directory!.log.lastIndex()).toBe(12n);
    expect(existsSync(at("log"))).toBe(true);
  });

  it("keeps the log in use when it fills up during the copy (B11)", async () => {
    const fatal: FatalError[] = [];
    let writes = 0;
    await open({ fatal, machine: withFailingWrites("ENOSPC", () => ++writes === 3) });
    await seed(directory!, 900, 400);
    await directory!.log.append({ hardState: undefined, entries: entriesOf(901, 1500, 2, 2000) });
    await expect(directory!.moveLog()).rejects.toMatchObject({ code: "noSpace" });
    expect(fatal).toEqual([]);
    expect(existsSync(at("log"))).toBe(false);
    await directory!.log.append({ hardState: undefined, entries: entriesOf(1501, 1502, 2) });
    await directory!.moveLog();
    expect(directory!.log.lastIndex()).toBe(1502n);
  });

  it("advises a look at the quota, which the free space does not show (B11)", async () => {
    const fatal: FatalError[] = [];
    const machine = withLogFiles((file) => {
      file.write = () => Promise.reject(quotaError());
    });
    await seed(await open({ fatal, machine }), 10, 5);
    await expect(directory!.moveLog()).rejects.toMatchObject({
      code: "noSpace",
      message: expect.stringMatching(/^the log is not moved: .*this user's quota$/),
    });
    expect(fatal).toEqual([]);
    expect(existsSync(at("log"))).toBe(false);
  });
});

it("ends the process, and names the cause, if the disk refuses a write of the copy (B5)", async () => {
  const fatal: FatalError[] = [];
  let writes = 0;
  await open({ fatal, machine: withFailingWrites("EIO", () => ++writes === 3) });
  await seed(directory!, 900, 400);
  await directory!.log.append({ hardState: undefined, entries: entriesOf(901, 1500, 2, 2000) });
  await expect(directory!.moveLog()).rejects.toMatchObject({ reason: "diskFailed" });
  expect(fatal.map(({ message }) => message)).toEqual([
    "the log could not be moved: a write to log/ failed: EIO; look at the disk (dmesg)",
  ]);
});
