import { create, toBinary } from "@bufbuild/protobuf";
import { ListMembersResponseSchema, MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { Outcome, Reason, ResponseHeaderSchema } from "@rstore/proto/rstore/v1/kv";
import { freePort } from "@rstore/proto/testing/ports";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { Client } from "./client.ts";
import { connectWith } from "./connection.ts";
import { Endpoints } from "./endpoints.ts";
import { SlowRequests } from "./slow-requests.ts";
import { StoreClient } from "./store-client.ts";
import { clientOf, closedUrl, ends, failure, replica } from "./testing/client-harness.ts";
import { type FakeHooks, FakeReplica, operationError, wireError } from "./testing/fake-replica.ts";
import type { Channel, ReplicaConnection, RequestOptions } from "./transport.ts";

const patient = { timeoutMs: 600_000, readAttemptTimeoutMs: 600_000 };
const never = () => new Promise<never>(() => {});
const grant = () => ({ lease: 1n, ttlMs: 60_000n });

/** A client that takes `old` for the leader, although `successor` has been elected. */
async function afterElection(hooks: FakeHooks = {}, options = {}) {
  const old = await replica(hooks);
  old.store.hasSessions = true;
  const successor = await replica({ lease: { grant } }, old.store);
  old.leaderClientUrl = successor.leaderClientUrl = old.url;
  const client = clientOf([old, successor], { ...patient, ...options });
  await client.put("a", "1");
  successor.leaderClientUrl = successor.url;
  successor.term++;
  return { old, successor, client };
}

describe("a former leader that answers pings, but no calls,", () => {
  test.each<[string, (client: Client) => Promise<unknown>]>([
    ["a write", (client) => client.put("b", "1")],
    ["a read", (client) => client.get("a")],
    ["the grant of a lease", (client) => client.lease()],
  ])("is left by %s", async (_, call) => {
    const { old, successor, client } = await afterElection({ lease: { grant: never } });
    old.hooks.batch = never;
    await call(client);
    expect(client.leaderUrl).toBe(successor.url);
  });

  test("keeps a write that can't be repeated, and gets no further one", async () => {
    const { old, successor, client } = await afterElection({}, { exactlyOnce: false });
    const answer = Promise.withResolvers<undefined>();
    old.hooks.batch = () => answer.promise;
    const written = client.put("b", "1");
    await expect.poll(() => client.leaderUrl, { timeout: 10_000 }).toBe(successor.url);
    await client.put("c", "1");
    answer.resolve(undefined);
    await written;
    expect((await client.get("b")).keyValue?.version).toBe(1n);
  });
});

test("a slow write moves to the new leader, even if the first question for the leader named the old one", async () => {
  const old = await replica();
  old.store.hasSessions = true;
  const listMembers = () => {
    const header = successor.header();
    successor.leaderClientUrl = successor.url;
    successor.term = old.term + 1n;
    return { header };
  };
  const successor: typeof old = await replica({ cluster: { listMembers } }, old.store);
  old.leaderClientUrl = successor.leaderClientUrl = old.url;
  const client = clientOf([old, successor], { ...patient, discover: false });
  await client.put("a", "1");
  old.hooks.batch = never;
  await client.put("b", "1");
  expect(client.leaderUrl).toBe(successor.url);
});

test("many slow requests ask for the leader only four times a second", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const url = "http://a:4001";
  const endpoints = new Endpoints([url], connectWith());
  // A client with one endpoint discovers the members whenever it asks who leads, so this counts the questions.
  const discover = vi.fn(async () => {});
  const requests = new SlowRequests(endpoints, discover);
  for (let request = 0; request < 50; request++) {
    void requests.wait(endpoints.at(url), never, { isRepeatable: true, isSmall: true });
    await vi.advanceTimersByTimeAsync(10);
  }
  discover.mockClear();
  await vi.advanceTimersByTimeAsync(1_000);
  expect(discover).toHaveBeenCalledTimes(4);
});

describe("a follower that got a request before the leader was connected", () => {
  /** The follower answers when the client has asked the leader `questions` times. */
  async function slowFollower(questions: number) {
    const asked = Promise.withResolvers<undefined>();
    const listMembers = () => {
      if (--questions === 0) asked.resolve(undefined);
      return { header: leader.header() };
    };
    const port = await freePort();
    const leader: FakeReplica = await new FakeReplica(undefined, { cluster: { listMembers } }).start(port);
    ends.push(() => leader.stop());
    leader.store.hasSessions = true;
    await leader.stop();
    const wait = async () => {
      await leader.start(port);
      return asked.promise;
    };
    const range = () => wait().then(() => ({ header: follower.header(), count: 7n }));
    const follower: FakeReplica = await replica({ kv: { range } }, leader.store);
    follower.leaderClientUrl = leader.leaderClientUrl = leader.url;
    const client = clientOf([follower], patient);
    await client.put("a", "1");
    follower.hooks.batch = wait;
    return { leader, client };
  }

  test("is left by a small write, which it may be unable to forward", async () => {
    const { leader, client } = await slowFollower(Number.POSITIVE_INFINITY);
    await client.put("b", "1");
    expect(leader.batches).toHaveLength(1);
  });

  test.each<[string, (client: Client) => Promise<unknown>]>([
    ["a large write", (client) => client.put("b", "x".repeat(100_000))],
    ["a read", (client) => client.get("a")],
  ])("keeps %s, whose copy would share a slow link", async (_, call) => {
    const { leader, client } = await slowFollower(2);
    await call(client);
    expect(leader.batches).toEqual([]);
  });

  test("keeps a range, whose copy would share a slow link", async () => {
    const { client } = await slowFollower(2);
    expect((await client.range({ prefix: "a" })).count).toBe(7n);
  });
});

