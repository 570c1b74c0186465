import { existsSync } from "node:fs";
import { join } from "node:path";
import { announced } from "@rstore/proto/testing/skips";
import { describe, expect, it } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { checkOutReleased, missingHistory } from "../cluster/released.ts";
import { replicaBinary } from "../cluster/replica-process.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";
import { lightLoad, startWriters } from "./writers.ts";

const released = checkOutReleased();
const missing = released === undefined && missingHistory;

describe.skipIf(announced(missing))("replicas of version 0.1.0", () => {
  const oldBinary = join(released ?? "", "replica", "bin", "rstore-replica.js");

  it("are replaced one at a time, including a partial rollback, without a failed or lost write", async () => {
    const cluster = await clusterForTest(3, { binary: oldBinary });
    for (let at = 0; at < 100; at++) await cluster.write(`before/${at}`, `${at}`);
    const writers = startWriters(cluster.client(), 5, lightLoad);
    const replace = async (at: number, binary: string): Promise<void> => {
      const replica = cluster.replica(at);
      expect(await replica.stop()).toBe(0);
      replica.runFrom(binary);
      await replica.start();
      await replica.ready();
    };
    try {
      await replace(0, replicaBinary);
      await replace(1, replicaBinary);
      // The upgrade is reverted and started again.
      await replace(1, oldBinary);
      await replace(0, oldBinary);
      for (const at of [0, 1, 2]) await replace(at, replicaBinary);
      await eventually("the logs were moved to segments", () =>
        cluster.replicas.every(({ dataDir }) => !existsSync(join(dataDir, "raft"))),
      );
    } finally {
      expect(await writers.stop()).toEqual([]);
    }
    await cluster.expectConverged();
    const { keyValues } = await cluster.client().range({ prefix: "before/" });
    expect(keyValues).toHaveLength(100);
  });
});
