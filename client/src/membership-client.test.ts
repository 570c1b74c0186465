import { Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import { expect, onTestFinished, test } from "vitest";
import { MembershipClient } from "./membership-client.ts";
import { replica } from "./testing/client-harness.ts";
import { wireError } from "./testing/fake-replica.ts";

async function bootstrapAt(answer: () => Promise<object> | object, signal?: AbortSignal): Promise<void> {
  const fake = await replica();
  fake.hooks.membership = { bootstrap: answer };
  const client = new MembershipClient(fake.url, { timeoutMs: 60_000 });
  onTestFinished(() => client.close());
  await client.bootstrap(1n, 2n, signal && { signal });
}

test("a bootstrap that was sent and got no answer has an unknown outcome", async () => {
  const stop = new AbortController();
  const silent = (): Promise<object> => {
    stop.abort();
    return new Promise(() => {});
  };
  await expect(bootstrapAt(silent, stop.signal)).rejects.toMatchObject({ outcome: "unknown" });
});

test("a bootstrap is sent again after an attempt with an unknown outcome", async () => {
  let attempts = 0;
  await bootstrapAt(() => {
    if (++attempts === 1) throw wireError(Reason.OUTCOME_UNKNOWN, Outcome.UNKNOWN);
    return {};
  });
  expect(attempts).toBe(2);
});