test.each<[string, (client: StoreClient) => Promise<unknown>]>([
  ["a batch", (client) => client.get("a")],
  ["a range", (client) => client.range({ prefix: "a" })],
])("%s goes to a new leader only when its response has stopped arriving", async (_, read) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const [follower, leader] = ["http://follower:4001", "http://leader:4001"];
  const sent: { readonly url: string; readonly options: RequestOptions }[] = [];
  const client = new StoreClient({ endpoints: [follower], discover: false, ...patient }, (url) => {
    const ready: Channel = {
      call: async (path, _body, options) => {
        if (path.endsWith("/ListMembers")) return listed;
        sent.push({ url, options });
        return never();
      },
    };
    return { ready, open: async () => ready } as ReplicaConnection;
  });
  const header = create(ResponseHeaderSchema, { clusterId: 1n, term: 1n, leaderClientUrl: leader });
  const listed = toBinary(ListMembersResponseSchema, create(ListMembersResponseSchema, { header }));
  void read(client);
  await vi.waitFor(() => expect(sent).toHaveLength(1));
  client.calls.endpoints.observe(header);
  for (let chunk = 0; chunk < 30; chunk++) {
    sent[0]!.options.onChunk?.();
    await vi.advanceTimersByTimeAsync(100);
  }
  expect(sent.map(({ url }) => url)).toEqual([follower]);
  await vi.advanceTimersByTimeAsync(2_000);
  expect(sent.map(({ url }) => url)).toEqual([follower, leader]);
});

test("a read whose deadline passes at a former leader goes to another member", async () => {
  const { old, client } = await afterElection();
  old.hooks.operation = () => operationError(Reason.DEADLINE_EXCEEDED, Outcome.UNSPECIFIED);
  expect(await client.getText("a")).toBe("1");
});

test("a read whose last attempt times out reports that the member was not ready before", async () => {
  const reasons = [Reason.NOT_READY];
  const listMembers = () => {
    throw wireError(reasons.pop() ?? Reason.DEADLINE_EXCEEDED, Outcome.UNSPECIFIED);
  };
  const client = clientOf([await replica({ cluster: { listMembers } })]);
  expect(await failure(client.listMembers({ timeoutMs: 2_000 }))).toMatchObject({ reason: "not-ready" });
});

test("a new client that reaches only a member that is cut off learns the others from it", async () => {
  const leader = await replica();
  leader.leaderClientUrl = leader.url;
  const members = [{ id: 1n, kind: MemberKind.VOTER, clientUrl: leader.url }];
  const cutOff = await replica({
    kv: { openSession: never },
    cluster: { listMembers: () => ({ header: { clusterId: leader.clusterId }, members }) },
  });
  await clientOf([cutOff], { ...patient, discover: true }).put("a", "1");
  expect(leader.batches).toHaveLength(1);
});

test("a revoke that may have been applied has an unknown outcome, whatever later attempts report", async () => {
  let attempts = 0;
  const revoke = () => {
    if (attempts++ === 0) throw wireError(Reason.OUTCOME_UNKNOWN, Outcome.UNKNOWN);
    throw wireError(Reason.NO_SPACE, Outcome.NOT_APPLIED);
  };
  const lease = await clientOf([await replica({ lease: { grant, revoke } })], patient).lease();
  expect(await failure(lease.revoke())).toMatchObject({ reason: "no-space", outcome: "unknown" });
});

describe("without pings, as in a browser,", () => {
  /** A client that has written to the leader. The leader answers probes with `answerProbe`. */
  async function withLeader(answerProbe: () => Promise<object>) {
    const leader = await replica({ cluster: { listMembers: answerProbe } });
    leader.store.hasSessions = true;
    const follower = await replica({}, leader.store);
    leader.leaderClientUrl = follower.leaderClientUrl = leader.url;
    const options = { endpoints: [leader.url, follower.url], discover: false, ...patient };
    const client = new StoreClient(options, connectWith(), { lacksPings: true });
    onTestFinished(() => client.close());
    await client.put("a", "1");
    return { leader, follower, client };
  }

  test("a write goes through another member if the leader can't be reached", async () => {
    const { leader, client } = await withLeader(never);
    leader.hooks.batch = never;
    await client.put("b", "1");
    expect(client.leaderUrl).toBe(leader.url);
  });

  test.each([
    ["a slow write stays at a leader that answers other calls", "1", async () => ({})],
    ["a large write stays at the leader, because it may itself delay other calls", "1".repeat(20_000), never],
  ])("%s", async (_, value, probed) => {
    const answerProbe = vi.fn(probed);
    const { leader, follower, client } = await withLeader(answerProbe);
    const answer = Promise.withResolvers<undefined>();
    leader.hooks.batch = () => answer.promise;
    follower.hooks.batch = vi.fn(never);
    const written = client.put("b", value);
    await expect.poll(() => answerProbe.mock.calls.length, { timeout: 10_000 }).toBeGreaterThan(1);
    answer.resolve(undefined);
    await written;
    expect(follower.hooks.batch).not.toHaveBeenCalled();
  });
});

test("a write leaves a proxy that answers pings while its replica hangs", async () => {
  const hanging = await replica({ batch: never, cluster: { listMembers: never } });
  hanging.store.hasSessions = true;
  const other = await replica({}, hanging.store);
  hanging.leaderClientUrl = other.leaderClientUrl = await closedUrl();
  const client = clientOf([hanging, other], { timeoutMs: 20_000 });
  while (hanging.batches.length === 0) await client.put("a", "1");
  expect(other.batches).toContainEqual(hanging.batches[0]);
});
