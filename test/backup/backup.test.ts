import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  closeSync,
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { announced } from "@rstore/proto/testing/skips";
import { describe, expect, it, onTestFinished } from "vitest";
import type { Cluster } from "../cluster/cluster.ts";
import { eventually } from "../cluster/eventually.ts";
import { cleanEnvironment } from "../cluster/replica-process.ts";
import { clusterForTest, useCluster } from "../cluster/use-cluster.ts";
import { program, rstore, rstoreJson, stateOf } from "./commands.ts";

/** Made by the first version of the format. */
const stored = fileURLToPath(new URL("../stored/backup-1", import.meta.url));

interface Listed {
  readonly backups: readonly {
    readonly name: string;
    readonly afterRevision: number;
    readonly revision: number;
  }[];
}

/** Starts a command that runs until it is stopped. */
function start(cluster: Cluster, ...argv: readonly string[]) {
  const urls = cluster.running.map(({ clientUrl }) => clientUrl).join();
  const child = spawn(process.execPath, [program, "--endpoints", urls, "-o", "json", ...argv], {
    env: cleanEnvironment(),
    stdio: ["ignore", "pipe", "pipe"],
  });
  const output = { text: "" };
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output.text += text));
  onTestFinished(() => void child.kill("SIGKILL"));
  return { child, output, ended: once(child, "close") };
}

describe("a backup", () => {
  const cluster = useCluster(1);

  it.skipIf(announced(!existsSync("/dev/full") && "they need /dev/full"))(
    "with --follow goes on when its output can't be written, and reports that once",
    async () => {
      const folder = join(cluster().directory, "without-log");
      const argv = ["--endpoints", cluster().replica(0).clientUrl, "backup", "create", folder];
      const full = openSync("/dev/full", "w");
      const child = spawn(process.execPath, [program, ...argv, "--follow", "--every", "1s"], {
        env: cleanEnvironment(),
        stdio: ["ignore", full, "pipe"],
      });
      closeSync(full);
      onTestFinished(() => void child.kill("SIGKILL"));
      const [stderr, ended] = [text(child.stderr!), once(child, "close")];
      const backups = () => readdirSync(folder).filter((name) => name.endsWith(".backup"));
      await eventually("an increment", () => existsSync(folder) && backups().length > 1);
      child.kill("SIGTERM");
      expect(await ended).toEqual([0, null]);
      expect((await stderr).match(/can't write the output: ENOSPC/g)).toHaveLength(1);
    },
  );

  it("is continued by an increment although the first endpoint is a replica with an empty disk", async () => {
    const blank = await (await clusterForTest(0)).addReplica();
    const create = ["backup", "create", join(cluster().directory, "beside-blank")];
    const { revision } = await rstoreJson<{ revision: number }>(cluster(), create);
    const endpoints = ["--endpoints", `${blank.clientUrl},${cluster().replica(0).clientUrl}`];
    const next = await rstoreJson(undefined, [...create, "--incremental", ...endpoints]);
    expect(next).toMatchObject({ afterRevision: revision });
  });

  it("of the first format opens in this version", async () => {
    const restored = await clusterForTest(0);
    const restore = ["restore", stored, "--data-dir", join(restored.directory, "r1")];
    // The log of a pod gives no steps for hosts.
    expect(await rstore(undefined, restore, { RSTORE_STARTED_BY_OPERATOR: "true" })).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/begins at revision \d+: the operator starts its replicas\n$/),
    });
    await (await restored.addReplica()).ready();
    const { stdout } = await rstore(restored, ["range", "--prefix", "", "-o", "json"]);
    expect(stdout).toBe(readFileSync(join(stored, "state.jsonl"), "utf8"));
    const key = ["--encryption-key-file", join(stored, "backup.key")];
    const encrypted = ["backup", "verify", join(stored, "encrypted.backup")];
    expect(await rstoreJson(undefined, [...encrypted, ...key])).toMatchObject({
      revision: 2000000020,
      problems: [],
    });
  });

  it("that is damaged is refused with its name, and another restore replaces what was begun", async () => {
    const folder = join(cluster().directory, "damaged");
    cpSync(stored, folder, { recursive: true });
    const [full, increment] = readdirSync(folder).filter((name) => /^[0-9a-f]{16}-.*backup$/.test(name));
    const path = join(folder, increment!);
    const bytes = readFileSync(path);
    bytes[bytes.length - 60]! ^= 1;
    writeFileSync(path, bytes);
    const verified = await rstore(undefined, ["backup", "verify", folder]);
    expect(verified).toMatchObject({ code: 1 });
    expect(verified.stderr).toMatch(new RegExp(`${increment} can't be used: block \\d is damaged`));

    const dataDir = join(cluster().directory, "new");
    const restore = (place: string, ...flags: string[]) =>
      rstore(undefined, ["restore", place, "--data-dir", dataDir, ...flags]);
    const { stderr } = await restore(folder);
    expect(stderr).toContain(`${increment} can't be used`);
    expect(stderr).toContain(`add --without ${increment}`);
    expect(await restore(folder, "--without", join(folder, increment!))).toMatchObject({
      code: 0,
      stdout: expect.stringContaining(`start its first replica on ${dataDir}\nstart the other replicas`),
    });
    expect((await restore(folder, "--if-needed")).stdout).toContain("nothing is restored");
    const again = await restore(join(folder, full!));
    expect(again).toMatchObject({ code: 1 });
    expect(again.stderr).toContain("is not empty: a restore needs an empty data directory");

    // A copy under another name would put changes where they don't belong.
    copyFileSync(join(folder, full!), join(folder, full!.replace("0017-full", "0019-full")));
    expect((await rstore(undefined, ["backup", "verify", folder])).stderr).toContain("0019-full-");
  });

  it("in a file of its own is never replaced", async () => {
    const file = join(cluster().directory, "mine.backup");
    const create = (...flags: string[]) => rstore(cluster(), ["backup", "create", file, ...flags]);
    expect(await create()).toMatchObject({ code: 0 });
    const bytes = readFileSync(file);
    expect(await create()).toMatchObject({ code: 2, stderr: expect.stringContaining("mine.backup exists") });
    expect(await create("--incremental")).toMatchObject({ code: 2 });
    expect(readFileSync(file).equals(bytes)).toBe(true);
  });

  it("is deleted by its name, unless an increment needs it or --dry-run is given", async () => {
    const folder = join(cluster().directory, "deleted");
    const client = cluster().client();
    const create = async (...flags: string[]) => {
      await client.put("deleted", flags.join());
      return (await rstoreJson<{ name: string }>(cluster(), ["backup", "create", folder, ...flags])).name;
    };
    const [full, increment, newest] = [await create(), await create("--incremental"), await create()];
    const remove = (...words: string[]) => rstore(undefined, ["backup", "delete", folder, ...words]);
    for (const [words, code] of [
      [[full], 2],
      [[increment, "missing.backup"], 2],
      [[full, increment, "--dry-run"], 0],
    ] as const) {
      expect(await remove(...words)).toMatchObject({ code });
      expect(readdirSync(folder).sort(), words.join(" ")).toEqual([full, increment, newest]);
    }
    expect(await remove(full, increment)).toMatchObject({ code: 0 });
    expect(readdirSync(folder)).toEqual([newest]);
    expect(await rstoreJson(undefined, ["backup", "verify", folder])).toMatchObject({ restores: [newest] });
  });

  it("that is interrupted leaves no complete backup", async () => {
    const client = cluster().client();
    for (let at = 0; at < 40; at++) await client.put(`large/${at}`, Buffer.alloc(1_000_000, at));
    const folder = join(cluster().directory, "interrupted");
    mkdirSync(folder);
    const { child, ended } = start(cluster(), "backup", "create", folder, "--compression", "none");
    await eventually("a part of a backup", () => readdirSync(folder).length > 0, { intervalMs: 5 });
    child.kill("SIGKILL");
    await ended;
    expect(readdirSync(folder)).toEqual([expect.stringMatching(/^\.unfinished-/)]);
    expect(await rstoreJson(undefined, ["backup", "list", folder])).toEqual({ backups: [] });
    expect((await rstore(undefined, ["backup", "verify", folder])).stderr).toContain("has no backup");
  });
});

