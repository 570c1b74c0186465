import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ClusterService, MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { MembershipService } from "@rstore/proto/rstore/v1/membership";
import { freePort } from "@rstore/proto/testing/ports";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { ReplicaEvents } from "./events.ts";
import { createLogger } from "./log.ts";
import { ProcessWatch } from "./metrics/process-watch.ts";
import { RestoredDirectory } from "./restore/restored-directory.ts";
import { systemClock } from "./runtime/clock.ts";
import { limits } from "./runtime/limits.ts";
import { loadConfig } from "./runtime/load-config.ts";
import { CHECK_EVERY_MS } from "./runtime/shortage-watch.ts";
import { startReplica } from "./server.ts";
import { openDataDirectory } from "./storage/open-data-directory.ts";
import { systemFiles } from "./storage/system/system-files.ts";
import { dialPeers } from "./transport/http2/dial-peers.ts";
import { peerPortCalls } from "./transport/peer-port-call.ts";

vi.mock("./storage/open-data-directory.ts", { spy: true });

let path: string;
beforeEach(() => {
  path = mkdtempSync(join(tmpdir(), "rstore-server-"));
});
afterEach(() => rmSync(path, { recursive: true, force: true }));

test("during the recovery of the disk the replica is alive, and reports why it is not ready (C4)", async () => {
  const [client, peer, metrics] = [await freePort(), await freePort(), await freePort()];
  const config = loadConfig(
    {
      dataDir: path,
      clientListen: `127.0.0.1:${client}`,
      peerListen: `127.0.0.1:${peer}`,
      metricsListen: `127.0.0.1:${metrics}`,
      reserveBytes: 0,
    },
    {},
  );
  // A disk that does not answer: the file that is read at start is a pipe without a writer.
  const mark = join(path, "resetting");
  execFileSync("mkfifo", [mark]);
  const log = createLogger({ level: "silent", format: "json", name: "" });
  const starting = startReplica(config, log, () => {});
  const probe = (page: string) => fetch(`http://127.0.0.1:${metrics}/${page}`);
  try {
    await expect
      .poll(() =>
        probe("livez").then(
          ({ status }) => status,
          () => 0,
        ),
      )
      .toBe(200);
    const ready = await probe("readyz");
    expect(ready.status).toBe(503);
    expect(await ready.json()).toEqual({ ready: false, reasons: ["opening its data directory"] });
    expect((await probe("metrics")).status).toBe(200);
  } finally {
    await writeFile(mark, "");
  }
  const replica = await starting;
  const blank = await (await probe("readyz")).json();
  expect(blank).toEqual({ ready: false, reasons: ["not initialised: the replica belongs to no cluster"] });
  await replica.stop();
});

test("a blank replica names the data of a member that was moved into its data directory", async () => {
  const any = "127.0.0.1:0";
  const settings = { clientListen: any, peerListen: any, metricsListen: any, reserveBytes: 0 };
  // Only `nested` is reported. A reset has left `aside`, and `file` is not a folder.
  const [aside, file, nested] = ["removed-00000000000000a1", "notes", "rstore-new"];
  await writeFile(join(path, file), "");
  for (const name of [aside, nested]) {
    const restored = await RestoredDirectory.create(loadConfig({ dataDir: join(path, name) }, {}), () => {});
    await restored.finish(10n);
  }
  const port = await freePort();
  const config = loadConfig({ ...settings, dataDir: path, clientListen: `127.0.0.1:${port}` }, {});
  const log = createLogger({ level: "silent", format: "json", name: "" });
  const replica = await startReplica(config, log, () => {});
  onTestFinished(() => replica.stop());
  const answer = await fetch(`http://127.0.0.1:${port}/rstore.v1.MaintenanceService/Status`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: "{}",
  });
  expect(await answer.json()).toMatchObject({
    problems: [
      expect.stringContaining("not initialised"),
      expect.stringContaining(`the data of a member is in ${join(path, nested)}, and is not used`),
    ],
  });
});

test("a replica without a running member notices that its disk has room again (B11)", async () => {
  const any = "127.0.0.1:0";
  const listens = { clientListen: any, peerListen: any, metricsListen: any };
  const config = loadConfig({ dataDir: path, ...listens, reserveBytes: 0 }, {});
  const totalBytes = 2 ** 30;
  using space = vi.spyOn(systemFiles, "space").mockResolvedValue({ freeBytes: 2 ** 20, totalBytes });
  const logged: unknown[] = [];
  const log = new ReplicaEvents({ level: "info", write: (_, { msgId }) => void logged.push(msgId) });
  const replica = await startReplica(config, log, () => {});
  onTestFinished(() => replica.stop());
  expect(logged).toContain("disk.low");
  space.mockResolvedValue({ freeBytes: totalBytes, totalBytes });
  await expect.poll(() => logged, { timeout: 20_000 }).toContain("disk.ok");
});

