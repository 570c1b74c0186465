import { announced, missingProgram } from "@rstore/proto/testing/skips";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { kvAt } from "../cluster/services.ts";
import { Site } from "../kubernetes/site.ts";
import { World } from "../kubernetes/world.ts";
import { fillQuota } from "./fill-quota.ts";
import { Load } from "./load.ts";
import { MonitoredStore, patienceMs, storeSpec } from "./monitored-store.ts";

const missing = missingProgram("prometheus");

/** Panels for problems and changes. They are empty in a healthy store, and must have had data after all faults. */
const emptyInHealth = new Set([
  "Fleet: Alerts that fire",
  "Store: Alerts that fire",
  "Store: Problems",
  // Only reasons that have occurred are shown.
  "Store: Writes",
  // These need a cause: an election, a snapshot or an operator.
  "Store: Leader changes",
  "Store: Operator steps",
  "Store: Configurations",
  "Store: Restarts",
  "Store: Time of snapshots",
  "Operator: Change of leader",
  "Operator: Change under way since",
  "Node.js process: Restarts",
]);

/** Panels that can't have data in this test, with the reason. */
const emptyHere = new Set([
  // The processes of this test have no memory limit.
  "Node.js process: Of the limit",
]);

const inTrouble = ["RstoreNoLeader", "RstoreOneLossFromOutage", "RstoreReplicaDown"];

/** The order matters, because each test needs a healthy store and restores it. */
describe.skipIf(announced(missing))("a real Prometheus over a real store", { timeout: 150_000 }, () => {
  let world: World;
  let store: MonitoredStore;
  let close: () => Promise<void> = async () => {};

  beforeAll(async () => {
    world = await World.start();
    const opened = Promise.withResolvers<Site>();
    const over = Promise.withResolvers<void>();
    const used = Site.use(world, "monitored", {}, (site) => {
      opened.resolve(site);
      return over.promise;
    });
    used.catch(opened.reject);
    close = async () => {
      over.resolve();
      await used;
    };
    store = await MonitoredStore.start(await opened.promise);
  }, 300_000);

  afterAll(async () => {
    await store?.stop();
    await close();
    await world?.stop();
  }, 120_000);

  it("shows a store under load on every panel, and reports no problem", async () => {
    const load = new Load(await store.clientUrls());
    await eventually(
      "every panel to have data",
      () => store.expectData(new Set([...emptyInHealth, ...emptyHere]), "now"),
      { timeoutMs: patienceMs, intervalMs: 1_000 },
    );
    const firing = (await store.prometheus.alerts("firing")).map(({ name }) => name);
    expect(firing.filter((name) => inTrouble.includes(name))).toEqual([]);
    await load.stop();
    expect(load.done).toBeGreaterThan(0);
  });

  it("shows changes of members and pods, for the annotations, and follows the metrics ports to TLS", async () => {
    const { site } = store;
    for (const replicas of [4, 3]) {
      await site.scale(replicas);
      await site.settled(replicas, patienceMs);
    }
    // A finalizer delays the restart until Prometheus has seen it.
    await store.holdPods(["example.org/hold"]);
    try {
      await site.apply({ ...storeSpec, tls: { metrics: "Required" } });
      await store.sees("rstore_operator_store_change_started_timestamp_seconds");
    } finally {
      await store.holdPods(null);
    }
    await site.settled(3, patienceMs);
    const secure = 'count(rstore_tls_certificate_expiry_timestamp_seconds{port="metrics"}) == 3';
    await store.sees(secure);
    await store.sees(
      'count(round(rstore_tls_certificate_lifetime_seconds{port="metrics"} / 86400) == 90) == 3',
    );
    await store.isScrapedByTheGuide();
  });

  it("raises the alerts for a leader that does not come back", async () => {
    const { site } = store;
    const slot = await store.leader();
    const pod = await store.pod(slot);
    const replica = `${site.store}-${slot}`;
    const load = new Load(await store.clientUrls());
    // This also ends its process.
    await site.world.standIn.setNode(pod.spec!.nodeName!, "Unknown");
    try {
      await store.fires("RstoreReplicaDown", { namespace: site.namespace, store: site.store, replica });
      await store.fires("RstoreOneLossFromOutage", { namespace: site.namespace, store: site.store });
      await store.fires("RstoreStoreDegraded", { namespace: site.namespace, store: site.store });
      expect(await store.leader()).not.toBe(slot);
    } finally {
      await load.stop();
      await site.world.standIn.setNode(pod.spec!.nodeName!, "True");
    }
    await site.world.kubectl.run("delete", "pod", replica, "-n", site.namespace, "--wait=false");
    await site.settled(3, patienceMs);
    await store.resolves(...inTrouble, "RstoreStoreDegraded");
  });

  it("raises the alerts for a suspended majority", async () => {
    const leader = await store.leader();
    const frozen = [leader, (leader + 1) % 3];
    const load = new Load(await store.clientUrls());
    for (const slot of frozen) await store.signal(slot, "SIGSTOP");
    try {
      await store.fires("RstoreNoLeader", { namespace: store.site.namespace, store: store.site.store });
      await store.fires("RstoreRequestsFailing", { store: store.site.store });
      await store.fires("RstoreStoreDegraded", { store: store.site.store });
    } finally {
      for (const slot of frozen) await store.signal(slot, "SIGCONT");
      await load.stop();
    }
    await store.site.settled(3, patienceMs);
    await store.resolves(...inTrouble);
  });

  it("raises the alerts for a suspended follower and an exhausted quota, and shows the snapshot", async () => {
    const leader = await store.leader();
    const follower = (leader + 1) % 3;
    const { site } = store;
    const url = (await store.clientUrls())[leader]!;
    await store.signal(follower, "SIGSTOP");
    try {
      await fillQuota(url);
      await store.fires("RstoreReplicaDown", { store: site.store, replica: `${site.store}-${follower}` });
      await store.fires("RstoreQuotaNearlyUsed", { store: site.store, replica: `${site.store}-${leader}` });
      await store.fires("RstoreQuotaExceeded", { store: site.store, replica: `${site.store}-${leader}` });
    } finally {
      await store.signal(follower, "SIGCONT");
    }
    const { revision } = await kvAt(url).delete({ key: new TextEncoder().encode("fill/"), prefix: true });
    await kvAt(url).compact({ revision });
    await store.resolves("RstoreQuotaExceeded", "RstoreReplicaDown");
    await site.settled(3, patienceMs);
  });

  it("raises the alert for a missing operator", async () => {
    await store.operator.kill();
    await store.fires("RstoreOperatorDown");
  });

  it("had data on every panel", () => store.expectData(emptyHere, "ever"));

  it("could evaluate every rule", async () => expect(await store.prometheus.brokenRules()).toEqual([]));
});
