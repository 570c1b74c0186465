import { expect, test } from "vitest";
import { SharedReads } from "./shared-reads.ts";

const { signal } = new AbortController();

/** The test ends each read. `begun` has the reads in the order of their start. */
function manualReads() {
  const begun: PromiseWithResolvers<string>[] = [];
  const reads = new SharedReads(() => {
    begun.push(Promise.withResolvers<string>());
    return begun.at(-1)!.promise;
  });
  return { reads, begun };
}

test("callers share the next read, and get neither the result nor the error of one in progress", async () => {
  const { reads, begun } = manualReads();
  const first = reads.read("a", signal);
  const later = Promise.all([reads.read("a", signal), reads.read("a", signal)]);
  begun[0]!.reject(new Error("no leader"));
  await expect(first).rejects.toThrow("no leader");
  begun[1]!.resolve("new");
  expect(await later).toEqual(["new", "new"]);
  expect(begun).toHaveLength(2);
});

test("a name can be read again after all of its reads have ended", async () => {
  const reads = new SharedReads(async (name) => name);
  await reads.read("a", signal);
  expect(await reads.read("a", signal)).toBe("a");
});

test("a read does not wait for a read of another name", async () => {
  const { reads, begun } = manualReads();
  void reads.read("a", signal);
  const other = reads.read("b", signal);
  begun[1]!.resolve("b");
  expect(await other).toBe("b");
});

test("a caller that cancels does not end the read of other callers", async () => {
  const { reads, begun } = manualReads();
  const stopping = new AbortController();
  const first = reads.read("a", signal);
  const leaving = reads.read("a", stopping.signal);
  const staying = reads.read("a", signal);
  stopping.abort();
  await expect(leaving).rejects.toMatchObject({ reason: "canceled" });
  await expect(reads.read("a", stopping.signal)).rejects.toMatchObject({ reason: "canceled" });
  begun[0]!.resolve("old");
  await first;
  begun[1]!.resolve("new");
  expect(await staying).toBe("new");
});
