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
  "many calls of %s with large responses wait for memory, and leave room for writes",
  async (_, method, request) => {
    const client = cluster().client();
    await client.put(key, value);
    const session = connect(cluster().replica(0).clientUrl, { settings: { initialWindowSize: 0 } });
    onTestFinished(() => session.destroy());
    let responses = 0;
    const calls = Array.from({ length: reads }, () => call(session, method, request, () => responses++));
    const fitting = inflightMaxBytes / value.length;
    await expect.poll(() => responses).toBeGreaterThanOrEqual((fitting * 7) / 8);
    await client.put("b", "1");
    expect(responses).toBeLessThan(fitting);
    session.settings({ initialWindowSize: 65_535 });
    expect(await Promise.all(calls)).toEqual(Array(reads).fill("0"));
  },
);
