import { expect, test } from "vitest";
import type { Client } from "./index.ts";
import { clientOf, failure, replica } from "./testing/client-harness.ts";

test.each<[string, (client: Client) => AsyncGenerator<unknown>]>([
  ["rangePages", (client) => client.rangePages()],
  ["scan", (client) => client.scan()],
])("%s does not continue with the keys of another cluster", async (_method, read) => {
  const fake = await replica();
  const range = fake.store.range.bind(fake.store);
  fake.store.range = (request) => range({ ...request, limit: 1 });
  const client = clientOf([fake]);
  await client.batch(["a", "b"].map((key) => ({ type: "put", key, value: key })));
  const reading = read(client);
  await reading.next();
  fake.clusterId++;
  expect(await failure(reading.next())).toMatchObject({ reason: "compacted", facts: { subject: "cluster" } });
});
