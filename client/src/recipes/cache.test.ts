import { expect, onTestFinished, test, vi } from "vitest";
import { bytesFrom, jsonFrom } from "../bytes.ts";
import type { Keyspace } from "../keyspace.ts";
import type { WatchEvent } from "../types.ts";
import { PrefixCache } from "./cache.ts";

/** The key "limit" has these values at the revisions 1, 2 and so on. The first one is the state. */
function storeWith(...texts: readonly string[]): Keyspace {
  async function* changes(): AsyncGenerator<unknown> {
    for (const [at, text] of texts.entries()) {
      const keyValue = { key: bytesFrom("limit"), value: bytesFrom(text) };
      const revision = BigInt(at + 1);
      yield { events: [{ ...keyValue, keyValue, revision }], isState: at === 0, partial: false, revision };
    }
    await new Promise(() => {});
  }
  return { watch: () => ({ changes }) } as unknown as Keyspace;
}

test("a cache goes on after onChange has thrown, and reports the error as uncaught", async () => {
  const report = vi.spyOn(globalThis, "queueMicrotask").mockImplementation(() => {});
  onTestFinished(() => report.mockRestore());
  const limits: number[] = [];
  const onChange = ([event]: readonly WatchEvent[]): void => void limits.push(jsonFrom(event!.value));
  const cache = await PrefixCache.open(storeWith("1", "{", "3"), { onChange });
  await cache.reached(3n);
  expect([limits, cache.getText("limit")]).toEqual([[1, 3], "3"]);
  expect(report.mock.lastCall![0]).toThrow(SyntaxError);
});

test("a cache does not open if onChange throws for the first keys", async () => {
  const onChange = ([event]: readonly WatchEvent[]): void => jsonFrom(event!.value);
  await expect(PrefixCache.open(storeWith("{"), { onChange })).rejects.toThrow(SyntaxError);
});
