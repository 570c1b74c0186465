import { expect, test } from "vitest";
import type { Client } from "../../client.ts";
import type { LeaseCalls } from "../lease/lease-calls.ts";
import type { EtcdClient } from "./etcd-client.ts";
import type { EtcdRange } from "./etcd-range.ts";
import { LeaseCopies } from "./lease-copies.ts";
import { Mirror } from "./mirror.ts";

test.each([
  ["renews its lease and writes nothing", 60_000n, []],
  ["writes it again if its lease has expired in rstore since the scan began", 0n, ["a", "b"]],
])("a copy that finds a key in rstore %s", async (_, ttlMs, written) => {
  async function* keys() {
    for (const key of ["a", "b"]) yield { key: Buffer.from(key), value: Buffer.from("1"), lease: 7n };
  }
  const puts: string[] = [];
  const keyspace = {
    scan: keys,
    put: async (key: Buffer) => ({ revision: BigInt(puts.push(key.toString())) }),
  };
  const leases = new LeaseCopies(
    { call: async () => ({ TTL: 60n, grantedTTL: 60n }) } as unknown as EtcdClient,
    { keepAlive: async () => ttlMs, grant: async () => ({ ttlMs: 60_000n }) } as unknown as LeaseCalls,
    { isSameStore: false },
  );
  const mirror = new Mirror({
    range: { keys } as unknown as EtcdRange,
    client: { prefix: () => keyspace } as unknown as Client,
    destination: new Uint8Array(0),
    leases,
    deleteExtra: false,
    patienceMs: 1_000,
    onSilence: () => {},
  });
  expect(await mirror.copy(2n, () => {})).toMatchObject({ keys: 2, written: written.length });
  expect({ puts, ttlMs: leases.ttlLeastMs }).toEqual({ puts: written, ttlMs: 60_000 });
});
