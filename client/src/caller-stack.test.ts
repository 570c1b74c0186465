import { expect, test } from "vitest";
import { type Client, PrefixCache, withLock } from "./index.ts";
import { clientOf, closedUrl, failure, replica } from "./testing/client-harness.ts";

async function functionOfTheProgram(call: () => Promise<unknown>): Promise<void> {
  await call();
}

const short = { timeoutMs: 50 };

test.each<[string, (client: Client) => Promise<unknown>]>([
  ["put", (client) => client.put("a", "1", short)],
  ["putJson", (client) => client.putJson("a", 1, short)],
  ["getText", (client) => client.getText("a", short)],
  ["delete", (client) => client.delete("a", short)],
  ["txn", (client) => client.txn({ success: [{ type: "delete", key: "a" }] }, short)],
  ["transact", (client) => client.transact((tx) => tx.get("a"), short)],
  ["range", (client) => client.range(short)],
  ["withLock", (client) => withLock(client, "a", () => {}, { waitMs: 50 })],
  ["PrefixCache.open", (client) => PrefixCache.open(client, { signal: AbortSignal.timeout(50) })],
])("the stack of an error of %s names the function that awaits the call", async (_, call) => {
  const client = clientOf([await closedUrl()]);
  const error = await failure(functionOfTheProgram(() => call(client)));
  expect(error.stack).toContain("functionOfTheProgram");
});

test("the error of a refused call keeps its fields, and its stack names the calling function", async () => {
  const client = clientOf([await replica()]);
  const { revision } = await client.put("a", "1");
  const error = await failure(functionOfTheProgram(() => client.put("a", "2", { expectedModRevision: 0n })));
  expect(error.stack).toContain("functionOfTheProgram");
  expect(error).toMatchObject({ reason: "compare-failed", outcome: "not-applied", facts: { revision } });
  expect(error.cause).toBeInstanceOf(Error);
});
