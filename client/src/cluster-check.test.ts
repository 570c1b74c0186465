import { create, toBinary } from "@bufbuild/protobuf";
import { ListMembersResponseSchema } from "@rstore/proto/rstore/v1/cluster";
import { expect, onTestFinished, test, vi } from "vitest";
import { AttemptError } from "./attempt-error.ts";
import { connectToCluster } from "./cluster-check.ts";
import { clientOf, failure, replica } from "./testing/client-harness.ts";
import type { Channel, ReplicaConnection } from "./transport.ts";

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

/** A learned address whose replica answers when the test settles `answer`. */
function slowMember() {
  const answer = Promise.withResolvers<Uint8Array>();
  const call = vi.fn<Channel["call"]>(() => answer.promise);
  const ready: Channel = { call };
  const connect = connectToCluster(() => ({ ready, open: async () => ready }) as ReplicaConnection);
  const connection = connect("http://a:4001", vi.fn(), () => 1n);
  return { answer, call, connection };
}

test("a caller waits 2 s for the check of a slow member, and a later answer admits that member", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { answer, call, connection } = slowMember();
  for (let attempt = 0; attempt < 2; attempt++) {
    const failed = connection.open().catch((error: unknown) => error);
    await vi.advanceTimersByTimeAsync(2_000);
    expect(await failed).toMatchObject({ reason: "deadline-exceeded", applied: "no" });
  }
  const listed = create(ListMembersResponseSchema, { header: { clusterId: 1n } });
  answer.resolve(toBinary(ListMembersResponseSchema, listed));
  await connection.open();
  expect(connection.ready).toBeDefined();
  expect(call.mock.calls.map(([, , { timeoutMs }]) => timeoutMs)).toEqual([5_000]);
});

test("a check that gets no answer is repeated for a later caller", async () => {
  const { answer, call, connection } = slowMember();
  answer.reject(new AttemptError("deadline-exceeded", "no answer", { applied: "maybe" }));
  for (let attempt = 0; attempt < 2; attempt++) await expect(connection.open()).rejects.toThrow();
  expect(call).toHaveBeenCalledTimes(2);
});
