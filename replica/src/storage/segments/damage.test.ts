import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { open as openFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import type { FatalError } from "../../errors.ts";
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
} from "../testing/fixtures.ts";
import { withFailingWrites, withLogFiles } from "../testing/log-file-faults.ts";
import { overwrite } from "../testing/overwrite.ts";
import { type LogWrite, recordingMachine } from "../testing/record-log-writes.ts";
import type { DataDirectory } from "../types.ts";
import { saltBytes } from "./frame.ts";
import { parseSegmentName } from "./segment-maker.ts";

let folder: string;
let directory: DataDirectory | undefined;

beforeEach(async () => {
  folder = temporaryFolder();
  const first = await open();
  await seed(first, 60, 40);
  for (let i = 61; i <= 120; i++) {
    await first.log.append({ hardState: undefined, entries: entriesOf(i, i, 2, 700) });
  }
  await first.close();
});

afterEach(async () => {
  await directory?.close();
  removeFolder(folder);
});

async function open(options: TestOptions = {}): Promise<DataDirectory> {
  directory = await openTest(folder, { segmentLog: true, logSegmentMaxBytes: 16 * 1024, ...options });
  return directory;
}

type Read = (into: Uint8Array, at: number, length: number, position: number) => Promise<unknown>;

const inLog = (...names: string[]): string => join(folder, "log", ...names);

function segments(): string[] {
  return readdirSync(inLog()).sort();
}

