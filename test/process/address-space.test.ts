import { spawnSync } from "node:child_process";
import { announced } from "@rstore/proto/testing/skips";
import { expect, it } from "vitest";
import { cleanEnvironment, replicaBinary } from "../cluster/replica-process.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";

it.skipIf(announced(process.platform !== "linux" && "only Linux shows the limit of the address space"))(
  "a replica under a low `ulimit -v` names the limit, and does not take its data for damaged",
  async () => {
    const cluster = await clusterForTest(1);
    const replica = cluster.replica(0);
    await cluster.write("kept", "value");
    await replica.stop();
    // The second limit has room for the store, but not for a snapshot beside it.
    for (const gib of [16, 100]) {
      const script = `ulimit -v ${gib * 1024 ** 2}; exec "$@"`;
      const command = [script, "sh", process.execPath, replicaBinary, ...replica.flags];
      const options = { env: cleanEnvironment(), encoding: "utf8", timeout: 60_000 } as const;
      const { status, stderr } = spawnSync("sh", ["-c", ...command], options);
      expect([status, stderr]).toEqual([64, expect.stringContaining("ulimit -v")]);
    }
    await replica.start();
    expect(await cluster.client().getText("kept")).toBe("value");
  },
);
