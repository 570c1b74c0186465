import { join } from "node:path";
import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { emptyBounds, encodeBounds, encodeIdentity } from "../log-state.ts";
import {
  appliedWrites,
  clusterId,
  entriesOf,
  hardState,
  openTest,
  removeFolder,
  temporaryFolder,
} from "../testing/fixtures.ts";
import {
  type LogFiles,
  type LogWrite,
  readLogFiles,
  recordingMachine,
} from "../testing/record-log-writes.ts";
import { type EncodedFrame, encodeFrame } from "./frame.ts";
import { LogReplay } from "./replay.ts";
import { parseSegmentName } from "./segment-maker.ts";

const sectorBytes = 512;
const writes: LogWrite[] = [];
let folder: string;
/** The files after all writes. */
let files: LogFiles;

/** Appends, conflicts, a reset, compactions and changes of the identity, over many segments, some of them reused. */
beforeAll(async () => {
  folder = temporaryFolder();
  const options = { segmentLog: true, logSegmentMaxBytes: 16 * 1024, machine: recordingMachine(writes) };
  const directory = await openTest(folder, options);
  const { log, store } = directory;
  await directory.stampCluster(clusterId);
  let last = 0;
  for (let term = 1; term <= 40; term++) {
    const first = term % 5 === 0 ? Math.max(last - 2, 1) : last + 1;
    last = first + (term % 4);
    await log.append({
      hardState: hardState(term, 7n, 0),
      entries: entriesOf(first, last, term, (term * 331) % 2500),
    });
    if (term % 8 !== 0) continue;
    await store.commit(appliedWrites(last - 3, Number(log.term(BigInt(last - 3))), clusterId));
    await log.compact(BigInt(last - 3));
  }
  await log.reset({ index: 500n, term: 50n });
  for (let i = 501; i < 540; i += 3) {
    await log.append({ hardState: undefined, entries: entriesOf(i, i + 2, 51, 900) });
  }
  files = readLogFiles(join(folder, "log"));
  await directory.close();
});

afterAll(() => removeFolder(folder));

function replay(found: LogFiles): LogReplay {
  const log = new LogReplay();
  const images = [...found].flatMap(([name, bytes]) => {
    const parsed = parseSegmentName(name);
    return parsed ? [{ ...parsed, bytes }] : [];
  });
  images.sort((a, b) => a.number - b.number);
  for (const image of images) log.read({ ...image, start: image.number * 1e6 });
  return log;
}

/** The state with which a start would continue, or the reason why it would refuse. */
function outcome(found: LogFiles): string {
  const { fault, bounds, identity, index } = replay(found);
  if (fault) return `${fault.reason}: ${fault.what}`;
  if (!identity) return "blank";
  const terms = [];
  for (let i = bounds.baseIndex + 1n; i <= bounds.lastIndex; i++) terms.push(index.mark(i).term);
  return `${encodeBounds(bounds).toString("hex")} ${encodeIdentity(identity).toString("hex")} ${terms}`;
}

function withBytes(found: LogFiles, name: string, change: (bytes: Buffer) => Buffer): LogFiles {
  return new Map(found).set(name, change(Buffer.from(found.get(name)!)));
}

/** The files after a write of which only some sectors reached the disk. */
function torn({ before, name, position, data }: LogWrite, keeps: (sector: number) => boolean): LogFiles {
  return withBytes(before, name, (old) => {
    const bytes = Buffer.concat([
      old,
      Buffer.alloc(Math.max(0, position + data.byteLength - old.byteLength)),
    ]);
    for (let at = position; at < position + data.byteLength;) {
      const end = Math.min(position + data.byteLength, (Math.floor(at / sectorBytes) + 1) * sectorBytes);
      if (keeps(Math.floor(at / sectorBytes))) data.copy(bytes, at, at - position, end - position);
      at = end;
    }
    return bytes;
  });
}

