import { IncomingMessage } from "node:http";
import { Socket } from "node:net";
import { expect, test } from "vitest";
import { keyFromPath, readValue } from "../../examples/sharded/values.ts";

test("an upload that its client breaks off is no internal error of the gateway", async () => {
  const request = new IncomingMessage(new Socket());
  request.push("half");
  const value = readValue(request);
  request.destroy(new Error("aborted"));
  await expect(value).rejects.toMatchObject({ reason: "canceled", outcome: "not-applied" });
});

test("the error for a long key has the limit of the gateway, and the length without the prefix of the shard", () => {
  expect(keyFromPath("%FF".repeat(1_008))).toHaveLength(1_008);
  expect(() => keyFromPath("k".repeat(1_009))).toThrow("a key has at most 1008 bytes, and this one has 1009");
});
