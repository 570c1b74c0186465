import dns from "node:dns";
import { once } from "node:events";
import { type AddressInfo, connect, isIP } from "node:net";
import { pipeline } from "node:stream";
import { createServer } from "node:tls";
import { create } from "@bufbuild/protobuf";
import { MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import { type ChangeMembershipRequest, GetIdentityResponseSchema } from "@rstore/proto/rstore/v1/membership";
import { createTestAuthority } from "@rstore/proto/testing/test-authority";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { runCli } from "../testing/cli-run.ts";
import { closedUrl, farUrlOf, replica } from "../testing/client-harness.ts";
import { FakeReplica, wireError } from "../testing/fake-replica.ts";
import { TcpProxy } from "../testing/tcp-proxy.ts";

interface FakeMember {
  readonly id: bigint;
  readonly name: string;
  readonly peerUrl: string;
  readonly clientUrl: string;
  readonly kind: MemberKind;
}

let leader: FakeReplica;
let newcomer: FakeReplica;
let members: FakeMember[];
let index: bigint;
let changes: ChangeMembershipRequest[];
let caughtUpAfterLists: number;
let lagsForLists: number;

beforeEach(async () => {
  // Commands connect to the members "b" and "c", which the machine's resolver may know, or take seconds to deny.
  const unknown = Object.assign(new Error("getaddrinfo ENOTFOUND"), { code: "ENOTFOUND" });
  const { lookup } = dns;
  const spy = vi
    .spyOn(dns, "lookup")
    .mockImplementation(((host: string, ...rest: [never, () => void]) =>
      isIP(host) ? lookup(host, ...rest) : process.nextTick(rest.at(-1)!, unknown)) as never);
  onTestFinished(() => spy.mockRestore());
  [leader, newcomer] = [await new FakeReplica().start(), await new FakeReplica().start()];
  leader.leaderClientUrl = leader.url;
  members = [voter(1n, "a", leader.url), voter(2n, "b", "http://b:1"), voter(3n, "c", "http://c:1")];
  index = 10n;
  changes = [];
  caughtUpAfterLists = 0;
  lagsForLists = 0;
  leader.hooks = {
    cluster: {
      listMembers: () => ({
        header: leader.header(),
        members,
        configurationIndex: index,
        committed: true,
        progress: members.map(({ id, kind }) => ({
          memberId: id,
          active: true,
          state: "replicate",
          matchIndex: kind === MemberKind.LEARNER && caughtUpAfterLists-- > 0 ? 3n : 50n,
          lagging: kind === MemberKind.LEARNER && lagsForLists-- > 0,
        })),
      }),
    },
    membership: {
      changeMembership: (request) => {
        if (request.expectedConfigurationIndex !== index) {
          throw wireError(Reason.CONFIGURATION_MISMATCH, Outcome.NOT_APPLIED, { index });
        }
        changes.push(request);
        members = request.members.map((member) => ({ ...member }));
        index++;
        return { configurationIndex: index };
      },
      transferLeadership: ({ targetId }) => ({ leaderId: targetId || 2n, term: 9n }),
    },
  };
  const hasVote = () => members.some(({ id, kind }) => id === 4n && kind === MemberKind.VOTER);
  const getIdentity = () => identity({ clusterId: hasVote() ? leader.clusterId : 0n });
  newcomer.hooks = { membership: { getIdentity } };
});

afterEach(async () => {
  await leader.stop();
  await newcomer.stop();
});

function voter(id: bigint, name: string, peerUrl: string): FakeMember {
  return { id, name, peerUrl, clientUrl: peerUrl, kind: MemberKind.VOTER };
}

function identity(fields: { clusterId?: bigint; removed?: boolean; removedIndex?: bigint }) {
  return create(GetIdentityResponseSchema, {
    memberId: 4n,
    name: "d",
    peerUrl: newcomer.url,
    clientUrl: "http://d:1",
    ...fields,
  });
}

function rstore(...argv: string[]) {
  return runCli(["--endpoints", leader.url, "--timeout", "20s", ...argv]);
}

/** Serves a replica with TLS on another port. */
async function withTls(replica: FakeReplica): Promise<{ address: string; caFile: string }> {
  const authority = await createTestAuthority();
  onTestFinished(() => authority.close());
  const { cert, key } = await authority.issue("replica");
  const server = createServer({ cert, key, ALPNProtocols: ["h2"] }, (socket) => {
    pipeline(socket, connect(Number(new URL(replica.url).port), "127.0.0.1"), socket, () => {});
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, caFile: authority.caFile };
}

const shapes = () =>
  changes.map((change) =>
    change.members.map(({ name, kind }) => `${name}:${MemberKind[kind].toLowerCase()}`),
  );

test("add: learner, then voter after it has caught up; each change contains the index that it is based on", async () => {
  caughtUpAfterLists = 3;
  const added = await rstore("member", "add", "--peer-url", newcomer.url, "-o", "json");
  expect(added.code).toBe(0);
  expect(changes.map((change) => change.expectedConfigurationIndex)).toEqual([10n, 11n]);
  expect(shapes()).toEqual([
    ["a:voter", "b:voter", "c:voter", "d:learner"],
    ["a:voter", "b:voter", "c:voter", "d:voter"],
  ]);
  expect(caughtUpAfterLists).toBeLessThan(0);
  expect(added.stderr).toContain("waiting for d to catch up");
  const list = JSON.parse(added.stdout);
  expect(list.members.at(-1)).toMatchObject({ id: "0000000000000004", name: "d", clientUrl: "http://d:1" });
});

test.each([
  { kind: MemberKind.VOTER, flags: [] },
  { kind: MemberKind.LEARNER, flags: ["--learner"] },
])(
  "add $flags changes the client URL of a member if --client-url names the one that it advertises",
  async ({ kind, flags }) => {
    members.push({ ...voter(4n, "d", newcomer.url), kind });
    const expected = members.map((member) =>
      member.id === 4n ? { ...member, clientUrl: "http://d:1" } : member,
    );
    const add = (...more: string[]) => rstore("member", "add", "--peer-url", newcomer.url, ...flags, ...more);
    const listed = { code: 0, stdout: expect.stringContaining("http://d:1") };
    for (const more of [[], ["--client-url", ""]]) expect(await add(...more)).toMatchObject({ code: 0 });
    expect(changes).toEqual([]);
    for (const url of ["http://d:1/", "http://d:1"])
      expect(await add("--client-url", url)).toMatchObject(listed);
    expect(await add()).toMatchObject(listed);
    expect(changes).toMatchObject([{ members: expected }]);
  },
);

test("a repeated add does not bring back a client URL that the member no longer advertises", async () => {
  members.push({ ...voter(4n, "d", newcomer.url), clientUrl: "http://d:1" });
  for (const url of ["http://old:1", "https://d:1"]) {
    expect(await rstore("member", "add", "--peer-url", newcomer.url, "--client-url", url)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining("its client URL stays http://d:1"),
    });
  }
  expect(changes).toEqual([]);
});

test("member list says why a new member lists no members", async () => {
  members = [];
  const { code, stderr } = await rstore("member", "list", "--serializable");
  expect(code).toBe(0);
  expect(stderr).toContain("has not received the list of members yet");
});

test.each([
  { leaderId: 1n, note: "b answered, and only the leader a knows which members are in contact" },
  { leaderId: 0n, note: "b answered, and knows no leader" },
])("member list says why its column LOG is empty: $note", async ({ leaderId, note }) => {
  expect(await rstore("member", "list")).toMatchObject({ code: 0, stderr: "" });
  const header = { ...leader.header(), memberId: 2n, leaderId };
  leader.hooks = { cluster: { listMembers: () => ({ header, members, configurationIndex: index }) } };
  const listed = await rstore("member", "list", "--serializable");
  expect(listed).toMatchObject({ code: 0, stderr: expect.stringContaining(note) });
  expect(listed.stderr).toContain("rstore status");
});

/** Runs `member list` through the member "b", which knows the leader at this URL. */
async function listThroughFollower(leaderUrl: string, timeout: string) {
  const follower = await new FakeReplica().start();
  onTestFinished(() => follower.stop());
  const header = { ...leader.header(), memberId: 2n, leaderClientUrl: leaderUrl };
  members = [voter(1n, "a", leaderUrl), voter(2n, "b", follower.url)];
  follower.hooks = { cluster: { listMembers: () => ({ header, members, configurationIndex: index }) } };
  return await runCli(["--endpoints", follower.url, "--timeout", timeout, "member", "list"]);
}

test("member list shows the progress that a distant leader knows, although a follower answers sooner", async () => {
  const far = await new TcpProxy(leader.url, { handshakeMs: 500 }).start();
  onTestFinished(() => far.stop());
  expect(await listThroughFollower(far.url, "40s")).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("replicate at 50"),
    stderr: "",
  });
});

