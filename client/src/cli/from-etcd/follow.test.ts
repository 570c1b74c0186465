import { Code, ConnectError } from "@connectrpc/connect";
import { Event_EventType } from "@rstore/proto/etcd/kv";
import { expect, test } from "vitest";
import { PutWindow } from "../copy/put-window.ts";
import { CompactedError } from "./etcd-client.ts";
import type { EtcdRange } from "./etcd-range.ts";
import { Follower } from "./follow.ts";
import type { Change } from "./mirror.ts";

test("a follower that compaction ends has no put under way, which could replace a newer value", async () => {
  const order: string[] = [];
  const held = Promise.withResolvers<void>();
  const window = new PutWindow<Change>(async () => {
    await held.promise;
    order.push("put");
  });
  const [key, value] = [Buffer.from("k"), Buffer.from("v")];
  const client = {
    async *watch() {
      yield { events: [{ type: Event_EventType.PUT, kv: { key, value, lease: 0n, modRevision: 3n } }] };
      yield { canceled: true, compactRevision: 5n, cancelReason: "compacted" };
    },
    recover: (error: unknown) => Promise.reject(error),
  };
  const range = { client, bounds: {}, name: (kv: object) => kv } as unknown as EtcdRange;
  const run = new Follower(range, window, 2n).run(
    () => undefined,
    () => false,
  );
  const ended = run.catch((error: unknown) => {
    order.push("end");
    return error;
  });
  setImmediate(held.resolve);
  expect(await ended).toBeInstanceOf(CompactedError);
  expect(order).toEqual(["put", "end"]);
});

test("a follower says why etcd does not answer, until it answers again", async () => {
  const key = Buffer.from("k");
  let attempts = 0;
  const client = {
    async *watch() {
      if (++attempts === 1) throw new ConnectError("connect ECONNREFUSED", Code.Unavailable);
      yield { created: true, header: { revision: 3n }, events: [] };
      yield { events: [{ type: Event_EventType.DELETE, kv: { key, value: key, modRevision: 4n } }] };
    },
    recover: (error: unknown) => (attempts === 1 ? Promise.resolve() : Promise.reject(error)),
  };
  const range = { client, bounds: {}, name: (kv: object) => kv } as unknown as EtcdRange;
  const follower = new Follower(range, new PutWindow<Change>(async () => {}), 2n);
  const problems = new Set<string | undefined>();
  await follower.run(
    () => 4n,
    () => {
      problems.add(follower.problem);
      return false;
    },
  );
  expect([...problems]).toEqual([undefined, expect.stringContaining("ECONNREFUSED")]);
  expect(follower.problem).toBeUndefined();
});

/** An etcd at a revision, whose watch is created and then silent, as behind etcd's gRPC proxy. */
function silentEtcd(
  revision: bigint,
  changes: () => AsyncGenerator<object> = async function* () {},
): EtcdRange {
  const client = {
    async *watch(requests: AsyncIterable<unknown>) {
      yield { created: true, header: { revision }, events: [] };
      for await (const _ of requests);
      throw new ConnectError("This operation was aborted", Code.Canceled);
    },
    recover: (error: unknown) => Promise.reject(error),
  };
  return { client, bounds: {}, revision: async () => revision, changes } as unknown as EtcdRange;
}

const followerOf = (range: EtcdRange, revision: bigint) =>
  new Follower(range, new PutWindow<Change>(async () => {}), revision);

test("without progress answers, a follower ends when the last revisions changed none of its keys", async () => {
  let reads = 0;
  const range = silentEtcd(9n, async function* () {
    if (++reads === 1) yield { key: Buffer.from("not received yet") };
  });
  const follower = followerOf(range, 2n);
  await follower.run(
    () => 9n,
    () => false,
  );
  expect({ reads, problem: follower.problem }).toEqual({ reads: 2, problem: undefined });
});

test("without progress answers, a follower reports that its revision is compacted", async () => {
  const range = silentEtcd(9n, () => {
    throw new CompactedError();
  });
  const run = followerOf(range, 2n).run(
    () => 9n,
    () => false,
  );
  await expect(run).rejects.toBeInstanceOf(CompactedError);
});

test("a follower ends when a write fails, also if etcd changes nothing more", async () => {
  const window = new PutWindow<Change>(() => Promise.reject(new Error("the store is full")));
  await window.add(3, { key: Buffer.from("k"), value: Buffer.from("v"), lease: 0n, isDeleted: false });
  const run = new Follower(silentEtcd(3n), window, 3n).run(
    () => undefined,
    () => false,
  );
  await expect(run).rejects.toThrow("the store is full");
});

test("a follower ends when etcd has gone back to an earlier revision", async () => {
  const run = followerOf(silentEtcd(2n), 40n).run(
    () => undefined,
    () => false,
  );
  await expect(run).rejects.toThrow("went back from revision 40 to 2");
});
