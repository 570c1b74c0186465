import { chmodSync } from "node:fs";
import { expect, it, onTestFinished } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";
import { withoutRootAccess } from "../cluster/without-root-access.ts";

async function deniedReplica() {
  const cluster = await clusterForTest(1, { launcher: withoutRootAccess });
  const replica = cluster.replica(0);
  await eventually("the log has its final form", async () => replica.log().includes("log.moved"));
  const allow = () => chmodSync(replica.dataDir, 0o700);
  onTestFinished(allow);
  // A replica creates its directory with mode 0700, so a `chown` has the same effect.
  chmodSync(replica.dataDir, 0);
  return { cluster, replica, allow };
}

it("a replica that may no longer enter its data directory goes on, and reports the problem until it may again", async () => {
  const { cluster, replica, allow } = await deniedReplica();
  const isReported = async () =>
    (await (await fetch(`${replica.metricsUrl}/metrics`)).text()).includes('kind="directory-denied"} 1');

  await eventually("the problem is reported", isReported);
  await cluster.write("key", "value");
  allow();
  await eventually("the problem is gone", async () => !(await isReported()));
});

it("a replica that may not create the next file of its log advises chown, and keeps every acknowledged write", async () => {
  const { cluster, replica, allow } = await deniedReplica();
  const client = cluster.client();
  const value = Buffer.alloc(1024 * 1024, "v");
  let acknowledged = 0;
  const isAcknowledged = () =>
    client.put(`key-${acknowledged}`, value).then(
      () => true,
      () => false,
    );
  while (replica.isRunning) if (await isAcknowledged()) acknowledged += 1;

  expect((await replica.exit).code).toBe(72);
  expect(replica.logTail(3)).toContain("chown -R");
  allow();
  await replica.start();
  await replica.ready();
  for (let at = 0; at < acknowledged; at++)
    expect(await client.getText(`key-${at}`)).toHaveLength(value.length);
});
