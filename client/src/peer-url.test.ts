import { once } from "node:events";
import * as http2 from "node:http2";
import { createServer } from "node:net";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { DiagnosticsService } from "@rstore/proto/rstore/v1/diagnostics";
import { MembershipService } from "@rstore/proto/rstore/v1/membership";
import { freePort } from "@rstore/proto/testing/ports";
import { expect, onTestFinished, test } from "vitest";
import { diagnose } from "./diagnose.ts";
import { withMembershipClient } from "./membership-client.ts";
import { replica } from "./testing/client-harness.ts";

const membership = { getIdentity: () => ({ memberId: 7n }) };

/** The URL of a peer port without TLS that opens only after the first connection has failed. */
async function lateUrl(): Promise<string> {
  const peerPort = http2.createServer(
    connectNodeAdapter({
      routes: (router) =>
        router.service(MembershipService, membership).service(DiagnosticsService, { diagnose: () => ({}) }),
    }),
  );
  onTestFinished(() => void peerPort.close());
  const port = await freePort();
  const server = createServer().listen(port, "127.0.0.1");
  await once(server, "listening");
  server.once("connection", (socket) => {
    socket.destroy();
    server.close(() => peerPort.listen(port, "127.0.0.1"));
  });
  return `http://127.0.0.1:${port}`;
}

function identityAt(url: string, timeoutMs: number): Promise<unknown> {
  return withMembershipClient(url, (client) => client.identity(), { tls: {}, timeoutMs });
}

test("a caller with options for TLS reaches a plain peer port that opens late", async () => {
  await expect(identityAt(await lateUrl(), 10_000)).resolves.toMatchObject({ memberId: 7n });
});

test("a request for diagnostics with options for TLS reaches a plain peer port that opens late", async () => {
  await expect(diagnose(await lateUrl(), 10_000, {})).resolves.toEqual([]);
});

test("a caller never turns from an https URL to a plain connection", async () => {
  const { url } = await replica({ membership });
  await expect(identityAt(url.replace("http:", "https:"), 1_000)).rejects.toThrow(/^can't connect to https:/);
});