test("member list shows the list of a follower if the leader is out of reach", async () => {
  expect(await listThroughFollower(await closedUrl(), "5s")).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("voter, leader"),
    stderr: expect.stringContaining("LOG is empty because b answered"),
  });
});

test("a learner that lags is listed as lagging, and is promoted only when it keeps up", async () => {
  members.push({ ...voter(4n, "d", newcomer.url), kind: MemberKind.LEARNER });
  lagsForLists = 8;
  expect((await rstore("member", "list")).stdout.match(/replicate at 50, lagging/g)).toHaveLength(1);
  expect((await rstore("member", "add", "--peer-url", newcomer.url)).code).toBe(0);
  expect(lagsForLists).toBeLessThan(0);
});

test("add that ends before the learner has caught up says that it stays, and how to go on", async () => {
  lagsForLists = Number.POSITIVE_INFINITY;
  const added = await rstore("member", "add", "--peer-url", newcomer.url, "--replace", "c", "--wait", "1ms");
  expect(added.code).toBe(4);
  expect(added.stderr).toMatch(/stay members without a vote.*run the command again/);
  expect(shapes()).toEqual([["a:voter", "b:voter", "c:voter", "d:learner"]]);
});

test("add does not call the client URL that the leader advertises, which may be plain or out of reach", async () => {
  members[0] = { ...members[0]!, clientUrl: "http://127.0.0.1:1" };
  expect(await rstore("member", "add", "--peer-url", newcomer.url)).toMatchObject({ code: 0 });
});

test("add can be repeated: after an interrupted addition the learner is only promoted", async () => {
  members.push({ ...voter(4n, "d", newcomer.url), kind: MemberKind.LEARNER });
  expect((await rstore("member", "add", "--peer-url", newcomer.url)).code).toBe(0);
  expect(shapes()).toEqual([["a:voter", "b:voter", "c:voter", "d:voter"]]);
});

