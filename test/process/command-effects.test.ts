/**
 * The tests beside the commands show what each one sends to a fake and prints. These tests show what real replicas serve
 * afterwards, also when they have restarted.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type ClientOptions, RstoreError } from "@rstore/client";
import { MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { Consistency } from "@rstore/proto/rstore/v1/kv";
import { expect, it } from "vitest";
import { runCli } from "../../client/src/testing/cli-run.ts";
import { account, issuer, keyPair } from "../access/service-account.ts";
import { stateOf } from "../backup/commands.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { eventually } from "../cluster/eventually.ts";
import { clusterAt, maintenanceAt } from "../cluster/services.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";

const options = { settings: { flushIntervalMs: 50 } };

/** Returns a function that runs a command against the cluster, expects success, and returns the output. */
function commandsFor(cluster: Cluster, ...flags: readonly string[]) {
  return async (command: string, stdin = ""): Promise<string> => {
    const endpoints = cluster.running.map(({ clientUrl }) => clientUrl).join();
    const argv = ["--endpoints", endpoints, "--timeout", "30s", ...flags, ...command.split(" ")];
    const { code, stdout, stderr } = await runCli(argv, { stdin });
    expect(code, `${command}: ${stderr}`).toBe(0);
    return stdout;
  };
}

/** Kills the replicas when store/ has all entries. Otherwise the log would repair a change that was not stored. */
async function restartFromStore(cluster: Cluster): Promise<void> {
  const replicas = cluster.running;
  // A status needs no user on the port for members.
  await eventually("store/ has all committed entries", async () => {
    const statuses = await Promise.all(replicas.map(({ peerUrl }) => maintenanceAt(peerUrl).status({})));
    return statuses.every((own) =>
      statuses.every(({ commitIndex }) => own.durableAppliedIndex >= commitIndex),
    );
  });
  await Promise.all(replicas.map((replica) => replica.kill()));
  await Promise.all(replicas.map((replica) => replica.start()));
  await Promise.all(replicas.map((replica) => replica.ready()));
}

async function expectAlsoAfterRestart<T>(cluster: Cluster, served: () => Promise<T>, expected: T) {
  expect(await served(), "before the restart").toEqual(expected);
  await restartFromStore(cluster);
  expect(await served(), "after the restart").toEqual(expected);
}

const reasonOf = (call: Promise<unknown>): Promise<unknown> =>
  call.then(
    () => "served",
    (error: unknown) => (error instanceof RstoreError ? error.reason : error),
  );

it("compact discards only the history before its revision, and revisions continue after a final delete", async () => {
  const cluster = await clusterForTest(1, options);
  const rstore = commandsFor(cluster);
  const client = cluster.client({ timeoutMs: 30_000 });
  await client.put("kept", "1");
  const { revision: last } = await client.put("deleted", "1");
  const state = await stateOf(client);
  await rstore("del deleted");
  const reads = (at: bigint) =>
    Promise.all([at - 1n, at, last + 2n].map((revision) => reasonOf(client.get("kept", { revision }))));
  // After this restart, the compaction is the only change of its batch.
  await restartFromStore(cluster);
  await rstore(`compact ${last}`);
  await expectAlsoAfterRestart(cluster, () => reads(last), ["compacted", "served", "future-revision"]);
  expect(await stateOf(client, last)).toEqual(state);
  await rstore(`compact ${last + 1n}`);
  await expectAlsoAfterRestart(cluster, () => reads(last + 1n), ["compacted", "served", "future-revision"]);
  expect((await client.put("next", "1")).revision).toBe(last + 2n);
});

it("import stores the bytes of an export, and its flags decide which keys it leaves out", async () => {
  const cluster = await clusterForTest(1, options);
  const rstore = commandsFor(cluster);
  const client = cluster.client({ timeoutMs: 30_000 });
  const lease = await client.lease({ ttlMs: 3_600_000 });
  await client.put("from/bytes", Buffer.from([0xff, 0, 0x0a]));
  await client.put("from/empty", "");
  await client.put("from/leased", "new", { lease });
  await client.put("from/old", "new");
  const exported = await rstore("export --prefix from/");
  const flags = ["dry-run", "skip-existing", "with-leases"];
  for (const flag of flags) {
    await client.put(`${flag}/old`, "old");
    await rstore(`import --prefix from/ --dest-prefix ${flag}/ --${flag}`, exported);
  }
  // Imported keys outlive the lease that they had.
  await lease.revoke();
  await rstore("del from/ --prefix");
  const contents = async () => (await stateOf(client)).map((line) => line.split(" created ")[0]);
  await expectAlsoAfterRestart(cluster, contents, [
    "dry-run/old=old",
    "skip-existing/bytes=\xff\0\n",
    "skip-existing/empty=",
    "skip-existing/old=old",
    "with-leases/bytes=\xff\0\n",
    "with-leases/empty=",
    "with-leases/leased=new",
    "with-leases/old=new",
  ]);
});

