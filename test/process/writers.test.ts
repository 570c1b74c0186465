import { Client } from "@rstore/client";
import { expect, it, vi } from "vitest";
import { startWriters } from "./writers.ts";

it("writers end when their client is closed, so that a failed test that has not stopped them can end", async () => {
  const client = new Client({ endpoints: ["http://127.0.0.1:1"] });
  client.close();
  // Endless puts would block the event loop, and with it the timeout of this test.
  const put = client.put.bind(client);
  const spy = vi.spyOn(client, "put");
  spy.mockImplementation((...call) => (spy.mock.calls.length < 100 ? put(...call) : new Promise(() => {})));

  const writers = startWriters(client, 1);
  await new Promise((resolve) => setImmediate(resolve));
  expect(spy).toHaveBeenCalledTimes(1);
  expect(await writers.stop()).toMatchObject([{ reason: "closed" }]);
});
