import { type ClientHttp2Session, connect } from "node:http2";
import { create, type DescMethod, toBinary } from "@bufbuild/protobuf";
import { KV } from "@rstore/proto/etcd/rpc";
import { KvService } from "@rstore/proto/rstore/v1/kv";
import { expect, it, onTestFinished } from "vitest";
import { useCluster } from "../cluster/use-cluster.ts";

const inflightMaxBytes = 80_000_000;
const value = Buffer.alloc(1_000_000);
const key = Buffer.from("a");
const reads = 100;
/** Only the second operation of a batch or transaction has a large result. */
const twoReads = (kind: string) =>
  [Buffer.from("none"), key].map((key) => ({ case: kind, value: { key, rangeEnd: Buffer.from(`${key}0`) } }));
const operations = twoReads("range").map((operation) => ({ operation }));

const cluster = useCluster(1, { settings: { inflightMaxBytes } });

/** Resolves to the status of the call. `begun` is called when the headers of the response arrive. */
function call(
  session: ClientHttp2Session,
  method: DescMethod,
  request: object,
  begun: () => void,
): Promise<unknown> {
  const stream = session.request({
    ":method": "POST",
    ":path": `/${method.parent.typeName}/${method.name}`,
    "content-type": "application/grpc",
    "grpc-timeout": "60S",
  });
  const message = toBinary(method.input, create(method.input, request as never));
  stream.end(Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]));
  return new Promise((resolve, reject) => {
    stream.on("response", begun).on("error", reject).on("close", resolve);
    stream.on("trailers", (trailers) => resolve(trailers["grpc-status"])).resume();
  });
}

it.each<[string, DescMethod, object]>([
  ["Get", KvService.method.get, { key }],
  ["Range", KvService.method.range, { key, rangeEnd: Buffer.from("b") }],
  ["Batch", KvService.method.batch, { operations }],
  ["Txn", KvService.method.txn, { success: operations }],
  ["etcd's Txn", KV.method.txn, { success: twoReads("requestRange").map((request) => ({ request })) }],
  ["etcd's Range", KV.method.range, { key, rangeEnd: Buffer.from("b") }],
])(
  "many calls of %s with large responses wait for memory, and leave room for writes and small reads",
  async (_, method, request) => {
    const client = cluster().client();
    await client.put(key, value);
    const session = connect(cluster().replica(0).clientUrl, { settings: { initialWindowSize: 0 } });
    onTestFinished(() => session.destroy());
    let responses = 0;
    const calls = Array.from({ length: reads }, () => call(session, method, request, () => responses++));
    const fitting = inflightMaxBytes / value.length;
    await expect.poll(() => responses).toBeGreaterThanOrEqual((fitting * 3) / 4);
    await client.put("b", "1");
    expect(await client.get("b")).toBeDefined();
    expect(responses).toBeLessThan(fitting);
    session.settings({ initialWindowSize: 65_535 });
    expect(await Promise.all(calls)).toEqual(Array(reads).fill("0"));
  },
);

it("etcd's long lists wait for memory after their first step, and etcd's locks pass them", async () => {
  const client = cluster().client();
  const { clientUrl } = cluster().replica(0);
  await Promise.all(
    Array.from({ length: 1000 }, (_, n) => client.put(`l${n}`, Buffer.alloc(n < 500 ? 1 : 4000))),
  );
  const session = connect(clientUrl, { settings: { initialWindowSize: 0 } });
  onTestFinished(() => session.destroy());
  let responses = 0;
  const list = { key: Buffer.from("l"), rangeEnd: Buffer.from("m") };
  const calls = Array.from({ length: 50 }, () => call(session, KV.method.range, list, () => responses++));
  await expect.poll(() => responses).toBeGreaterThanOrEqual(30);
  const lock = await fetch(`${clientUrl}/v3/lock/lock`, { method: "POST", body: '{"name":"eg=="}' });
  expect(await lock.json()).toHaveProperty("key");
  expect(responses).toBeLessThan(40);
  session.settings({ initialWindowSize: 65_535 });
  expect(new Set(await Promise.all(calls))).toEqual(new Set(["0"]));
});

it("a scan reads pages while paused streams take all memory for streams", async () => {
  const client = cluster().client();
  const keys = Array.from({ length: 6 }, (_, n) => `s${n}`);
  for (const name of keys) await client.put(name, value);
  const session = connect(cluster().replica(0).clientUrl, { settings: { initialWindowSize: 0 } });
  onTestFinished(() => session.destroy());
  const range = { key: Buffer.from("s"), prefix: true };
  // Only a refused stream ends.
  await Promise.any(
    Array.from({ length: 20 }, () => call(session, KvService.method.rangeStream, { range }, () => {})),
  );
  const scanned: string[] = [];
  for await (const one of client.scan({ prefix: "s" })) scanned.push(Buffer.from(one.key).toString());
  expect(scanned).toEqual(keys);
});
