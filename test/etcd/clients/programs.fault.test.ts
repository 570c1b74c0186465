import { announced, findProgram, missingProgram } from "@rstore/proto/testing/skips";
import { afterAll, describe, expect, it } from "vitest";
import { eventually } from "../../cluster/eventually.ts";
import { useCluster } from "../../cluster/use-cluster.ts";
import { findPostgres, PatroniMember } from "./patroni-member.ts";
import { Program } from "./run-program.ts";

const etcdctl = findProgram("etcdctl");
const patroni = findProgram("patroni");
const postgres = findPostgres();
const noPatroni =
  missingProgram("patroni") ??
  (postgres === undefined && "PostgreSQL is not installed (apt-get install postgresql)");

describe("programs that need an etcd share a store", () => {
  const cluster = useCluster(3);
  const hosts = () => cluster().replicas.map(({ clientUrl }) => new URL(clientUrl).host);
  const members: PatroniMember[] = [];
  afterAll(() => Promise.all(members.map((member) => member.dispose())));

  /** The leader, once another PostgreSQL follows it. */
  const patroniLeader = () =>
    eventually("one PostgreSQL leads and another one follows", async () => {
      const running = [];
      for (const member of members) {
        const status = await member.status().catch(() => undefined);
        if (status?.state === "running") running.push({ member, ...status });
      }
      const leader = running.find(({ role }) => role !== "replica");
      const isFollowed = leader?.replication?.some(({ state }) => state === "streaming") === true;
      return running.length === 2 && isFollowed && leader.member;
    }).catch((error) => {
      throw new Error(members.map((member) => member.log()).join("\n"), { cause: error });
    });

  // These two wait most of the time.
  it.skipIf(announced(missingProgram("etcdctl"))).concurrent(
    "etcdctl check perf runs without a failed request",
    async ({ onTestFinished }) => {
      const command = [etcdctl!, `--endpoints=${hosts()}`, "check", "perf", "--load=s"];
      const check = new Program(command, onTestFinished);
      // 1 if the machine was too slow for its thresholds.
      expect([0, 1]).toContain(await check.end());
      const figures = check.output.slice(check.output.lastIndexOf(" p/s") + " p/s".length);
      console.log(`check perf: ${figures}`);
      expect(figures).toMatch(/Throughput/);
      expect(figures).not.toMatch(/error/i);
    },
  );

  it.skipIf(announced(noPatroni)).concurrent("Patroni replaces its leader when it is killed", async () => {
    const programs = { patroni: patroni!, postgres: postgres!, hosts: hosts().join() };
    const start = (name: string) => PatroniMember.start(name, programs);
    members.push(await start("p1"), await start("p2"));
    const leader = await patroniLeader();
    const other = members.find((member) => member !== leader)!;
    await leader.kill();
    await eventually("the other PostgreSQL leads on a timeline of its own", async () => {
      return (await other.leads()) && (await other.status()).timeline === 2;
    });
    members.push(await start("p3"));
  });

  it.skipIf(announced(noPatroni))("Patroni keeps its leader when that of the store is killed", async () => {
    const leader = await patroniLeader();
    await (await cluster().leader()).kill();
    await cluster().leader();
    const electedSeconds = Date.now() / 1000;
    await eventually("Patroni uses the store again", async () => {
      return (await leader.status()).dcs_last_seen > electedSeconds + 1;
    });
    expect(await leader.leads()).toBe(true);
    expect(await leader.status()).toMatchObject({ timeline: 2 });
  });
});
