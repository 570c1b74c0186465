import { spawnSync } from "node:child_process";
import { renameSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { cleanEnvironment, replicaBinary } from "../cluster/replica-process.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";

it("a replica that has no room to rebuild a damaged store names damaged-store/", async () => {
  const replica = (await clusterForTest(1)).replica(0);
  await replica.stop();
  renameSync(join(replica.dataDir, "store"), join(replica.dataDir, "damaged-store"));
  // A limit of the file size counts as a full disk, and needs no root.
  const command = ['ulimit -f 1; exec "$@"', "sh", process.execPath, replicaBinary, ...replica.flags];
  const options = { env: cleanEnvironment(), encoding: "utf8", timeout: 60_000 } as const;
  const { status, stdout, stderr } = spawnSync("sh", ["-c", ...command], options);
  expect([status, stdout + stderr]).toEqual([76, expect.stringContaining("(damaged-store/): move it")]);
});
