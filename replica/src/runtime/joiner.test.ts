import { MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { formatId } from "@rstore/proto/words/ids";
import { expect, test, vi } from "vitest";
import type { Logger } from "../log.ts";
import type { FileSystem } from "../storage/machine.types.ts";
import { PeerError } from "../transport/peer-error.ts";
import type { CallPeerPort } from "../transport/peer-port-call.ts";
import { Joiner } from "./joiner.ts";
import { ManualClock } from "./raft-loop-harness.ts";
import type { Replica } from "./replica.ts";

/** Creates the joiner of member 4. Every call to another member returns or throws `answer`. `left` is the member id in the file `left`. */
function createJoiner(api: object, answer: object, left?: bigint) {
  const clock = new ManualClock();
  const record = vi.fn();
  const remove = vi.fn(async () => {});
  const readFile = async () => (left === undefined ? undefined : Buffer.from(formatId(left)));
  const joiner = new Joiner({
    api: { setOtherCluster() {}, answerState: () => ({ leaderId: 1n }), ...api } as unknown as Replica,
    call: (() =>
      answer instanceof Error ? Promise.reject(answer) : Promise.resolve(answer)) as unknown as CallPeerPort,
    config: { dataDir: "data", join: "http://a.example:4101", joinToken: "" },
    files: { readFile, remove } as unknown as FileSystem,
    clock,
    random: () => 0.5,
    log: { record } as unknown as Logger,
  });
  return { joiner, clock, record, remove };
}

const identity = { clusterId: 0n, memberId: 4n, name: "d", peerUrl: "http://d.example", clientUrl: "" };

test("a replica that was added, and that no leader reaches at its advertised URL, says so", async () => {
  const { joiner, clock, record } = createJoiner(
    { identity: () => identity, status: () => ({ role: "uninitialized" }) },
    { kind: MemberKind.LEARNER, leaderPeerUrl: "" },
  );
  joiner.start();
  await clock.idle(3_000);
  expect(record).not.toHaveBeenCalled();
  await clock.idle(10_000);
  joiner.stop();
  expect(record).toHaveBeenCalledWith("replica.join.waits", {
    peerUrl: "http://a.example:4101",
    why: expect.stringContaining("has not reached it at http://d.example since"),
  });
});

test("a replica that got its vote just before a crash says so once, when it has found the leader", async () => {
  const state = { leaderId: 0n };
  const api = {
    identity: () => ({ ...identity, clusterId: 1n }),
    status: () => ({ role: "follower" }),
    answerState: () => state,
  };
  const { joiner, clock, record } = createJoiner(api, {});
  joiner.start();
  await clock.idle(3_000);
  expect(record).not.toHaveBeenCalled();
  state.leaderId = 1n;
  await clock.idle(3_000);
  joiner.stop();
  expect(record.mock.calls).toEqual([["replica.joined", {}]]);
});

test.each([
  ["deletes the mark if it is still a member", { members: [{ id: 4n }], committed: true }, 1],
  ["keeps the mark during a joint change", { members: [{ id: 4n }], joint: true, committed: true }, 0],
  ["keeps the mark while the configuration is not committed", { members: [{ id: 4n }] }, 0],
  ["keeps the mark if it is no longer listed", { members: [{ id: 1n }], committed: true }, 0],
  ["keeps the mark without a majority", undefined, 0],
])("a voter that had asked to leave %s", async (_, listing, removals) => {
  const api = {
    identity: () => ({ ...identity, clusterId: 1n }),
    status: () => ({ role: "follower" }),
    listMembers: async () => listing ?? Promise.reject(new Error("no leader")),
  };
  const { joiner, clock, remove } = createJoiner(api, {}, 4n);
  joiner.start();
  await clock.idle(5_000);
  joiner.stop();
  expect(remove).toHaveBeenCalledTimes(removals);
});

test("a learner that had asked to leave deletes the mark if it is still a member", async () => {
  const api = {
    identity: () => ({ ...identity, clusterId: 1n }),
    status: () => ({ role: "learner" }),
    listMembers: async () => ({ members: [{ id: 4n }], committed: true }),
  };
  const { joiner, clock, remove } = createJoiner(api, { kind: MemberKind.LEARNER }, 4n);
  joiner.start();
  await clock.idle(5_000);
  joiner.stop();
  expect(remove).toHaveBeenCalledOnce();
});

test("a bootstrap is refused while another replica in --join is being bootstrapped (B3)", async () => {
  const bootstrapBeside = (other: object): Promise<void> =>
    createJoiner({ identity: () => identity }, { ...identity, ...other }).joiner.refuseSecondCluster(7n);
  await expect(bootstrapBeside({ memberId: 1n, bootstrapping: true })).rejects.toThrow(
    /^http:\/\/a.example:4101, .* at the same time/,
  );
  await bootstrapBeside({ memberId: 1n, bootstrapping: false });
  await bootstrapBeside({ bootstrapping: true });
});

test.each([
  ["asks a member of version 0.1.0", "HTTP status 404", /version 0\.1\.0.*rstore member add/],
  [
    "has the certificate of another host",
    "Join needs the certificate of an administrator",
    /^this replica's certificate is not valid for the host of its --peer-advertise/,
  ],
])("a replica that %s says how it can be added", async (_what, answer, why) => {
  const { joiner, clock, record } = createJoiner(
    { identity: () => identity, status: () => ({ role: "uninitialized" }) },
    new PeerError("internal", answer),
  );
  joiner.start();
  await clock.idle(1_000);
  joiner.stop();
  expect(record).toHaveBeenCalledWith("replica.join.waits", {
    peerUrl: "http://a.example:4101",
    why: expect.stringMatching(why),
  });
});

test.each([
  { what: "becomes blank when it had left by itself", left: 4n, answer: { clusterId: 1n }, resets: true },
  { what: "stays as it is when somebody has removed it", answer: { clusterId: 1n }, resets: false },
  { what: "stays when an earlier member had left", left: 3n, answer: { clusterId: 1n }, resets: false },
  { what: "waits while only others answer", left: 4n, answer: { clusterId: 2n }, resets: false },
  {
    what: "waits while only removed members answer",
    left: 4n,
    answer: { clusterId: 1n, removed: true },
    resets: false,
  },
])("a removed replica $what", async ({ left, answer, resets }) => {
  const reset = vi.fn(async () => {});
  const api = { identity: () => ({ ...identity, clusterId: 1n, removedIndex: 9n }), reset };
  const { joiner, clock, remove } = createJoiner(api, answer, left);
  joiner.start();
  await clock.idle(1_000);
  joiner.stop();
  expect(reset.mock.calls).toEqual(resets ? [[1n, 4n, 9n]] : []);
  expect(remove).toHaveBeenCalledTimes(resets ? 1 : 0);
});

test.each([
  { what: "reports another cluster in its --join", kinds: ["voter"], clusterId: 2n, reports: true },
  { what: "reports it beside a learner", kinds: ["voter", "learner"], clusterId: 2n, reports: true },
  { what: "ignores it beside another voter", kinds: ["voter", "voter"], clusterId: 2n, reports: false },
  { what: "ignores it as a learner", kinds: ["learner", "voter"], clusterId: 2n, reports: false },
  { what: "ignores a blank replica", kinds: ["voter"], clusterId: 0n, reports: false },
  { what: "ignores its own learner", kinds: ["voter", "learner"], clusterId: 1n, reports: false },
])("a member $what (B3)", async ({ kinds, clusterId, reports }) => {
  const other = reports ? { peerUrl: "http://a.example:4101", clusterId } : undefined;
  expect(await reportedBy(kinds, { clusterId })).toEqual([other]);
});

test("a lone voter reports no copy if its --join leads to itself", async () => {
  const itself = { clusterId: 1n, memberId: identity.memberId, peerUrl: identity.peerUrl };
  expect(await reportedBy(["voter"], itself)).toEqual([undefined]);
});

test("a lone voter reports a replica that runs on a copy of its data directory (B3)", async () => {
  const copy = { clusterId: 1n, memberId: identity.memberId, peerUrl: "http://a.example:4101" };
  expect(await reportedBy(["voter"], copy)).toMatchObject([{ peerUrl: copy.peerUrl, isCopy: true }]);
});

const notConnected = Object.assign(new Error("connect ECONNREFUSED"), { syscall: "connect" });

test.each([
  { what: "reports a replica with an unknown authority", cause: new Error("self-signed"), reports: true },
  { what: "reports a replica that ends the connection", cause: undefined, reports: true },
  { what: "ignores a closed port", cause: notConnected, reports: false },
  {
    what: "ignores closed ports on two addresses",
    cause: new AggregateError([notConnected]),
    reports: false,
  },
])("a lone voter $what (B3)", async ({ cause, reports }) => {
  const other = reports ? { peerUrl: "http://a.example:4101", clusterId: undefined } : undefined;
  expect(await reportedBy(["voter"], new PeerError("unreachable", "failed", { cause }))).toEqual([other]);
});

test("a lone voter ignores a replica that does not answer in time", async () => {
  expect(await reportedBy(["voter"], new PeerError("timeout", "no answer"))).toEqual([undefined]);
});

/** The other clusters that the first of these members of cluster 1 reports, if its `--join` gives this answer. */
async function reportedBy(kinds: readonly string[], answer: object): Promise<readonly unknown[]> {
  const api = {
    identity: () => ({ ...identity, clusterId: 1n }),
    status: () => ({ role: "leader" }),
    listMembers: async () => ({
      members: kinds.map((kind, at) => ({ id: identity.memberId + BigInt(at), kind })),
    }),
    setOtherCluster: vi.fn(),
  };
  const { joiner, clock } = createJoiner(api, answer);
  joiner.start();
  await clock.idle(1_000);
  joiner.stop();
  return api.setOtherCluster.mock.calls.flat();
}
