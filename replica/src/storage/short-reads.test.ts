import { expect, test, vi } from "vitest";
import { digest, seed } from "./testing/fixtures.ts";
import { useTestFolder } from "./testing/use-test-folder.ts";

vi.mock("node:fs", async (importOriginal) => {
  const fs = await importOriginal<typeof import("node:fs")>();
  const readSync = (file: number, into: Uint8Array, at: number, length: number, position: number): number =>
    fs.readSync(file, into, at, Math.min(length, 10), position);
  return { ...fs, readSync };
});

const { at, open } = useTestFolder();

test("reads that return only a part don't count as damage of the log or the store", async () => {
  const first = await open(at(), { segmentLog: true });
  await seed(first, 5, 5);
  const contents = digest(first.store);
  await first.close();
  const { store, log } = await open();
  expect(digest(store)).toBe(contents);
  expect(log.entries(1n, 6n, Infinity)).toHaveLength(5);
});
