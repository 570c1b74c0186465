import { join } from "node:path";
import { announced } from "@rstore/proto/testing/skips";
import { describe, expect, it } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { checkOutReleased, missingHistory } from "../cluster/released.ts";
import { replicaBinary } from "../cluster/replica-process.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";

const released = checkOutReleased();
const missing = released === undefined && missingHistory;

describe.skipIf(announced(missing))("the client with replicas of version 0.1.0", () => {
  it("supports their features, reports the missing ones, and supports all features after an update", async () => {
    const binary = join(released ?? "", "replica", "bin", "rstore-replica.js");
    const cluster = await clusterForTest(1, { binary });
    const replica = cluster.replica(0);
    const client = cluster.client({ timeoutMs: 20_000 });
    await client.put("a", "1");
    expect(await client.getText("a")).toBe("1");
    const keys: string[] = [];
    for await (const { key } of client.scan()) keys.push(new TextDecoder().decode(key));
    expect(keys).toEqual(["a"]);
    const txn = { success: [{ type: "put", key: "a", value: "2" }] } as const;
    for (const call of [
      () => client.txn(txn),
      () => client.lease(),
      () => client.watch({ key: "a" }).started(),
    ]) {
      await expect(call()).rejects.toMatchObject({ reason: "unimplemented", outcome: "not-applied" });
    }
    // A suspended replica may have applied a write that it did not answer, and this version ignores the numbers of
    // writes.
    replica.pause();
    const write = client.put("a", "3").catch((error: unknown) => error);
    expect(await write).toMatchObject({ outcome: "unknown" });
    replica.resume();
    await replica.stop();
    replica.runFrom(replicaBinary);
    await replica.start();
    await eventually("the client has transactions", () => client.txn(txn));
    expect(await client.getText("a")).toBe("2");
  });
});