test("a replica gives its storage the deadline of disk writes and the time limit of a snapshot's steps", async () => {
  const any = "127.0.0.1:0";
  const listens = { clientListen: any, peerListen: any, metricsListen: any };
  const config = loadConfig({ dataDir: path, ...listens, reserveBytes: 0, diskDeadlineMs: 45_000 }, {});
  const log = createLogger({ level: "silent", format: "json", name: "" });
  const replica = await startReplica(config, log, () => {});
  await replica.stop();
  expect(vi.mocked(openDataDirectory).mock.lastCall?.[1]).toMatchObject({
    commitDeadlineMs: 45_000,
    snapshotStepTime: { clock: systemClock, maxMs: limits.scanStepMaxMs },
  });
});

test("the log names the ports that the system has chosen", async () => {
  const any = "127.0.0.1:0";
  const listens = { clientListen: any, etcdListen: any, peerListen: any, metricsListen: any };
  const config = loadConfig({ dataDir: path, ...listens, reserveBytes: 0 }, {});
  let started: Record<string, unknown> = {};
  const log = new ReplicaEvents({
    level: "info",
    write: (_, fields) => {
      if (fields.msgId === "replica.started") started = fields;
    },
  });
  const replica = await startReplica(config, log, () => {});
  await replica.stop();
  const port = "127\\.0\\.0\\.1:[1-9]\\d*";
  expect(started.clientListen).toMatch(new RegExp(`^${port} and ${port}$`));
  expect([started.peerListen, started.metricsListen]).toEqual([
    expect.stringMatching(new RegExp(`^${port}$`)),
    expect.stringMatching(new RegExp(`^${port}$`)),
  ]);
});

test.each([
  ["0.0.0.0:0", [{ setting: "--client-advertise", listens: "0.0.0.0:0" }]],
  ["127.0.0.1:0", []],
  [undefined, []],
])("the log warns of a local client URL if --etcd-listen (%s) is not local", async (etcdListen, expected) => {
  const any = "127.0.0.1:0";
  const listens = { clientListen: any, etcdListen, peerListen: any, metricsListen: any };
  const config = loadConfig({ dataDir: path, ...listens, reserveBytes: 0 }, {});
  const warnings: unknown[] = [];
  const log = new ReplicaEvents({
    level: "warn",
    write: (_, fields) => {
      if (fields.msgId === "replica.hidden") warnings.push(fields);
    },
  });
  const replica = await startReplica(config, log, () => {});
  await replica.stop();
  expect(warnings).toMatchObject(expected);
});

test("a replica starts with wildcards within allowed origins, and warns of each", async () => {
  const any = "127.0.0.1:0";
  const listens = { clientListen: any, peerListen: any, metricsListen: any };
  const allowedOrigins = "https://*.app.example, https://app.example, *, http://*:5173";
  const config = loadConfig({ dataDir: path, ...listens, allowedOrigins, reserveBytes: 0 }, {});
  const origins: unknown[] = [];
  const log = new ReplicaEvents({
    level: "warn",
    write: (_, fields) => {
      if (fields.msgId === "replica.origin.wildcard") origins.push(fields.origin);
    },
  });
  const replica = await startReplica(config, log, () => {});
  await replica.stop();
  expect(origins).toEqual(["https://*.app.example", "http://*:5173"]);
});