describe("a cluster of three", () => {
  const cluster = useCluster(3);

  it("is followed by increments while its leader is killed, and restored from them", async () => {
    const folder = join(cluster().directory, "followed");
    const follow = start(cluster(), "backup", "create", folder, "--follow", "--every", "1s", "--keep", "1d");
    const client = cluster().client();
    const listed = async (): Promise<Listed["backups"]> =>
      (await rstoreJson<Listed>(undefined, ["backup", "list", folder])).backups;
    const reached = async (revision: bigint): Promise<void> => {
      await eventually(`a backup of revision ${revision}`, async () =>
        (await listed()).some((backup) => backup.revision >= Number(revision)),
      );
    };
    // The reader of its output ends, as journald does when it restarts. The backups must go on.
    follow.child.stdout.destroy();
    await reached((await client.put("first", "1")).revision);
    const leader = await cluster().leader();
    await leader.kill();
    const { revision } = await client.put("second", "2", { timeoutMs: 30_000 });
    await reached(revision);
    follow.child.kill("SIGTERM");
    expect(await follow.ended, follow.output.text).toEqual([0, null]);
    const backups = await listed();
    expect(backups.filter(({ afterRevision }) => afterRevision === 0)).toHaveLength(1);
    expect(backups.length).toBeGreaterThan(1);
    await leader.start();
    expect(await rstoreJson(undefined, ["backup", "verify", folder])).toMatchObject({ problems: [] });
  });

  it("is recovered from one disk when the others are lost, after a person has confirmed it (E13)", async () => {
    const client = cluster().client();
    const { revision } = await client.put("kept", "3");
    await rstoreJson(cluster(), ["role", "add", "readers"]);
    const state = await stateOf(client);
    await cluster().expectConverged();
    await Promise.all(cluster().replicas.map((replica) => replica.kill()));
    const [survivor, ...others] = cluster().replicas.map(({ dataDir }) => dataDir);
    const majority = await rstore(undefined, ["recover", survivor!, others[0]!]);
    expect(majority.stderr).toContain("2 of 3 voters are here, which is a majority: start their replicas");

    const restored = await clusterForTest(0);
    const { plan } = await rstoreJson<{ plan: string }>(undefined, ["recover", survivor!]);
    const to = ["--data-dir", join(restored.directory, "r1")];
    expect((await rstore(undefined, ["recover", survivor!, ...to, "--confirm", "00000000"])).code).toBe(4);
    const result = await rstoreJson(undefined, ["recover", survivor!, ...to, "--confirm", plan]);
    expect(result).toMatchObject({ revision: Number(revision) + 1_000_000_000 });
    await restored.addReplica();
    await restored.leader();
    await restored.change({ add: [await restored.addReplica(), await restored.addReplica()] });
    await restored.expectConverged();
    expect(await stateOf(restored.client())).toEqual(state);
    expect((await restored.client().put("next", "4")).revision).toBe(revision + 1_000_000_001n);
  });
});
