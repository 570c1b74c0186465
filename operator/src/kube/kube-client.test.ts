import { once } from "node:events";
import { createServer } from "node:http";
import { createSecureServer } from "node:http2";
import { type AddressInfo, connect, createServer as createRelay, type Server, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { KubeConfig } from "@kubernetes/client-node";
import { createTestAuthority } from "@rstore/proto/testing/test-authority";
import { expect, it, onTestFinished, vi } from "vitest";
import { createKubeClient, type KubeClient } from "./kube-client.ts";

const pod = { apiVersion: "v1", kind: "Pod", namespace: "shop", name: "a" };

/** Answers a read of `pod`, and the request for the list of resources that precedes it. */
function podAt(url: string | undefined): string {
  const resources = { kind: "APIResourceList", resources: [{ name: "pods", kind: "Pod", namespaced: true }] };
  return JSON.stringify(url === "/api/v1" ? resources : { ...pod, metadata: { name: "a" } });
}

async function listening(server: Server): Promise<number> {
  const sockets: Socket[] = [];
  server.on("connection", (socket) => sockets.push(socket));
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return (server.address() as AddressInfo).port;
}

function clientAt(url: string, callTimeoutMs?: number): KubeClient {
  const config = new KubeConfig();
  config.loadFromClusterAndUser({ name: "here", server: url, skipTLSVerify: true }, { name: "nobody" });
  const timeout = callTimeoutMs === undefined ? {} : { callTimeoutMs };
  return createKubeClient(config, { fieldManager: "test", plurals: {}, ...timeout });
}

async function clientOf(server: Server, callTimeoutMs?: number): Promise<KubeClient> {
  return clientAt(`http://127.0.0.1:${await listening(server)}`, callTimeoutMs);
}

it("requests share a connection", async () => {
  const server = createServer(({ url }, response) => {
    response.writeHead(200, { "content-type": "application/json" }).end(podAt(url));
  });
  const client = await clientOf(server);
  let connections = 0;
  server.on("connection", () => {
    connections += 1;
  });
  const read = () => client.read(pod);
  // The first call also reads the list of resources, on its own connection.
  await read();
  const before = connections;
  for (let at = 0; at < 5; at += 1) await read();
  expect(connections).toBe(before);
});

it("after a timeout, calls leave a connection that a load balancer has dropped without notice", async () => {
  const authority = await createTestAuthority();
  onTestFinished(() => authority.close());
  const { cert, key } = await authority.issue("api-server");
  // Like the API server, it prefers HTTP/2, where a request that is given up leaves its connection open.
  const server = createSecureServer({ cert, key }, ({ url }, response) => {
    response.writeHead(200, { "content-type": "application/json" }).end(podAt(url));
  });
  const serverPort = await listening(server);
  const relayed: Socket[] = [];
  const relay = createRelay((socket) => {
    const toServer = connect(serverPort, "127.0.0.1");
    for (const side of [socket, toServer]) side.on("error", () => {});
    socket.pipe(toServer).pipe(socket);
    relayed.push(socket);
  });
  const client = clientAt(`https://127.0.0.1:${await listening(relay)}`, 500);
  // On a busy machine, a call on a good connection can time out, too.
  const succeeds = () => vi.waitFor(() => client.read(pod), { timeout: 10_000 });
  await succeeds();

  for (const socket of relayed) socket.unpipe();
  await expect(client.read(pod)).rejects.toMatchObject({ code: "unavailable" });
  await succeeds();
}, 30_000);

it("a first call without an answer says so", async () => {
  const client = await clientOf(createServer(), 50);
  await expect(client.read(pod)).rejects.toThrow(
    /^read Pod shop\/a: .*no answer of the API server within 50 ms$/,
  );
});

it("a write outlasts two admission webhooks that time out and are ignored, and a read fails sooner", async () => {
  const server = createServer();
  const client = await clientOf(server);
  vi.useFakeTimers({ toFake: ["setTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const evicted = client.evict(pod, "old");
  const [, response] = await once(server, "request");
  const read = client.read(pod);
  await once(server, "request");

  vi.advanceTimersByTime(2 * 10_000 + 1_000);
  response.writeHead(201, { "content-type": "application/json" }).end("{}");
  await Promise.all([evicted, expect(read).rejects.toThrow("no answer of the API server")]);
});

it.each([404, 409, 429, 500, 503])(
  "a denial by a webhook is a refusal, also with status %i",
  async (code) => {
    const message = 'admission webhook "freeze.example.com" denied the request: not today';
    const server = createServer((_request, response) => {
      response.writeHead(code, { "content-type": "application/json" }).end(JSON.stringify({ code, message }));
    });
    const client = await clientOf(server);
    await expect(client.evict(pod, "old")).rejects.toMatchObject({ code: "forbidden" });
  },
);

it("a call that can't connect names the cause", async () => {
  const server = createServer();
  const client = await clientOf(server);
  await new Promise((resolve) => server.close(resolve));
  await expect(client.read(pod)).rejects.toThrow("connect ECONNREFUSED 127.0.0.1:");
});

it("tokenIssuer returns the issuer and keys that the API server serves", async () => {
  const keys = { keys: [{ kty: "RSA", kid: "a", n: "x", e: "AQAB" }] };
  const server = createServer(({ url }, response) => {
    const isKeys = url === "/openid/v1/jwks";
    const type = isKeys ? "application/jwk-set+json" : "application/json";
    const body = isKeys ? keys : { issuer: "https://issuer", jwks_uri: "https://10.0.0.1/openid/v1/jwks" };
    response.writeHead(200, { "content-type": type }).end(JSON.stringify(body));
  });
  const client = await clientOf(server);
  const found = await client.tokenIssuer();
  expect(found.issuer).toBe("https://issuer");
  expect(JSON.parse(found.keys)).toEqual(keys);
});

/** A client whose server accepts and records every request. */
async function recordedClient() {
  const requests: { query: URLSearchParams; body: string }[] = [];
  const server = createServer(async (request, response) => {
    requests.push({ query: new URLSearchParams(request.url?.split("?")[1]), body: await text(request) });
    const answer = request.url?.includes("/pods?")
      ? JSON.stringify({ apiVersion: "v1", kind: "PodList", items: [] })
      : podAt(request.url);
    response.writeHead(200, { "content-type": "application/json" }).end(answer);
  });
  return { client: await clientOf(server), last: () => requests.at(-1)! };
}

it("a deletion sends its preconditions, so that a newer object of the same name stays", async () => {
  const { client, last } = await recordedClient();
  const preconditions = { uid: "old", resourceVersion: "7" };
  await client.delete(pod, preconditions);
  expect(JSON.parse(last().body)).toMatchObject({ preconditions });
});

it("an eviction sends the uid, so that a newer pod of the same name stays", async () => {
  const { client, last } = await recordedClient();
  await client.evict(pod, "old");
  expect(JSON.parse(last().body)).toMatchObject({ deleteOptions: { preconditions: { uid: "old" } } });
});

it("a list sends its selectors", async () => {
  const { client, last } = await recordedClient();
  const selectors = { labelSelector: "name=rstore,instance=a", fieldSelector: "spec.nodeName=n" };
  await client.list(pod, { namespace: "shop", ...selectors });
  expect(Object.fromEntries(last().query)).toMatchObject(selectors);
});
