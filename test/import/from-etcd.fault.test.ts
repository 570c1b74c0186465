import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SeededRandom } from "@rstore/proto/testing/seeded-random";
import { announced } from "@rstore/proto/testing/skips";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { Gate } from "../client/gate.ts";
import { Cluster } from "../cluster/cluster.ts";
import { eventually } from "../cluster/eventually.ts";
import { scratchDirectory } from "../cluster/reaper.ts";
import { findEtcd } from "../etcd/find-etcd.ts";
import { EtcdApi, EtcdServer } from "./etcd-server.ts";
import { EtcdWriters } from "./etcd-writers.ts";
import { ImportRun } from "./import-run.ts";
import { RandomWorkload } from "./random-workload.ts";

const etcd = findEtcd();
const missing = "missing" in etcd && etcd.missing;

interface Source {
  readonly url: string;
  stop(): Promise<void>;
}

/** rstore speaks the etcd API, too. */
async function rstoreAsSource(): Promise<Source> {
  const cluster = await Cluster.boot(1);
  return { url: cluster.replica(0).clientUrl, stop: () => cluster.dispose() };
}

const [sourceName, startSource]: [string, () => Promise<Source>] =
  "program" in etcd ? ["etcd", () => EtcdServer.start(etcd.program)] : ["rstore", rstoreAsSource];

