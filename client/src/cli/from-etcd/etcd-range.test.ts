import { Code, ConnectError } from "@connectrpc/connect";
import { expect, test } from "vitest";
import type { EtcdClient } from "./etcd-client.ts";
import { EtcdRange } from "./etcd-range.ts";

test("pages become smaller after a timeout, and stay small", async () => {
  const value = new Uint8Array(100_000);
  const stored = Array.from({ length: 200 }, (_, index) => ({ key: Uint8Array.of(index), value, lease: 0n }));
  let timeouts = 0;
  async function range({ key, limit }: { key: Uint8Array; limit: bigint }): Promise<object> {
    const rest = stored.filter((kv) => Buffer.compare(kv.key, key) >= 0);
    const kvs = rest.slice(0, Number(limit));
    if (kvs.length <= 10) return { kvs, more: kvs.length < rest.length };
    timeouts++;
    throw new ConnectError("the operation timed out", Code.DeadlineExceeded);
  }
  // The deadline of a call permits two attempts that time out.
  const call = (read: () => Promise<object>): Promise<object> => read().catch(read);
  const etcd = new EtcdRange({ kv: { range }, call } as unknown as EtcdClient, new Uint8Array());
  let keys = 0;
  for await (const _ of etcd.keys(1n, {})) keys++;
  expect({ keys, timeouts }).toEqual({ keys: stored.length, timeouts: 1 });
});

test("a prefix of only bytes 0xff has no upper bound, because etcd takes an empty end for a single key", () => {
  const prefix = Uint8Array.of(0xff, 0xff);
  expect(new EtcdRange({} as EtcdClient, prefix).bounds).toEqual({ key: prefix, rangeEnd: Uint8Array.of(0) });
});
