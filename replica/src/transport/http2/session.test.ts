import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { destroySession, dialTcp, openSession } from "./session.ts";

// Node.js reports that a session is connected one tick after its socket is, even if the session has ended in between.
test("a session that ends at the moment at which it connects does not end the process", async () => {
  const server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const connection = openSession(url, [], dialTcp);
  connection.socket.once("connect", () => destroySession(connection));
  const reported = new Promise((resolve) => connection.session.once("connect", resolve));
  expect(await reported).toMatchObject({ destroyed: true });
});