describe(`an import from a running ${sourceName}`, () => {
  let source: Source;
  let from: EtcdApi;
  let cluster: Cluster;
  let to: EtcdApi;
  let endpoints: string[];
  beforeAll(async () => {
    [source, cluster] = await Promise.all([startSource(), Cluster.boot(3)]);
    endpoints = cluster.replicas.map(({ clientUrl }) => clientUrl);
    from = new EtcdApi(source.url);
    to = new EtcdApi(endpoints[0]!);
    for (let at = 0; at < 300; at++) await from.put(`old/${at}`, `value ${at}`);
    await from.put(Buffer.of(0xff, 0, 1), Buffer.of(0, 0xfe));
    await from.put("large", Buffer.alloc(1_500_000, "x"));
  });
  afterAll(async () => {
    await Promise.all([source?.stop(), cluster?.dispose()]);
  });

  const run = (...flags: string[]) => new ImportRun(source.url, endpoints, ...flags);
  const expectSame = async () => expect(await to.contents()).toEqual(await from.contents());

  it("loses no write of programs that go on meanwhile, nor when rstore's leader is killed", async () => {
    const writers = new EtcdWriters(from);
    await writers.reach(100);
    const following = run("--follow");
    await following.tells("following etcd");
    await writers.reach(500);
    const leader = await cluster.leader();
    await leader.kill();
    await writers.reach(500);
    await leader.start();
    await writers.stop();
    following.signal("SIGINT");
    const { code, stderr, result } = await following.end();
    expect(code, stderr).toBe(0);
    expect(result.revision).toBe(Number(await from.revision()));
    expect(result.followed).toBeGreaterThan(100);
    await expectSame();
  });

  it("that is repeated writes only what differs, and deletes what is gone only on request", async () => {
    await from.put("old/1", "new");
    await from.kv.deleteRange({ key: Buffer.from("old/2") });
    const before = await to.contents();
    const refused = await run().end();
    expect(refused.code).toBe(2);
    expect(refused.stderr).toMatch(/etcd does not have the key "old\/2", which rstore has.*--delete-extra/);
    expect(await to.contents()).toEqual(before);
    const { result, stderr } = await run("--delete-extra", "--overwrite").end();
    expect(result, stderr).toMatchObject({ written: 1, deleted: 1 });
    await expectSame();
    expect((await run().end()).result).toMatchObject({ written: 0, deleted: 0 });
  });

  it("that is repeated renews the leases of keys that it need not write", async () => {
    const { ID } = await from.lease.leaseGrant({ TTL: 3_600n });
    await from.put("registered/a", "1", ID);
    await run("--prefix", "registered/").end();
    const remaining = async () => (await to.lease.leaseTimeToLive({ ID })).TTL;
    await eventually("the copy of the lease has aged", async () => (await remaining()) < 3_597n);
    const following = run("--prefix", "registered/", "--follow");
    await eventually("the copy is renewed", async () => (await remaining()) >= 3_597n);
    following.signal("SIGINT");
    expect(await following.end()).toMatchObject({ code: 0, result: { written: 0 } });
  });

  it("keeps the order in which callers wait for a lock or an election", async () => {
    const range = { key: Buffer.from("queue/"), rangeEnd: Buffer.from("queue0") };
    const order = async ({ kv }: EtcdApi): Promise<bigint[]> =>
      (await kv.range(range)).kvs
        .sort((a, b) => Number(a.createRevision - b.createRevision))
        .map(({ lease }) => lease);
    const enter = (ID: bigint) => from.put(`queue/${ID.toString(16)}`, "", ID);
    // A program that chooses the id of its lease may choose a negative one.
    for (const ID of [0xc0n, -0xa0n, 0xb0n]) {
      await from.lease.leaseGrant({ ID, TTL: 3_600n });
      await enter(ID);
    }
    expect(await run("--prefix", "queue/").end()).toMatchObject({ code: 0 });
    expect(await order(to)).toEqual([0xc0n, -0xa0n, 0xb0n]);
    // The holder unlocks and waits again, with the same key and value.
    await from.kv.deleteRange({ key: Buffer.from("queue/c0") });
    await enter(0xc0n);
    expect(await run("--prefix", "queue/", "--overwrite").end()).toMatchObject({ code: 0 });
    expect(await order(to)).toEqual([-0xa0n, 0xb0n, 0xc0n]);
  });

  it("frees the id of a lease that a program revokes when it stops, unless the copy has other keys", async () => {
    for (const ID of [1n, 2n]) {
      await from.lease.leaseGrant({ ID, TTL: 3_600n });
      await from.put(`service/${ID}`, "up", ID);
    }
    const following = run("--prefix", "service/", "--follow");
    await following.tells("following etcd");
    await to.put("elsewhere", "", 2n);
    for (const ID of [1n, 2n]) await from.lease.leaseRevoke({ ID });
    following.signal("SIGINT");
    expect(await following.end()).toMatchObject({ code: 0 });
    await to.lease.leaseGrant({ ID: 1n, TTL: 60n });
    expect(await to.contents()).toContain("elsewhere =  2");
    await to.lease.leaseRevoke({ ID: 2n });
  });

  it("ends at a signal, also if nothing was written while it followed", async () => {
    const following = run("--follow");
    await following.tells("following etcd");
    following.signal("SIGINT");
    const { code, stderr, result } = await following.end();
    expect(code, stderr).toBe(0);
    expect(result.followed).toBe(0);
  });

  it("reports no success when its terminal closes, since the programs may still use etcd", async () => {
    const following = run("--follow");
    await following.tells("following etcd");
    following.signal("SIGHUP");
    expect(await following.end()).toMatchObject({ code: null });
  });

  it("copies random changes, although it is killed and then misses changes that are compacted", async () => {
    const seed = Number(process.env.RSTORE_FAULTS_SEED ?? 1);
    const workload = new RandomWorkload(from, "random/", new SeededRandom(seed));
    await workload.run(100);
    const killed = run("--follow", "--overwrite");
    await killed.tells("following etcd");
    await workload.run(100);
    killed.signal("SIGKILL");
    await killed.end();
    await workload.run(100);
    expect(await run("--delete-extra", "--overwrite").end()).toMatchObject({ code: 0 });

    const gate = await Gate.open();
    onTestFinished(() => gate.close());
    gate.leadTo(source.url);
    const following = new ImportRun(gate.url, endpoints, "--follow");
    await following.tells("following etcd");
    gate.cut();
    await workload.run(100);
    await from.kv.deleteRange({ key: Buffer.from("old/3") });
    const { header } = await from.put("old/4", "changed");
    await from.kv.compact({ revision: header!.revision, physical: true });
    gate.heal();
    await following.tells("has compacted revision");
    await workload.run(100);
    following.signal("SIGTERM");
    const { code, stderr } = await following.end();
    expect(code, stderr).toBe(0);
    await expectSame();
  });

  it("follows to a revision, under another prefix", async () => {
    const revision = await from.revision();
    const flags = ["--prefix", "old/1", "--dest-prefix", "moved/", "--until-revision", String(revision + 2n)];
    const following = run(...flags);
    await following.tells("following etcd until revision");
    await from.put("old/1x", "1");
    await from.put("old/1y", "2");
    await from.put("old/1z", "too late");
    const { code, stderr, result } = await following.end();
    expect(code, stderr).toBe(0);
    expect(result.revision).toBe(Number(revision + 2n));
    const moved = (await to.contents()).filter((line) => line.startsWith("moved/"));
    expect(moved).toContain("moved/x = 1 0");
    expect(moved).toContain("moved/y = 2 0");
    expect(moved).not.toContain("moved/z = too late 0");
    await to.kv.deleteRange({ key: Buffer.from("moved/"), rangeEnd: Buffer.from("moved0") });
  });

  it("names keys that are too long before it writes anything", async () => {
    // rstore itself has no such keys. The prefix makes them too long.
    await from.put(`long/${"k".repeat(1_000)}`);
    const refused = await run("--prefix", "long/", "--dest-prefix", "d".repeat(30)).end();
    expect(refused.code).toBe(2);
    expect(refused.stderr).toMatch(/etcd has the key "long\/k{1000}", longer than/);
    expect((await to.contents()).filter((line) => line.startsWith("ddd"))).toEqual([]);
  });
});

