import { expect, test } from "vitest";
import { clientOf, failure, replica } from "./testing/client-harness.ts";

/** Two stores. The first one advertises an address at which the client reaches the second. */
async function strayAddress() {
  const [own, stranger] = [await replica(), await replica()];
  stranger.clusterId = 0xc2n;
  const members = [own, stranger].map(({ url }, at) => ({ id: BigInt(at + 1), clientUrl: url }));
  own.hooks.cluster = { listMembers: () => ({ header: own.header(), members }) };
  return { own, stranger };
}

test("no call reaches another store at an address that a member advertises", async () => {
  const { own, stranger } = await strayAddress();
  const client = clientOf([own]);
  await client.listMembers();
  expect(client.endpoints).toContain(stranger.url);
  for (let at = 0; at < 6; at++) await client.get(`${at}`, { consistency: "serializable" });
  own.leaderClientUrl = stranger.url;
  for (let at = 0; at < 6; at++) await client.put(`${at}`, "mine");
  expect(own.batches.length).toBeGreaterThan(0);
  expect(stranger.batches).toEqual([]);

  await expect
    .poll(async () => (await failure(client.hash({ endpoint: stranger.url, timeoutMs: 500 }))).message)
    .toContain("belongs to cluster 00000000000000c2: give each replica a --client-advertise");
});

test("a replica that is asked by name serves no other calls", async () => {
  const [own, stranger] = [await replica(), await replica()];
  stranger.hooks.maintenance = { hash: () => ({ header: stranger.header(), hash: 7n }) };
  const client = clientOf([own]);
  expect((await client.hash({ endpoint: stranger.url })).hash).toBe(7n);
  for (let at = 0; at < 6; at++) await client.get(`${at}`, { consistency: "serializable" });
  expect(stranger.batches).toEqual([]);
});
