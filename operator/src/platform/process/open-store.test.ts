import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { makeClaim } from "./claim.ts";
import { readKeeperFile, writeKeeperFile } from "./keeper-file.ts";
import { type AskedSettings, openStore } from "./open-store.ts";
import { readStatusFile, writeStatusFile } from "./status-file.ts";
import { storeFilePath } from "./store-file.ts";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "rstore-open-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

/** Above those that other tests take (proto/testing/ports.ts), and below those of outgoing connections. */
const ports = { clientPort: 32_401, peerPort: 32_411, metricsPort: 32_421 };

function open(asked: AskedSettings) {
  const isFirst = !existsSync(join(folder, "processes.json"));
  return openStore(folder, { ...(isFirst ? ports : {}), ...asked }, 0);
}

test("the first start creates the files, with three replicas by default, and keeps the given options", async () => {
  const { keeper, resource } = await open({});
  expect(keeper).toEqual({ version: 1, ...ports, kept: 0 });
  expect([resource.spec.replicas, resource.metadata.generation]).toEqual([3, 1]);
  expect(readKeeperFile(folder)).toEqual(keeper);
  expect(readStatusFile(folder)).toEqual(resource);
  expect(await open({})).toMatchObject({ keeper, resource });
});

test("another number of replicas at the next start is a new generation, and is written to the file", async () => {
  await open({ replicas: 3 });
  const { resource } = await open({ replicas: 5 });
  expect([resource.spec.replicas, resource.metadata.generation]).toEqual([5, 2]);
  expect(readFileSync(storeFilePath(folder), "utf8")).toMatch(/^ {2}replicas: 5$/m);
  expect((await open({})).resource).toEqual(resource);
});

test("status and the number of processes survive edits between runs, and a deleted store.yaml is created from the last spec", async () => {
  const { resource, keeper } = await open({ replicas: 1 });
  writeStatusFile(folder, { ...resource, status: { clusterId: "0123456789abcdef" } });
  writeKeeperFile(folder, { ...keeper, kept: 1 });
  rmSync(storeFilePath(folder));
  const again = await open({});
  expect([again.resource.status.clusterId, again.resource.spec.replicas, again.keeper.kept]).toEqual([
    "0123456789abcdef",
    1,
    1,
  ]);
  expect(existsSync(storeFilePath(folder))).toBe(true);
});

test("a status that names protected disks by their claims is read", async () => {
  const { resource } = await open({});
  const status = {
    foreignClaims: ["a"],
    diskConflict: { reason: "DiskCopied", claims: ["b", "b"] },
  } as const;
  writeStatusFile(folder, { ...resource, status });
  expect((await open({})).resource.status).toEqual(status);
});

test("an invalid store.yaml is refused unless there is a last valid spec", async () => {
  const { resource } = await open({});
  writeFileSync(storeFilePath(folder), "a: [");
  expect((await open({})).resource).toEqual(resource);
  await expect(open({ replicas: 5 })).rejects.toThrow(/correct .*store.yaml first/);
  rmSync(join(folder, "status.json"));
  await expect(open({})).rejects.toThrow(/store.yaml is refused/);
});

test("without processes.json every existing data directory gets a process", async () => {
  await open({});
  rmSync(join(folder, "processes.json"));
  makeClaim(join(folder, "replica-3"));
  expect((await open({})).keeper.kept).toBe(4);
});

test("overlapping ports, changed ports and files of an earlier version are refused", async () => {
  await expect(open({ clientPort: 32_410 })).rejects.toThrow(/port 32411 is needed for/);
  await open({});
  await expect(open({ peerPort: 32_511 })).rejects.toThrow(/was created with --peer-port 32411/);
  writeFileSync(join(folder, "cluster.json"), "{}");
  await expect(open({})).rejects.toThrow(/earlier version .*--data/);
});

test("the port of etcd may be given later, changed and taken back, and is remembered", async () => {
  const { keeper } = await open({});
  expect((await open({ etcdPort: 32_431 })).keeper).toEqual({ ...keeper, etcdPort: 32_431 });
  expect((await open({ etcdPort: 32_441 })).keeper.etcdPort).toBe(32_441);
  expect((await open({})).keeper.etcdPort).toBe(32_441);
  expect((await open({ etcdPort: 0 })).keeper).toEqual(keeper);
  expect(readKeeperFile(folder)).toEqual(keeper);
});

test("an etcd at one of the ports is reported with the flag that chooses another, also when it was remembered", async () => {
  await open({ etcdPort: 32_431 });
  const etcd = createServer();
  await new Promise<void>((resolve) => etcd.listen(32_432, "127.0.0.1", resolve));
  try {
    await expect(open({})).rejects.toThrow(/port 32432, for clients of r1 .* --etcd-port 33432/);
  } finally {
    await new Promise((resolve) => etcd.close(resolve));
  }
});
