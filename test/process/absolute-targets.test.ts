import { once } from "node:events";
import { request } from "node:http";
import { text } from "node:stream/consumers";
import { expect, test } from "vitest";
import { useCluster } from "../cluster/use-cluster.ts";

const cluster = useCluster(1);

/** Sends a request as a client of a proxy does, with the whole URL in its first line. */
async function send(base: string, path: string, body?: string): Promise<{ status: number; body: string }> {
  const headers = { "content-type": "application/json" };
  const method = body === undefined ? "GET" : "POST";
  const [response] = await once(request(base, { method, path: base + path, headers }).end(body), "response");
  return { status: response.statusCode, body: await text(response) };
}

test("the client port accepts a whole URL, and keeps its path and query (RFC 9112 §3.2.2)", async () => {
  const { clientUrl } = cluster().replicas[0]!;
  const put = JSON.stringify({ key: btoa("a/../b"), value: btoa("one") });
  expect(await send(clientUrl, "/v3/kv/put", put)).toMatchObject({ status: 200 });
  expect(await send(clientUrl, "/key/a/../b")).toMatchObject({ body: expect.stringContaining("one") });
  expect(await send(clientUrl, "/livez?verbose")).toMatchObject({ body: expect.stringContaining("[+]") });
});

test("the metrics port accepts a whole URL", async () => {
  expect(await send(cluster().replicas[0]!.metricsUrl, "/livez")).toMatchObject({ status: 200 });
});

test("the peer port accepts a whole URL", async () => {
  const answer = await send(cluster().replicas[0]!.peerUrl, "/rstore.v1.MembershipService/GetIdentity", "{}");
  expect(answer).toMatchObject({ status: 200 });
});
