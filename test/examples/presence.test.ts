import type { Keyspace } from "@rstore/client";
import { expect, test } from "vitest";
import { Presence } from "../../examples/chat/server/presence.ts";

test("the chat revokes the lease of a person if the put of the key fails, because it may have been applied", async () => {
  const left = new AbortController();
  let held = 0;
  const store = {
    calls: {},
    prefix: () => store,
    watch: () => ({
      async *changes() {
        yield { revision: 1n, events: [], isState: true, partial: false };
        await new Promise(() => {});
      },
    }),
    async lease() {
      held++;
      return { signal: new AbortController().signal, revoke: async () => held-- };
    },
    async put() {
      left.abort();
      throw new Error("the outcome is unknown");
    },
  };
  const presence = await Presence.open(store as unknown as Keyspace);
  await presence.addPerson("ada", left.signal);
  expect(held).toBe(0);
});
