import type { DescService } from "@bufbuild/protobuf";
import { KV, Lease, Watch } from "@rstore/proto/etcd/rpc";
import { Lock } from "@rstore/proto/etcd/v3lock";
import { PeerService } from "@rstore/proto/rstore/peer/v1/peer";
import { KvService } from "@rstore/proto/rstore/v1/kv";
import { MembershipService } from "@rstore/proto/rstore/v1/membership";
import { expect, it } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";
import { HastyCaller } from "./hasty-caller.ts";

/** Set these variables to search longer. A seed repeats the bytes of a caller, but not their timing. */
const firstSeed = Number(process.env.RSTORE_HTTP2_SEED ?? 1);
const runs = Number(process.env.RSTORE_HTTP2_RUNS ?? 20);
const callersPerRun = 75;

function pathsOf(...services: readonly DescService[]): string[] {
  return services.flatMap(({ typeName, methods }) => methods.map(({ name }) => `/${typeName}/${name}`));
}

const plainPaths = ["/key/a", "/status", "/v3/kv/range", "/v3/watch", "/v3/lease/keepalive", "/nothing"];
const clientPaths = [...plainPaths, ...pathsOf(KvService, KV, Lease, Watch, Lock)];
const peerPaths = pathsOf(PeerService, MembershipService);

// These cases depend on the order of events inside Node.js, which changes between its versions.
it(
  "a replica keeps running, reports no fault of its own and frees all places, whenever its callers disconnect (C10)",
  async () => {
    const replica = (await clusterForTest(1)).replica(0);
    for (let run = firstSeed; run < firstSeed + runs && replica.isRunning; run++) {
      const callers = Array.from({ length: callersPerRun }, (_, at) => {
        const [port, paths] =
          at % 3 === 0 ? [replica.peerPort, peerPaths] : [replica.clientPort, clientPaths];
        return new HastyCaller(run * callersPerRun + at, paths).call(port);
      });
      await Promise.all(callers);
      // Waits for the replica, so that new connections do not pile up.
      await replica.ready();
    }
    await eventually("no call is in progress", async () => {
      const metrics = await (await fetch(`${replica.metricsUrl}/metrics`)).text();
      return ["inflight_requests", "streams"].every((name) => metrics.includes(`rstore_rpc_${name} 0\n`));
    });
    expect(replica.log()).not.toMatch(/request\.failed|replica\.fatal/);
  },
  Math.max(runs, 20) * 6000,
);
