import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { prefixEnd } from "./prefix-end.ts";

const bytes = (...values: number[]) => Uint8Array.from(values);

describe("prefixEnd", () => {
  test("is the first key after all keys with the prefix", () => {
    expect(prefixEnd(bytes(1, 2))).toEqual(bytes(1, 3));
    expect(prefixEnd(bytes(1, 0xff, 0xff))).toEqual(bytes(2));
    expect(prefixEnd(bytes(0xff, 0xff))).toEqual(bytes());
    expect(prefixEnd(bytes())).toEqual(bytes());
  });

  test("includes exactly the keys with the prefix", async () => {
    const short = fc.uint8Array({ maxLength: 4 });
    await fc.assert(
      fc.property(short, short, (prefix, key) => {
        const end = prefixEnd(prefix);
        const within = Buffer.compare(key, prefix) >= 0 && (end.length === 0 || Buffer.compare(key, end) < 0);
        const begins = Buffer.from(key).subarray(0, prefix.length).equals(prefix);
        expect(within).toBe(begins);
      }),
    );
  });

  test("doesn't change the prefix, even if it is a Buffer, whose slice is a view", () => {
    for (const prefix of [bytes(1, 2), Buffer.from([1, 2])]) {
      prefixEnd(prefix);
      expect([...prefix]).toEqual([1, 2]);
    }
  });
});
