import { expect, test } from "vitest";
import { encodeCommandBatch } from "../apply/command.ts";
import { createLogger } from "../log.ts";
import { runtimeCounted } from "../metrics/definitions.ts";
import { createInstruments } from "../metrics/instruments.ts";
import type { Heartbeat, Message } from "../raft/types.ts";
import type { PeerAddress, PeerHello, SnapshotOffer } from "../transport/types.ts";
import { systemClock } from "./clock.ts";
import { DiskRefusals } from "./disk-refusals.ts";
import { decodeOutcomes } from "./forwarding-codec.ts";
import type { Lifecycle } from "./lifecycle.ts";
import { limits } from "./limits.ts";
import { anyPut } from "./lone-member-harness.ts";
import { PeerDesk } from "./peer-desk.ts";
import { PeerDirectory } from "./peer-directory.ts";
import { ReplicaError } from "./replica-api.ts";
import { RequestIntake } from "./request-intake.ts";
import { noMetrics } from "./runtime-metrics.ts";

const hello: PeerHello = {
  clusterId: 77n,
  from: 1n,
  to: 2n,
  incarnation: 1n,
  durableTerm: 1n,
  durableLastIndex: 1n,
  startedMs: 0n,
  clientUrl: "",
  name: "",
  clusterVersionSupported: 1,
  clusterVersionMax: 0,
  protocolVersion: 1,
  peerUrl: "http://127.0.0.1:7301",
};
/** The hello of this member to the other one. */
const ownHello: PeerHello = { ...hello, from: 2n, to: 1n };
const heartbeat: Heartbeat = { type: "Heartbeat", from: 1n, to: 2n, term: 1n, commit: 0n, readSequence: 0n };

function deskWith(
  lifecycle: Lifecycle,
  diskRefusals = new DiskRefusals(systemClock, limits),
  metrics = noMetrics,
) {
  const log = createLogger({ level: "silent", format: "json", name: "" });
  const intake = new RequestIntake({ random: Math.random });
  return new PeerDesk({
    lifecycle,
    whereabouts: { name: "", peerUrl: "", clientUrl: "" },
    clock: systemClock,
    startedMs: 0,
    log,
    limits,
    metrics,
    intake,
    diskRefusals,
  });
}

function deskOf(memberId: bigint) {
  const joined: bigint[] = [];
  const lifecycle = {
    identity: () => ({ memberId }),
    join: (clusterId: bigint) => joined.push(clusterId),
  } as unknown as Lifecycle;
  return { joined, desk: deskWith(lifecycle) };
}

test("a blank replica joins the cluster whose leader contacts it", () => {
  const { desk, joined } = deskOf(2n);
  desk.receive([heartbeat], hello);
  expect(joined).toEqual([77n]);
});

test("after a reset, a message to the former member does not make the replica join a cluster (A14)", () => {
  const { desk, joined } = deskOf(3n);
  desk.receive([heartbeat], hello);
  expect(joined).toEqual([]);
});

test("a replica refuses streams during a reset, and ignores refusals of its own", async () => {
  const lifecycle = {
    resetting: true,
    get directory(): never {
      throw new Error("there is none now");
    },
  } as unknown as Lifecycle;
  const metrics = createInstruments(runtimeCounted);
  const desk = deskWith(lifecycle, undefined, metrics);
  expect(await desk.admit(hello)).toMatchObject({ reason: "not-ready" });
  expect(() => desk.refused(ownHello, { reason: "removed", index: 5n })).not.toThrow();
  desk.callerRefused({ reason: "not-ready", message: "the replica is being reset" });
  expect(metrics.peersRefused.labels({ reason: "not-ready" }).value).toBe(1);
  expect(metrics.refusedByPeers.labels({ reason: "removed" }).value).toBe(1);
});

test.each([
  ["is being reset", { resetting: true }],
  ["is stopping", { stopping: true, directory: { identity: {} } }],
  ["was removed", { directory: { identity: { removedIndex: 5n } } }],
])("a refusal, which both members log, says that the refusing member %s", async (state, lifecycle) => {
  const refusal = await deskWith(lifecycle as unknown as Lifecycle).admit(hello);
  expect(refusal).toEqual({ reason: "not-ready", message: `the refusing member ${state}` });
});