test("add of a member that has a new address changes nothing and prints its old address", async () => {
  members.push(voter(4n, "d", "http://earlier:1"));
  const added = await rstore("member", "add", "--peer-url", newcomer.url);
  expect(added.code).toBe(0);
  expect(added.stderr.split("\n")).toEqual([
    `the replica at ${newcomer.url} is d (0000000000000004), which is a voter already`,
    `it is listed at http://earlier:1: the leader corrects the address after it has reached the member at ${newcomer.url}`,
    "",
  ]);
  expect(added.stdout).toContain("http://earlier:1");
  expect(changes).toEqual([]);
});

test("add refuses a disk of another cluster and a removed member, with advice", async () => {
  newcomer.hooks = { membership: { getIdentity: () => identity({ clusterId: 0xeen }) } };
  const other = await rstore("member", "add", "--peer-url", newcomer.url);
  expect(other).toMatchObject({ code: 4 });
  expect(other.stderr).toContain("another cluster");
  const removed = { clusterId: 0xc1n, removed: true, removedIndex: 5n };
  newcomer.hooks = { membership: { getIdentity: () => identity(removed) } };
  const { stderr } = await rstore("member", "add", "--peer-url", newcomer.url);
  expect(stderr).toContain(`run "rstore reset --peer-url ${newcomer.url}" first to set its data aside`);
  expect(changes).toEqual([]);
});

test("add --replace adds the new member and removes the old one in one joint change, even at the same address", async () => {
  members[2] = voter(3n, "c", newcomer.url);
  const [url, old] = [newcomer.url, "0000000000000003"];
  expect((await rstore("member", "add", "--peer-url", url, "--replace", old)).code).toBe(0);
  expect(changes.map((change) => change.members.map(({ id }) => id))).toEqual([
    [1n, 2n, 3n, 4n],
    [1n, 2n, 4n],
  ]);
});

test("add --replace does not remove the replica that it is to add, as when it runs twice", async () => {
  members.push(voter(4n, "d", newcomer.url));
  const again = await rstore("member", "add", "--peer-url", newcomer.url, "--replace", "d");
  expect(again).toMatchObject({ code: 4, stderr: expect.stringContaining("can't replace itself") });
  expect(changes).toEqual([]);
});

test("add stores no line end from a script with CRLF", async () => {
  const flags = ["--peer-url", `${newcomer.url}\r`, "--client-url", "http://e:1\r", "--name", "e\r"];
  expect((await rstore("member", "add", ...flags)).code).toBe(0);
  expect(members.at(-1)).toMatchObject({ name: "e", peerUrl: newcomer.url, clientUrl: "http://e:1" });
});

test("add completes a peer URL without a scheme", async () => {
  expect(await rstore("member", "add", "--peer-url", new URL(newcomer.url).host)).toMatchObject({ code: 0 });
  expect(members.at(-1)).toMatchObject({ peerUrl: newcomer.url });
});

test("set with a URL means the replica that answers there now", async () => {
  members[2] = voter(3n, "c", newcomer.url);
  expect((await rstore("member", "set", "a", "b", newcomer.url)).code).toBe(0);
  expect(changes.at(-1)!.members.map(({ id }) => id)).toEqual([1n, 2n, 4n]);
});

test("set stores an https peer URL as http, since members connect only to such URLs", async () => {
  const { address, caFile } = await withTls(newcomer);
  const set = await rstore("member", "set", "a", "b", `https://${address}`, "--ca-file", caFile);
  expect(set).toMatchObject({ code: 0 });
  expect(members.at(-1)).toMatchObject({ id: 4n, kind: MemberKind.VOTER, peerUrl: `http://${address}` });
});

test("set completes a peer URL without a scheme", async () => {
  expect(await rstore("member", "set", "a", "b", new URL(newcomer.url).host)).toMatchObject({ code: 0 });
  expect(members.at(-1)).toMatchObject({ id: 4n, peerUrl: newcomer.url });
});

test("set keeps a member whose name looks like an address", async () => {
  members[1] = voter(2n, new URL(newcomer.url).host, "http://b:1");
  expect(await rstore("member", "set", "a", members[1].name)).toMatchObject({ code: 0 });
  expect(members.map(({ id }) => id).sort()).toEqual([1n, 2n]);
});

test.each(["b:1", "https://b:1", "http://b:1/"])("remove finds a member by the peer URL %s", async (url) => {
  expect(await rstore("member", "remove", url)).toMatchObject({ code: 0 });
  expect(shapes()).toEqual([["a:voter", "c:voter"]]);
});

test("remove finds a member whose peer URL is listed with a final slash", async () => {
  members[1] = voter(2n, "b", "http://b:1/");
  expect(await rstore("member", "remove", "b:1")).toMatchObject({ code: 0 });
  expect(shapes()).toEqual([["a:voter", "c:voter"]]);
});

test.each(["b:2", "https://b:2/"])("remove finds a member with TLS by the client URL %s", async (url) => {
  members[1] = { ...members[1]!, clientUrl: "https://b:2" };
  expect(await rstore("member", "remove", url)).toMatchObject({ code: 0 });
  expect(shapes()).toEqual([["a:voter", "c:voter"]]);
});

test("invite refuses a token for more than a day", async () => {
  const refused = await rstore("member", "invite", "--ttl", "2d");
  expect(refused).toMatchObject({ code: 2, stderr: expect.stringContaining("at most 1d") });
});

