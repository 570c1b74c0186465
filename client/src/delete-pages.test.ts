import { expect, test } from "vitest";
import { type DeletePagesOptions, textFrom } from "./index.ts";
import { clientOf, failure, replica } from "./testing/client-harness.ts";
import { FakeStore } from "./testing/fake-store.ts";

async function storeOf(keys: readonly string[]) {
  const store = new FakeStore();
  const fake = await replica({}, store);
  const client = clientOf([fake]);
  await client.batch(keys.map((key) => ({ type: "put", key, value: key })));
  store.deleteMaxKeys = 10;
  return { client, fake };
}

const numbered = Array.from({ length: 33 }, (_, i) => `p/${i}`);

test("a range larger than the limit of a delete is refused, with the limit and advice", async () => {
  const { client, fake } = await storeOf(numbered);
  const before = fake.batches.length;
  const error = await failure(client.delete("p/", { prefix: true }));
  expect(error).toMatchObject({ reason: "limit-exceeded", outcome: "not-applied" });
  expect(error.facts).toMatchObject({ subject: "delete_max_keys", limit: 10n });
  expect(error.message).toMatch(/10 keys.*deletePages\(\)/);
  expect(fake.batches.length).toBe(before + 1);
});

test("deletes any number of keys in pages, and no other key", async () => {
  const { client } = await storeOf(["o", ...numbered, "q"]);
  let deleted = 0n;
  const previous: string[] = [];
  for await (const step of client.deletePages({ prefix: "p/", previous: true })) {
    deleted += step.deleted;
    previous.push(...step.previous.map(({ value }) => textFrom(value)));
  }
  expect(deleted).toBe(33n);
  expect(previous).toEqual(numbered.toSorted());
  expect((await client.range()).keyValues.map(({ key }) => textFrom(key))).toEqual(["o", "q"]);
});

test.each<[DeletePagesOptions, string[]]>([
  [{ key: "b", rangeEnd: "c" }, ["a", "c"]],
  [{ key: "b", toEnd: true }, ["a"]],
])("deletes the range %o", async (options, left) => {
  const { client } = await storeOf(["a", "b", "c"]);
  await client.deletePages(options).next();
  expect((await client.range()).keyValues.map(({ key }) => textFrom(key))).toEqual(left);
});

test.each<object>([
  {},
  { prefix: "" },
  { prefix: "a", rangeEnd: "b" },
  { prefix: "a", key: "ab" },
  { prefix: "a", toEnd: true },
  { key: null, toEnd: true },
  { key: "", rangeEnd: "b" },
  { key: "a" },
  { key: "a", rangeEnd: null },
  { key: "a", rangeEnd: "" },
  { key: "a", rangeEnd: "b", toEnd: true },
])("refuses %o, which is neither a prefix nor a range with both ends", async (options) => {
  const { client } = await storeOf(["a"]);
  const error = await failure(client.deletePages(options).next());
  expect(error).toMatchObject({ reason: "invalid-argument", outcome: "not-applied" });
  expect((await client.get("a")).keyValue).toBeDefined();
});
