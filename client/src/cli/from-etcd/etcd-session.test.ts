import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { Code } from "@connectrpc/connect";
import { expect, onTestFinished, test, vi } from "vitest";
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