describe("log/", () => {
  it("is refused when a segment with entries is missing (B10)", async () => {
    const names = segments();
    expect(names.length).toBeGreaterThan(3);
    for (const name of names.slice(0, 3)) {
      const bytes = readFileSync(inLog(name));
      rmSync(inLog(name));
      await expect(open()).rejects.toMatchObject({ reason: "corruptLog", exitCode: 73 });
      writeFileSync(inLog(name), bytes);
    }
    expect((await open()).log.lastIndex()).toBe(120n);
  });

  it("is refused when its newest segments are missing, because the previous one refers to them (B10)", async () => {
    const whole = readdirSync(inLog()).sort();
    for (let left = whole.length - 1; left > 0; left--) {
      rmSync(inLog(whole[left]!));
      const outcome = await open().then(
        ({ log }) => log.lastIndex(),
        (error: FatalError) => error.reason,
      );
      // The newest segment may have been prepared and contain nothing yet.
      expect(["corruptLog", ...(left === whole.length - 1 ? [120n] : [])]).toContain(outcome);
      await directory?.close();
    }
  });

  it("is refused when its newest segment was emptied after a crash (B10)", async () => {
    removeFolder(folder);
    folder = temporaryFolder();
    const { log } = await open();
    await seed(directory!, 60, 40);
    for (let i = 61; segments().length < 4; i++) {
      await log.append({ hardState: undefined, entries: entriesOf(i, i, 2, 700) });
    }
    cpSync(inLog(), join(folder, "crashed"), { recursive: true });
    await directory!.close();
    rmSync(inLog(), { recursive: true });
    cpSync(join(folder, "crashed"), inLog(), { recursive: true });
    // The last one is prepared and contains nothing yet.
    writeFileSync(inLog(segments().at(-2)!), "");
    await expect(open()).rejects.toThrow(/segment \d+ is empty/);
  });

  it.each([0, 10, 400])(
    "is refused when a file is cut off %i bytes into an acknowledged write (B10)",
    async (into) => {
      const { log } = await open();
      for (const i of [121, 122])
        await log.append({ hardState: undefined, entries: entriesOf(i, i, 2, 700) });
      await directory!.close();
      const data = Buffer.alloc(700, 122);
      const path = inLog(segments().find((name) => readFileSync(inLog(name)).includes(data))!);
      const bytes = readFileSync(path);
      const frameAt = bytes.lastIndexOf(bytes.subarray(0, saltBytes), bytes.indexOf(data));
      writeFileSync(path, bytes.subarray(0, frameAt + into));
      await expect(open()).rejects.toThrow(/log\/ is damaged: segment \d+ is cut off/);
    },
  );

  it.each([0, 10, 50])(
    "opens after a crash %i bytes into a seal that makes its file grow (B6)",
    async (into) => {
      const { log } = await open();
      await log.append({ hardState: undefined, entries: entriesOf(121, 121, 2, 40_000) });
      const [name, bytes] = segments()
        .filter(parseSegmentName)
        .map((one) => [one, readFileSync(inLog(one))] as const)
        .find(([, { length }]) => length > 40_000)!;
      await directory!.close();
      for (const later of segments().filter((one) => one > name)) rmSync(inLog(later));
      writeFileSync(inLog(name), readFileSync(inLog(name)).subarray(0, bytes.length + into));
      expect((await open()).log.lastIndex()).toBe(121n);
    },
  );

  it("opens after a clean stop, however little room its last write has left", async () => {
    for (let bytes = 400; bytes < 2400; bytes += 50) {
      removeFolder(folder);
      const options = { logSegmentMaxBytes: 2048 };
      const { log } = await open(options);
      const sizes = [...Array<number>(5).fill(3000), 1, bytes];
      for (const [i, size] of sizes.entries())
        await log.append({ hardState: undefined, entries: entriesOf(i + 1, i + 1, 1, size) });
      await directory!.close();
      expect((await open(options)).log.lastIndex()).toBe(7n);
      await directory!.close();
    }
  });

  it("is refused when a sector can't be read, and not cut off before it (B10)", async () => {
    const { log } = await open({ logSegmentMaxBytes: 1024 * 1024 });
    await log.append({ hardState: undefined, entries: entriesOf(121, 200, 2, 700) });
    await log.append({ hardState: undefined, entries: entriesOf(201, 280, 2, 700) });
    await directory!.close();
    const probe = await openFile(folder);
    const handles = Object.getPrototypeOf(probe) as { read: Read };
    await probe.close();
    const { read } = handles;
    // The kernel returns what is before a bad sector, and the error only to a read that begins there.
    const badAt = 80_000;
    const spy = vi.spyOn(handles, "read").mockImplementation(function (
      this: unknown,
      into,
      at,
      length,
      from,
    ) {
      if (from < badAt) return read.call(this, into, at, Math.min(length, badAt - from), from);
      return Promise.reject(Object.assign(new Error("EIO"), { code: "EIO" }));
    });
    onTestFinished(() => void spy.mockRestore());
    await expect(open()).rejects.toMatchObject({
      reason: "diskFailed",
      message: expect.stringMatching(/\(EIO\): look at the disk \(dmesg\)$/),
    });
  });

  it("is not taken for damaged when a read fails, and opens again when the disk is back", async () => {
    let failing = false;
    const machine = withLogFiles((file) => {
      const { readNow } = file;
      file.readNow = (into, position) => {
        if (failing) throw Object.assign(new Error("EIO"), { code: "EIO" });
        return readNow.call(file, into, position);
      };
    });
    const fatal: FatalError[] = [];
    const { log } = await open({ fatal, machine, logCacheMaxBytes: 1 });
    failing = true;
    expect(() => log.entries(70n, 71n, 1)).toThrow("of log/ cannot be read (EIO): look at the disk");
    expect(fatal.map((error) => error.exitCode)).toEqual([75]);
    await directory!.close();
    expect((await open()).log.lastIndex()).toBe(120n);
  });

  it("loses segments that were left over", async () => {
    const names = segments();
    const [first] = names;
    const left = `${"0".repeat(16)}${first!.slice(16)}`;
    writeFileSync(inLog(left), readFileSync(inLog(first!)));
    expect((await open()).log.lastIndex()).toBe(120n);
    expect(segments()).not.toContain(left);
    expect(segments()).toEqual(expect.arrayContaining(names));
  });

  it("is never taken for blank when it is missing or empty (B1)", async () => {
    for (const name of segments()) rmSync(inLog(name));
    await expect(open()).rejects.toThrow("log/ is damaged: it is missing or empty");
    rmSync(inLog(), { recursive: true });
    await expect(open()).rejects.toMatchObject({
      reason: "corruptLog",
      message: expect.stringMatching(/If the others are a majority, replace .* Otherwise keep its data/),
    });
    rmSync(join(folder, "superblock"));
    await expect(openTest(folder, { segmentLog: true })).rejects.toThrow("but store/ has data");
    // Nothing tells the format now, so the message must not name only the folder of the older one.
    await expect(openTest(folder, { segmentLog: false })).rejects.toThrow(
      "the log is damaged: log/ and raft/ are missing or empty, but store/ has data",
    );
  });

  it("is refused when it is an older copy (B2, B10)", async () => {
    cpSync(inLog(), join(folder, "old"), { recursive: true });
    const { log } = await open();
    await log.append({ hardState: hardState(3, 5n, 121), entries: entriesOf(121, 122, 3) });
    await directory!.close();
    rmSync(inLog(), { recursive: true });
    cpSync(join(folder, "old"), inLog(), { recursive: true });
    await expect(open()).rejects.toThrow("it may be an old copy");
  });

  it("replaces a lost superblock and reports it", async () => {
    rmSync(join(folder, "superblock"));
    const { notes, log } = await openTest(folder).then((opened) => {
      directory = opened;
      return opened;
    });
    expect(notes.join()).toContain("superblock");
    expect(log.lastIndex()).toBe(120n);
  });

  it("ends the process with corruptLog when a read detects damage (B7)", async () => {
    const fatal: FatalError[] = [];
    const { log } = await open({ fatal, logCacheMaxBytes: 1 });
    for (const name of segments()) {
      if (readFileSync(inLog(name)).includes(Buffer.alloc(700, 70))) {
        overwrite(inLog(name), Buffer.alloc(700, 70), Buffer.alloc(700, 71));
      }
    }
    expect(() => log.entries(70n, 71n, 1)).toThrow("log/ is damaged: entry 70 does not match its checksum");
    expect(fatal.map((error) => [error.reason, error.exitCode])).toEqual([["corruptLog", 73]]);
    await expect(log.append({ hardState: undefined, entries: entriesOf(121, 121) })).rejects.toThrow(
      "damaged",
    );
  });

  it("releases segments during compaction, and reuses one of them (B13)", async () => {
    const { log, store } = await open();
    const before = new Set(segments());
    await store.commit(appliedWrites(120, 2, clusterId));
    await log.compact(119n);
    for (let i = 121; i < 160; i++) {
      await log.append({ hardState: undefined, entries: entriesOf(i, i, 2, 700) });
    }
    await directory!.close();
    expect(segments().filter((name) => before.has(name)).length).toBeLessThan(3);
    expect((await open()).log.firstIndex()).toBe(120n);
  });
});

