import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type Bucket, type Entry, layOutFile, writeFile } from "./bbolt-file.ts";
import { fnv1a64 } from "./bbolt-page.ts";
import { readBbolt } from "./testing/bbolt-reader.ts";

const proceed = async (): Promise<void> => {};

async function written(buckets: readonly Bucket[]): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of writeFile(buckets, await layOutFile(buckets, proceed), proceed))
    chunks.push(chunk);
  return Buffer.concat(chunks);
}

function bucket(name: string, entries: readonly Entry[]): Bucket {
  return {
    name,
    // The layout must not need the values.
    entries: (values) => [values ? entries : entries.map(({ key, valueBytes }) => ({ key, valueBytes }))],
  };
}

/** Returns entries with ascending keys of the given sizes. */
function entriesOf(sizes: readonly (readonly [key: number, value: number])[]): Entry[] {
  return sizes.map(([keyBytes, valueBytes], at) => {
    const key = Buffer.alloc(4 + keyBytes, at);
    key.writeUInt32BE(at);
    return { key, valueBytes, value: Buffer.alloc(valueBytes, at + 1) };
  });
}

const pairs = (entries: readonly Entry[]) => entries.map(({ key, value }) => [key, value]);

describe("a file of bbolt", () => {
  it("contains the entries of its buckets, for any number and sizes of entries", async () => {
    const size = fc.oneof(
      fc.nat(40),
      fc.integer({ min: 0, max: 3000 }),
      fc.integer({ min: 3900, max: 13_000 }),
    );
    const sizes = fc.array(fc.tuple(fc.nat(1500), size), { maxLength: 400, size: "max" });
    await fc.assert(
      fc.property(sizes, sizes, async (first, second) => {
        const [a, b] = [entriesOf(first), entriesOf(second)];
        const found = readBbolt(await written([bucket("a", a), bucket("b", b)]));
        expect([...found]).toEqual([
          ["a", pairs(a)],
          ["b", pairs(b)],
        ]);
      }),
      { numRuns: 10 },
    );
  });

  it("has pages that are almost full", async () => {
    const entries = entriesOf(Array.from({ length: 100_000 }, () => [13, 50] as const));
    const file = await written([bucket("a", entries)]);
    const bytes = entries.length * (16 + 17 + 50);
    expect(file.length).toBeLessThan(1.05 * bytes);
    expect(readBbolt(file).get("a")).toHaveLength(entries.length);
  });

  it("can't be written from unsorted keys", async () => {
    const entries = entriesOf([
      [1, 1],
      [1, 1],
    ]);
    await expect(written([bucket("a", entries.reverse())])).rejects.toThrow("keys of a bucket ascend");
  });

  it("uses FNV-1a: the published hash of foobar", () => {
    expect(fnv1a64(Buffer.from("foobar"))).toBe(0x85944171f73967e8n);
  });
});
