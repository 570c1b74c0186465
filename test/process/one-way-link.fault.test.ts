import { expect, it } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";

it("a member that hears its leader but can't connect to it is not ready, and its metrics say so (C1)", async () => {
  const cluster = await clusterForTest(3, { proxied: true });
  const links = cluster.links!;
  const follower = await cluster.follower();
  const read = async (path: string) => (await fetch(`${follower.metricsUrl}${path}`)).text();
  const problem = /^rstore_replica_problem\{kind="no-leader"\} 1$/m;

  // The link stays one-way if another member is elected.
  for (const other of cluster.replicas) links.refuse(follower.name, other.name);
  links.reset();
  await eventually("the member names the missing connection", async () =>
    (await read("/readyz")).includes("has no connection to the peer port of the leader"),
  );
  expect(await read("/metrics")).toMatch(problem);

  links.heal();
  await follower.ready();
  await eventually("the problem is gone", async () => !problem.test(await read("/metrics")));
});
