import { IncomingMessage } from "node:http";
import { Socket } from "node:net";
import { expect, test } from "vitest";
import { readValue } from "../../examples/sharded/values.ts";

test("an upload that its client breaks off is no internal error of the gateway", async () => {
  const request = new IncomingMessage(new Socket());
  request.push("half");
  const value = readValue(request);
  request.destroy(new Error("aborted"));
  await expect(value).rejects.toMatchObject({ reason: "canceled", outcome: "not-applied" });
});
