import { expect, test } from "vitest";
import { ReplicaEvents } from "./events.ts";
import { ListedUrlsCheck } from "./listed-urls-check.ts";
import { ManualClock } from "./runtime/raft-loop-harness.ts";
import type { MemberListing } from "./runtime/replica-api.ts";

type Listed = MemberListing["members"][number];

const own = { name: "a", peerUrl: "http://a:4101", clientUrl: "http://a:2379" };
const record: Listed = { ...own, id: 1n, joinedIndex: 1n, kind: "voter" };
const other: Listed = { ...record, id: 2n, name: "b", peerUrl: "http://b:4101", clientUrl: "http://b:4001" };
const oldPort = { ...record, clientUrl: "http://a:4001" };
const oldHost = { ...record, peerUrl: "http://old:4101", clientUrl: "http://old:2379" };
const command = "rstore member add --peer-url http://a:4101 --client-url http://a:2379";
const peerWarning = {
  url: own.peerUrl,
  listedUrl: oldHost.peerUrl,
  command: "rstore move-leader 0000000000000001",
};

function startCheck(members: readonly Listed[]) {
  const state = { members, readiness: [] as string[] };
  const rest = { invitations: [], configurationIndex: 1n, joint: false, committed: true, progress: [] };
  const api = {
    identity: () => ({ ...own, memberId: 1n, clusterId: 7n, incarnation: 1n, removedIndex: undefined }),
    readiness: () => state.readiness,
    listMembers: async () => ({ ...rest, members: state.members }),
  };
  const warnings: unknown[] = [];
  const log = new ReplicaEvents({ level: "warn", write: (_, fields) => void warnings.push(fields) });
  const clock = new ManualClock();
  new ListedUrlsCheck({ api, clock, log }).start();
  return { state, clock, warnings };
}

test.each([
  ["voter", command],
  ["learner", `${command} --learner`],
] as const)("a %s with a new client URL warns once, and names the command", async (kind, expected) => {
  const { clock, warnings } = startCheck([other, { ...oldPort, kind }]);
  await clock.idle(1000);
  expect(warnings).toMatchObject([{ url: own.clientUrl, listedUrl: oldPort.clientUrl, command: expected }]);
  expect(clock.timers).toBe(0);
});

test("another spelling of the listed URL causes no warning", async () => {
  const { clock, warnings } = startCheck([other, { ...record, clientUrl: "http://A:2379/" }]);
  await clock.idle(1000);
  expect([warnings, clock.timers]).toEqual([[], 0]);
});

test("the URLs are compared only after the member has caught up", async () => {
  const { state, clock, warnings } = startCheck([other, oldPort]);
  state.readiness = ["has not caught up since its start"];
  await clock.idle(60_000);
  expect(warnings).toEqual([]);
  state.readiness = [];
  await clock.idle(1000);
  expect(warnings).toHaveLength(1);
});

test.each([
  ["is alone", [oldPort]],
  ["has moved", [other, oldHost]],
  ["has turned TLS off", [other, { ...record, clientUrl: "https://a:2379" }]],
])("a member that %s does not warn if the leader records its URL", async (_, members) => {
  const { state, clock, warnings } = startCheck(members);
  await clock.idle(15_000);
  state.members = members.with(-1, record);
  await clock.idle(60_000);
  expect(warnings).toEqual([]);
});

test("a member that has moved warns if the leader keeps its old record", async () => {
  const { clock, warnings } = startCheck([other, oldHost]);
  await clock.idle(30_000);
  expect(warnings).toMatchObject([peerWarning, { listedUrl: oldHost.clientUrl, command }]);
});

test("a member warns if the list has its client URL but an old peer URL", async () => {
  const { clock, warnings } = startCheck([other, { ...record, peerUrl: oldHost.peerUrl }]);
  await clock.idle(30_000);
  expect([warnings, clock.timers]).toMatchObject([[peerWarning], 0]);
});
