import { describe, expect, it } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { sample } from "../cluster/sample.ts";
import { shortCertificates } from "../cluster/short-certificates.ts";
import { durationMs, expectMeaningful, seed, startFaultRun, testTimeoutMs } from "./fault-run.ts";
import { Nemesis } from "./nemesis.ts";
import { planFaults } from "./plan.ts";
import { verify } from "./verify.ts";

describe("under load and faults, no acknowledged write is lost and the history is linearizable", () => {
  // The certificates end after half a minute: members that miss a new one can't connect when the faults are over.
  const clusters: [number, string][] = [
    [3, "with"],
    [5, "without"],
  ];
  it.each(sample(clusters, 1))(
    `%i replicas %s TLS are killed, suspended, restarted and isolated (A11, A19, B4, C1; RSTORE_FAULTS_SEED=${seed})`,
    { timeout: testTimeoutMs },
    async (replicas, tls) => {
      const run = await startFaultRun(replicas, tls === "with" ? await shortCertificates() : undefined);
      const nemesis = new Nemesis(run.cluster, run.log);
      try {
        await nemesis.run(planFaults({ seed, replicas, durationMs }));
      } finally {
        await run.workload.stop();
      }
      run.log("the faults are over");
      await verify(run.cluster, run.workload);
      expectMeaningful(run);
    },
  );

  it("five replicas serve while any two of them are stopped", { timeout: testTimeoutMs }, async () => {
    const { cluster, workload, log } = await startFaultRun(5);
    const client = cluster.client({ timeoutMs: 15_000 });
    try {
      for (let a = 0; a < 5; a++) {
        for (let b = a + 1; b < 5; b++) {
          const victims = [cluster.replica(a), cluster.replica(b)];
          log(`kill ${victims.map(({ name }) => name).join(" and ")}`);
          await Promise.all(victims.map((victim) => victim.kill()));
          // A call that is in progress when the leader stops may have an unknown outcome. The next one succeeds.
          const { revision } = await eventually("a write passes", () => client.put("pair", `${a} ${b}`));
          expect((await client.get("pair")).keyValue?.modRevision).toBe(revision);
          await Promise.all(victims.map((victim) => victim.start()));
          await cluster.leader();
        }
      }
    } finally {
      await workload.stop();
    }
    await verify(cluster, workload);
  });
});
