import { expect, test } from "vitest";
import { PutWindow } from "./put-window.ts";

const itemOf = (key: string, value: string) => ({ key: Buffer.from(key), value: Buffer.from(value) });

/** A window whose puts end when the test says so. Its first put, which runs alone, is done. */
async function heldWindow() {
  const puts: { readonly value: string; readonly end: PromiseWithResolvers<void> }[] = [];
  const window = new PutWindow(async ({ value }) => {
    if (value.length === 0) return;
    const end = Promise.withResolvers<void>();
    puts.push({ value: String(value), end });
    await end.promise;
  });
  await window.add(1, itemOf("first", ""));
  await window.settled();
  return { window, puts, values: () => puts.map(({ value }) => value) };
}

test("the lines of skipped values are done only when the newest value is put", async () => {
  const { window, puts, values } = await heldWindow();
  for (const line of [2, 3, 4]) await window.addNewest(line, itemOf("k", `k${line}`));
  await window.addNewest(5, itemOf("other", "other5"));
  for (const { end } of puts) end.resolve();
  await expect.poll(values).toEqual(["k2", "other5", "k4"]);
  expect([window.doneLine, window.isIdle]).toEqual([2, false]);
  puts[2]!.end.resolve();
  await window.settled();
  expect(window.doneLine).toBe(5);
});

test("a value that waits for a put of its key is not put after a failure", async () => {
  const { window, puts, values } = await heldWindow();
  for (const line of [2, 3]) await window.addNewest(line, itemOf("k", `k${line}`));
  puts[0]!.end.reject(new Error("full"));
  await expect(window.settled()).rejects.toThrow("full");
  expect([values(), window.doneLine]).toEqual([["k2"], 1]);
});

test("skipped values take no room in the window", async () => {
  const { window, puts } = await heldWindow();
  const large = itemOf("k", "v".repeat(1024 * 1024));
  for (let line = 2; line < 30; line++) await window.addNewest(line, large);
  expect(puts).toHaveLength(1);
});

test("a line with several keys, such as a revision, is done only when all of them are put", async () => {
  const { window, puts } = await heldWindow();
  for (const key of ["a", "b"]) await window.add(2, itemOf(key, key));
  puts[0]!.end.resolve();
  // This waits for the first put of the key.
  await window.add(3, itemOf("a", ""));
  expect(window.doneLine).toBe(1);
  puts[1]!.end.resolve();
  await window.settled();
  expect(window.doneLine).toBe(3);
});
