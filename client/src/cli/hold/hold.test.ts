import { Code, ConnectError } from "@connectrpc/connect";
import { Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { RstoreError } from "../../errors.ts";
import { StoreClient } from "../../store-client.ts";
import { runCli } from "../../testing/cli-run.ts";
import { clientOf } from "../../testing/client-harness.ts";
import { type FakeHooks, FakeReplica, wireError } from "../../testing/fake-replica.ts";
import { FakeStore } from "../../testing/fake-store.ts";

async function replicaWith(hooks: FakeHooks) {
  const fake = await new FakeReplica(new FakeStore(), hooks).start();
  onTestFinished(() => fake.stop());
  const lock = (wait: string) =>
    runCli(["--endpoints", fake.url, "--timeout", "10m", "lock", "job", "--wait", wait, "--", "true"]);
  return { url: fake.url, store: fake.store, client: clientOf([fake]), lock };
}

/** The replica never grants a lease, so the command reaches the time limit of `--wait`. */
const silentLeases = { grant: () => new Promise<never>(() => {}) };
const holderKey = "job/0000000000000001";
const held = { code: 4, stderr: expect.stringContaining("another process holds the lock job") };

test("--wait 0 has code 4 when it has seen the holder, even if later reads fail", async () => {
  let reads = 0;
  const { store, client, lock } = await replicaWith({
    lease: { grant: () => ({ lease: 7n, ttlMs: 600_000n }), revoke: () => ({}) },
    kv: {
      range: (request): object => {
        if (++reads > 1) throw new ConnectError("a later read", Code.Internal);
        return store.range(request);
      },
    },
  });
  await client.put(holderKey, "", { lease: 1n });
  expect(await lock("0")).toMatchObject(held);
});

test("the read that looks for the holder after a wait has the time of --timeout", async () => {
  let timeoutMs: number | undefined;
  const { store, client, lock } = await replicaWith({
    lease: silentLeases,
    kv: {
      range: (request, context): object => {
        timeoutMs ??= context.timeoutMs();
        return store.range(request);
      },
    },
  });
  await client.put(holderKey, "", { lease: 1n });
  expect(await lock("1ms")).toMatchObject(held);
  expect(timeoutMs).toBeGreaterThan(60_000);
});

test("other keys and other locks below the name of a lock are not reported as its holder", async () => {
  const { client, lock } = await replicaWith({ lease: silentLeases });
  await client.put("job/last-run", "today");
  await client.put("job/eu/0000000000000002", "", { lease: 2n });
  expect(await lock("1ms")).toMatchObject({
    code: 4,
    stderr: expect.stringContaining("did not get the lock job"),
  });
});

test("a signal ends the read that looks for the holder after a wait", async () => {
  const { lock } = await replicaWith({
    lease: silentLeases,
    kv: {
      range: () => {
        process.emit("SIGINT", "SIGINT");
        return new Promise<never>(() => {});
      },
    },
  });
  expect(await lock("1ms")).toMatchObject({ code: 130 });
});

test("a lock that is lost before its command has started has code 7", async () => {
  const turnHasCome = Promise.withResolvers<void>();
  let reads = 0;
  const { store, lock } = await replicaWith({
    lease: {
      grant: () => ({ lease: 7n, ttlMs: 6_000n }),
      keepAlive: () => turnHasCome.promise.then(() => ({ ttlMs: [0n] })),
      revoke: () => ({}),
    },
    kv: {
      range: (request): object => {
        if (++reads === 1) return store.range(request);
        turnHasCome.resolve();
        return new Promise<never>(() => {});
      },
    },
  });
  expect(await lock("10m")).toMatchObject({ code: 7, stderr: expect.stringContaining("lost the lock job") });
});

describe("a command that waits during an outage prints the cause", () => {
  const lease = { grant: () => ({ lease: 7n, ttlMs: 600_000n }), revoke: () => ({}) };
  afterEach(() => void vi.restoreAllMocks());

  test.each([["lock job"], ["elect job --observe"]])("%s, when its watch fails", async (command) => {
    const now = performance.now.bind(performance);
    let passedMs = 0;
    vi.spyOn(performance, "now").mockImplementation(() => now() + passedMs);
    let attempts = 0;
    const { url, client } = await replicaWith({
      lease,
      watch: () => {
        passedMs += 3_000;
        if (++attempts === 5) process.emit("SIGINT", "SIGINT");
        throw wireError(Reason.SHUTTING_DOWN, Outcome.UNSPECIFIED);
      },
    });
    await client.put(holderKey, "", { lease: 1n });
    const { stderr } = await runCli(["--endpoints", url, "--timeout", "10m", ...command.split(" ")]);
    expect(stderr).toMatch(/^rstore: waiting for the store: .+\n$/);
  });

  test("lock, when it can't take its place in the line again", async () => {
    const { client, lock } = await replicaWith({
      lease,
      watch: () => {
        vi.spyOn(StoreClient.prototype, "lease").mockRejectedValueOnce(
          new RstoreError("no-leader", "no leader"),
        );
        return deleteLine();
      },
    });
    async function* deleteLine() {
      await client.delete("job/", { prefix: true });
      yield { response: { case: "started" as const, value: { id: 1, startRevision: 3n } } };
      throw wireError(Reason.COMPACTED, Outcome.UNSPECIFIED);
    }
    await client.put(holderKey, "", { lease: 1n });
    expect(await lock("10m")).toMatchObject({
      code: 0,
      stderr: "rstore: waiting for the store: no leader\nrstore: the store answers again\n",
    });
  });
});