test("remove accepts ids, names and URLs, and removes several members in one change", async () => {
  expect((await rstore("member", "remove", "b", "0000000000000003")).code).toBe(0);
  expect(shapes()).toEqual([["a:voter"]]);
  const unknown = await rstore("member", "remove", "nobody");
  expect(unknown).toMatchObject({ code: 2, stderr: expect.stringContaining('"nobody" is not a member') });
  expect(unknown.stderr).toContain("0000000000000001 (a)");
  members = [members[0]!, voter(2n, "b", "http://b:1"), voter(4n, "b", "http://b:1")];
  for (const shared of ["b", "http://b:1/"]) {
    const { stderr } = await rstore("member", "remove", shared);
    expect(stderr).toContain(`"${shared}" names several members: give an id`);
  }
});

test("set makes exactly the named members voters in one joint change", async () => {
  expect((await rstore("member", "set", "a", "b", newcomer.url)).code).toBe(0);
  expect(shapes()).toEqual([
    ["a:voter", "b:voter", "c:voter", "d:learner"],
    ["a:voter", "b:voter", "d:voter"],
  ]);
});

/** Adds members until the cluster has these numbers. They are named m10, m11 and so on. */
function growTo(voters: number, learners: number): void {
  for (let id = 10n; members.length < voters + learners; id++) {
    const kind = members.length < voters ? MemberKind.VOTER : MemberKind.LEARNER;
    members.push({ ...voter(id, `m${id}`, `http://m${id}:1`), kind });
  }
}

test.each([
  ["add --peer-url NEW", 1, "10 voters, and the limit is 9"],
  ["add --peer-url NEW --replace m16", 1, "10 voters, and the limit is 9"],
  ["promote m16", 1, "10 voters, and the limit is 9"],
  ["set a b c m10 m11 m12 m13 m14 m15 NEW", 1, "10 voters, and the limit is 9"],
  ["add --peer-url NEW --learner", 7, "17 together, and the limit is 16"],
  ["add --peer-url NEW --replace c", 7, "17 together, and the limit is 16"],
  ["set a b NEW", 7, "17 together, and the limit is 16"],
])(
  "%s is refused before any change in a cluster of 9 voters and %i learners",
  async (words, learners, text) => {
    growTo(9, learners);
    const refused = await rstore("member", ...words.replace("NEW", newcomer.url).split(" "));
    expect(refused).toMatchObject({ code: 2, stderr: expect.stringContaining(text) });
    expect(changes).toEqual([]);
  },
);

test("a voter is replaced in a cluster of 9 voters and 6 learners", async () => {
  growTo(9, 6);
  expect((await rstore("member", "add", "--peer-url", newcomer.url, "--replace", "c")).code).toBe(0);
  expect(shapes().at(-1)).toContain("d:voter");
});

test("set reports only the steps that are needed", async () => {
  members.push(voter(4n, "d", newcomer.url));
  const unchanged = await rstore("member", "set", "a", "b", "c", newcomer.url);
  expect(unchanged.stderr.split("\n")).toEqual([
    `the replica at ${newcomer.url} is d (0000000000000004), which is a voter already`,
    "",
  ]);
  expect(changes).toEqual([]);
  members[3] = { ...members[3]!, kind: MemberKind.LEARNER };
  const promoted = await rstore("member", "set", "a", "b", "d");
  expect(promoted.stderr.split("\n")).toEqual([
    "waiting for d to catch up",
    "promoting d, removing c in one joint change",
    "",
  ]);
  expect(shapes()).toEqual([["a:voter", "b:voter", "d:voter"]]);
});

test("a change that conflicts with another one fails and is not applied to the new configuration (A2)", async () => {
  const change = leader.hooks.membership!.changeMembership!;
  leader.hooks.membership!.changeMembership = (request, context) => {
    members = members.filter(({ id }) => id !== 2n);
    index++;
    return change(request, context);
  };
  const overtaken = await rstore("member", "remove", "c");
  expect(overtaken).toMatchObject({ code: 4, stderr: expect.not.stringContaining("trying again") });
  expect(changes).toEqual([]);
});

test("a change reaches a leader whose connection takes more than 2 s to open", async () => {
  const proxy = await new TcpProxy(leader.url, { roundTripMs: 3_200 }).start();
  members[0] = { ...members[0]!, peerUrl: proxy.url };
  const { code } = await rstore("member", "remove", "c", "--wait", "20s");
  await proxy.stop();
  expect([code, shapes()]).toEqual([0, [["a:voter", "b:voter"]]]);
});

test("set names two blank replicas that have the same id, as those from one disk image do", async () => {
  const twin = await new FakeReplica(undefined, newcomer.hooks).start();
  onTestFinished(() => twin.stop());
  const { code, stderr } = await rstore("member", "set", "a", newcomer.url, twin.url);
  expect([code, changes.length]).toEqual([2, 0]);
  expect(stderr).toContain(`${newcomer.url} and ${twin.url} have the same id`);
});

test("add refuses a blank replica that has the id of a voter, as one from the same disk image does (B1)", async () => {
  members.push(voter(4n, "twin", "http://twin:1"));
  newcomer.hooks.membership!.getIdentity = () => identity({});
  const { code, stderr } = await rstore("member", "add", "--peer-url", newcomer.url);
  expect([code, stderr]).toEqual([4, expect.stringContaining("has the id of the voter twin")]);
});