test("a member answers any sender, also on a stream from before it was a member", () => {
  const connected: (readonly PeerAddress[])[] = [];
  const peers = new PeerDirectory(2n, (all) => connected.push(all), limits);
  const received: Message[] = [];
  const loop = { receive: (messages: readonly Message[]) => received.push(...messages) };
  const lifecycle = { identity: () => ({ memberId: 2n }), member: { peers, loop } } as unknown as Lifecycle;
  const desk = deskWith(lifecycle);
  desk.receive([heartbeat], hello);
  desk.receive([heartbeat], hello);
  expect(connected).toEqual([[{ memberId: 1n, peerUrl: hello.peerUrl, isRemoved: false }]]);
  expect(received).toHaveLength(2);
});

test("a snapshot that a recovery had requested does not reach the member that started after it (B7)", () => {
  const recovering: boolean[] = [];
  const offered: boolean[] = [];
  const recovery = { offered: (offer: SnapshotOffer) => recovering.push(offer.requested) };
  const member = { snapshots: { offered: (offer: SnapshotOffer) => offered.push(offer.requested) } };
  const identity = () => ({ memberId: 2n });
  const offer = (requested: boolean) => ({ requested }) as SnapshotOffer;
  deskWith({ identity, recovery } as unknown as Lifecycle).receiveSnapshotOffer(offer(true), hello);
  expect(recovering).toEqual([true]);
  const desk = deskWith({ identity, member } as unknown as Lifecycle);
  desk.receiveSnapshotOffer(offer(true), hello);
  expect(offered).toEqual([]);
  desk.receiveSnapshotOffer(offer(false), hello);
  expect(offered).toEqual([false]);
});

test("refusals of an old disk copy and of a removed member apply only to the member that was refused (A4, A7, B2)", () => {
  const removed: bigint[] = [];
  const lifecycle = {
    directory: { identity: { memberId: 2n, joinedIndex: 3n } },
    removedAt: (index: bigint) => removed.push(index),
  } as unknown as Lifecycle;
  const refusals = new DiskRefusals(systemClock, limits);
  const desk = deskWith(lifecycle, refusals);
  desk.refused(ownHello, { reason: "not-ready", message: "" });
  expect(refusals.isRefused(2n)).toBe(false);
  desk.refused(ownHello, { reason: "stale-disk", message: "start 1 after start 2" });
  expect(refusals.isRefused(2n)).toBe(true);
  expect(removed).toEqual([]);
  desk.refused({ ...ownHello, from: 7n }, { reason: "removed", index: 5n });
  expect(removed).toEqual([]);
  desk.refused(ownHello, { reason: "removed", index: 5n });
  expect(removed).toEqual([5n]);
});

test.each([
  ["before its write is answered, where version 0.1.0 may not wait for it", 1, ["commit to 1", "answer"]],
  ["while its write is answered", 2, ["answer"]],
])("a follower receives the commit index %s", async (_, applied, expected) => {
  const order: string[] = [];
  const node = { tellCommit: (peer: bigint) => order.push(`commit to ${peer}`) };
  const onLoop = (task: () => void) => new Promise<void>((resolve) => setImmediate(() => resolve(task())));
  const clusterVersion = { applied };
  await deskOfLeader({ node, onLoop, clusterVersion }).forwarded(onePut, 0, { from: 1n, requests: [] });
  order.push("answer");
  expect(order).toEqual(expected);
});

test("a forwarded write that was applied is reported as applied if the leader stops meanwhile", async () => {
  const stopping = new ReplicaError("shutting-down", "", { outcome: "not-applied" });
  const desk = deskOfLeader({ onLoop: () => Promise.reject(stopping), clusterVersion: { applied: 1 } });
  const answer = await desk.forwarded(onePut, 0, { from: 1n, requests: [] });
  expect(decodeOutcomes(answer)).toMatchObject([{ type: "put", revision: 5n }]);
});

const onePut = encodeCommandBatch({ originTimeMs: 0, operations: [anyPut()] });

function deskOfLeader(parts: object): PeerDesk {
  const write = async () => [{ type: "put", revision: 5n, previous: undefined }];
  return deskWith({ expectMember: () => ({ writes: { write }, ...parts }) } as unknown as Lifecycle);
}