it("each command that takes a right away makes the store refuse what it served before", async () => {
  const cluster = await clusterForTest(1, options);
  const rstore = commandsFor(cluster, "--user", "root:secret");
  const withoutUser = commandsFor(cluster);
  await withoutUser("user add root", "secret");
  await withoutUser("user grant-role root root");
  await withoutUser("access enable");

  const signer = await keyPair("1");
  const [keys, token] = [JSON.stringify({ keys: [signer.jwk] }), await signer.token()];
  await rstore(`access set-issuer ${issuer} --audience rstore`, keys);
  await rstore(`user add ${account} --no-password`);
  await rstore(`user grant-role ${account} root`);

  // Each user has a role of the same name. It loses the right to write by this command, and then gets this answer.
  const losses = {
    a: ["role revoke-permission a app/ --prefix", "permission-denied"],
    b: ["role grant-permission b read app/ --prefix", "permission-denied"],
    c: ["user revoke-role c c", "permission-denied"],
    d: ["role delete d", "permission-denied"],
    e: ["user passwd e", "unauthenticated"],
    f: ["user delete f", "unauthenticated"],
  } as const;
  const users = Object.keys(losses);
  for (const name of users) {
    await rstore(`user add ${name}`, "secret");
    await rstore(`role add ${name}`);
    await rstore(`role grant-permission ${name} readwrite app/ --prefix`);
    await rstore(`user grant-role ${name} ${name}`);
  }
  const write = (auth?: ClientOptions["auth"]) =>
    reasonOf(cluster.client({ timeoutMs: 30_000, ...(auth && { auth }) }).put("app/a", "1"));
  const writes = async () => {
    const answers = [await write({ token })];
    for (const user of users) answers.push(await write({ user, password: "secret" }));
    return answers;
  };
  await expectAlsoAfterRestart(cluster, writes, Array(users.length + 1).fill("served"));

  await rstore(`access delete-issuer ${issuer}`);
  for (const [command] of Object.values(losses)) await rstore(command, "another");
  const refusals = ["unauthenticated", ...Object.values(losses).map(([, reason]) => reason)];
  await expectAlsoAfterRestart(cluster, writes, refusals);
  expect(await write({ user: "e", password: "another" })).toBe("served");

  expect(await write()).toBe("unauthenticated");
  await rstore("access disable");
  await expectAlsoAfterRestart(cluster, write, "served");
});

it("every member has the configuration that member add, promote and set have printed", async () => {
  const cluster = await clusterForTest(1, options);
  const rstore = commandsFor(cluster);
  await cluster.write("kept", "1");
  const state = await stateOf(cluster.client());
  /** Each replica answers from its own state. */
  const expectMembers = (...members: readonly string[]) => {
    const lists = async () => {
      await cluster.expectConverged();
      const request = { consistency: Consistency.SERIALIZABLE };
      const all = cluster.running.map(({ clientUrl }) => clusterAt(clientUrl).listMembers(request));
      return (await Promise.all(all)).map((list) =>
        list.members.map(({ name, kind }) => `${name} ${MemberKind[kind]}`).sort(),
      );
    };
    return expectAlsoAfterRestart(cluster, lists, Array(members.length).fill(members));
  };
  const [first, second] = [cluster.replica(0), await cluster.addReplica()];
  await rstore(`member add --learner --peer-url ${second.peerUrl}`);
  await expectMembers("r1 VOTER", "r2 LEARNER");
  await rstore("member promote r2");
  await expectMembers("r1 VOTER", "r2 VOTER");
  await rstore("move-leader r2");
  expect((await cluster.leader()).name).toBe("r2");
  await rstore("member set r2");
  await first.kill();
  cluster.forget(first);
  await expectMembers("r2 VOTER");
  expect(await stateOf(cluster.client())).toEqual(state);
  await cluster.write("next", "1");
});

it("replicas that require TLS form a cluster with the files of rstore certificates", async () => {
  const cluster = await clusterForTest(0);
  const file = (name: string) => join(cluster.directory, name);
  const make = ["certificates", "--folder", cluster.directory, "one.example", "two.example"];
  expect(await runCli([...make, "--admin", "alice", "--client", "bob"])).toMatchObject({ code: 0 });
  // These certificates are also valid for the loopback address, which the replicas advertise.
  const [first, second] = [await cluster.addReplica(), await cluster.addReplica()];
  for (const [replica, host] of [
    [first, "one.example"],
    [second, "two.example"],
  ] as const) {
    const [cert, key, ca] = [file(`${host}.crt`), file(`${host}.key`), file("ca.crt")];
    const client = { clientTls: "required", clientTlsCertFile: cert, clientTlsKeyFile: key };
    const peer = { peerTls: "required", peerTlsCertFile: cert, peerTlsKeyFile: key, peerTlsCaFile: ca };
    await replica.kill();
    replica.configure({ ...client, ...peer });
    replica.spawn();
    await eventually(`${replica.name} listens`, async () => (await fetch(`${replica.metricsUrl}/livez`)).ok);
  }
  const https = (url: string) => url.replace("http:", "https:");
  const callAs = (name: string, command: string) => {
    const files = [
      "--ca-file",
      file("ca.crt"),
      "--cert-file",
      file(`${name}.crt`),
      "--key-file",
      file(`${name}.key`),
    ];
    return runCli([
      "--endpoints",
      https(first.clientUrl),
      "--timeout",
      "30s",
      ...files,
      ...command.split(" "),
    ]);
  };
  expect(await callAs("alice", `bootstrap --peer-url ${first.peerUrl}`)).toMatchObject({ code: 0 });
  expect(await callAs("alice", `member add --peer-url ${second.peerUrl}`)).toMatchObject({ code: 0 });
  expect(await callAs("bob", "put a 1")).toMatchObject({ code: 0 });
  const tls = { ca: readFileSync(file("ca.crt")) };
  const reader = cluster.client({ endpoints: [https(second.clientUrl)], discover: false, tls });
  expect(await stateOf(reader)).toEqual([expect.stringMatching(/^a=1 /)]);
});
