import { fasterTiming } from "@rstore/charts/timing";
import { announced, missingProgram } from "@rstore/proto/testing/skips";
import { expect, it } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";
import { prometheusForTest } from "./use-prometheus.ts";

const patience = { timeoutMs: 60_000, intervalMs: 250 };

it.skipIf(announced(missingProgram("prometheus")))(
  "RstoreMembersDisconnected names a follower that can't reach the other one, unless that one is down",
  async () => {
    // With this timeout a busy machine causes no election, in which the followers would change.
    const cluster = await clusterForTest(3, { proxied: true, settings: { electionTimeoutMs: 10_000 } });
    const prometheus = await prometheusForTest(cluster.replicas, fasterTiming(150, 4));
    const firing = async () =>
      (await prometheus.alerts("firing")).filter(({ name }) => name === "RstoreMembersDisconnected");
    const leader = await cluster.leader();
    const [from, to] = cluster.replicas.filter((replica) => replica !== leader);

    cluster.links!.refuse(from!.name, to!.name);
    await eventually("the alert fires", async () => (await firing()).length > 0, patience);
    expect(await firing()).toMatchObject([{ labels: { replica: from!.name, peer_name: to!.name } }]);

    await to!.kill();
    await eventually("the alert ends", async () => (await firing()).length === 0, patience);
  },
);
