import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { encodeMemberRecords } from "../apply/member-records.ts";
import { createLogger } from "../log.ts";
import { decodeConfiguration } from "../raft/confchange/codec.ts";
import { openDataDirectory } from "../storage/open-data-directory.ts";
import { type DataDirectory, StorageError } from "../storage/types.ts";
import type { PeerTransport } from "../transport/types.ts";
import { systemClock } from "./clock.ts";
import { DiskRefusals } from "./disk-refusals.ts";
import type { DiskWatch } from "./disk-watch.ts";
import { Lifecycle } from "./lifecycle.ts";
import { limits } from "./limits.ts";
import { loadConfig } from "./load-config.ts";
import { PeerVersions } from "./peer-versions.ts";
import { Replica } from "./replica.ts";
import { noMetrics } from "./runtime-metrics.ts";

const clusterId = 77n;

const transport: PeerTransport = {
  setPeers: () => {},
  send: () => {},
  offerSnapshot: () => {},
  requestSnapshot: () => {},
  fetchSnapshot: () => {
    throw new Error("nothing is fetched here");
  },
  forward: () => Promise.reject(new Error("nothing is forwarded here")),
  isDisconnected: () => false,
  stats: () => [],
  close: () => Promise.resolve(),
};

const disk = {
  report: { state: "ok", growthBytes: Number.POSITIVE_INFINITY },
  check: () => Promise.resolve(),
  problem: () => undefined,
  problems: () => [],
} as unknown as DiskWatch;

const versions = new PeerVersions({ clusterVersionSupported: 1, clusterVersionMax: 0 }, limits);

