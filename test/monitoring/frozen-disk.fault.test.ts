import { join } from "node:path";
import { fasterTiming } from "@rstore/charts/timing";
import { announced, missingProgram } from "@rstore/proto/testing/skips";
import { describe, expect, it, onTestFinished } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";
import { FreezableDisk, freezeMissing } from "./freezable-disk.ts";
import { Load } from "./load.ts";
import { prometheusForTest, storeLabels } from "./use-prometheus.ts";

const missing = missingProgram("prometheus") ?? (await freezeMissing());

const patience = { timeoutMs: 60_000, intervalMs: 250 };

describe.skipIf(announced(missing))("a leader whose disk hangs", { timeout: 240_000 }, () => {
  it("transfers leadership, raises RstoreDiskStalled, exits with code 75, and recovers (B12)", async () => {
    const cluster = await clusterForTest(0);
    const disk = new FreezableDisk();
    onTestFinished(() => disk.remove());
    const leader = await cluster.addReplica({ dataDir: join(disk.folder, "data") });
    const others = [await cluster.addReplica(), await cluster.addReplica()];
    await cluster.bootstrap(leader);
    await cluster.change({ add: others });
    expect(await cluster.leader()).toBe(leader);
    const prometheus = await prometheusForTest(cluster.replicas, fasterTiming(20, 8));
    const load = new Load(others.map(({ clientUrl }) => clientUrl));
    onTestFinished(() => load.stop());
    await eventually("writes", () => load.done > 10, patience);
    // A new member moves its log within seconds. A write of that move would hang with another message.
    await eventually("its log is moved", () => leader.log().includes('"msgId":"log.moved"'), patience);

    await disk.freeze();
    await eventually(
      "another one leads",
      async () => others.includes((await cluster.findLeader()) ?? leader),
      patience,
    );
    expect(leader.log()).toContain('"msgId":"disk.stalled"');
    const written = load.done;
    await eventually("writes go on", () => load.done > written + 10, patience);
    const alert = await eventually(
      "RstoreDiskStalled to fire",
      async () => (await prometheus.alerts("firing")).find(({ name }) => name === "RstoreDiskStalled"),
      patience,
    );
    expect(alert.labels).toMatchObject({ ...storeLabels, replica: leader.name });
    await eventually("it ends", () => leader.log().includes('"msgId":"replica.fatal"'), patience);
    expect(leader.log()).toMatch(
      /"exitCode":75,"message":"a write to \w+\/ did not reach the disk within 30 s;/,
    );

    await disk.thaw();
    expect(await leader.exit).toEqual({ code: 75, signal: null });
    await load.stop();
    await leader.start();
    await cluster.expectConverged();
  });
});
