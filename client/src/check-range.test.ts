import { create } from "@bufbuild/protobuf";
import { RangeRequestSchema } from "@rstore/proto/rstore/v1/kv";
import { expect, test } from "vitest";
import type { Client } from "./index.ts";
import { clientOf, failure, replica } from "./testing/client-harness.ts";
import { FakeStore } from "./testing/fake-store.ts";

/** A store that returns all keys for each range, as for a request that has lost its body. */
async function storeThatIgnoresRanges(keys: readonly string[]) {
  const store = new FakeStore();
  const client = clientOf([await replica({}, store)]);
  await client.batch(keys.map((key) => ({ type: "put", key, value: "1" })));
  const range = store.range.bind(store);
  store.range = () => range(create(RangeRequestSchema));
  return client;
}

test.each<[string, string, (client: Client) => Promise<unknown>]>([
  ["deletePages of a prefix", "b", (c) => c.deletePages({ prefix: "b/" }).next()],
  ["deletePages of a range", "c", (c) => c.deletePages({ key: "b", rangeEnd: "c" }).next()],
  ["deletePages to the end", "a", (c) => c.deletePages({ key: "b", toEnd: true }).next()],
  ["deletePages in a scope", "c/2", (c) => c.prefix("b/").deletePages({ key: "1", toEnd: true }).next()],
  ["range", "b0", (c) => c.range({ prefix: "b/" })],
  ["range in a scope", "a/1", (c) => c.prefix("b/").range()],
  ["rangePages", "c", (c) => c.rangePages({ prefix: "b/" }).next()],
  ["scan", "c", (c) => c.scan({ prefix: "b/" }).next()],
])("%s fails and changes nothing if the response has the key %s", async (_, outside, call) => {
  const client = await storeThatIgnoresRanges(["b/1", outside]);
  expect(await failure(call(client))).toMatchObject({
    reason: "internal",
    outcome: "not-applied",
    message: expect.stringContaining("outside the requested range"),
  });
  expect((await client.range()).keyValues).toHaveLength(2);
});

test("a range includes its first key, and a prefix of 0xff has no end", async () => {
  const client = clientOf([await replica()]);
  const keys = [Uint8Array.of(0xff), Uint8Array.of(0xff, 0xff)];
  for (const key of keys) await client.put(key, "1");
  expect((await client.range({ prefix: keys[0]! })).keyValues.map(({ key }) => key)).toEqual(keys);
});