describe.skipIf(announced(missing))("an import from an etcd with TLS and users", () => {
  it("takes the files and the password that etcdctl takes", async () => {
    const folder = scratchDirectory("tls");
    const [key, cert] = [join(folder, "key"), join(folder, "cert")];
    const kind = [
      "-x509",
      "-newkey",
      "ec",
      "-pkeyopt",
      "ec_paramgen_curve:prime256v1",
      "-nodes",
      "-days",
      "2",
    ];
    const name = ["-subj", "/CN=root", "-addext", "subjectAltName=IP:127.0.0.1"];
    execFileSync("openssl", ["req", ...kind, ...name, "-keyout", key, "-out", cert], { stdio: "ignore" });
    const flags = [
      `--cert-file=${cert}`,
      `--key-file=${key}`,
      `--trusted-ca-file=${cert}`,
      "--client-cert-auth",
    ];
    const server = await EtcdServer.start((etcd as { program: string }).program, "https", flags);
    onTestFinished(() => server.stop());
    const cluster = await Cluster.boot(1);
    onTestFinished(() => cluster.dispose());
    const file = (path: string) => readFileSync(path);
    const api = new EtcdApi(server.url, { ca: file(cert), cert: file(cert), key: file(key) });
    await api.put("a", "1");
    await api.auth.userAdd({ name: "root", password: "pass:word" });
    await api.auth.roleAdd({ name: "root" });
    await api.auth.userGrantRole({ user: "root", role: "root" });
    await api.auth.authEnable({});

    const endpoint = server.url.replace("https://", "");
    const tls = ["--etcd-cacert", cert, "--etcd-cert", cert, "--etcd-key", key];
    const import_ = (user: string) =>
      new ImportRun(endpoint, [cluster.replica(0).clientUrl], ...tls, "--etcd-user", user).end();
    expect((await import_("root:wrong")).stderr).toContain("authentication failed");
    const { code, stderr, result } = await import_("root:pass:word");
    expect(code, stderr).toBe(0);
    expect(result.keys).toBe(1);
  });
});
