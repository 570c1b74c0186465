import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { cleanEnvironment } from "../cluster/replica-process.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";

const program = fileURLToPath(new URL("../../client/bin/rstore.js", import.meta.url));

function rstore(endpoints: string, ...command: string[]) {
  return new Promise<{ code: unknown; stdout: string; stderr: string }>((resolve) => {
    const argv = [program, "--endpoints", endpoints, ...command];
    execFile(process.execPath, argv, { env: cleanEnvironment() }, (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, stdout, stderr }),
    );
  });
}

it("a member that hears its leader but can't connect to it is not ready, and its metrics say so (C1)", async () => {
  const cluster = await clusterForTest(3, { proxied: true });
  const links = cluster.links!;
  const follower = await cluster.follower();
  const read = async (path: string) => (await fetch(`${follower.metricsUrl}${path}`)).text();
  const problem = /^rstore_replica_problem\{kind="no-leader"\} 1$/m;

  // The link stays one-way if another member is elected.
  for (const other of cluster.replicas) links.refuse(follower.name, other.name);
  await eventually("the member names the missing connection", async () =>
    (await read("/readyz")).includes("has no connection to the peer port of the leader"),
  );
  expect(await read("/metrics")).toMatch(problem);

  links.heal();
  await follower.ready();
  await eventually("the problem is gone", async () => !problem.test(await read("/metrics")));
});

it("health --members names a follower that can't connect to the other follower, since they could elect no leader", async () => {
  const cluster = await clusterForTest(3, { proxied: true });
  const links = cluster.links!;
  const endpoints = cluster.replicas.map(({ clientUrl }) => clientUrl).join(",");
  const health = () => rstore(endpoints, "health", "--members");

  // The followers are chosen again in each attempt, because a busy machine can cause an election.
  await eventually("the missing connection is reported", async () => {
    const leader = await cluster.leader();
    const [from, to] = cluster.replicas.filter((replica) => replica !== leader);
    links.heal();
    links.refuse(from!.name, to!.name);
    const { code, stdout } = await health();
    return code === 6 && stdout.includes(`to member ${to!.name}, so an election may fail: check firewalls`);
  });

  links.heal();
  await eventually("all members are healthy", async () => (await health()).code === 0);
});

it("the leader is not removed while the followers can't reach each other, and move-leader warns of that", async () => {
  const cluster = await clusterForTest(3, { proxied: true });
  const links = cluster.links!;
  const endpoints = cluster.replicas.map(({ clientUrl }) => clientUrl).join(",");
  const leader = await cluster.leader();
  const [from, to] = cluster.replicas.filter((replica) => replica !== leader);
  const missing = `${from!.name} has no connection to ${to!.name}`;
  links.refuse(from!.name, to!.name);

  await eventually("move-leader warns of the missing connection", async () => {
    const { code, stderr } = await rstore(endpoints, "move-leader", leader.name);
    return code === 0 && stderr.includes(missing);
  });
  for (const change of [
    ["remove", leader.name],
    ["set", from!.name, to!.name],
  ]) {
    // A busy machine can cause an election, and another leader refuses for another reason.
    const refusal = await eventually(`member ${change[0]} meets the same leader`, async () => {
      const { term } = (await leader.status()).header!;
      const result = await rstore(endpoints, "member", ...change);
      const { header } = await leader.status();
      if (result.code === 0 || (header!.term === term && header!.leaderId === header!.memberId))
        return result;
      await rstore(endpoints, "move-leader", leader.name);
      return false;
    });
    expect(refusal.stderr).toContain(`could elect no leader, because ${missing}`);
    expect(refusal.code).toBe(4);
  }

  links.heal();
  await eventually("the leader is removed", async () => {
    return (await rstore(endpoints, "member", "remove", leader.name)).code === 0;
  });
});

it("a learner reports the voters that it can't connect to, so that it can be checked before its promotion", async () => {
  const cluster = await clusterForTest(2, { proxied: true });
  const endpoints = cluster.replicas.map(({ clientUrl }) => clientUrl).join(",");
  const follower = await cluster.follower();
  const learner = await cluster.addReplica();
  cluster.links!.refuse(learner.name, follower.name);
  await rstore(endpoints, "member", "add", "--learner", "--peer-url", learner.advertisedPeerUrl);

  const { memberId } = (await follower.status()).header!;
  await eventually("the learner names the follower", async () => {
    const { disconnectedVoters } = await learner.status();
    return disconnectedVoters.length === 1 && disconnectedVoters[0] === memberId;
  });
});

it("a new member that reaches only the leader gets no vote if the cluster could then elect no leader", async () => {
  const cluster = await clusterForTest(3, { proxied: true });
  const endpoints = cluster.replicas.map(({ clientUrl }) => clientUrl).join(",");
  const leader = await cluster.leader();
  const followers = cluster.replicas.filter((replica) => replica !== leader);
  const newcomer = await cluster.addReplica();
  for (const follower of followers) cluster.links!.refuse(newcomer.name, follower.name);
  const add = ["member", "add", "--peer-url", newcomer.advertisedPeerUrl];

  const refused = await rstore(endpoints, ...add, "--replace", followers[0]!.name, "--wait", "8s");
  const missing = `${newcomer.name} has no connection to ${followers[1]!.name}`;
  expect(refused.stderr).toContain(`could elect no leader, because ${missing}.`);
  expect(refused.code).toBe(4);

  cluster.links!.heal();
  expect((await rstore(endpoints, ...add)).code).toBe(0);
});

it("the replacement of a lost member does not wait for connections, and warns of those that are missing", async () => {
  const cluster = await clusterForTest(3, { proxied: true });
  const leader = await cluster.leader();
  const [lost, other] = cluster.replicas.filter((replica) => replica !== leader);
  const newcomer = await cluster.addReplica();
  cluster.links!.refuse(newcomer.name, other!.name);
  await lost!.kill();

  const add = ["member", "add", "--peer-url", newcomer.advertisedPeerUrl, "--replace", lost!.name];
  const { code, stderr } = await rstore(leader.clientUrl, ...add);
  expect(stderr).toContain(`warning: ${newcomer.name} has no connection to ${other!.name},`);
  expect(code).toBe(0);
});
