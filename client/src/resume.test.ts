import { Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import { failoverHeader } from "@rstore/proto/words/failover";
import { afterEach, expect, test, vi } from "vitest";
import { AttemptError } from "./attempt-error.ts";
import { Calls } from "./calls.ts";
import { connectWith } from "./connection.ts";
import { resume } from "./resume.ts";
import { clientOf, replica } from "./testing/client-harness.ts";
import { type FakeHooks, wireError } from "./testing/fake-replica.ts";

afterEach(() => void vi.useRealTimers());

test("a watch asks members to refuse it without a leader, and waits at one when all have refused", async () => {
  vi.useFakeTimers({ toFake: ["performance"] });
  let refusals = 0;
  const hooks: FakeHooks = {
    watch: async function* (_, { requestHeader }) {
      if (requestHeader.has(failoverHeader)) {
        refusals++;
        throw wireError(Reason.NO_LEADER, Outcome.UNSPECIFIED);
      }
      yield { response: { case: "started", value: { id: 1, startRevision: 5n } } };
    },
  };
  const client = clientOf([await replica(hooks), await replica(hooks)]);
  await client.watch({ key: "a" }).started();
  expect(refusals).toBe(2);
});

test("a watch goes on at another member if its member is removed before the stream opens", async () => {
  const hooks: FakeHooks = {
    watch: async function* () {
      yield { response: { case: "started", value: { id: 1, startRevision: 5n } } };
    },
  };
  const [staying, removed] = [await replica(hooks), await replica(hooks)];
  const learn = (...urls: readonly string[]) =>
    endpoints.learn({ clusterId: 0n, configurationIndex: 1n, urls });
  const token = () => {
    learn(staying.url);
    return "secret";
  };
  const client = clientOf([staying], { discover: false, auth: { token } });
  const { endpoints } = client.calls;
  learn(staying.url, removed.url);
  endpoints.delayedStream(endpoints.at(staying.url), performance.now());
  await client.watch({ key: "a" }).started();
  expect(endpoints.urls).toEqual([staying.url]);
});

test("a scan leaves a replica that sends nothing", async () => {
  const asked = Promise.withResolvers<void>();
  let streams = 0;
  const fake = await replica({
    kv: {
      rangeStream: async function* () {
        asked.resolve();
        if (streams++ === 0) await new Promise(() => {});
        yield { revision: 1n, keyValues: [{ key: Buffer.from("a") }] };
      },
    },
  });
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"], shouldAdvanceTime: true });
  const first = clientOf([fake]).scan().next();
  await asked.promise;
  await vi.advanceTimersByTimeAsync(6_000);
  expect(await first).toMatchObject({ done: false });
});

test.each([
  ["is cut off", Reason.DEADLINE_EXCEEDED],
  ["has no leader", Reason.NO_LEADER],
  ["is catching up", Reason.NOT_READY],
])("a scan goes on at another member if its only endpoint %s", async (_, reason) => {
  const other = await replica({
    kv: {
      rangeStream: async function* () {
        yield { revision: 1n, keyValues: [{ key: Buffer.from("a") }] };
      },
    },
  });
  const given = await replica({
    kv: {
      rangeStream: () => {
        throw wireError(reason, Outcome.UNSPECIFIED);
      },
    },
    cluster: { listMembers: () => ({ header: other.header(), members: [{ clientUrl: other.url }] }) },
  });
  expect(await clientOf([given], { discover: true }).scan().next()).toMatchObject({ done: false });
});

test("a scan goes on at another member if its only endpoint sends nothing", async () => {
  const other = await replica({
    kv: {
      rangeStream: async function* () {
        yield { revision: 1n, keyValues: [{ key: Buffer.from("a") }] };
      },
    },
  });
  const asked = Promise.withResolvers<void>();
  const given = await replica({
    kv: {
      rangeStream: async function* () {
        asked.resolve();
        yield await new Promise<never>(() => {});
      },
    },
    cluster: { listMembers: () => ({ header: other.header(), members: [{ clientUrl: other.url }] }) },
  });
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"], shouldAdvanceTime: true });
  const first = clientOf([given], { discover: true }).scan().next();
  await asked.promise;
  await vi.advanceTimersByTimeAsync(6_000);
  expect(await first).toMatchObject({ done: false });
});

test("a failed stream ends its request before it waits for the list of members", async () => {
  const steps: string[] = [];
  const calls = new Calls({ endpoints: ["http://a:4001"] }, connectWith(), async () =>
    steps.push("discover"),
  );
  const stream = resume(calls, {}, async function* ({ signal }) {
    if (steps.length === 0) {
      signal.addEventListener("abort", () => steps.push("abort"));
      throw new AttemptError("deadline-exceeded", "the member sends nothing", { applied: "no" });
    }
    yield;
  });
  await stream.next();
  expect(steps).toEqual(["abort", "discover"]);
});

test("for a minute, new streams avoid a member at which a stream has waited in vain", async () => {
  vi.useFakeTimers({ toFake: ["performance"] });
  const [a, b] = ["http://a:4001", "http://b:4001"];
  const calls = new Calls({ endpoints: [a, b], discover: false }, connectWith(), async () => {});
  const askedByTwoStreams = async (): Promise<string[]> => {
    const asked: string[] = [];
    for (const _ of [1, 2]) {
      await resume(calls, {}, async function* ({ endpoint, heard }) {
        asked.push(endpoint.url);
        // A member whose disk hangs still starts a watch.
        heard();
        if (endpoint.url === b) yield;
        vi.advanceTimersByTime(9_000);
        throw new AttemptError("unavailable", "the member sends nothing", { applied: "no" });
      }).next();
    }
    return asked;
  };
  expect(await askedByTwoStreams()).toContain(a);
  vi.advanceTimersByTime(30_000);
  expect(await askedByTwoStreams()).toEqual([b, b]);
  vi.advanceTimersByTime(30_000);
  expect(await askedByTwoStreams()).toContain(a);
});

const proxy = "http://proxy:4001";
const advertised = ["http://a:4001", "http://b:4001", "http://c:4001"];

/**
 * A client whose streams have waited in vain at all advertised addresses. The returned function runs a stream until an
 * attempt is served, and returns the URLs of its attempts.
 */
function behindFirewall(): (serves: (url: string, attempt: number) => boolean) => Promise<string[]> {
  vi.useFakeTimers({ toFake: ["performance"] });
  const calls = new Calls({ endpoints: [proxy], discover: false }, connectWith(), async () => {});
  const { endpoints } = calls;
  endpoints.learn({ clusterId: 1n, configurationIndex: 1n, urls: advertised });
  for (const url of advertised) endpoints.delayedStream(endpoints.at(url), performance.now());
  return async (serves) => {
    const asked: string[] = [];
    await resume(calls, {}, async function* ({ endpoint, heard }) {
      asked.push(endpoint.url);
      if (serves(endpoint.url, asked.length)) yield heard();
      vi.advanceTimersByTime(9_000);
      throw new AttemptError("unavailable", "no answer", { applied: "no" });
    }).next();
    return asked;
  };
}

test("a stream that breaks at a proxy returns to it after one address that has never answered", async () => {
  const stream = behindFirewall();
  expect(await stream((url, attempt) => url === proxy && attempt > 1)).toHaveLength(3);
});

test.each([0, 60_000])(
  "new streams skip addresses that have never answered, %i ms after a break",
  async (ms) => {
    const stream = behindFirewall();
    await stream((url, attempt) => url === proxy && attempt > 1);
    vi.advanceTimersByTime(ms);
    expect(await stream((url) => url === proxy)).toEqual([proxy]);
  },
);

test.each(advertised)(
  "streams find and keep %s if it begins to answer while the proxy hangs",
  async (member) => {
    const stream = behindFirewall();
    await stream((url) => url === member);
    vi.advanceTimersByTime(60_000);
    expect([...(await stream(() => true)), ...(await stream(() => true))]).toContain(member);
  },
);

test.each(advertised)("a stream finds %s if the other members hang", async (member) => {
  vi.useFakeTimers({ toFake: ["performance"] });
  const calls = new Calls({ endpoints: advertised, discover: false }, connectWith(), async () => {});
  let attempts = 0;
  await resume(calls, {}, async function* ({ endpoint }) {
    // The first attempt fails at any member, like a stream whose connection breaks.
    if (++attempts > 1 && (endpoint.url === member || attempts > 5)) yield;
    vi.advanceTimersByTime(9_000);
    throw new AttemptError("unavailable", "the member sends nothing", { applied: "no" });
  }).next();
  expect(attempts).toBeLessThanOrEqual(1 + advertised.length);
});
