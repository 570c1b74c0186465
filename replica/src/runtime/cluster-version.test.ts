import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { FatalError } from "../errors.ts";
import type { Logger } from "../log.ts";
import { EMPTY_CONFIGURATION } from "../raft/confchange/configuration.ts";
import { systemClock } from "./clock.ts";
import { ClusterVersion } from "./cluster-version.ts";
import { limits } from "./limits.ts";
import { openLoneMember, openLoneReplica, silentTransport } from "./lone-member-harness.ts";
import type { Member } from "./member.ts";
import { PeerVersions } from "./peer-versions.ts";

const quick = { housekeepingMs: 1 };

describe("the cluster version of a member alone", () => {
  let path: string;
  beforeEach(() => {
    path = mkdtempSync(join(tmpdir(), "rstore-version-"));
  });
  afterEach(() => rmSync(path, { recursive: true, force: true }));

  /** Starts the member, and expects that its version rises from the first to the last of `expected`. */
  async function reached(expected: readonly number[], support: object, limits = quick): Promise<Member> {
    const raises: unknown[] = [];
    const record: Logger["record"] = (id, fields) => {
      if (id === "cluster.version") raises.push(fields);
    };
    const options = { path, limits, support, log: { isDebug: false, record } };
    const { member, close } = await openLoneMember(options);
    await expect.poll(() => member.clusterVersion.applied).toBe(expected.at(-1));
    expect(raises).toEqual(expected.slice(1).map((version) => ({ version })));
    await close();
    return member;
  }

  test("rises step by step to the newest supported version, and is kept by a restart", async () => {
    await reached([1], { clusterVersionSupported: 1 });
    await reached([1, 2, 3], { clusterVersionSupported: 3 });
    await reached([3], { clusterVersionSupported: 3 });
  });

  test("rises without a wait between the steps", async () => {
    await reached([1, 2, 3], { clusterVersionSupported: 3 }, { housekeepingMs: 3_600_000 });
  });

  test("rises to the limit in the settings, and never decreases", async () => {
    const held = await reached([1, 2], { clusterVersionSupported: 3, clusterVersionMax: 2 });
    expect(held.clusterVersion.waitsFor()).toEqual([
      expect.stringContaining("limits it to 2 (clusterVersionMax)"),
    ]);
    await reached([2], { clusterVersionSupported: 3, clusterVersionMax: 1 });
  });

  test("ends a replica that does not support it, like data of a newer format", async () => {
    await reached([1, 2], { clusterVersionSupported: 2 });
    const failures: FatalError[] = [];
    const failed = (error: FatalError): void => void failures.push(error);
    const { lifecycle, close } = await openLoneReplica({ path, failed });
    lifecycle.start(silentTransport);
    await expect.poll(() => failures[0]).toMatchObject({ reason: "unknownFormat", exitCode: 77 });
    expect(failures[0]!.message).toContain("use the version that wrote it, or a newer one");
    await close();
  });
});

describe("members that hold the cluster version back", () => {
  const support = (supported: number, max = 0) => ({
    clusterVersionSupported: supported,
    clusterVersionMax: max,
  });

  /** Member 1 leads member 2 and the learner 3. Member 4 has just left. */
  function setUp() {
    const versions = new PeerVersions(support(2), limits);
    const configuration = { ...EMPTY_CONFIGURATION, voters: [1n, 2n], learners: [3n] };
    const heard = (id: bigint) => ({ id, recentActive: true });
    const status = {
      configuration: { index: 5n, configuration },
      members: [1n, 2n, 3n].map(heard),
      leavers: [heard(4n)],
    };
    const readiness = { isCaughtUp: true };
    const member = {
      id: 1n,
      readiness,
      node: { configuration: status.configuration, status: () => status },
      machine: { applier: { clusterVersion: 1 } },
      records: [1n, 2n, 3n, 4n].map((id) => ({ id, name: `r${id}` })),
    } as unknown as Member;
    const parts = { versions, clock: systemClock, limits, log: { record() {} }, failed() {} };
    const version = new ClusterVersion({ ...parts, member } as never);
    for (const peer of [2n, 3n, 4n]) versions.judge(peer, support(2), 1);
    const silence = (id: bigint): void => {
      for (const one of [...status.members, ...status.leavers]) if (one.id === id) one.recentActive = false;
    };
    return { versions, version, silence, readiness };
  }

  test("do not exist if all members support it", () => {
    expect(setUp().version.heldBackBy(2)).toEqual([]);
  });

  test.each([
    ["a voter", 2n],
    ["a learner", 3n],
    ["a member that left and is still sent entries", 4n],
  ])("may be %s", (_, peer) => {
    const { versions, version, silence } = setUp();
    versions.judge(peer, support(1), 1);
    expect(version.heldBackBy(2)).toEqual([{ member: peer, why: "supports versions up to 1" }]);
    versions.judge(peer, support(2, 1), 1);
    expect(version.heldBackBy(2)).toEqual([{ member: peer, why: "limits it to 1 (clusterVersionMax)" }]);
    versions.judge(peer, support(2), 1);
    const unknown = [{ member: peer, why: expect.stringMatching(/not connected/) }];
    silence(peer);
    expect(version.heldBackBy(2)).toMatchObject(unknown);
    versions.disconnected(peer);
    expect(version.heldBackBy(2)).toMatchObject(unknown);
  });

  test("are described as removed if they have left and don't answer", () => {
    const { version, silence } = setUp();
    silence(4n);
    expect(version.waitsFor()).toEqual([expect.stringMatching(/^member r4 .* was removed .* 30 s$/)]);
  });

  test("are not named by a member that has not caught up, because the version may have risen", () => {
    const { versions, version, readiness } = setUp();
    readiness.isCaughtUp = false;
    versions.disconnected(2n);
    expect(version.refusal({ version: 2, feature: "leases" })).toMatchObject({
      reason: "not-ready",
      message: expect.stringContaining("has not caught up"),
    });
  });

  test("are named in the error for a feature that needs it", () => {
    const { versions, version } = setUp();
    expect(() => version.expect(1, "puts")).not.toThrow();
    expect(() => version.expect(2, "leases")).toThrow(/about to be raised/);
    versions.judge(2n, support(1), 1);
    expect(() => version.expect(2, "leases")).toThrow(
      "leases: this needs cluster version 2, and the cluster has 1: member r2 (0000000000000002) supports versions up to 1",
    );
  });
});
