import { createAsyncIterable } from "@connectrpc/connect/protocol";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type EtcdHarness, startEtcdHarness } from "./etcd-harness.ts";

describe.each([true, false])("a revision that is too large for one response (fast path: %s)", (fastPath) => {
  let etcd: EtcdHarness;
  let revision: bigint;

  beforeAll(async () => {
    const runtimeLimits = { watchMessageMaxBytes: 1_500, watchRevisionMaxBytes: 1_500 };
    etcd = await startEtcdHarness({ fastPath, runtimeLimits });
    const success = ["a", "b", "c"].map((key) => ({
      request: { case: "requestPut" as const, value: { key: Buffer.from(key), value: Buffer.alloc(1_000) } },
    }));
    revision = (await etcd.kv.txn({ success })).header!.revision;
  });
  afterAll(() => etcd.close());

  /** The revisions in the headers of its parts. */
  async function headersFor(userAgent: string, fragment = false): Promise<bigint[]> {
    const value = { key: Buffer.from("a"), rangeEnd: Buffer.from("d"), startRevision: revision, fragment };
    const requests = createAsyncIterable([{ requestUnion: { case: "createRequest" as const, value } }]);
    const revisions: bigint[] = [];
    for await (const response of etcd.watch.watch(requests, { headers: { "user-agent": userAgent } })) {
      if (response.created) continue;
      revisions.push(response.header!.revision);
      if (!response.fragment) break;
    }
    return revisions;
  }

  it("is named only in its last header, so that a client that resumes after a header misses no event", async () => {
    expect(await headersFor("grpc-node-js/1.14.0")).toEqual([revision - 1n, revision - 1n, revision]);
  });

  it.each([
    ["has asked for fragments", "grpc-node-js/1.14.0", true],
    ["is Go's, which always joins fragments", "my-program grpc-go/1.83.2", false],
  ])("is named in each header if the client %s", async (_, userAgent, fragment) => {
    expect(await headersFor(userAgent, fragment)).toEqual([revision, revision, revision]);
  });
});