test("add does not take a replica for a copy if it joins by itself while the command runs", async () => {
  const list = leader.hooks.cluster!.listMembers!;
  leader.hooks.cluster!.listMembers = (request, context) => {
    members[3] = voter(4n, "d", newcomer.url);
    return list(request, context);
  };
  expect((await rstore("member", "add", "--peer-url", newcomer.url)).code).toBe(0);
});

/** Lets "b" and "c" report that they have no connection to each other. */
async function separateFollowers(urlOf: (voter: FakeReplica) => string | Promise<string>): Promise<void> {
  for (const [at, other] of [
    [1, 3n],
    [2, 2n],
  ] as const) {
    const header = { ...leader.header(), memberId: members[at]!.id };
    const voter = await replica({ maintenance: { status: () => ({ header, disconnectedVoters: [other] }) } });
    members[at] = { ...members[at]!, clientUrl: await urlOf(voter) };
  }
}

test("the leader is not removed if the other voters are far away and can't reach each other", async () => {
  await separateFollowers(farUrlOf);
  // The voters need more than a quarter of this timeout to answer.
  const { code, stderr } = await rstore("member", "remove", "a", "--timeout", "8s");
  expect([code, stderr]).toEqual([4, expect.stringContaining("b has no connection to c")]);
});

test("a voter is not removed during an election if the other voters can't reach each other", async () => {
  await separateFollowers(({ url }) => url);
  vi.spyOn(leader, "header").mockReturnValueOnce({ ...leader.header(), leaderId: 0n });
  const { code, stderr } = await rstore("member", "remove", "a");
  expect([code, stderr]).toEqual([4, expect.stringContaining("b has no connection to c")]);
});

test("after a lost response, the list shows whether the change was applied", async () => {
  afterChange(() => {
    throw wireError(Reason.OUTCOME_UNKNOWN, Outcome.UNKNOWN);
  });
  expect((await rstore("member", "remove", "c")).code).toBe(0);
  expect(shapes()).toEqual([["a:voter", "b:voter"]]);
});

/** Calls `then` after each change that the leader has applied, and before it answers. */
function afterChange(then: () => void): void {
  const change = leader.hooks.membership!.changeMembership!;
  leader.hooks.membership!.changeMembership = (request, context) => {
    const answer = change(request, context);
    then();
    return answer;
  };
}

test.each(["arrives", "is lost"])(
  "a removal succeeds although an operator has made its next change at once, if the response %s",
  async (response) => {
    afterChange(() => {
      members.push({ ...voter(5n, "c", "http://c:1"), kind: MemberKind.LEARNER });
      index++;
      if (response === "is lost") throw wireError(Reason.OUTCOME_UNKNOWN, Outcome.UNKNOWN);
    });
    expect(await rstore("member", "remove", "c")).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("0000000000000005"),
    });
  },
);

/** Makes a new configuration with `edit` just before the leader handles the first change. */
function beforeFirstChange(edit: () => void): void {
  const change = leader.hooks.membership!.changeMembership!;
  leader.hooks.membership!.changeMembership = (request, context) => {
    leader.hooks.membership!.changeMembership = change;
    edit();
    index++;
    return change(request, context);
  };
}

test("a removal succeeds although the leader corrects an address meanwhile, and keeps the new address", async () => {
  beforeFirstChange(() => {
    members[1] = { ...members[1]!, clientUrl: "https://b:1" };
  });
  expect(await rstore("member", "remove", "c")).toMatchObject({ code: 0, stderr: "" });
  expect(members.map(({ clientUrl }) => clientUrl)).toEqual([leader.url, "https://b:1"]);
});

test.each([
  ["removes a member", []],
  ["replaces a member", [voter(5n, "b", "http://b:1")]],
  ["makes a voter a learner", [{ ...voter(2n, "b", "http://b:1"), kind: MemberKind.LEARNER }]],
])("a removal is not made if another client %s meanwhile", async (_what, inPlaceOfB) => {
  beforeFirstChange(() => members.splice(1, 1, ...inPlaceOfB));
  expect(await rstore("member", "remove", "c")).toMatchObject({
    code: 4,
    stderr: expect.stringContaining("another client has changed the members"),
  });
  expect(changes).toEqual([]);
});

test("an addition succeeds although another client adds a member meanwhile, and keeps that member", async () => {
  beforeFirstChange(() => members.push(voter(5n, "e", "http://e:1")));
  expect((await rstore("member", "add", "--peer-url", newcomer.url)).code).toBe(0);
  expect(shapes().at(-1)).toEqual(["a:voter", "b:voter", "c:voter", "d:voter", "e:voter"]);
});

function beforeNewcomerAnswers(act: () => void): void {
  newcomer.hooks.membership!.getIdentity = () => {
    act();
    return identity({});
  };
}

test.each([
  ["before the first change", beforeFirstChange],
  ["before the new replica answers", beforeNewcomerAnswers],
])("a replacement adds no voter if another client replaces the same member %s", async (_when, before) => {
  before(() => members.splice(2, 1, voter(5n, "e", "http://e:1")));
  expect(await rstore("member", "add", "--peer-url", newcomer.url, "--replace", "c")).toMatchObject({
    code: 4,
    stderr: expect.stringMatching(
      /has replaced or removed the old member, so the new one stays a learner.*\n$/,
    ),
  });
  expect(shapes()).toEqual([["a:voter", "b:voter", "e:voter", "d:learner"]]);
});

