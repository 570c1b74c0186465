import { expect, it } from "vitest";
import { clusterForTest } from "../cluster/use-cluster.ts";

it("with timeouts that are raised as the guide says, a member joins and gets ready over a round trip of 2.2 s", async () => {
  const settings = { heartbeatIntervalMs: 1000, electionTimeoutMs: 10_000 };
  const cluster = await clusterForTest(1, { proxied: true, settings });
  await cluster.write("key", "value");
  cluster.links!.delay(1100);

  const far = await cluster.addReplica();
  await cluster.change({ add: [far] });
  await far.ready();

  const client = cluster.client({ endpoints: [far.clientUrl], timeoutMs: 60_000 });
  expect(await client.getText("key")).toBe("value");
});
