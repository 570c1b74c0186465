import { request } from "node:http";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { type EtcdHarness, startEtcdHarness } from "./etcd-harness.ts";

let etcd: EtcdHarness;
beforeAll(async () => {
  etcd = await startEtcdHarness();
});
afterAll(() => etcd.close());

async function post(path: string, body: unknown): Promise<Record<string, unknown>> {
  const answer = await fetch(`${etcd.baseUrl}/v3/${path}`, { method: "POST", body: JSON.stringify(body) });
  return { status: answer.status, ...((await answer.json()) as Record<string, unknown>) };
}

it("accepts base64 and both spellings of field names, and omits default values", async () => {
  await post("kv/deleterange", { key: "YQ==" });
  const { header } = await post("kv/put", { key: "YQ==", value: "MQ==" });
  const { revision: created } = header as { revision: string };
  const revision = String(Number(created) + 1);
  const put = { request_put: { key: "YQ==", value: "Mg==", prev_kv: true } };
  const answer = await post("kv/txn", {
    compare: [{ target: "VERSION", key: "YQ==", version: "1" }],
    success: [put, { requestRange: { key: "YQ==" } }],
  });
  expect(answer).toMatchObject({ status: 200, succeeded: true, header: { revision } });
  expect(answer).toHaveProperty("responses.0.response_put.prev_kv.value", "MQ==");
  expect(answer).toHaveProperty("responses.1.response_range.kvs.0", {
    key: "YQ==",
    create_revision: created,
    mod_revision: revision,
    version: "2",
    value: "Mg==",
  });
});

it.each([
  ["kv/put", { key: "cGxhaW4=", value: "hello world" }, "value"],
  ["kv/put", { key: "cGxhaW4=", value: "env=prod" }, "value"],
  ["kv/put", { key: "cGxhaW4=", value: "password=" }, "value"],
  ["kv/put", { key: "/app/db_host", value: "MQ==" }, "key"],
  ["kv/txn", { success: [{ requestPut: { key: "cGxhaW4=", value: "a\tb" } }] }, "value"],
  ["kv/deleterange", { key: "cGxhaW4=", range_end: "the end" }, "range_end"],
])("refuses text that is not base64, and names the field (%s %j)", async (path, body, field) => {
  const message = expect.stringContaining(`"${field}" is not base64`);
  expect(await post(path, body)).toMatchObject({ status: 400, message });
  expect(await post("kv/range", { key: "cGxhaW4=" })).not.toHaveProperty("kvs");
});

it.each(["a+b/", "a-b_", "YQ", "YWI", "YWI=", ""])("accepts %j as base64", async (value) => {
  expect(await post("kv/put", { key: "Zm9ybXM=", value })).toMatchObject({ status: 200 });
});

it("takes null for an absent field, also beside another field of the same oneof", async () => {
  const put = { key: "bnVsbA==", value: null, lease: null };
  const success = [{ request_range: null, request_put: put, request_txn: null }];
  const answer = await post("kv/txn", { compare: null, success });
  expect(answer).toHaveProperty("responses.0.response_put");
});

it("accepts the line breaks that the program base64 prints", async () => {
  await post("kv/put", { key: "bGluZXM=\n", value: "YWJj\r\nZA==\r\n" });
  expect(await post("kv/range", { key: "bGluZXM=" })).toHaveProperty("kvs.0.value", "YWJjZA==");
});

it("takes ids of leases as numbers, which JavaScript would round", async () => {
  const ID = "2528644698395670085";
  expect(await post("lease/grant", { ID, TTL: 60 })).toMatchObject({ status: 200, ID });
  const answer = await fetch(`${etcd.baseUrl}/v3/kv/put`, {
    method: "POST",
    body: `{"key":"bGVhc2Vk","lease":${ID}}`,
  });
  expect(answer.status).toBe(200);
  expect(await post("lease/timetolive", { ID, keys: true })).toMatchObject({ keys: ["bGVhc2Vk"] });
});

it("returns errors with the fields of etcd 3.5 and 3.6", async () => {
  const message = "etcdserver: requested lease not found";
  expect(await post("lease/revoke", { ID: "5" })).toEqual({ status: 404, error: message, code: 5, message });
});

it("refuses what any web page could send from a browser", async () => {
  const put = (headers: Record<string, string>) =>
    fetch(`${etcd.baseUrl}/v3/kv/put`, { method: "POST", body: '{"key":"Zm9yZ2Vk"}', headers });
  const page = { origin: "https://evil.example" };
  const forged = [page, { ...page, "content-type": "text/plain" }, { origin: "null" }];
  for (const headers of forged) expect((await put(headers)).status).toBe(403);
  expect(await post("kv/range", { key: "Zm9yZ2Vk" })).not.toHaveProperty("kvs");
  // A browser asks before it sends this type, and is told that the page may not.
  expect((await put({ ...page, "content-type": "application/json" })).status).toBe(200);
  expect((await put({ origin: etcd.baseUrl })).status).toBe(200);
});

it("serves the paths of etcd 3.3, too", async () => {
  const { status } = await fetch(`${etcd.baseUrl}/v3beta/kv/put`, {
    method: "POST",
    body: '{"key":"YmV0YQ=="}',
  });
  expect(status).toBe(200);
  expect(await post("kv/range", { key: "YmV0YQ==" })).toMatchObject({ count: "1" });
});