test("a replacement adds no voter if it begins during the joint change that replaces the same member", async () => {
  members.splice(2, 1, { ...members[2]!, kind: MemberKind.OUTGOING }, voter(5n, "e", "http://e:1"));
  beforeNewcomerAnswers(() => {
    members = members.filter(({ name }) => name !== "c");
  });
  expect(await rstore("member", "add", "--peer-url", newcomer.url, "--replace", "c")).toMatchObject({
    code: 4,
  });
  expect(shapes()).toEqual([["a:voter", "b:voter", "e:voter", "d:learner"]]);
});

test("a replacement succeeds if the old member leaves meanwhile", async () => {
  beforeFirstChange(() => members.pop());
  expect(await rstore("member", "add", "--peer-url", newcomer.url, "--replace", "c")).toMatchObject({
    code: 0,
  });
  expect(shapes().at(-1)).toEqual(["a:voter", "b:voter", "d:voter"]);
});

test("set fails if another client adds a voter while the new replica catches up", async () => {
  beforeFirstChange(() => members.splice(2, 1, voter(5n, "e", "http://e:1")));
  expect(await rstore("member", "set", "a", "b", newcomer.url)).toMatchObject({
    code: 4,
    stderr: expect.stringContaining("another client has changed the members"),
  });
  expect(shapes()).toEqual([["a:voter", "b:voter", "e:voter", "d:learner"]]);
});

test("set does not remove a voter if another client has removed one that was to stay", async () => {
  beforeFirstChange(() => members.splice(1, 1));
  expect((await rstore("member", "set", "a", "b", newcomer.url)).code).toBe(4);
  expect(shapes()).toEqual([["a:voter", "c:voter", "d:learner"]]);
});

test("set fails if another client has removed the same member, but has added a voter in its place", async () => {
  beforeFirstChange(() => members.splice(2, 1, voter(5n, "e", "http://e:1")));
  expect(await rstore("member", "set", "a", "b")).toMatchObject({
    code: 4,
    stderr: expect.stringContaining("another client has changed the members"),
  });
});

test("set succeeds if another client has made the same change meanwhile", async () => {
  beforeFirstChange(() => members.pop());
  expect(await rstore("member", "set", "a", "b")).toMatchObject({ code: 0 });
});

test("a promotion fails if another client removes the learner meanwhile", async () => {
  members.push({ ...voter(4n, "d", newcomer.url), kind: MemberKind.LEARNER });
  beforeFirstChange(() => members.pop());
  expect((await rstore("member", "promote", "d")).code).toBe(4);
});

test("a change without a response that another client may have undone has an unknown outcome", async () => {
  afterChange(() => {
    members.pop();
    index++;
    throw wireError(Reason.OUTCOME_UNKNOWN, Outcome.UNKNOWN);
  });
  expect(await rstore("member", "add", "--learner", "--peer-url", newcomer.url)).toMatchObject({
    code: 5,
    stderr: expect.stringContaining("another client has changed the members meanwhile"),
  });
});

test.each([false, true])("add --learner explains a missing contact (contact: %s)", async (active) => {
  afterChange(() => {
    const progress = [{ memberId: 4n, active, state: "probe" }];
    leader.hooks.cluster!.listMembers = () => ({
      header: leader.header(),
      members,
      committed: true,
      progress,
    });
  });
  const result = await rstore("member", "add", "--learner", "--peer-url", newcomer.url);
  expect(result).toMatchObject({ code: 0 });
  expect(result.stderr.includes("d has not answered the leader yet")).toBe(!active);
});

test("a confirmed change is reported as such when the members can't be listed afterwards", async () => {
  afterChange(() => {
    leader.hooks.cluster!.listMembers = () => {
      throw wireError(Reason.PERMISSION_DENIED, Outcome.NOT_APPLIED);
    };
  });
  expect(await rstore("member", "remove", "c")).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("the change has taken effect"),
  });
});

test.each([0, 1])(
  "the old member stays if another client removes its successor after %i lists",
  async (lists) => {
    const list = leader.hooks.cluster!.listMembers!;
    let left = lists;
    afterChange(() => {
      leader.hooks.cluster!.listMembers = (request, context) => {
        if (left-- === 0) {
          members = members.filter(({ id }) => id !== 4n);
          index++;
        }
        return list(request, context);
      };
    });
    expect(await rstore("member", "add", "--peer-url", newcomer.url, "--replace", "c")).toMatchObject({
      code: 4,
      stderr: expect.stringContaining("another client has changed the members"),
    });
    expect(members.map(({ name }) => name)).toEqual(["a", "b", "c"]);
  },
);

test.each(["its repetition is refused", "its repetition is refused for good", "the members can't be listed"])(
  "a change that may still take effect has an unknown outcome, also if %s",
  async (later) => {
    leader.hooks.membership!.changeMembership = () => {
      leader.hooks.membership!.changeMembership = () => {
        const reason = later.endsWith("for good") ? Reason.QUORUM_AT_RISK : Reason.CHANGE_IN_PROGRESS;
        throw wireError(reason, Outcome.NOT_APPLIED);
      };
      if (later === "the members can't be listed") {
        leader.hooks.cluster!.listMembers = () => {
          throw wireError(Reason.NO_LEADER, Outcome.NOT_APPLIED);
        };
      }
      throw wireError(Reason.OUTCOME_UNKNOWN, Outcome.UNKNOWN);
    };
    expect(await rstore("member", "remove", "c", "--wait", "2s", "--timeout", "2s")).toMatchObject({
      code: 5,
      stderr: expect.stringContaining("may still take effect"),
    });
  },
);

