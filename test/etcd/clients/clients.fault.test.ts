import { announced, findProgram, missingProgram } from "@rstore/proto/testing/skips";
import { describe, expect, it } from "vitest";
import type { Cluster } from "../../cluster/cluster.ts";
import { useCluster } from "../../cluster/use-cluster.ts";
import { buildGo, buildMaxMs, installPython, programOf } from "./install-programs.ts";
import { Program } from "./run-program.ts";

const go = findProgram("go");
const python = findProgram("python3");

/** Each program checks its own results. It keeps working until the leaders have been killed. */
async function runWhileLeadersAreKilled(
  cluster: Cluster,
  prefix: string,
  ...command: string[]
): Promise<void> {
  const endpoints = cluster.replicas.map(({ clientUrl }) => new URL(clientUrl).host).join();
  const program = new Program([...command, endpoints, prefix]);
  await program.printed(/^under way$/m);
  for (let round = 0; round < 2; round++) {
    const leader = await cluster.leader();
    await leader.kill();
    await cluster.leader();
    await leader.start();
    await leader.ready();
  }
  const code = await program.end();
  console.log(program.output);
  expect(code, program.output).toBe(0);
}

describe("clients of etcd lose nothing when leaders are killed", () => {
  const cluster = useCluster(3);

  it.skipIf(announced(missingProgram("go")))(
    "clientv3 of Go, with its package concurrency",
    async () => runWhileLeadersAreKilled(cluster(), "go/", await buildGo(go!)),
    buildMaxMs,
  );

  it.skipIf(announced(missingProgram("python3")))("etcd-sdk-python, a fork of python-etcd3", async () => {
    await runWhileLeadersAreKilled(
      cluster(),
      "python/",
      await installPython(python!),
      programOf("python/program.py"),
    );
  });

  it("the npm package etcd3", async () => {
    await runWhileLeadersAreKilled(cluster(), "node/", process.execPath, programOf("node/program.ts"));
  });
});