test("during a reset the replica answers every request, and refuses those that need its data", async () => {
  const [client, peer, metrics] = [await freePort(), await freePort(), await freePort()];
  const [clientListen, peerListen, metricsListen] = [client, peer, metrics].map(
    (port) => `127.0.0.1:${port}`,
  );
  const config = loadConfig({ dataDir: path, clientListen, peerListen, metricsListen, reserveBytes: 0 }, {});
  const log = createLogger({ level: "silent", format: "json", name: "" });
  const replica = await startReplica(config, log, () => {});
  const call = peerPortCalls(dialPeers(undefined, systemClock, log), systemClock);
  const [peerUrl, { method }] = [`http://${peerListen}`, MembershipService];
  const own = { clusterId: 77n, memberId: (await call(peerUrl, method.getIdentity, {}, 60_000)).memberId };
  await call(peerUrl, method.bootstrap, own, 60_000);
  const [reached, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const { rename } = systemFiles;
  const slowRename = vi.spyOn(systemFiles, "rename").mockImplementation(async (from, to) => {
    reached.resolve();
    await released.promise;
    await rename(from, to);
  });
  const reset = call(peerUrl, method.reset, { ...own, removedIndex: 9n }, 60_000);
  onTestFinished(() => slowRename.mockRestore());
  await reached.promise;
  const statusOf = async (request: string): Promise<[string, number | string]> => {
    const [verb, url] = request.split(" ") as [string, string];
    const body = verb === "GET" ? null : '{"key":"YQ=="}';
    const options = {
      method: verb,
      body,
      headers: { "content-type": "application/json" },
      signal: AbortSignal.timeout(30_000),
    };
    return [request, await fetch(`http://${url}`, options).then(({ status }) => status, String)];
  };
  const expected = {
    [`GET ${clientListen}/key/a`]: 503,
    [`PUT ${clientListen}/key/a`]: 503,
    [`GET ${clientListen}/status`]: 503,
    [`GET ${clientListen}/health`]: 503,
    [`GET ${clientListen}/readyz`]: 503,
    [`GET ${clientListen}/livez`]: 200,
    [`POST ${clientListen}/rstore.v1.KvService/Get`]: 503,
    [`POST ${clientListen}/v3/kv/range`]: 503,
    [`POST ${clientListen}/v3/maintenance/status`]: 503,
    [`GET ${metricsListen}/readyz`]: 503,
    [`GET ${metricsListen}/livez`]: 200,
    [`GET ${metricsListen}/metrics`]: 200,
  };
  const answers = await Promise.all(Object.keys(expected).map(statusOf));
  released.resolve();
  await reset;
  await replica.stop();
  expect(Object.fromEntries(answers)).toEqual(expected);
});

test("a member of several warns after a restart with another client URL", async () => {
  const [any, peerListen] = ["127.0.0.1:0", `127.0.0.1:${await freePort()}`];
  const settings = { dataDir: path, clientListen: any, peerListen, metricsListen: any, reserveBytes: 0 };
  const warnings: unknown[] = [];
  const log = new ReplicaEvents({
    level: "warn",
    write: (_, fields) => {
      if (fields.msgId === "replica.url.unlisted") warnings.push(fields);
    },
  });
  const start = (clientAdvertise: string) =>
    startReplica(loadConfig({ ...settings, clientAdvertise }, {}), log, () => {});
  const [listedUrl, url] = ["http://a.example:4001", "http://a.example:2379"];
  const first = await start(listedUrl);
  const call = peerPortCalls(dialPeers(undefined, systemClock, log), systemClock);
  const [peerUrl, { method }] = [`http://${peerListen}`, MembershipService];
  const { memberId } = await call(peerUrl, method.getIdentity, {}, 60_000);
  await call(peerUrl, method.bootstrap, { clusterId: 77n, memberId }, 60_000);
  const members = [
    { id: memberId, kind: MemberKind.VOTER },
    { id: 2n, kind: MemberKind.LEARNER, name: "b", peerUrl: `http://${any}`, clientUrl: `http://${any}` },
  ];
  // A new leader also changes the configuration, which can outdate the index.
  await vi.waitFor(async () => {
    const list = await call(peerUrl, ClusterService.method.listMembers, {}, 20_000);
    const change = { expectedConfigurationIndex: list.configurationIndex, members };
    await call(peerUrl, method.changeMembership, change, 20_000);
  }, 20_000);
  await first.stop();
  const second = await start(url);
  onTestFinished(() => second.stop());
  await expect.poll(() => warnings, { timeout: 20_000 }).toMatchObject([{ url, listedUrl }]);
});

test("a running replica warns of too little memory", async () => {
  const { after } = systemClock;
  const spies = [
    vi
      .spyOn(systemClock, "after")
      .mockImplementation((ms, call) => after(ms === CHECK_EVERY_MS ? 10 : ms, call)),
    vi
      .spyOn(ProcessWatch.prototype, "resources")
      .mockReturnValue({ cpuWaitMs: 0, memoryBytes: 1, anonymousBytes: 0 }),
  ];
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
  });
  const any = "127.0.0.1:0";
  const listens = { clientListen: any, peerListen: any, metricsListen: any };
  const ids: unknown[] = [];
  const log = new ReplicaEvents({ level: "warn", write: (_, { msgId }) => ids.push(msgId) });
  const replica = await startReplica(
    loadConfig({ dataDir: path, ...listens, reserveBytes: 0 }, {}),
    log,
    () => {},
  );
  try {
    await expect.poll(() => ids, { timeout: 20_000 }).toContain("memory.low");
  } finally {
    await replica.stop();
  }
});