test("a change that the leader does not confirm soon says what it waits for", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"], shouldAdvanceTime: true });
  onTestFinished(() => void vi.useRealTimers());
  const change = leader.hooks.membership!.changeMembership!;
  leader.hooks.membership!.changeMembership = (request, context) => {
    vi.advanceTimersByTime(5_000);
    return change(request, context);
  };
  expect(await rstore("member", "remove", "c")).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(/^the change is not confirmed yet: .* waiting for up to \d+ s\n$/),
  });
});

test("a second run of a change that is still in progress has an unknown outcome, unlike another change", async () => {
  members[2] = { ...members[2]!, kind: MemberKind.OUTGOING };
  leader.hooks.cluster!.listMembers = () => ({ header: leader.header(), members, joint: true });
  expect((await rstore("member", "remove", "c", "--wait", "1ms")).code).toBe(5);
  expect((await rstore("member", "remove", "b", "--wait", "1ms")).code).toBe(4);
});

test.each(["NOT_LEADER", "SHUTTING_DOWN"] as const)(
  "a change goes to the next leader after the refusal %s",
  async (reason) => {
    newcomer.hooks.membership!.changeMembership = leader.hooks.membership!.changeMembership!;
    let refusals = 0;
    leader.hooks.membership!.changeMembership = () => {
      refusals++;
      members[0] = voter(1n, "a", newcomer.url);
      throw wireError(Reason[reason], Outcome.NOT_APPLIED);
    };
    expect((await rstore("member", "remove", "c")).code).toBe(0);
    expect(refusals).toBe(1);
  },
);

test.each([
  ["member invite", "invite"],
  ["move-leader", "transferLeadership"],
] as const)("%s goes to the next leader if the leader changes meanwhile", async (command, method) => {
  Object.assign(newcomer.hooks.membership!, { [method]: () => ({}) });
  Object.assign(leader.hooks.membership!, {
    getIdentity: () => identity({ clusterId: leader.clusterId }),
    [method]: () => {
      members[0] = voter(1n, "a", newcomer.url);
      throw wireError(Reason.NOT_LEADER, Outcome.NOT_APPLIED);
    },
  });
  expect((await rstore(...command.split(" "))).code).toBe(0);
});

test.each(["CHANGE_IN_PROGRESS", "CONFIGURATION_MISMATCH"] as const)(
  "member invite succeeds although another invitation at the same time causes %s",
  async (reason) => {
    leader.hooks.membership!.getIdentity = () => identity({ clusterId: leader.clusterId });
    leader.hooks.membership!.invite = () => {
      leader.hooks.membership!.invite = () => ({});
      throw wireError(Reason[reason], Outcome.NOT_APPLIED);
    };
    expect(await rstore("member", "invite")).toMatchObject({ code: 0 });
  },
);

test.each([
  ["member invite", /^[\w-]{22}\n$/],
  ["move-leader c", /^c leads in term 9\n$/],
  ["move-leader", /^b leads in term 9\n$/],
])("%s waits for the end of an election", async (command, output) => {
  Object.assign(leader.hooks.membership!, {
    getIdentity: () => identity({ clusterId: leader.clusterId }),
    invite: () => ({}),
  });
  // A member answers a confirmed read even if it has lost its leader since the confirmation.
  const list = { members, configurationIndex: index, committed: true };
  let listsWithoutLeader = 2;
  leader.hooks.cluster!.listMembers = () => ({
    ...list,
    header: { ...leader.header(), leaderId: listsWithoutLeader-- > 0 ? 0n : 1n },
  });
  expect(await rstore(...command.split(" "))).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(output),
  });
});

test("a change that the leader refuses as unsafe ends with its reason", async () => {
  leader.hooks.membership!.changeMembership = () => {
    throw wireError(Reason.QUORUM_AT_RISK, Outcome.NOT_APPLIED);
  };
  expect((await rstore("member", "remove", "c")).code).toBe(4);
});

test("move-leader names the new leader", async () => {
  expect((await rstore("move-leader", "c", "-o", "json")).stdout).toBe(
    '{"leaderId":"0000000000000003","term":9}\n',
  );
  expect((await rstore("move-leader")).stdout).toBe("b leads in term 9\n");
});

test("bootstrap creates a cluster with a random id, and only on a blank replica (E2)", async () => {
  const asked: bigint[] = [];
  newcomer.hooks.membership!.bootstrap = ({ clusterId, memberId }) => {
    expect(memberId).toBe(4n);
    asked.push(clusterId);
    return {};
  };
  for (let i = 0; i < 2; i++) expect((await rstore("bootstrap", "--peer-url", newcomer.url)).code).toBe(0);
  expect(asked[0]).not.toBe(0n);
  expect(asked[0]).not.toBe(asked[1]);
  newcomer.hooks.membership!.getIdentity = () => identity({ clusterId: 0xc1n });
  const again = await rstore("bootstrap", "--peer-url", newcomer.url);
  expect(again).toMatchObject({ code: 4 });
  expect(asked).toHaveLength(2);
});