describe("a write to the log that fails", () => {
  it("is repeated at the next start, because the kernel may count it as written (B5)", async () => {
    const writes: LogWrite[] = [];
    await open({ machine: recordingMachine(writes) });
    const [again, next] = writes;
    const { before, name, position, data } = again!;
    const end = position + data.byteLength;
    expect(data.byteLength).toBeGreaterThan(0);
    expect(before.get(name)!.subarray(position, end)).toEqual(data);
    expect(next).toMatchObject({ name, position: end });
  });

  it("at the end of a segment is not followed by a write to the next one, which would leave a gap (B5)", async () => {
    const written: string[] = [];
    let failing: string | undefined;
    const machine = withLogFiles((file, path) => {
      const { write } = file;
      file.write = (data, position) => {
        written.push(path);
        if (path !== failing) return write.call(file, data, position);
        return Promise.reject(Object.assign(new Error("EIO"), { code: "EIO" }));
      };
    });
    const { log } = await open({ machine, fatal: [] });
    await log.append({ hardState: undefined, entries: entriesOf(121, 121) });
    failing = written.at(-1);
    written.length = 0;
    // The entry does not fit, so the only write to this segment is its last frame.
    const append = log.append({ hardState: undefined, entries: entriesOf(122, 122, 2, 16 * 1024) });
    await expect(append).rejects.toMatchObject({ reason: "diskFailed" });
    expect(written).toEqual([failing]);
  });

  it.each([
    ["EIO", "diskFailed"],
    ["ENOSPC", "diskFull"],
  ] as const)("with %s ends the process as %s, and nothing more is written (B5)", async (code, reason) => {
    let failing = false;
    const fatal: FatalError[] = [];
    const { log } = await open({ fatal, machine: withFailingWrites(code, () => failing) });
    failing = true;
    const append = () => log.append({ hardState: undefined, entries: entriesOf(121, 121) });
    await expect(append()).rejects.toMatchObject({ reason });
    failing = false;
    await expect(append()).rejects.toMatchObject({ reason });
    expect(fatal.map((error) => error.reason)).toEqual([reason]);
    await directory!.close();
    expect((await open()).log.lastIndex()).toBe(120n);
  });
});