describe("the replay of a log", () => {
  it("restores everything that was written, also from reused files", () => {
    expect(replay(files)).toMatchObject({ fault: undefined, bounds: { baseIndex: 500n, lastIndex: 539n } });
    const names = new Set(writes.map(({ name }) => name));
    expect(names.size).toBeGreaterThan(5);
    const recycled = writes.filter(
      ({ before, name, position }) => position === 0 && before.get(name)!.some((byte) => byte !== 0),
    );
    expect(recycled.length).toBeGreaterThan(2);
  });

  it("restores the state before or after a write that was cut off at any sector, and reports no damage (B6)", () => {
    for (const write of writes) {
      const possible = [outcome(write.before), outcome(torn(write, () => true))];
      const first = Math.floor(write.position / sectorBytes);
      const end = Math.ceil((write.position + write.data.byteLength) / sectorBytes);
      for (let cut = first; cut <= end; cut++) {
        expect(possible).toContain(outcome(torn(write, (sector) => sector < cut)));
        expect(possible).toContain(outcome(torn(write, (sector) => sector >= cut)));
      }
    }
  });

  it("restores the state before or after a write of which only some sectors reached the disk", async () => {
    const endless = fc.iterator(fc.boolean(), { minLength: Number.POSITIVE_INFINITY });
    const property = fc.property(fc.nat(writes.length - 1), endless, (at, kept) => {
      const write = writes[at]!;
      const possible = [outcome(write.before), outcome(torn(write, () => true))];
      expect(possible).toContain(outcome(torn(write, () => kept.next().value!)));
    });
    await fc.assert(property, { numRuns: 500 });
  });

  it("refuses a changed bit in data that a later write relied on (B7)", () => {
    const whole = outcome(files);
    const last = writes.at(-2)!;
    let refused = 0;
    for (const [name, { byteLength }] of files) {
      for (let sector = 0; sector * sectorBytes < byteLength; sector++) {
        const at = Math.min(byteLength - 1, sector * sectorBytes + ((sector * 97) % sectorBytes));
        const found = outcome(
          withBytes(files, name, (bytes) => {
            bytes[at]! ^= 1 << (sector % 8);
            return bytes;
          }),
        );
        const isOfLast = name === last.name && at >= last.position;
        // Without any frame a start refuses the directory, because it has a superblock.
        if (found.startsWith("corruptLog") || found === "blank") refused++;
        else if (isOfLast) expect([whole, outcome(last.before)]).toContain(found);
        else expect(found).toBe(whole);
      }
    }
    expect(refused).toBeGreaterThan(10);
  });
});

describe("the chain of checksums", () => {
  const salt = Buffer.from("saltsalt");

  /** A frame with one entry that follows the frame with checksum `previous`. */
  function frame(
    index: number,
    term: number,
    { previous = 0, durableOffset = 0, isSeal = false },
  ): EncodedFrame {
    const at = BigInt(index);
    const bounds = { ...emptyBounds, lastIndex: at, lastTerm: BigInt(term), lastPosition: at * 100n };
    const entries = isSeal ? [] : entriesOf(index, index, term, 60);
    const identity = durableOffset === 0 ? { ...blank, memberId: 7n } : undefined;
    return encodeFrame(
      { bounds, identity, baseConfiguration: undefined, entries, isSeal },
      { salt, previous, durableOffset },
    );
  }

  const blank = { clusterId: undefined, incarnation: 1n, joinedIndex: undefined, removedIndex: undefined };
  const image = (number: number, ...parts: Buffer[]) => ({
    number,
    salt,
    start: number * 1e6,
    bytes: Buffer.concat([...parts, Buffer.alloc(1000)]),
  });

  it("excludes frames that were written after an incomplete write, which was then replaced", () => {
    const first = frame(1, 1, {});
    const durableOffset = first.bytes.byteLength;
    const cutOff = frame(2, 1, { previous: first.checksum, durableOffset });
    const afterIt = frame(3, 1, { previous: cutOff.checksum, durableOffset });
    const instead = frame(2, 2, { previous: first.checksum, durableOffset });
    expect(instead.bytes.byteLength).toBe(cutOff.bytes.byteLength);
    const log = new LogReplay();
    log.read(image(1, first.bytes, instead.bytes, afterIt.bytes));
    expect(log).toMatchObject({ fault: undefined, bounds: { lastIndex: 2n, lastTerm: 2n } });
  });

  it("connects a segment only to the one before it", () => {
    const first = frame(1, 1, {});
    const seal = frame(1, 1, {
      previous: first.checksum,
      durableOffset: first.bytes.byteLength,
      isSeal: true,
    });
    for (const previous of [seal.checksum, seal.checksum + 1]) {
      const log = new LogReplay();
      log.read(image(1, first.bytes, seal.bytes));
      log.read(image(2, frame(2, 1, { previous }).bytes));
      expect(log.fault?.reason).toBe(previous === seal.checksum ? undefined : "corruptLog");
    }
  });
});