describe("what a replica is", () => {
  let path: string;
  let directory: DataDirectory;
  let lifecycle: Lifecycle;
  const failures: unknown[] = [];

  beforeEach(async () => {
    failures.length = 0;
    path = mkdtempSync(join(tmpdir(), "rstore-lifecycle-"));
    directory = await openDataDirectory(path, {
      randomBytes,
      decodeConfiguration,
      onFatal: (error) => failures.push(error),
    });
    lifecycle = new Lifecycle({
      directory,
      config: loadConfig({ dataDir: path }, {}),
      clock: systemClock,
      random: () => 0.5,
      log: createLogger({ level: "silent", format: "json", name: "" }),
      metrics: noMetrics,
      limits,
      versions,
      disk,
      failed: (error) => failures.push(error),
    });
  });

  afterEach(async () => {
    await lifecycle.stop();
    await lifecycle.close();
    rmSync(path, { recursive: true, force: true });
  });

  const memberId = (): bigint => lifecycle.identity().memberId;

  test("reports readiness: blank, serving (also on a full disk, B11), removed (C4)", async () => {
    const parts = {
      lifecycle,
      config: loadConfig({ dataDir: path }, {}),
      version: "",
      clock: systemClock,
      limits,
      diskRefusals: new DiskRefusals(systemClock, limits),
    };
    const full = { report: { state: "full" }, problems: () => ["the disk is almost full"] };
    const waitsForFiles = vi.fn(() => false);
    const replica = new Replica({ ...parts, waitsForFiles, disk: full as unknown as DiskWatch });
    lifecycle.start(transport);
    expect(replica.readiness()).toEqual(["not initialised: the replica belongs to no cluster"]);
    await lifecycle.bootstrap(clusterId, memberId());
    await expect.poll(() => replica.readiness()).toEqual([]);
    expect(replica.status().problems).toEqual(["the disk is almost full"]);
    const writing = vi.spyOn(lifecycle.member!.loop, "writingSinceMs", "get");
    writing.mockReturnValue(systemClock.nowMs() - 60_000);
    expect(replica.readiness()).toEqual([]);
    const stalled = () => replica.status().problems.find((one) => one.includes("has not completed a write"));
    expect(stalled()).toMatch(/stores nothing: look at the disk \(dmesg\), unless its log has cpu.low/);
    waitsForFiles.mockReturnValue(true);
    expect(stalled()).toMatch(/stores nothing: too many files are open/);
    lifecycle.removedAt(5n);
    expect(replica.readiness()).toEqual([expect.stringContaining('"rstore reset --peer-url URL"')]);
  });

  test("a replica that is stopping is not ready while it transfers its leadership", async () => {
    const parts = {
      lifecycle,
      config: loadConfig({ dataDir: path }, {}),
      version: "",
      clock: systemClock,
      limits,
      diskRefusals: new DiskRefusals(systemClock, limits),
    };
    const replica = new Replica({ ...parts, disk });
    lifecycle.start(transport);
    await lifecycle.bootstrap(clusterId, memberId());
    await expect.poll(() => replica.readiness()).toEqual([]);
    const stopped = lifecycle.stop();
    expect(lifecycle.stopping, "it still serves").toBe(false);
    expect(replica.readiness()).toEqual(["stopping"]);
    await stopped;
  });

  test("a replica that becomes leader while it is stopping transfers leadership again", async () => {
    lifecycle.start(transport);
    await lifecycle.bootstrap(clusterId, memberId());
    const member = lifecycle.expectMember();
    const steps: string[] = [];
    for (const step of ["handOver", "drain", "stop"] as const) {
      const real = member[step].bind(member) as (...args: unknown[]) => Promise<void>;
      vi.spyOn(member, step).mockImplementation((...args: unknown[]) => {
        steps.push(step);
        return real(...args);
      });
    }
    await lifecycle.stop();
    expect(steps).toEqual(["handOver", "drain", "handOver", "stop"]);
  });

  test("a repeated bootstrap does not start a removed member", async () => {
    lifecycle.start(transport);
    await lifecycle.bootstrap(clusterId, memberId());
    expect(lifecycle.member).toBeDefined();
    lifecycle.removedAt(5n);
    await expect.poll(() => lifecycle.isRemoved).toBe(true);
    await lifecycle.bootstrap(clusterId, memberId()).catch(() => {});
    expect(lifecycle.member, "a removed member does not run").toBeUndefined();
  });

  test("bootstrap of a removed member reports the removal", async () => {
    lifecycle.start(transport);
    await lifecycle.bootstrap(clusterId, memberId());
    lifecycle.removedAt(5n);
    await expect(lifecycle.bootstrap(clusterId, memberId())).rejects.toMatchObject({
      reason: "member-removed",
    });
    await expect.poll(() => lifecycle.isRemoved).toBe(true);
  });

  test("of two simultaneous bootstraps with different ids only one succeeds (B3)", async () => {
    lifecycle.start(transport);
    const asked = [lifecycle.bootstrap(clusterId, memberId()), lifecycle.bootstrap(99n, memberId())];
    const answers = await Promise.allSettled(asked);
    expect(answers.map(({ status }) => status)).toEqual(["fulfilled", "rejected"]);
    expect(lifecycle.identity().clusterId).toBe(clusterId);
  });

  test("a replica does not join another cluster during a bootstrap (B3)", async () => {
    lifecycle.start(transport);
    const founded = lifecycle.bootstrap(clusterId, memberId());
    lifecycle.join(99n, { memberId: 5n, peerUrl: "http://127.0.0.1:7301" });
    await founded;
    await new Promise((resolve) => setImmediate(resolve));
    expect(lifecycle.identity().clusterId).toBe(clusterId);
    expect(failures).toEqual([]);
  });

  test("a replica that is joining a cluster refuses a bootstrap (B3)", async () => {
    lifecycle.start(transport);
    lifecycle.join(99n, { memberId: 5n, peerUrl: "http://127.0.0.1:7301" });
    await expect(lifecycle.bootstrap(clusterId, memberId())).rejects.toMatchObject({
      reason: "wrong-cluster",
    });
    expect(lifecycle.identity().clusterId).toBe(99n);
  });

  test("of two simultaneous resets only one is carried out", async () => {
    lifecycle.start(transport);
    const id = memberId();
    await lifecycle.bootstrap(clusterId, id);
    const answers = await Promise.allSettled([
      lifecycle.reset(clusterId, id, 5n),
      lifecycle.reset(clusterId, id, 5n),
    ]);
    expect(answers.map(({ status }) => status)).toEqual(["fulfilled", "rejected"]);
    expect(lifecycle.identity()).toMatchObject({ clusterId: 0n });
    expect(failures).toEqual([]);
  });

  test("a replica that is stopping refuses a reset, since its directory is being closed", async () => {
    lifecycle.start(transport);
    const id = memberId();
    await lifecycle.bootstrap(clusterId, id);
    const stopped = lifecycle.stop();
    await expect(lifecycle.reset(clusterId, id, 5n)).rejects.toMatchObject({ reason: "not-ready" });
    await stopped;
    expect(lifecycle.identity().clusterId).toBe(clusterId);
  });

  test("a blank disk with a removed id gets a new one and belongs to no cluster (A7)", async () => {
    lifecycle.start(transport);
    const id = memberId();
    await expect(lifecycle.reset(clusterId, id, 0n)).rejects.toMatchObject({ reason: "invalid-argument" });
    await expect(lifecycle.reset(clusterId, id + 1n, 5n)).rejects.toMatchObject({ reason: "wrong-member" });
    const answer = await lifecycle.reset(clusterId, id, 5n);
    expect(answer.memberId).not.toBe(id);
    expect(lifecycle.identity()).toMatchObject({
      ...answer,
      clusterId: 0n,
      incarnation: 1n,
      removedIndex: undefined,
    });
    // It accepts any cluster with its new id.
    await lifecycle.bootstrap(99n, answer.memberId);
    expect(lifecycle.identity().clusterId).toBe(99n);
    await expect(lifecycle.reset(clusterId, answer.memberId, 5n)).rejects.toMatchObject({
      reason: "wrong-cluster",
    });
    expect(failures).toEqual([]);
  });

  test("during a reset, a replica does not join a cluster with its old id (A14)", async () => {
    lifecycle.start(transport);
    const reset = lifecycle.reset(clusterId, memberId(), 5n);
    lifecycle.join(clusterId, { memberId: 5n, peerUrl: "http://127.0.0.1:7301" });
    await reset;
    expect(lifecycle.identity().clusterId).toBe(0n);
    expect(lifecycle.member).toBeUndefined();
    expect(failures).toEqual([]);
  });

  /** Starts a member whose store was lost, and offers it a snapshot. */
  function startRecovery(
    over: Partial<Pick<DataDirectory, "install" | "reset" | "start">> & {
      incoming?: Partial<DataDirectory["incoming"]>;
    },
  ): Lifecycle {
    const id = memberId();
    const configuration = {
      voters: [id, 5n],
      outgoing: [],
      learners: [],
      learnersNext: [],
      context: Buffer.of(),
    };
    const snapshot = { index: 9n, term: 1n, configuration: { index: 1n, configuration } };
    const { log, store, snapshots } = directory;
    const recovering: DataDirectory = {
      ...{ path, log, store, snapshots, notes: [], aheadIndex: () => undefined },
      identity: { ...directory.identity, clusterId },
      start: { kind: "needsSnapshot", minIndex: 9n, configuration: undefined, reason: "damaged" },
      ...over,
      incoming: {
        begin: async () => 0,
        write: async () => {},
        finish: async () => ({ snapshotId: "1", snapshot, path }),
        abort: async () => {},
        ...over.incoming,
      },
    } as Partial<DataDirectory> as DataDirectory;
    const parts = {
      config: loadConfig({ dataDir: path }, {}),
      clock: systemClock,
      random: () => 0.5,
      limits,
      versions,
      disk,
    };
    const log2 = createLogger({ level: "silent", format: "json", name: "" });
    const failed = (error: unknown) => void failures.push(error);
    const replica = new Lifecycle({ ...parts, directory: recovering, log: log2, metrics: noMetrics, failed });
    const fetchSnapshot = async function* () {
      yield { offset: 0, data: Buffer.of(1), checksum: 0 };
    };
    replica.start({ ...transport, fetchSnapshot });
    const offer = { snapshotId: "1", snapshot, sizeBytes: 1, checksum: Buffer.of(), requested: true };
    replica.recovery!.offered({ from: 5n, to: id, term: 1n, ...offer });
    return replica;
  }

  test("a reset during the installation of a store starts no member (A7)", async () => {
    let installed = (): void => {};
    const replica = startRecovery({
      install: () =>
        new Promise((resolve) => {
          installed = resolve;
        }),
      reset: async () => {
        installed();
        return directory;
      },
    });
    const begun = installed;
    await expect.poll(() => installed !== begun).toBe(true);
    await replica.reset(clusterId, memberId(), 12n);
    await new Promise((resolve) => setImmediate(resolve));
    expect(replica.member).toBeUndefined();
    expect(failures).toEqual([]);
  });

  test("a member whose store was lost tells callers if its disk has no room for the snapshot", async () => {
    const begin = () => Promise.reject(new StorageError("noSpace", "no room"));
    const replica = startRecovery({ incoming: { begin } });
    replica.recovery!.peers.called({ memberId: 5n, peerUrl: "http://b:4101" });
    expect(() => replica.expectMember()).toThrow("the store was lost and is being fetched from a peer");
    await expect
      .poll(() => replica.recovery!.problem)
      .toContain("the store was lost, and the disk has no room");
    expect(() => replica.expectMember()).toThrow("the disk has no room");
    replica.recovery!.stop();
  });

  test("a member that asks its peers for its lost store says when waiting does not help", () => {
    const replica = startRecovery({});
    replica.recovery!.stop();
    replica.recovery!.peers.called({ memberId: 5n, peerUrl: "http://b:4101" });
    expect(() => replica.expectMember()).toThrow("if all members report this, restore a backup");
  });

  test.each([
    ["names only this member", true],
    ["has no configuration, as after a restore", false],
  ])("a member whose store was lost advises a restore if its log %s", (_, isKnown) => {
    const id = memberId();
    const context = encodeMemberRecords(
      [{ id, name: "a", peerUrl: "http://a:4101", clientUrl: "", joinedIndex: 1n }],
      1,
    );
    const alone = { voters: [id], outgoing: [], learners: [], learnersNext: [], context };
    const configuration = isKnown ? { index: 1n, configuration: alone } : undefined;
    const replica = startRecovery({
      start: { kind: "needsSnapshot", minIndex: 10n, configuration, reason: "damaged" },
    });
    replica.recovery!.stop();
    expect(() => replica.expectMember()).toThrow("if this is the only member, restore a backup");
  });

  test("no member starts before the transport exists", async () => {
    lifecycle.join(clusterId, { memberId: 5n, peerUrl: "http://127.0.0.1:7301" });
    await expect(lifecycle.bootstrap(clusterId, memberId())).rejects.toMatchObject({ reason: "not-ready" });
    expect(lifecycle.member).toBeUndefined();
    expect(failures).toEqual([]);
    lifecycle.start(transport);
  });
});
