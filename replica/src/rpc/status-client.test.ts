import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { type ClientHttp2Stream, createServer, type ServerHttp2Session } from "node:http2";
import type { AddressInfo } from "node:net";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { MaintenanceService } from "@rstore/proto/rstore/v1/maintenance";
import { expect, onTestFinished, test, vi } from "vitest";
import { StatusClient } from "./status-client.ts";

async function startPeer(): Promise<{ url: string; sessions: ServerHttp2Session[] }> {
  const sessions: ServerHttp2Session[] = [];
  const server = createServer(
    connectNodeAdapter({
      routes: (router) =>
        router.rpc(MaintenanceService.method.status, () => ({ header: { memberId: 9n }, lastIndex: 7n })),
    }),
  );
  server.on("session", (session) => sessions.push(session));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, sessions };
}

test("a report has the id of the replica that answered", async () => {
  const peer = await startPeer();
  const client = new StatusClient(undefined);
  onTestFinished(() => client.close());
  expect(await client.ask(peer.url, 10_000)).toMatchObject({ memberId: "0000000000000009" });
});

test("keeps the connections to peers that are asked at the same time", async () => {
  const peers = await Promise.all([startPeer(), startPeer()]);
  const client = new StatusClient(undefined);
  onTestFinished(() => client.close());
  const uptime = vi.spyOn(performance, "now").mockReturnValue(60_000);
  onTestFinished(() => uptime.mockRestore());
  for (let round = 0; round < 2; round++) await Promise.all(peers.map(({ url }) => client.ask(url, 10_000)));
  expect(peers.map(({ sessions }) => sessions.length)).toEqual([1, 1]);
});

test("a request just after a peer has closed an idle connection does not end the process", async () => {
  const peer = await startPeer();
  const client = new StatusClient(undefined);
  onTestFinished(() => client.close());
  const created = Promise.withResolvers<ClientHttp2Stream>();
  const onStream = (message: unknown) => created.resolve((message as { stream: ClientHttp2Stream }).stream);
  subscribe("http2.client.stream.created", onStream);
  onTestFinished(() => void unsubscribe("http2.client.stream.created", onStream));
  const first = client.ask(peer.url, 10_000);
  const stream = await created.promise;
  const session = stream.session!;
  await Promise.all([first, once(stream, "close")]);

  // An error without a listener would be thrown before "close". `once` would add a listener for errors.
  const closed = new Promise((resolve) => session.once("close", resolve));
  peer.sessions[0]!.close();
  await new Promise((resolve) => session.once("goaway", resolve));
  expect(await client.ask(peer.url, 10_000)).toMatchObject({ lastIndex: 7 });
  await closed;
});
