import { ClientConnection } from "@rstore/proto/http2/client-connection";
import { KvService } from "@rstore/proto/rstore/v1/kv";
import { expect, onTestFinished, test, vi } from "vitest";
import { connectWith } from "./connection.ts";
import { Endpoints } from "./endpoints.ts";
import { askForLeader, followSuccessor } from "./follow-successor.ts";
import { ends, failure, replica } from "./testing/client-harness.ts";
import { TcpProxy } from "./testing/tcp-proxy.ts";
import type { Channel, ReplicaConnection } from "./transport.ts";
import { callUnary } from "./unary.ts";

/** An isolated leader with a write in progress. Another member answers who the leader is. */
async function cutOffLeader(successor: "itself" | "the other") {
  const leader = await replica();
  const proxy = await new TcpProxy(leader.url).start();
  ends.push(() => proxy.stop());
  leader.leaderClientUrl = proxy.url;
  const elected = Promise.withResolvers<void>();
  const other = await replica({
    cluster: {
      listMembers: async () => {
        await elected.promise;
        return { header: other.header() };
      },
    },
  });
  other.leaderClientUrl = successor === "itself" ? proxy.url : other.url;
  other.term = successor === "itself" ? 1n : 2n;
  // Wrapped in an object, because resolving a promise with another promise waits for it.
  const asked = Promise.withResolvers<{ readonly followed: Promise<void> }>();
  const endpoints = new Endpoints(
    [proxy.url, other.url],
    connectWith({ pingMaxMissed: 1_000_000 }),
    (silent) => asked.resolve({ followed: followSuccessor(endpoints, silent) }),
  );
  ends.push(() => endpoints.close());
  const write = () =>
    callUnary(
      endpoints,
      KvService.method.compact,
      { revision: 1n },
      {
        write: true,
        timeoutMs: 600_000,
        pick: () => endpoints.at(proxy.url),
        // Without this, the client sends the first write to the member that accepts a connection first.
        only: true,
        header: ({ header }) => header,
      },
    );
  await write();
  proxy.forget();
  const ended = failure(write());
  return { ended, elected, ...(await asked.promise) };
}

test("a write at an isolated leader ends when another member becomes leader", async () => {
  const { ended, elected } = await cutOffLeader("the other");
  expect(await Promise.race([ended, "in progress"])).toBe("in progress");
  elected.resolve();
  const error = await ended;
  expect(error).toMatchObject({ reason: "unavailable", outcome: "unknown" });
  expect(error.message).toContain("another replica is the leader now");
});

test("a slow leader that is still leader keeps its calls", async () => {
  const { ended, elected, followed } = await cutOffLeader("itself");
  elected.resolve();
  await followed;
  expect(await Promise.race([ended, "in progress"])).toBe("in progress");
});

test("a silence is reported although the ping of an earlier one is still unanswered", async () => {
  const ping = vi.spyOn(ClientConnection.prototype, "ping").mockImplementation(() => {});
  onTestFinished(() => ping.mockRestore());
  // The replica answers a call only after the client has reported its silence.
  let silent = Promise.withResolvers<void>();
  const { url } = await replica({ kv: { compact: () => silent.promise.then(() => ({})) } });
  const endpoints = new Endpoints([url], connectWith({ pingMaxMissed: 1_000_000 }), () => silent.resolve());
  ends.push(() => endpoints.close());
  const options = { write: true, timeoutMs: 30_000, pick: () => endpoints.at(url), header: () => undefined };
  const write = () => callUnary(endpoints, KvService.method.compact, { revision: 1n }, options);
  await write();
  silent = Promise.withResolvers<void>();
  await expect(write()).resolves.toBeDefined();
});

test("the question for the leader does not go to the silent member while another member connects slowly", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const [silent, other] = ["http://silent:4001", "http://other:4001"];
  const asked: string[] = [];
  const connected = Promise.withResolvers<void>();
  const endpoints = new Endpoints([silent, other], (url) => {
    const open = async (): Promise<Channel> => {
      if (url === other) await connected.promise;
      return {
        call: async () => {
          asked.push(url);
          return new Uint8Array(0);
        },
      };
    };
    return { open } as ReplicaConnection;
  });
  const answered = askForLeader(endpoints, endpoints.at(silent));
  await vi.advanceTimersByTimeAsync(1_000);
  connected.resolve();
  await answered;
  expect(asked).toEqual([other]);
});