test("reset is sent to a removed member, but never to a present one", async () => {
  const asked: bigint[] = [];
  newcomer.hooks.membership!.getIdentity = () => identity({ clusterId: 0xc1n });
  newcomer.hooks.membership!.reset = ({ removedIndex }) => {
    asked.push(removedIndex);
    return { memberId: 5n };
  };
  expect((await rstore("reset", "--peer-url", newcomer.url)).stdout).toContain("0000000000000005");
  expect(asked).toEqual([10n]);
  members.push(voter(4n, "d", newcomer.url));
  expect(await rstore("reset", "--peer-url", newcomer.url)).toMatchObject({ code: 4 });
  newcomer.hooks.membership!.getIdentity = () => identity({ clusterId: 0xeen });
  expect((await rstore("reset", "--peer-url", newcomer.url)).stderr).toContain("never reset");
  expect(asked).toHaveLength(1);
});

test("reset says why the id has changed if another command has just reset the replica", async () => {
  newcomer.hooks.membership!.getIdentity = () => identity({ clusterId: 0xc1n });
  newcomer.hooks.membership!.reset = () => {
    throw wireError(Reason.WRONG_MEMBER, Outcome.NOT_APPLIED);
  };
  expect(await rstore("reset", "--peer-url", newcomer.url)).toMatchObject({
    code: 4,
    stderr: expect.stringContaining("another command may have reset it"),
  });
});

test.each(["member add", "bootstrap", "reset"])(
  "%s at a peer URL that it does not reach names a wrong URL and a firewall as causes",
  async (words) => {
    const argv = ["--endpoints", leader.url, "--timeout", "200ms", ...words.split(" ")];
    const refused = await runCli([...argv, "--peer-url", "http://127.0.0.1:1"]);
    expect(refused).toMatchObject({
      code: 6,
      stderr: expect.stringMatching(/a replica's peer port, 4101.*firewall/),
    });
    expect(refused.stderr).not.toContain("--endpoints");
  },
);

test.each(["bootstrap", "reset"])("%s without an answer does not blame the majority", async (command) => {
  const removed = { clusterId: 0xc1n, removed: true, removedIndex: 5n };
  newcomer.hooks.membership = {
    getIdentity: () => identity(command === "reset" ? removed : {}),
    [command]: () => new Promise(() => {}),
  };
  const failed = await rstore(command, "--peer-url", newcomer.url, "--timeout", "4s");
  expect(failed).toMatchObject({ code: 5, stderr: expect.stringContaining("see the log of that replica") });
  expect(failed.stderr).not.toContain("majority");
});

test.each(["member remove c --wait 1s", "member invite", "move-leader"])(
  "%s says that it needs the leader's peer port, if it reaches only the client port",
  async (words) => {
    members[0] = { ...members[0]!, peerUrl: "http://127.0.0.1:1" };
    const failed = await runCli(["--endpoints", leader.url, "--timeout", "2s", ...words.split(" ")]);
    expect(failed).toMatchObject({ code: 6, stderr: expect.stringContaining("needs that peer port") });
    expect(failed.stderr).not.toMatch(/--endpoints|majority/);
  },
);

test("a change that is repeated says once why", async () => {
  const change = leader.hooks.membership!.changeMembership!;
  let refusals = 3;
  leader.hooks.membership!.changeMembership = (request, context) => {
    if (refusals-- > 0) throw wireError(Reason.LEARNER_NOT_READY, Outcome.NOT_APPLIED);
    return change(request, context);
  };
  const { code, stderr } = await rstore("member", "remove", "c");
  expect([code, stderr]).toEqual([0, expect.stringMatching(/^.+; trying again\n$/)]);
});

test("a transfer of leadership without an answer is not called a write of a key", async () => {
  leader.hooks.membership = { transferLeadership: () => new Promise(() => {}) };
  const moved = await runCli(["--endpoints", leader.url, "--timeout", "3s", "move-leader", "b"]);
  expect(moved.code).not.toBe(0);
  expect(moved.stderr).toContain("look at the members before you repeat it");
  expect(moved.stderr).not.toContain("read the key");
});

test("a name that two members have is refused with their ids and peer URLs", async () => {
  members[1] = voter(2n, "c", "http://b:1");
  const { code, stderr } = await runCli(["--endpoints", leader.url, "member", "remove", "c"]);
  expect([code, changes]).toEqual([2, []]);
  expect(stderr).toContain("0000000000000002 (c) at http://b:1, 0000000000000003 (c) at http://c:1");
});

test("member invite says that a leader of version 0.1.0 has no invitations", async () => {
  leader.hooks.membership = { getIdentity: () => ({ version: "0.1.0" }) };
  const { code, stderr } = await runCli(["--endpoints", leader.url, "member", "invite"]);
  expect(code).not.toBe(0);
  expect(stderr).toMatch(/version 0\.1\.0.*rstore member add/);
  expect(stderr).not.toContain("client port");
});

test.each(["move-leader b", "member remove c", "member set a b", "member add --learner --peer-url"])(
  "%s warns that the peer URL of the leader may lead to another voter",
  async (command) => {
    members[2] = voter(3n, "c", leader.url);
    const { stderr } = await rstore(
      ...command.split(" "),
      ...(command.endsWith("url") ? [newcomer.url] : []),
    );
    expect(stderr).toContain(
      `voters 0000000000000001 (a), 0000000000000003 (c) have the same peer URL, ${leader.url}`,
    );
  },
);
