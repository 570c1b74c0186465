import { subscribe, unsubscribe } from "node:diagnostics_channel";
import dns from "node:dns";
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { Code } from "@connectrpc/connect";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { EtcdSession } from "./etcd-session.ts";

/** A session with a server that accepts connections and sends nothing. */
async function silentSession(scheme: string): Promise<EtcdSession> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  const session = new EtcdSession(`${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`, {});
  onTestFinished(() => {
    vi.useRealTimers();
    session.close();
    server.close();
  });
  return session;
}

test("a connection that has gone silent fails with an error that is retried", async () => {
  const session = await silentSession("http");
  const stream = await session.request("POST", "/", {}, {});
  const failed = once(stream, "error");
  vi.advanceTimersByTime(20_000);
  expect(await failed).toMatchObject([{ code: Code.Unavailable }]);
});

test("a connection stays open while responses arrive, although the answer to a ping waits behind them", async () => {
  const session = await silentSession("http");
  const stream = await session.request("POST", "/", {}, {});
  stream.on("error", () => {});
  for (let round = 0; round < 4; round++) {
    vi.advanceTimersByTime(10_000);
    session.notifyResponseByteRead();
  }
  expect(stream.destroyed).toBe(false);
});

test("a TLS handshake that hangs fails with an error that is retried", async () => {
  const session = await silentSession("https");
  const failed = session.request("POST", "/", {}, {}).catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(20_000);
  expect(await failed).toMatchObject({ code: Code.Unavailable });
});

test("a session that is closed at the moment at which it connects fails its request", async () => {
  const session = await silentSession("http");
  const onSocket = (message: unknown): void => {
    // After the listener that Node.js adds for the session.
    const { socket } = message as { readonly socket: Socket };
    queueMicrotask(() => socket.once("connect", () => session.close()));
  };
  subscribe("net.client.socket", onSocket);
  onTestFinished(() => void unsubscribe("net.client.socket", onSocket));
  await expect(session.request("POST", "/", {}, {})).rejects.toMatchObject({ code: Code.Canceled });
});

describe("a connect that hangs, as behind a firewall that drops packets,", () => {
  function connecting(): { session: EtcdSession; failed: Promise<unknown> } {
    vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
    // The lookup never answers, so the socket stays in the state of connecting.
    const lookup = vi.spyOn(dns, "lookup").mockImplementation(() => {});
    onTestFinished(() => {
      vi.useRealTimers();
      lookup.mockRestore();
    });
    const session = new EtcdSession("https://etcd.example:2379", {});
    return { session, failed: session.request("POST", "/", {}, {}).catch((error: unknown) => error) };
  }

  test("fails with an error that is retried", async () => {
    const { failed } = connecting();
    await vi.advanceTimersByTimeAsync(20_000);
    expect(await failed).toMatchObject({ code: Code.Unavailable });
  });

  test("ends when the session is closed", async () => {
    const { session, failed } = connecting();
    session.close();
    expect(await failed).toMatchObject({ code: Code.Canceled });
  });
});
