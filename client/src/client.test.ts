import { fork } from "node:child_process";
import * as http2 from "node:http2";
import * as net from "node:net";
import { create } from "@bufbuild/protobuf";
import { MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { Outcome, PutRequestSchema, Reason, TxnResponseSchema } from "@rstore/proto/rstore/v1/kv";
import { describe, expect, test, vi } from "vitest";
import { Client } from "./client.ts";
import { textFrom } from "./index.ts";
import { answerAfter, clientOf, closedUrl, ends, failure, replica } from "./testing/client-harness.ts";
import { FakeReplica, operationError, wireError } from "./testing/fake-replica.ts";
import { FakeStore } from "./testing/fake-store.ts";

test("a client without options is refused with what is missing", () => {
  expect(() => new Client(undefined as never)).toThrow(/endpoints/);
});

describe("operations", () => {
  test("get returns the value that was put, with its revisions; text and bytes are equivalent", async () => {
    const client = clientOf([await replica()]);
    const { revision } = await client.put("a", "first");
    await client.put("a", new Uint8Array([0, 255]));
    const { keyValue } = await client.get("a");
    expect(keyValue).toEqual({
      key: new TextEncoder().encode("a"),
      value: new Uint8Array([0, 255]),
      createRevision: revision,
      modRevision: revision + 1n,
      version: 2n,
    });
    expect((await client.get("b")).keyValue).toBeUndefined();
    expect((await client.delete("a")).deleted).toBe(1n);
    expect((await client.get("a")).keyValue).toBeUndefined();
  });

  test("an empty or too long key is refused before a request is sent", async () => {
    const fake = await replica();
    const client = clientOf([fake]);
    for (const key of ["", "k".repeat(1_025)]) {
      const error = await failure(client.put(key, "v"));
      expect(error).toMatchObject({ reason: "invalid-argument", outcome: "not-applied" });
    }
    expect(fake.batches).toHaveLength(0);
  });

  test("a transaction that does not wait for its reads writes nothing", async () => {
    const fake = await replica();
    const client = clientOf([fake]);
    await client.put("stock", "3");
    const sell = client.transact((tx) => tx.put("stock", String(Number(tx.getText("stock")) - 1)));
    expect(await failure(sell)).toMatchObject({ reason: "invalid-argument", outcome: "not-applied" });
    expect(await client.getText("stock")).toBe("3");
  });

  test("all pages of a range are read at one revision, in both directions", async () => {
    const fake = await replica();
    const client = clientOf([fake]);
    const keys = Array.from({ length: 10 }, (_, i) => `p/${i}`);
    await client.batch([...keys, "q"].map((key) => ({ type: "put", key, value: key })));
    const { revision } = await client.range({ prefix: "p/", limit: 1 });
    const read = async (reverse: boolean) => {
      const got: string[] = [];
      for await (const page of client.rangePages({ prefix: "p/", pageSize: 3, reverse })) {
        if (got.length === 0) await client.put("q", "moves the revision on");
        else expect(page.revision).toBe(reverse ? revision + 1n : revision);
        got.push(...page.keyValues.map(({ key }) => textFrom(key)));
      }
      return got;
    };
    expect(await read(false)).toEqual(keys);
    expect(await read(true)).toEqual([...keys].reverse());
    const sizes: number[] = [];
    for await (const page of client.rangePages({ prefix: "p/", pageSize: 3, limit: 4 })) {
      sizes.push(page.keyValues.length);
    }
    expect(sizes).toEqual([3, 1]);
  });

  test.each([0, Number.NaN])(
    "a page size of %d is the default size, and keeps the limit",
    async (pageSize) => {
      const client = clientOf([await replica()]);
      await client.batch(["a", "b", "c"].map((key) => ({ type: "put", key, value: key })));
      const sizes: number[] = [];
      for await (const page of client.rangePages({ pageSize, limit: 2 })) sizes.push(page.keyValues.length);
      expect(sizes).toEqual([2]);
    },
  );

  test("an operation in a batch fails independently of the others", async () => {
    const client = clientOf([await replica()]);
    await client.put("taken", "x");
    const results = await client.batch([
      { type: "put", key: "free", value: "1", expectedModRevision: 0n },
      { type: "put", key: "taken", value: "2", expectedModRevision: 0n },
      { type: "get", key: "taken" },
      { type: "delete", key: "absent" },
    ]);
    expect(results.map(({ type }) => type)).toEqual(["put", "failed", "get", "delete"]);
    const failed = results[1]!;
    if (failed.type !== "failed") throw new Error("expected a failure");
    expect(failed.error).toMatchObject({ reason: "compare-failed", outcome: "not-applied" });
    expect(failed.error.facts.revision).toBe(2n);
  });
});

describe("batching", () => {
  test.each(["linearizable", "serializable"] as const)(
    "a %s get that waits for its minRevision does not delay a get without one",
    async (consistency) => {
      const reached = Promise.withResolvers<undefined>();
      const fake = await replica({
        batch: ({ operations }) =>
          operations.some(({ operation }) => operation.case === "get" && operation.value.minRevision > 0n)
            ? reached.promise
            : undefined,
      });
      const client = clientOf([fake], { inflightMaxRequests: 1, readAttemptTimeoutMs: 5_000 });
      const waiting = client.get("a", { consistency, minRevision: 1n });
      const other = client.get("b", { consistency }).then(() => reached.resolve(undefined));
      await expect(Promise.all([waiting, other])).resolves.toBeDefined();
    },
  );

  test("a single call is sent immediately; calls of one turn share a request; the limits hold", async () => {
    const fake = await replica();
    const client = clientOf([fake], { batchMaxOperations: 10, inflightMaxRequests: 2 });
    await client.put("lone", "v");
    expect(fake.batches.map(({ operations }) => operations.length)).toEqual([1]);
    await Promise.all(Array.from({ length: 25 }, (_, i) => client.put(`k${i}`, "v")));
    expect(fake.batches.slice(1).map(({ operations }) => operations.length)).toEqual([10, 10, 5]);
  });

  test("calls are combined while the maximum of requests is in progress", async () => {
    const gate = Promise.withResolvers<undefined>();
    const fake = await replica({ batch: () => gate.promise });
    const client = clientOf([fake], { inflightMaxRequests: 1 });
    const first = client.put("first", "v");
    await expect.poll(() => fake.batches.length).toBe(1);
    const rest = Array.from({ length: 7 }, async (_, i) => {
      await new Promise((resolve) => setImmediate(resolve));
      return client.put(`k${i}`, "v");
    });
    await new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
    gate.resolve(undefined);
    await Promise.all([first, ...rest]);
    expect(fake.batches.map(({ operations }) => operations.length)).toEqual([1, 7]);
  });

  test("the size of a batch is limited in bytes", async () => {
    const fake = await replica();
    const client = clientOf([fake], { batchMaxBytes: 10_000 });
    await Promise.all(Array.from({ length: 8 }, (_, i) => client.put(`k${i}`, new Uint8Array(4_000))));
    expect(fake.batches.map(({ operations }) => operations.length)).toEqual([2, 2, 2, 2]);
  });

  test("operations that are too large together are sent separately", async () => {
    const fake = await replica({
      batch: ({ operations }) => {
        if (operations.length > 1) throw wireError(Reason.TOO_LARGE, Outcome.NOT_APPLIED);
        return undefined;
      },
    });
    const client = clientOf([fake]);
    await Promise.all([client.put("a", "1"), client.put("b", "2")]);
    expect(fake.batches.map(({ operations }) => operations.length)).toEqual([2, 1, 1]);
  });

  test("transactions whose results are too large together are sent separately, each with a new number", async () => {
    const refused = { subject: "txn_result_max_bytes", limit: 4n };
    const fake = await replica({
      batch: ({ operations }) => {
        if (operations.length > 1) throw wireError(Reason.LIMIT_EXCEEDED, Outcome.NOT_APPLIED, refused);
        return undefined;
      },
    });
    const client = clientOf([fake]);
    await Promise.all([client.put("a", "1"), client.put("b", "2")]);
    expect(fake.batches.map(({ operations }) => operations.length)).toEqual([2, 1, 1]);
  });

  test.each([
    ["is retried with a new number if others have taken all room", 0n, [1n, 2n]],
    ["is retried with a new number if others have taken some room", 4_194_303n, [1n, 2n]],
    ["is not retried if it had all room", 4_194_304n, [1n]],
  ])("a single transaction whose result does not fit %s", async (_, limit, expected) => {
    const refused = { subject: "txn_result_max_bytes", limit };
    const sequences: unknown[] = [];
    const fake = await replica({
      operation: ({ operation }) => {
        if (operation.case === "txn") sequences.push(operation.value.requestId?.sequence);
        if (sequences.length > 1) return { case: "txn", value: create(TxnResponseSchema) };
        return operationError(Reason.LIMIT_EXCEEDED, Outcome.NOT_APPLIED, refused);
      },
    });
    fake.store.hasSessions = true;
    const [{ status }] = await Promise.allSettled([
      clientOf([fake]).txn({ success: [{ type: "put", key: "a", value: "1" }] }),
    ]);
    expect(sequences).toEqual(expected);
    expect(status).toBe(expected.length > 1 ? "fulfilled" : "rejected");
  });

  test("a read-only transaction is sent again alone if its range ends before its limit in a shared response", async () => {
    const range = { case: "range" as const, value: { keyValues: [{}], more: true } };
    const nested = create(TxnResponseSchema, { results: [{ result: range }] });
    const value = create(TxnResponseSchema, {
      succeeded: true,
      results: [{ result: { case: "txn", value: nested } }],
    });
    const fake = await replica({ operation: () => ({ case: "txn", value }) });
    const client = clientOf([fake]);
    const read = (limit: number) =>
      client.txn({ success: [{ type: "txn", failure: [{ type: "range", prefix: "", limit }] }] });
    const write = client.txn({
      success: [
        {
          type: "txn",
          failure: [
            { type: "range", prefix: "" },
            { type: "delete", key: "a" },
          ],
        },
      ],
    });
    await Promise.all([write, read(0), read(1), read(2)]);
    expect(fake.batches.map(({ operations }) => operations.length)).toEqual([4, 1, 1]);
  });

  test("writes that return previous values are sent separately, so that each response has room", async () => {
    const fake = await replica();
    const client = clientOf([fake]);
    const previous = { previous: true };
    await Promise.all([
      client.put("a", "1", previous),
      client.put("b", "2", previous),
      client.delete("c", previous),
    ]);
    expect(fake.batches.map(({ operations }) => operations.length)).toEqual([1, 1, 1]);
  });

  test("calls beyond the limit of the queue are refused with the name of the limit", async () => {
    const gate = Promise.withResolvers<undefined>();
    const fake = await replica({ batch: () => gate.promise });
    const client = clientOf([fake], { inflightMaxRequests: 1, queueMaxOperations: 2 });
    const first = client.put("a", "1");
    await expect.poll(() => fake.batches.length).toBe(1);
    const waiting = [client.put("b", "1"), client.put("c", "1")];
    const error = await failure(client.put("d", "1"));
    expect(error).toMatchObject({ reason: "limit-exceeded", outcome: "not-applied" });
    expect(error.facts.subject).toBe("queueMaxOperations");
    gate.resolve(undefined);
    await Promise.all([first, ...waiting]);
  });
});

describe("retries", () => {
  test("a write that was certainly not applied is sent again, after an error of the operation or of the request", async () => {
    let refusals = 2;
    const fake = await replica({
      operation: () => (refusals-- > 0 ? operationError(Reason.NO_LEADER, Outcome.NOT_APPLIED) : undefined),
    });
    const client = clientOf([fake]);
    await client.put("a", "1", { expectedModRevision: 0n });
    expect(fake.batches).toHaveLength(3);
    let errors = 1;
    fake.hooks.batch = () => {
      if (errors-- > 0) throw wireError(Reason.NOT_READY, Outcome.NOT_APPLIED);
      return undefined;
    };
    await client.put("a", "2");
    expect(fake.batches).toHaveLength(5);
  });

  test("a call whose login ends while it is in progress is sent again, with a new login", async () => {
    const ended = [Reason.UNAUTHENTICATED, Outcome.NOT_APPLIED, { subject: "token" }] as const;
    const fake = await replica();
    let logins = 0;
    const client = clientOf([fake], { auth: { token: () => `token-${++logins}` } });
    const endLogin = (refusedRequests: number): void => {
      fake.hooks.operation = () => {
        delete fake.hooks.operation;
        fake.hooks.batch = () => {
          if (refusedRequests-- > 0) throw wireError(...ended);
          return undefined;
        };
        return operationError(...ended);
      };
    };
    endLogin(1);
    await client.put("a", "1");
    endLogin(1);
    expect((await client.get("a")).keyValue?.version).toBe(1n);
    expect(logins).toBe(3);
    endLogin(Infinity);
    const error = await failure(client.put("a", "2"));
    expect(error).toMatchObject({ reason: "unauthenticated", outcome: "not-applied" });
  });

  test("a write with an unknown outcome is never sent again (D9)", async () => {
    const fake = await replica({
      operation: () => operationError(Reason.OUTCOME_UNKNOWN, Outcome.UNKNOWN),
    });
    const client = clientOf([fake]);
    for (const options of [{}, { expectedModRevision: 0n }]) {
      const error = await failure(client.put("a", "1", options));
      expect(error).toMatchObject({ reason: "outcome-unknown", outcome: "unknown" });
    }
    expect(fake.batches).toHaveLength(2);
  });

  test("after a lost connection, the outcome of a write is unknown, and a read is tried at another replica (D9)", async () => {
    const store = new FakeStore();
    const never = () => new Promise<undefined>(() => {});
    const hanging = await replica({ batch: never }, store);
    const other = await replica({}, store);
    const client = clientOf([hanging]);
    const write = failure(client.put("a", "1"));
    await expect.poll(() => hanging.batches.length).toBe(1);
    for (const session of hanging.sessions) session.destroy();
    expect(await write).toMatchObject({ reason: "unavailable", outcome: "unknown" });

    store.apply({ operation: { case: "put", value: putOf("a", "2") } } as never);
    const both = clientOf([other, hanging]);
    const read = both.get("a");
    await expect.poll(() => hanging.batches.length + other.batches.length).toBeGreaterThan(1);
    for (const session of hanging.sessions) session.destroy();
    expect(textFrom((await read).keyValue!.value)).toBe("2");
  });

  test("after a refused connection, another endpoint gets the write", async () => {
    const fake = await replica();
    const client = clientOf([await closedUrl(), await closedUrl(), fake]);
    for (let i = 0; i < 5; i++) await client.put(`k${i}`, "v", { expectedModRevision: 0n });
    expect(fake.batches).toHaveLength(5);
  });

  test("without an endpoint, a call fails at the deadline as not applied, with the error of the last attempt", async () => {
    const client = clientOf([await closedUrl()], { timeoutMs: 300 });
    await expect
      .poll(() => failure(client.put("a", "1")))
      .toMatchObject({
        reason: "unavailable",
        outcome: "not-applied",
        message: expect.stringMatching(/can't connect to http.*ECONNREFUSED.*failed after/),
      });
  });

  test("a write without a session is not sent again after REFUSED_STREAM, which HAProxy may send for an applied request", async () => {
    const fake = await replica();
    let refusals = 1;
    const client = clientOf([fake], { exactlyOnce: false });
    await client.get("warm");
    const [session] = fake.sessions;
    session!.prependListener("stream", (stream) => {
      if (refusals-- > 0) stream.close(http2.constants.NGHTTP2_REFUSED_STREAM);
    });
    expect(await failure(client.put("a", "1"))).toMatchObject({ reason: "unavailable", outcome: "unknown" });
  });

  test("a write with a session is sent again after REFUSED_STREAM", async () => {
    const fake = await replica();
    let refusals = 1;
    const client = clientOf([fake]);
    await client.get("warm");
    const [session] = fake.sessions;
    session!.prependListener("stream", (stream) => {
      if (refusals-- > 0) stream.close(http2.constants.NGHTTP2_REFUSED_STREAM);
    });
    await client.put("a", "1");
    expect(fake.store.revision).toBe(2n);
  });

  test("a timeout of a write that was sent has an unknown outcome, and the deadline of the call applies", async () => {
    let hangs = false;
    const fake = await replica({ batch: () => (hangs ? new Promise<undefined>(() => {}) : undefined) });
    const client = clientOf([fake], { timeoutMs: 60_000 });
    // This write opens the connection and the session, which could take longer than the short timeout below.
    await client.put("warm", "1");
    hangs = true;
    const [short, long] = [failure(client.put("a", "1", { timeoutMs: 150 })), client.put("b", "1")];
    expect(await short).toMatchObject({ reason: "deadline-exceeded", outcome: "unknown" });
    expect((await short).message).toContain("the write may have been applied");
    client.close();
    expect((await failure(long)).outcome).toBe("unknown");
  });

  test("if a server answers only pings, the outcome of a write is unknown at the deadline", async () => {
    const server = http2.createServer();
    let isSeen = false;
    server.on("stream", () => (isSeen = true));
    server.on("session", (session) => ends.push(() => session.destroy()));
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    ends.push(() => server.close());
    const url = `http://127.0.0.1:${(server.address() as net.AddressInfo).port}`;
    const client = clientOf([url], { exactlyOnce: false });
    // On a busy machine the deadline can pass before the write is sent.
    const error = await vi.waitUntil(async () => {
      const ended = await failure(client.put("a", "1", { timeoutMs: 200 }));
      return isSeen && ended;
    }, 60_000);
    expect(error).toMatchObject({ reason: "deadline-exceeded", outcome: "unknown" });
  });

  test("a write whose deadline passes in the queue is certainly not applied", async () => {
    const fake = await replica({ batch: () => new Promise<undefined>(() => {}) });
    const client = clientOf([fake], { timeoutMs: 60_000, inflightMaxRequests: 1 });
    const first = failure(client.put("a", "1"));
    await expect.poll(() => fake.batches.length).toBe(1);
    const queued = await failure(client.put("b", "1", { timeoutMs: 100 }));
    expect(queued).toMatchObject({ reason: "deadline-exceeded", outcome: "not-applied" });
    expect(queued.message).not.toContain("may have been applied");
    client.close();
    await first;
  });

  test("a canceled call ends immediately, with an unknown outcome if it was sent", async () => {
    const fake = await replica({ batch: () => new Promise<undefined>(() => {}) });
    const client = clientOf([fake], { inflightMaxRequests: 1 });
    const control = new AbortController();
    const sent = failure(client.put("a", "1", { signal: control.signal }));
    await expect.poll(() => fake.batches.length).toBe(1);
    const queued = failure(client.put("b", "1", { signal: control.signal }));
    control.abort();
    expect(await sent).toMatchObject({ reason: "canceled", outcome: "unknown" });
    expect((await sent).message).toContain("the write may have been applied");
    expect(await queued).toMatchObject({ reason: "canceled", outcome: "not-applied" });
  });
});

describe("the leader", () => {
  test("calls go to the leader that responses name; a former leader is ignored", async () => {
    const store = new FakeStore();
    const [follower, leader] = [await replica({}, store), await replica({}, store)];
    follower.leaderClientUrl = leader.url;
    leader.leaderClientUrl = leader.url;
    follower.term = 5n;
    leader.term = 5n;
    const client = clientOf([follower]);
    await client.put("a", "1");
    expect(client.leaderUrl).toBe(leader.url);
    // While the connection to the leader is slow, other members get the calls.
    const put = () => client.put("b", "1").then(() => leader.batches.length);
    await expect.poll(put, { timeout: 30_000 }).toBeGreaterThan(0);
    const { length } = follower.batches;
    await client.get("b");
    expect(follower.batches).toHaveLength(length);
    follower.term = 4n;
    follower.leaderClientUrl = follower.url;
    await client.get("b", { consistency: "serializable" });
    await client.get("b", { consistency: "serializable" });
    expect(client.leaderUrl).toBe(leader.url);
  });

  test("when the leader stops, another member takes the calls (D11)", async () => {
    const store = new FakeStore();
    const [follower, leader] = [await replica({}, store), await replica({}, store)];
    follower.leaderClientUrl = leader.url;
    leader.leaderClientUrl = leader.url;
    const client = clientOf([follower]);
    await client.put("a", "1");
    await client.put("b", "1");
    await leader.stop();
    // Like a follower before the election, it still names the stopped leader.
    for (let i = 0; i < 5; i++) await client.put(`c${i}`, "1");
    follower.term = 2n;
    follower.leaderClientUrl = follower.url;
    await client.put("d", "1");
    expect(client.leaderUrl).toBe(follower.url);
  });

  test("when the leader is removed from the cluster and goes on running, another member takes the calls", async () => {
    const store = new FakeStore();
    const [follower, leader] = [await replica({}, store), await replica({}, store)];
    leader.leaderClientUrl = leader.url;
    const client = clientOf([leader, follower]);
    await expect.poll(() => client.put("a", "1").then(() => client.leaderUrl)).toBe(leader.url);
    leader.leaderClientUrl = "";
    leader.hooks.operation = () => operationError(Reason.MEMBER_REMOVED, Outcome.NOT_APPLIED);
    const all = [client.put("b", "1"), client.put("c", "1"), client.get("a")];
    await expect(Promise.all(all)).resolves.toHaveLength(3);
  });

  test.each([Reason.MEMBER_REMOVED, Reason.NOT_INITIALIZED])(
    "the last answers of a replica that is no member do not hide that there is no leader (reason %i)",
    async (reason) => {
      let attempts = 0;
      const operation = () =>
        operationError(attempts++ === 0 ? Reason.NO_LEADER : reason, Outcome.NOT_APPLIED);
      const client = clientOf([await replica({ operation })]);
      const failure = (): Promise<unknown> => {
        attempts = 0;
        return client.put("a", "1", { timeoutMs: 300 }).catch((thrown: unknown) => thrown);
      };
      await expect.poll(failure).toMatchObject({
        message: expect.stringContaining("an earlier attempt failed"),
        cause: { reason: "no-leader" },
      });
    },
  );

  test("an error that names the leader redirects the call", async () => {
    const store = new FakeStore();
    const leader = await replica({}, store);
    const detail = { leaderClientUrl: leader.url };
    const follower = await replica(
      { operation: () => operationError(Reason.NOT_LEADER, Outcome.NOT_APPLIED, detail) },
      store,
    );
    await clientOf([follower]).put("a", "1");
    expect([follower.batches.length, leader.batches.length]).toEqual([1, 1]);
  });

  test("learned members replace endpoints that are gone, and serializable reads are distributed", async () => {
    const store = new FakeStore();
    const fakes = [await replica({}, store), await replica({}, store), await replica({}, store)];
    const listMembers = () => ({
      members: fakes.map(({ url }, i) => ({ id: BigInt(i + 1), clientUrl: url, kind: MemberKind.VOTER })),
    });
    for (const fake of fakes) fake.hooks.cluster = { listMembers };
    const given = await new FakeReplica(store, { cluster: { listMembers } }).start();
    ends.push(() => given.stop());
    const client = clientOf([given], { discover: true });
    await client.put("a", "1");
    await expect.poll(() => client.endpoints.length).toBe(4);
    const read = () => client.get("a", { consistency: "serializable" });
    const counts = () => fakes.map(({ batches }) => batches.length);
    // While a connection is opened, another one may take its reads.
    await expect.poll(() => read().then(() => Math.min(...counts()))).toBeGreaterThan(0);
    const before = counts();
    for (let i = 0; i < 12; i++) await read();
    expect(counts().map((count, i) => count - before[i]!)).toEqual([3, 3, 3]);
    await given.stop();
    for (let i = 0; i < 4; i++) await client.put("b", "1");
  });

  test("a replica that keeps its connection open but does not answer is replaced by another (D11)", async () => {
    const fake = await replica();
    // Accepts connections and never sends anything, like a suspended process.
    const silent = net.createServer(() => {});
    await new Promise<void>((resolve) => silent.listen(0, "127.0.0.1", resolve));
    ends.push(() => silent.close());
    const silentUrl = `http://127.0.0.1:${(silent.address() as net.AddressInfo).port}`;
    const client = clientOf([fake, silentUrl], { connectTimeoutMs: 200 });
    for (let i = 0; i < 4; i++) await client.put(`k${i}`, "v");
  });

  test("reads succeed although every replica takes longer than the first attempt may last", async () => {
    const slow = await replica(answerAfter(200));
    const client = clientOf([slow], { readAttemptTimeoutMs: 50, timeoutMs: 60_000 });
    expect((await client.get("a")).keyValue).toBeUndefined();
    expect(slow.batches.length).toBeGreaterThan(1);
  });

  test("a suspended replica is detected long before the deadline (D11)", async () => {
    const child = fork(new URL("./testing/fake-process.ts", import.meta.url), { execArgv: [] });
    ends.push(() => child.kill("SIGKILL"));
    const url = await new Promise<string>((resolve) => child.once("message", (m) => resolve(String(m))));
    const client = clientOf([url], { timeoutMs: 60_000 });
    await client.put("a", "1");
    child.kill("SIGSTOP");
    const error = await failure(client.put("b", "1"));
    expect(error).toMatchObject({ reason: "unavailable", outcome: "unknown" });
    expect(error.message).toContain("does not answer pings");
  });
});

function putOf(key: string, value: string) {
  return create(PutRequestSchema, {
    key: new TextEncoder().encode(key),
    value: new TextEncoder().encode(value),
  });
}
