import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { Cluster } from "./cluster.ts";
import { replicaBinary } from "./replica-process.ts";

it("a test fails if a replica crashed, although the replica was started again", async () => {
  const cluster = new Cluster();
  const replica = await cluster.addReplica();
  await replica.kill();
  const failing = join(cluster.directory, "failing.js");
  writeFileSync(failing, 'throw new Error("an assertion failed");');
  replica.runFrom(failing);
  replica.spawn();
  await replica.exit;
  replica.runFrom(replicaBinary);
  await replica.start();
  await expect(cluster.dispose()).rejects.toThrow(/crashed with code 1\n.*an assertion failed/s);
});