it("redirects a path with a double slash, which results from an address that ends with a slash", async () => {
  const put = await fetch(`${etcd.baseUrl}//v3/kv/put`, { method: "POST", body: '{"key":"c2xhc2g="}' });
  expect(put).toMatchObject({ status: 200, redirected: true });
  expect(await post("kv/range", { key: "c2xhc2g=" })).toMatchObject({ count: "1" });
  expect(await (await fetch(`${etcd.baseUrl}//readyz?verbose`)).text()).toContain("[+]");
  expect(await fetch(`${etcd.baseUrl}//unknown`)).toMatchObject({ status: 404, redirected: false });
});

it.each([
  ["GET", "/v2/machines"],
  ["PUT", "/v2/keys/greeting?value=hello"],
])("tells a program of the v2 API to use v3 (%s %s)", async (method, path) => {
  const answer = await fetch(`${etcd.baseUrl}${path}`, { method });
  expect(answer.status).toBe(404);
  expect(await answer.json()).toMatchObject({ message: expect.stringMatching(/v2 API.*use its v3 API/) });
});

it("streams a watch as lines", async () => {
  const gone = new AbortController();
  const { body } = await fetch(`${etcd.baseUrl}/v3/watch`, {
    method: "POST",
    body: JSON.stringify({ create_request: { key: "dw==" } }),
    signal: gone.signal,
  });
  const lines: string[] = [];
  let isWritten = false;
  for await (const chunk of body!.pipeThrough(new TextDecoderStream())) {
    lines.push(...chunk.split("\n").filter((line) => line !== ""));
    if (lines.length === 2) break;
    if (!isWritten) await post("kv/put", { key: "dw==" });
    isWritten = true;
  }
  gone.abort();
  expect(lines.map((line) => JSON.parse(line))).toMatchObject([
    { result: { created: true } },
    { result: { events: [{ kv: { key: "dw==", version: "1" } }] } },
  ]);
});

it("does not keep the last line of an idle watch in memory", async () => {
  const [watchers, key, value] = [20, "aWRsZQ==", "A".repeat(1_000_000)];
  const roomy = await startEtcdHarness({ limits: { requestMaxBytes: 2 * value.length } });
  onTestFinished(() => roomy.close());
  function heapBytes(): number {
    setFlagsFromString("--expose-gc");
    runInNewContext("gc()");
    return process.memoryUsage().heapUsed;
  }
  let lines = 0;
  for (let count = 0; count < watchers; count++) {
    const watch = request(`${roomy.baseUrl}/v3/watch`, { method: "POST" }, (response) =>
      response.on("data", (chunk: Buffer) => {
        if (chunk.includes("\n")) lines++;
      }),
    );
    watch.end(JSON.stringify({ create_request: { key } }));
    onTestFinished(() => void watch.destroy());
  }
  await vi.waitUntil(() => lines === watchers, 20_000);
  const beforeBytes = heapBytes();
  await fetch(`${roomy.baseUrl}/v3/kv/put`, { method: "POST", body: JSON.stringify({ key, value }) });
  await vi.waitUntil(() => lines === 2 * watchers, 20_000);
  expect(heapBytes() - beforeBytes).toBeLessThan((watchers * value.length) / 2);
}, 60_000);

it("is healthy while there is a leader and free space", async () => {
  const health = async () => (await fetch(`${etcd.baseUrl}/health`)).json();
  expect(await health()).toEqual({ health: "true", reason: "" });
  etcd.fill(true);
  expect(await health()).toEqual({ health: "false", reason: "ALARM NOSPACE" });
  expect((await etcd.maintenance.alarm({})).alarms).toHaveLength(1);
  etcd.fill(false);
});

it("serves the probes of etcd 3.6 with their parameters", async () => {
  const answer = await fetch(`${etcd.baseUrl}/readyz?verbose&exclude=data_corruption`);
  expect(answer.headers.get("content-type")).toMatch(/^text\/plain/);
  expect(await answer.text()).toBe(
    "[+]linearizable_read ok\n[+]non_learner ok\n[+]serializable_read ok\nok\n",
  );
});

it.each(["/", "/health", "/readyz", "/v3/kv/range"])(
  "answers OPTIONS %s, the default check of HAProxy",
  async (path) => {
    const { status, headers } = await fetch(`${etcd.baseUrl}${path}`, { method: "OPTIONS" });
    expect(status).toBe(200);
    expect(headers.has("access-control-allow-origin")).toBe(false);
  },
);

it("serves its memory use as a metric for `etcdctl check datascale`", async () => {
  const answer = await fetch(`${etcd.baseUrl}/metrics`);
  expect(answer.headers.get("content-type")).toMatch(/^text\/plain/);
  expect(await answer.text()).toMatch(/^process_resident_memory_bytes \d+$/m);
});

it("leaves its memory use out where /proc is missing", async () => {
  const measure = vi.spyOn(process, "memoryUsage").mockImplementation(() => {
    throw new Error("ENOENT: no such file or directory, uv_resident_set_memory");
  });
  onTestFinished(() => measure.mockRestore());
  const answer = await fetch(`${etcd.baseUrl}/metrics`);
  expect([answer.status, await answer.text()]).toEqual([200, "\n"]);
});

it("answers /version with the three fields of etcd 3.6", async () => {
  const answer = await fetch(`${etcd.baseUrl}/version`);
  expect(await answer.json()).toEqual({ etcdserver: "3.6.14", etcdcluster: "3.6.0", storage: "3.6.0" });
});
