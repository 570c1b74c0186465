import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { announced } from "@rstore/proto/testing/skips";
import { describe, expect, it } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { whyNoNamespaces } from "../namespaces/network.ts";
import { memberIds, memberNames, patienceMs } from "./local-folder.ts";
import { useLocalFolder } from "./use-local-folder.ts";

describe("rstore local up", { timeout: 180_000 }, () => {
  const folder = useLocalFolder();

  it("bootstraps once, promotes the other members in one joint change, prints its usage, and stops cleanly", async () => {
    const first = folder().up();
    await first.saw("rstore is ready: 3 members");
    expect(first.output()).toContain(
      `curl -X PUT -d '"hello"' http://127.0.0.1:${folder().clientPort}/key/greeting`,
    );
    expect(first.output()).toContain(
      `rstore --endpoints http://127.0.0.1:${folder().clientPort} put greeting hello`,
    );
    const console = `http://127.0.0.1:${folder().clientPort + 20}/console`;
    expect(first.output()).toContain(`Console in a browser: ${console}`);
    expect(await (await fetch(console)).text()).toContain("<title>rstore</title>");
    expect(first.output().match(/rstore \| all disks are blank: bootstrap cluster/g)).toHaveLength(1);
    expect(
      first.output().match(/rstore \| promote to voters: \w{16} \(slot 1\), \w{16} \(slot 2\)/g),
    ).toHaveLength(1);
    const before = folder().resource();
    expect(memberNames(before)).toEqual(["r0", "r1", "r2"]);
    expect(await first.end()).toBe(0);
    expect(folder().replicas().size).toBe(0);
    expect(first.output()).toContain("all replicas have stopped");

    const etcdPort = folder().clientPort + 30;
    const second = folder().start("--etcd-port", String(etcdPort));
    await second.saw("rstore is ready: 3 members");
    expect(second.output()).not.toMatch(/bootstrap cluster|add learners|promote to voters/);
    for (const port of [etcdPort, etcdPort + 1, etcdPort + 2])
      expect(await (await fetch(`http://127.0.0.1:${port}/version`)).json()).toHaveProperty("etcdserver");
    expect(memberIds(folder().resource())).toEqual(memberIds(before));
    expect(folder().resource().status.clusterId).toBe(before.status.clusterId);
  });

  it("with --tls makes certificates, and prints how to call the cluster, also if it had no TLS before", async () => {
    const plain = folder().up("--replicas", "2");
    await plain.saw("rstore is ready: 2 members");
    expect(await plain.end()).toBe(0);
    const first = folder().start("--tls");
    await first.saw("rstore is ready: 2 members");
    const ca = join(folder().data, "tls", "ca.crt");
    expect(first.output()).toContain(`export RSTORE_CA_FILE=${ca}`);
    const url = `https://127.0.0.1:${folder().clientPort}`;
    const printed = first.output().matchAll(/export (RSTORE_\w+)=(\S+)/g);
    const variables = Object.fromEntries([...printed].map(([, name, value]) => [name, value]));
    expect(await folder().rstoreWith(variables, "status")).toMatchObject({ code: 0 });
    // The replica is added again by a call that needs the certificate of an administrator.
    expect(await folder().rstoreWith(variables, "member", "remove", "r1")).toMatchObject({ code: 0 });
    await folder().settled("two members", ({ status }) => status.members?.length === 2);
    expect(JSON.parse((await folder().rstore("local", "status", "-o", "json")).stdout).endpoints[0]).toBe(
      url,
    );
    expect((await folder().rstore("--endpoints", url.replace("https", "http"), "status")).code).not.toBe(0);
    expect(await first.end()).toBe(0);

    const second = folder().start();
    await second.saw("rstore is ready: 2 members");
    expect(await folder().rstoreWith(variables, "status")).toMatchObject({ code: 0 });
    expect(await second.end()).toBe(0);
    expect((await folder().rstore("local", "wipe", "--yes")).code).toBe(0);
    expect(existsSync(ca)).toBe(false);
  });

  it("an interrupted bootstrap is completed with the same cluster (E3)", async () => {
    const first = folder().up("--replicas", "2");
    const latched = await eventually("the intent is written", () => folder().resource().status.bootstrap, {
      timeoutMs: patienceMs,
      intervalMs: 2,
    });
    first.child.kill("SIGKILL");
    await first.exited;
    const second = folder().start();
    await second.saw("rstore is ready: 2 members");
    expect(folder().resource().status.clusterId).toBe(latched.clusterId);
    expect(memberIds(folder().resource())).toContain(latched.memberId);
  });

  it("replicas stop when their parent process is killed, the next start continues, and a killed replica is restarted", async () => {
    const first = folder().up("--replicas", "1");
    await first.saw("rstore is ready: 1 member.");
    await folder().client().put("kept", "1");
    first.child.kill("SIGKILL");
    await eventually("no replica is left", () => folder().replicas().size === 0, { timeoutMs: patienceMs });
    const second = folder().start();
    await second.saw("rstore is ready: 1 member.");
    const pid = folder().replicas().get(0)!;
    process.kill(pid, "SIGKILL");
    await second.saw("r0 was ended by SIGKILL; restart in 0.25 s");
    await eventually("another process", () => (folder().replicas().get(0) ?? pid) !== pid, {
      timeoutMs: patienceMs,
    });
    expect((await folder().client().get("kept")).keyValue).toBeDefined();
    // The reader of the output ends, as `tee` does at Ctrl-C. The command must still complete its stop.
    second.child.stdout!.destroy();
    expect(await second.end()).toBe(0);
    expect(existsSync(join(folder().data, "run.json"))).toBe(false);
  });

  it("a second start in the same folder, changed ports, and a used port give advice", async () => {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(folder().clientPort + 11, "127.0.0.1", resolve));
    const refused = folder().up();
    expect(await refused.exited).toBe(1);
    expect(refused.output()).toContain(
      `port ${folder().clientPort + 11}, for members of r1, is in use by another program: stop that program, or choose`,
    );
    // Follows the advice to use another port.
    const peerPort = ["--peer-port", `${folder().clientPort + 12}`];
    const first = folder().up("--replicas", "1", ...peerPort);
    await first.saw("rstore is ready: 1 member.");
    const second = folder().start();
    expect(await second.exited).toBe(1);
    expect(second.output()).toMatch(/a local cluster is already running in .*\.rstore: .*--data/);
    expect(await first.end()).toBe(0);
    const third = folder().start("--client-port", `${folder().clientPort + 1}`);
    expect(await third.exited).toBe(1);
    expect(third.output()).toContain(`was created with --client-port ${folder().clientPort}`);
    expect(folder().resource().spec.replicas).toBe(1);
    await new Promise((resolve) => server.close(resolve));
  });

  it("a file instead of a folder is refused", async () => {
    writeFileSync(folder().data, "");
    const refused = folder().up();
    expect(await refused.exited).toBe(1);
    expect(refused.output()).toContain(
      `${folder().data} is a file, or inside of one: remove the file, or choose`,
    );
    rmSync(folder().data);
  });

  it.skipIf(announced(whyNoNamespaces())).each([
    ["full", "cat /dev/zero > fill 2> /dev/null", "has no room left on its disk: free some space, or choose"],
    ["read-only", "mount -o remount,ro .", "is not writable: check its owner and its mount, or choose"],
  ])("a folder on a %s disk is refused", async (_what, prepare, message) => {
    mkdirSync(folder().data);
    const enter = `mount -t tmpfs -o size=64k none ${folder().data} && cd ${folder().data}`;
    const refused = folder().startWithin([
      "unshare",
      "-m",
      "sh",
      "-c",
      `${enter} && { ${prepare}; "$@"; }`,
      "sh",
    ]);
    expect(await refused.exited).toBe(1);
    expect(refused.output()).toContain(`${folder().data}/store ${message}`);
  });

  it("`down` stops the cluster from another process, also after Ctrl-Z; `wipe` deletes everything, but not while the cluster runs", async () => {
    const run = folder().up("--replicas", "1");
    await run.saw("rstore is ready");
    run.child.kill("SIGSTOP");
    expect((await folder().rstore("local", "wipe", "--yes")).stderr).toMatch(/is still running/);
    expect((await folder().rstore("local", "down")).stdout).toBe("ended\n");
    expect(await run.exited).toBe(0);
    expect((await folder().rstore("local", "down")).stdout).toBe("no local cluster is running here\n");
    expect((await folder().rstore("local", "status")).stdout).toMatch(/^not running: 1 replica wanted/);
    expect((await folder().rstore("local", "wipe", "--yes")).code).toBe(0);
    expect(existsSync(folder().replicaDir(0))).toBe(false);
    expect((await folder().rstore("local", "wipe", "--yes")).stderr).toContain("no local cluster");
  });

  it("a second Ctrl-C kills a replica that does not stop", async () => {
    const run = folder().up("--replicas", "1");
    await run.saw("rstore is ready");
    process.kill(folder().replicas().get(0)!, "SIGSTOP");
    run.child.kill("SIGINT");
    await run.saw("press Ctrl-C again to kill them");
    const saidMs = performance.now();
    // The terminal, npm and the launcher may each send the same signal, so signals within half a second count as one.
    await eventually("the next one is a second one", () => performance.now() - saidMs > 700);
    run.child.kill("SIGINT");
    expect(await run.exited).toBe(0);
    expect(folder().replicas().size).toBe(0);
  });

  it("damaged files and files of earlier versions are refused and not changed", async () => {
    const first = folder().up("--replicas", "1");
    await first.saw("rstore is ready");
    expect(await first.end()).toBe(0);
    for (const name of ["processes.json", "status.json"]) {
      const path = join(folder().data, name);
      const good = readFileSync(path, "utf8");
      writeFileSync(path, good.slice(0, 60));
      const refused = folder().start();
      expect(await refused.exited).toBe(1);
      expect(refused.output()).toContain(`${name} can't be read: restore it`);
      expect(readFileSync(path, "utf8")).toBe(good.slice(0, 60));
      writeFileSync(path, good);
    }
    writeFileSync(join(folder().data, "cluster.json"), "{}");
    const earlier = folder().start();
    expect(await earlier.exited).toBe(1);
    expect(earlier.output()).toMatch(/cluster of an earlier version .*choose another folder with --data/);
  });
});
