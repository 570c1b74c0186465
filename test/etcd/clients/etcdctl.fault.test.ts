import { readFileSync } from "node:fs";
import { announced, findProgram, missingProgram } from "@rstore/proto/testing/skips";
import { describe, expect, it } from "vitest";
import { eventually } from "../../cluster/eventually.ts";
import { clusterForTest, useCluster } from "../../cluster/use-cluster.ts";
import { findEtcd } from "../find-etcd.ts";
import { bootEtcd, bootRstore } from "../servers.ts";
import { programOf } from "./install-programs.ts";
import { Program } from "./run-program.ts";
import { runTranscript } from "./run-transcript.ts";

const etcdctl = findProgram("etcdctl");
const etcd = findEtcd();

describe.skipIf(announced(missingProgram("etcdctl")))("etcdctl", () => {
  const transcript = readFileSync(programOf("etcdctl.txt"), "utf8");
  const cluster = useCluster(3);
  const hostOf = (url: string) => new URL(url).host;
  const endpoints = () => `--endpoints=${cluster().replicas.map(({ clientUrl }) => hostOf(clientUrl))}`;

  it("prints what it prints for etcd", async () => {
    const follower = await cluster().follower();
    expect(await runTranscript(transcript, hostOf(follower.clientUrl))).toBe(transcript);
  });

  it.skipIf(announced("missing" in etcd && etcd.missing))("prints the same for etcd", async () => {
    const reference = await bootEtcd("program" in etcd ? etcd.program : "");
    try {
      expect(await runTranscript(transcript, hostOf(reference.urls[0]!))).toBe(transcript);
    } finally {
      await reference.dispose();
    }
  });

  it("manages users and roles, which then limit it, as it does for etcd", async () => {
    const users = readFileSync(programOf("etcdctl-auth.txt"), "utf8");
    const own = await bootRstore(1);
    try {
      expect(await runTranscript(users, hostOf(own.urls[0]!))).toBe(users);
    } finally {
      await own.dispose();
    }
    if ("missing" in etcd) return;
    const reference = await bootEtcd(etcd.program);
    try {
      expect(await runTranscript(users, hostOf(reference.urls[0]!))).toBe(users);
    } finally {
      await reference.dispose();
    }
  });

  it("writes without a failure while one of its endpoints is a removed member", async () => {
    const own = await clusterForTest(3);
    const removed = await own.follower();
    await own.change({ remove: [await removed.memberId()] });
    await eventually("it knows", async () => (await removed.identity()).removed);
    const endpoints = own.replicas.map(({ clientUrl }) => hostOf(clientUrl)).join();
    // etcdctl begins with any of them.
    for (let at = 0; at < 10; at++) {
      const put = new Program([etcdctl!, `--endpoints=${endpoints}`, "put", "key", `${at}`]);
      expect(await put.end(), put.output).toBe(0);
    }
  });

  it("watches, mirrors, locks, leads and keeps leases alive while the leader is killed", async () => {
    const start = (...args: string[]) => new Program([etcdctl!, endpoints(), ...args]);
    const run = async (...args: string[]): Promise<string> => {
      const command = start(...args);
      expect(await command.end(), command.output).toBe(0);
      return command.output;
    };
    const put = (key: string, value: string) => eventually(`${key} is put`, () => run("put", key, value));

    const lease = /lease (\w+)/.exec(await run("lease", "grant", "10"))![1]!;
    const written = await run("put", "leased", "1", `--lease=${lease}`, "--write-out=fields");
    const revision = Number(/"Revision" : (\d+)/.exec(written)![1]);
    const keepAlive = start("lease", "keep-alive", lease);
    const watch = start("watch", "--prefix", "watched/", `--rev=${revision + 1}`);
    const [destination] = cluster().replicas;
    start("make-mirror", "--prefix=watched/", "--dest-prefix=m/", hostOf(destination!.clientUrl));
    const holder = start("lock", "mutex", "--ttl=30");
    await holder.printed(/^mutex\//m);
    const waiting = start("lock", "mutex", "--ttl=30");
    const first = start("elect", "election", "first");
    await first.printed(/^first$/m);
    const second = start("elect", "election", "second");
    const observer = start("elect", "--listen", "election");
    await observer.printed(/^first$/m);
    await put("watched/a", "before");
    await watch.printed("PUT\nwatched/a\nbefore\n");
    await eventually("the key is mirrored", async () => (await run("get", "m/a")).includes("before"));

    const leader = await cluster().leader();
    await leader.kill();
    await put("watched/a", "after");
    await watch.printed("PUT\nwatched/a\nbefore\nPUT\nwatched/a\nafter\n");
    expect(waiting.output).not.toMatch(/^mutex\//m);
    expect(second.output).not.toMatch(/^second$/m);
    holder.signal("SIGINT");
    first.signal("SIGINT");
    await waiting.printed(/^mutex\//m);
    await second.printed(/^second$/m);
    await observer.printed(/^second$/m);
    const renewed = keepAlive.output.length;
    await eventually("the lease is renewed by the next leader", () => keepAlive.output.length > renewed);
    expect(await run("get", "leased", "--print-value-only")).toContain("1");
    await leader.start();
  });
});
