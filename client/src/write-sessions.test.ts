import { create, toBinary } from "@bufbuild/protobuf";
import type { ServiceImpl } from "@connectrpc/connect";
import { type KvService, OpenSessionResponseSchema, Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { Client as FetchClient } from "./browser.ts";
import { textFrom } from "./index.ts";
import { clientOf, failure, replica } from "./testing/client-harness.ts";
import { type FakeReplica, operationError, wireError } from "./testing/fake-replica.ts";
import { FakeStore } from "./testing/fake-store.ts";

async function replicaWithSessions(): Promise<FakeReplica> {
  const store = new FakeStore();
  store.hasSessions = true;
  return replica({}, store);
}

/** Applies the next batch and drops its response. */
function loseNextAnswer(fake: FakeReplica): void {
  fake.hooks.batch = ({ operations }) => {
    delete fake.hooks.batch;
    for (const operation of operations) fake.store.apply(operation);
    throw wireError(Reason.OUTCOME_UNKNOWN, Outcome.UNKNOWN);
  };
}

const requestIds = ({ batches }: FakeReplica) =>
  batches.flatMap(({ operations }) =>
    operations.map(({ operation }) => {
      const id = operation.case === "put" ? operation.value.requestId : undefined;
      return id === undefined ? undefined : [id.session, id.sequence, id.floor];
    }),
  );

describe("a write whose answer was lost", () => {
  test("is sent again with the same number and gets the first answer (D9)", async () => {
    const fake = await replicaWithSessions();
    const client = clientOf([fake]);
    await client.put("warm", "1");
    loseNextAnswer(fake);
    const { revision } = await client.put("a", "1", { expectedModRevision: 0n });
    expect(revision).toBe(3n);
    expect(fake.store.revision).toBe(3n);
    expect(requestIds(fake)).toEqual([
      [1n, 1n, 1n],
      [1n, 2n, 2n],
      [1n, 2n, 2n],
    ]);
  });

  test("has an unknown outcome if its session has ended, and is not sent in another session", async () => {
    const fake = await replicaWithSessions();
    const client = clientOf([fake]);
    fake.hooks.batch = () => {
      delete fake.hooks.batch;
      fake.store.sessions.clear();
      throw wireError(Reason.OUTCOME_UNKNOWN, Outcome.UNKNOWN);
    };
    expect(await failure(client.put("a", "1"))).toMatchObject({
      reason: "session-not-found",
      outcome: "unknown",
    });
    await client.put("b", "1");
    expect((await client.get("a")).keyValue).toBeUndefined();
  });

  test("has an unknown outcome if the retries are refused before they are processed", async () => {
    const fake = await replicaWithSessions();
    const client = clientOf([fake]);
    await client.put("warm", "1");
    fake.hooks.batch = () => {
      fake.hooks.batch = () => {
        throw wireError(Reason.NO_SPACE, Outcome.NOT_APPLIED);
      };
      throw wireError(Reason.OUTCOME_UNKNOWN, Outcome.UNKNOWN);
    };
    expect(await failure(client.put("a", "1"))).toMatchObject({ reason: "no-space", outcome: "unknown" });
  });

  test("is certainly not applied if the state machine refuses the retry", async () => {
    const fake = await replicaWithSessions();
    const client = clientOf([fake]);
    await client.put("a", "1");
    loseNextAnswer(fake);
    const error = await failure(client.put("a", "2", { expectedModRevision: 0n }));
    expect(error).toMatchObject({ reason: "compare-failed", outcome: "not-applied" });
    expect(textFrom((await client.get("a")).keyValue!.value)).toBe("1");
  });

  test("is not sent again by a client with `exactlyOnce: false`", async () => {
    const fake = await replicaWithSessions();
    const client = clientOf([fake], { exactlyOnce: false });
    loseNextAnswer(fake);
    expect(await failure(client.put("a", "1"))).toMatchObject({ outcome: "unknown" });
    expect(fake.store.sessions.size).toBe(0);
  });
});

describe("sessions", () => {
  test("the first write opens one session for all writes; reads open none", async () => {
    const fake = await replicaWithSessions();
    const client = clientOf([fake]);
    await client.get("a");
    expect(fake.store.sessions.size).toBe(0);
    await Promise.all(Array.from({ length: 50 }, (_, i) => client.put(`k${i}`, "v")));
    await client.delete("k1");
    expect(fake.store.sessions.size).toBe(1);
  });

  test("a write that is refused by an ended session, and was not applied, uses a new session", async () => {
    const fake = await replicaWithSessions();
    const client = clientOf([fake]);
    await client.put("a", "1");
    fake.store.sessions.clear();
    await client.put("a", "2", { expectedModRevision: 2n });
    expect([...fake.store.sessions.keys()]).toEqual([2n]);
  });

  test("writes use another session if a write without an answer blocks half of the numbers", async () => {
    const fake = await replicaWithSessions();
    fake.store.answersMax = 8;
    const client = clientOf([fake]);
    await client.put("warm", "1");
    const stuck = Promise.withResolvers<undefined>();
    fake.hooks.batch = () => {
      delete fake.hooks.batch;
      return stuck.promise;
    };
    const first = client.put("stuck", "1");
    await expect.poll(() => fake.batches.length).toBe(2);
    for (let i = 0; i < 6; i++) await client.put(`k${i}`, "1");
    expect(requestIds(fake).map((id) => id?.[0])).toEqual([1n, 1n, 1n, 1n, 1n, 2n, 2n, 2n]);
    stuck.resolve(undefined);
    await first;
    await client.put("z", "1");
    expect(requestIds(fake).at(-1)).toEqual([1n, 6n, 6n]);
  });

  test("a write that is refused by an ended session is sent without a number if no session opens", async () => {
    const fake = await replicaWithSessions();
    const client = clientOf([fake]);
    await client.put("a", "1");
    fake.store.sessions.clear();
    fake.store.hasSessions = false;
    fake.hooks.operation = () => {
      delete fake.hooks.operation;
      return operationError(Reason.SESSION_NOT_FOUND, Outcome.NOT_APPLIED);
    };
    await client.put("a", "2");
    expect(requestIds(fake)).toEqual([[1n, 1n, 1n], [1n, 2n, 2n], undefined]);
  });

  test("the write after a failed login has a session", async () => {
    const fake = await replicaWithSessions();
    const password = vi.fn<() => Promise<string>>().mockRejectedValue(new Error("no secret yet"));
    const client = clientOf([fake], { auth: { user: "ada", password } });
    const error = await failure(client.put("a", "1"));
    expect(error).toMatchObject({ reason: "unauthenticated", outcome: "not-applied" });
    password.mockResolvedValue("right");
    await client.put("a", "1");
    expect(requestIds(fake)).toEqual([[1n, 1n, 1n]]);
  });

  test("expired sessions do not count for the client's limit", async () => {
    const fake = await replicaWithSessions();
    fake.store.answersMax = 2;
    const client = clientOf([fake], { inflightMaxRequests: 16, timeoutMs: 30_000 });
    const stuck = Promise.withResolvers<undefined>();
    const puts: Promise<unknown>[] = [];
    for (let i = 0; i < 16; i++) {
      const arrived = Promise.withResolvers<void>();
      fake.hooks.batch = () => {
        arrived.resolve();
        return stuck.promise;
      };
      puts.push(client.put(`k${i}`, "1"));
      await arrived.promise;
    }
    stuck.resolve(undefined);
    await Promise.all(puts);
    const now = performance.now.bind(performance);
    const clock = vi.spyOn(performance, "now").mockImplementation(() => now() + 60_000);
    onTestFinished(() => clock.mockRestore());
    await client.put("later", "1");
    expect(requestIds(fake).at(-1)).toEqual([17n, 1n, 1n]);
  });

  test("are closed with the client, even if calls are in progress; these fail immediately", async () => {
    const fake = await replicaWithSessions();
    const client = clientOf([fake]);
    await client.put("a", "1");
    fake.hooks.batch = () => new Promise<undefined>(() => {});
    const hanging = failure(client.put("b", "1"));
    await expect.poll(() => fake.batches.length).toBe(2);
    client.close();
    expect(await hanging).toMatchObject({ outcome: "unknown" });
    await expect.poll(() => fake.store.sessions.size).toBe(0);
  });

  test("a cluster without sessions gets no numbers and is not asked again for each write", async () => {
    const fake = await replica();
    const client = clientOf([fake]);
    for (let i = 0; i < 3; i++) await client.put("a", "1");
    fake.hooks.operation = () => operationError(Reason.OUTCOME_UNKNOWN, Outcome.UNKNOWN);
    expect(await failure(client.put("a", "2"))).toMatchObject({ outcome: "unknown" });
    expect(requestIds(fake)).toEqual([undefined, undefined, undefined, undefined]);
  });

  test("a new cluster at the same address does not get the numbers of the old one", async () => {
    const fake = await replicaWithSessions();
    const client = clientOf([fake]);
    await client.put("a", "1");
    // Older replicas ignore the numbers.
    fake.clusterId = 0xc2n;
    fake.store.hasSessions = false;
    await client.get("a");
    loseNextAnswer(fake);
    expect(await failure(client.put("a", "2"))).toMatchObject({ outcome: "unknown" });
  });
});

// A serverless platform stops the function when it has returned, so a later request is never sent.
describe("the end of a block with `await using`", () => {
  test("waits until the client's session is closed", async () => {
    const fake = await replicaWithSessions();
    {
      await using client = clientOf([fake]);
      await client.put("a", "1");
      expect(fake.store.sessions.size).toBe(1);
    }
    expect(fake.store.sessions.size).toBe(0);
  });

  test("waits for a limited time if `fetch` gets no answer", async () => {
    onTestFinished(() => void vi.unstubAllGlobals());
    let closings = 0;
    vi.stubGlobal("fetch", async (url: string) => {
      if (url.endsWith("/CloseSession")) return new Promise(() => closings++);
      const session = create(OpenSessionResponseSchema, { session: 1n, ttlMs: 60_000n, answersMax: 10 });
      if (!url.endsWith("/OpenSession")) return Response.json({ code: "invalid_argument" }, { status: 400 });
      const headers = { "content-type": "application/proto" };
      return new Response(toBinary(OpenSessionResponseSchema, session), { headers });
    });
    {
      await using client = new FetchClient({ endpoints: ["http://a:4001"], discover: false });
      await failure(client.put("a", "1"));
    }
    expect(closings).toBe(1);
  });
});

test("a write with a long timeout gets a session that takes longer to open than the client's usual timeout", async () => {
  const fake = await replicaWithSessions();
  const openSession: ServiceImpl<typeof KvService>["openSession"] = (_, { requestHeader }) => {
    const timeoutMs = Number(requestHeader.get("connect-timeout-ms"));
    if (timeoutMs < 7_000) throw wireError(Reason.OUTCOME_UNKNOWN, Outcome.UNKNOWN);
    const { id, answersMax } = fake.store.openSession();
    return { header: fake.header(), session: id, ttlMs: 60_000n, answersMax };
  };
  const slow = await replica({ kv: { openSession } }, fake.store);
  await clientOf([slow], { timeoutMs: 5_000 }).put("a", "1", { timeoutMs: 20_000 });
  expect(requestIds(slow)).toEqual([[1n, 1n, 1n]]);
});
