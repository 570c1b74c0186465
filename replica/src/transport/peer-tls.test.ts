import dns from "node:dns";
import { MembershipService } from "@rstore/proto/rstore/v1/membership";
import { createTestAuthority, type TestAuthority } from "@rstore/proto/testing/test-authority";
import {
  afterAll,
  afterEach,
  beforeAll,
  beforeEach,
  describe,
  expect,
  onTestFinished,
  test,
  vi,
} from "vitest";
import { ReplicaEvents } from "../events.ts";
import { openPeerTls, type PeerTls } from "../tls/peer-tls.ts";
import { dialPeers } from "./http2/dial-peers.ts";
import { peerPortCalls } from "./peer-port-call.ts";
import {
  appendEntries,
  connect,
  join,
  type TestMember,
  TestNetwork,
  testClock,
  until,
} from "./transport-harness.ts";

type Issue = Parameters<TestAuthority["issue"]>[1];
type Line = Readonly<Record<string, unknown>>;

let authority: TestAuthority;
let foreign: TestAuthority;
let lines: Line[];
const network = new TestNetwork();
const opened: PeerTls[] = [];
const quick = { backoffMaxMs: 50 };

beforeAll(async () => {
  [authority, foreign] = await Promise.all([createTestAuthority(), createTestAuthority()]);
});
afterAll(() => {
  authority.close();
  foreign.close();
});
beforeEach(() => {
  lines = [];
});
afterEach(async () => {
  await network.close();
  for (const { certificate } of opened.splice(0)) certificate.close();
});

const log = new ReplicaEvents({ level: "debug", write: (_level, fields) => lines.push(fields) });

interface Certified {
  readonly mode: "optional" | "required";
  readonly issue?: Issue;
  readonly by?: TestAuthority;
}

/** A member with a certificate for 127.0.0.1, unless `issue` changes it. */
async function member(id: bigint, { mode, issue, by = authority }: Certified): Promise<TestMember> {
  const { certFile, keyFile } = await by.issue(`member-${id}`, issue);
  const tls = await openPeerTls({
    files: { certFile, keyFile, caFile: authority.caFile },
    isRequired: mode === "required",
    peerUrl: "http://127.0.0.1:4101",
    log,
    readEveryMs: 60_000,
  });
  opened.push(tls);
  const created = await network.member(id, { tls, log, limits: quick });
  created.handler.peerUrl = created.url;
  return created;
}

async function plainMember(id: bigint): Promise<TestMember> {
  const created = await network.member(id, { limits: quick });
  created.handler.peerUrl = created.url;
  return created;
}

const logged = (fields: Line) => expect.arrayContaining([expect.objectContaining(fields)]);
const whys = (msgId: string) => lines.filter((line) => line.msgId === msgId).map(({ why }) => String(why));

async function refused(one: TestMember, two: TestMember): Promise<void> {
  one.transport.setPeers([{ memberId: two.handler.id, peerUrl: two.url }]);
  const attempts = () => lines.filter(({ msgId }) => msgId === "peer.disconnected").length;
  // A second attempt would succeed if the first one had led to a plain connection.
  await until("several attempts", () => attempts() >= 4);
  expect(one.transport.stats()[0]?.connected).toBe(false);
  expect(two.handler.admitted).toEqual([]);
}

describe("members that require TLS", () => {
  test("exchange messages, forwarded writes and snapshots", async () => {
    const [one, two] = [await member(1n, { mode: "required" }), await member(2n, { mode: "required" })];
    await join(one, two);
    const append = appendEntries(1n, 2n, [10, 1_000_000]);
    one.transport.send([append]);
    await until("the append", () => two.handler.received.length === 1);
    expect(two.handler.received).toEqual([append]);
    const answer = await one.transport.forward(2n, new Uint8Array([7]), performance.now() + 60_000);
    expect([...answer]).toEqual([7]);
    two.handler.onReadSnapshot = async function* () {
      yield { offset: 0, data: new Uint8Array([1, 2]), checksum: 0xb6cc4292 };
    };
    const chunks: number[] = [];
    for await (const { data } of one.transport.fetchSnapshot(2n, "a", 0)) chunks.push(...data);
    expect(chunks).toEqual([1, 2]);
    expect(whys("peer.plain")).toEqual([]);
  });

  test("never connect with a member that speaks no TLS, in neither direction", async () => {
    const [one, two] = [await member(1n, { mode: "required" }), await plainMember(2n)];
    await refused(one, two);
    expect(lines).toEqual(logged({ msgId: "peer.disconnected", reason: "it does not speak TLS" }));
    const secureCall = peerPortCalls(dialPeers(opened[0], testClock, log), testClock);
    await expect(secureCall(two.url, MembershipService.method.join, {}, 60_000)).rejects.toThrow(
      /^it does not speak TLS$/,
    );
    two.transport.setPeers([{ memberId: 1n, peerUrl: one.url }]);
    await until("the refusal", () => whys("tls.refused").includes("it speaks no TLS"));
    expect(one.handler.admitted).toEqual([]);
    const call = peerPortCalls(dialPeers(undefined, testClock, log), testClock);
    await expect(call(one.url, MembershipService.method.join, {}, 60_000)).rejects.toThrow("--peer-tls");
  });

  test.each<[string, Partial<Certified>, RegExp]>([
    ["a foreign certificate", {}, /SELF_SIGNED|UNABLE_TO|unable/i],
    ["an expired certificate", { issue: { endsMs: Date.now() - 1_000 } }, /EXPIRED/],
    ["a certificate that is not yet valid", { issue: { startsMs: Date.now() + 600_000 } }, /NOT_YET_VALID/],
    ["a certificate for another host", { issue: { hosts: ["b.example"] } }, /not valid for http:/],
    ["the certificate of a client", { issue: { hosts: [] } }, /that of a client/],
  ])("refuse a member with %s, and say why", async (name, certified, why) => {
    const by = name === "a foreign certificate" ? foreign : authority;
    const [one, two] = [
      await member(1n, { mode: "required", by, ...certified }),
      await member(2n, { mode: "required" }),
    ];
    await refused(one, two);
    expect(whys("tls.refused").join()).toMatch(why);
  });

  test("tell a member why they refuse its certificate, on streams and in calls such as that to join", async () => {
    const one = await member(1n, { mode: "required", issue: { startsMs: Date.now() + 600_000 } });
    const two = await member(2n, { mode: "required" });
    const why = "the certificate of the caller is not accepted: it is not valid before";
    await refused(one, two);
    expect(lines).toEqual(logged({ msgId: "peer.disconnected", reason: expect.stringContaining(why) }));
    const call = peerPortCalls(dialPeers(opened[0], testClock, log), testClock);
    await expect(call(two.url, MembershipService.method.join, {}, 60_000)).rejects.toThrow(why);
  });

  test.each<[string, Partial<Certified>, RegExp]>([
    ["a foreign certificate", {}, /its certificate is not from an authority in --peer-tls-ca-file/],
    ["an expired certificate", { issue: { endsMs: Date.now() - 1_000 } }, /its certificate .* has expired/],
    [
      "a certificate that begins later",
      { issue: { startsMs: Date.now() + 3_600_000 } },
      /clock of this replica is late/,
    ],
    [
      "a certificate for another host",
      { issue: { hosts: ["b.example"] } },
      /its certificate is for other hosts: DNS:b.example/,
    ],
  ])("send nothing to a member with %s, and say why", async (name, certified, reason) => {
    // People set this for other servers, such as a collector of traces.
    vi.stubEnv("NODE_TLS_REJECT_UNAUTHORIZED", "0");
    onTestFinished(() => void vi.unstubAllEnvs());
    const by = name === "a foreign certificate" ? foreign : authority;
    const [one, two] = [
      await member(1n, { mode: "required" }),
      await member(2n, { mode: "required", by, ...certified }),
    ];
    await refused(one, two);
    const reasons = lines.filter(({ msgId }) => msgId === "peer.disconnected").map((line) => line.reason);
    expect(reasons.join()).toMatch(reason);
  });

  test("warn about a member that they can't reach, and name the cause", async () => {
    const one = await member(1n, { mode: "required" });
    one.transport.setPeers([{ memberId: 2n, peerUrl: "http://127.0.0.1:1" }]);
    const warnings = () => lines.filter(({ msgId }) => msgId === "peer.unreachable");
    await until("the warning", () => warnings().length > 0);
    expect(warnings()).toMatchObject([
      { address: "http://127.0.0.1:1", reason: expect.stringContaining("ECONNREFUSED") },
    ]);
  });

  test("name the cause for each address of a host with several addresses", async () => {
    await member(1n, { mode: "required" });
    const addresses = [
      { address: "127.0.0.1", family: 4 },
      { address: "::1", family: 6 },
    ];
    const answer = (_host: string, _options: unknown, done: () => void) =>
      process.nextTick(done, null, addresses);
    const lookup = vi.spyOn(dns, "lookup").mockImplementation(answer as never);
    onTestFinished(() => lookup.mockRestore());
    const call = peerPortCalls(dialPeers(opened[0], testClock, log), testClock);
    await expect(
      call("http://two.peers.example:1", MembershipService.method.join, {}, 60_000),
    ).rejects.toThrow(/127\.0\.0\.1:1, .*::1/);
  });

  test("warn again if a member can't be reached for another reason", async () => {
    const one = await network.member(1n, { log, limits: { backoffMinMs: 1, backoffMaxMs: 2 } });
    // The log drops lines that follow each other as fast as in this test, so the calls are checked.
    const record = vi.spyOn(log, "record");
    let code = "EAI_AGAIN";
    const fail = (_host: string, _options: unknown, done: () => void) =>
      process.nextTick(done, Object.assign(new Error(`getaddrinfo ${code}`), { code }));
    const lookup = vi.spyOn(dns, "lookup").mockImplementation(fail as never);
    onTestFinished(() => {
      record.mockRestore();
      lookup.mockRestore();
    });
    one.transport.setPeers([{ memberId: 4n, peerUrl: "http://four.peers.example:1" }]);
    const calls = (id: string) => record.mock.calls.filter(([msgId]) => msgId === id);
    await until("many attempts", () => calls("peer.disconnected").length > 200);
    expect(calls("peer.unreachable")).toHaveLength(1);

    code = "ENOTFOUND";
    await until("the second warning", () => calls("peer.unreachable").length > 1);
    expect(calls("peer.unreachable")[1]?.[1]).toMatchObject({
      reason: expect.stringContaining("ENOTFOUND"),
    });
  });

  test("warn with the configured address of a member, although they also dial the one that it called from", async () => {
    const limits = { backoffMinMs: 1, backoffMaxMs: 2 };
    const [one, five] = [await network.member(1n, { log, limits }), await network.member(5n)];
    const unknown = Object.assign(new Error("getaddrinfo ENOTFOUND"), { code: "ENOTFOUND" });
    const fail = (_host: string, _options: unknown, done: () => void) => process.nextTick(done, unknown);
    const lookup = vi.spyOn(dns, "lookup").mockImplementation(fail as never);
    onTestFinished(() => lookup.mockRestore());
    // The member calls from an address at which it does not listen, like a member behind a NAT.
    const peerUrl = "http://five.peers.example:1";
    five.handler.peerUrl = peerUrl;
    await connect(five, one);
    one.transport.setPeers([{ memberId: 5n, peerUrl }]);
    const warnings = () => lines.filter(({ msgId }) => msgId === "peer.unreachable");
    await until("the warning", () => warnings().length > 0);
    expect(warnings()[0]).toMatchObject({
      address: peerUrl,
      reason: expect.stringMatching(/^getaddrinfo ENOTFOUND; at http:\/\/127\.0\.0\.1:1: .*ECONNREFUSED/),
    });
  });

  test("don't warn about a removed member that they can't reach", async () => {
    const one = await member(1n, { mode: "required" });
    // Not member 2: the shared log would drop a second warning about it.
    const peer = { memberId: 3n, peerUrl: "http://127.0.0.1:1" };
    one.transport.setPeers([peer]);
    one.transport.setPeers([{ ...peer, isRemoved: true }]);
    const count = (id: string) => lines.filter(({ msgId }) => msgId === id).length;
    await until("more failures than a warning needs", () => count("peer.disconnected") > 25);
    expect(count("peer.unreachable")).toBe(0);
  });

  test("accept the name of a peer when they dial its address", async () => {
    const names = { hosts: ["two.peers.example"] };
    const [one, two] = [
      await member(1n, { mode: "required" }),
      await member(2n, { mode: "required", issue: names }),
    ];
    const unknown = Object.assign(new Error("getaddrinfo ENOTFOUND"), { code: "ENOTFOUND" });
    const fail = (_host: string, _options: unknown, done: () => void) => process.nextTick(done, unknown);
    const lookup = vi.spyOn(dns, "lookup").mockImplementation(fail as never);
    onTestFinished(() => lookup.mockRestore());
    // The peer tells its name, and is dialled at the address that its hello came from.
    two.handler.peerUrl = `http://two.peers.example:${two.server.port}`;
    two.transport.setPeers([{ memberId: 1n, peerUrl: one.url }]);
    await until("the hello", () => one.handler.admitted.length > 0);
    one.transport.setPeers([{ memberId: 2n, peerUrl: `http://nowhere.invalid:${two.server.port}` }]);
    await until("a connection", () => one.transport.stats()[0]?.connected === true);
  });

  test("use new certificates for new connections, and keep the open ones", async () => {
    const [one, two] = [await member(1n, { mode: "required" }), await member(2n, { mode: "required" })];
    await join(one, two);
    await authority.issue("member-1");
    await authority.issue("member-2");
    for (const { certificate } of opened) await certificate.read();
    expect(lines).toEqual(logged({ msgId: "certificate.loaded", port: "members" }));
    const answer = await one.transport.forward(2n, new Uint8Array([7]), performance.now() + 60_000);
    expect([...answer]).toEqual([7]);
    expect(one.transport.stats()[0]?.disconnects).toBe(0);
    const three = await member(3n, { mode: "required" });
    await connect(one, three);
  });
});

describe("members with optional TLS", () => {
  test("use TLS among themselves, and with members that require it", async () => {
    const [one, two, three] = [
      await member(1n, { mode: "optional" }),
      await member(2n, { mode: "optional" }),
      await member(3n, { mode: "required" }),
    ];
    await join(one, two, three);
    expect(whys("peer.plain")).toEqual([]);
  });

  test("connect with members that speak no TLS, and say that the connection is plain", async () => {
    const [one, two] = [await member(1n, { mode: "optional" }), await plainMember(2n)];
    await join(one, two);
    expect(whys("peer.plain")).toContain("it does not speak TLS");
    two.handler.onReadSnapshot = async function* () {
      yield { offset: 0, data: new Uint8Array([1, 2]), checksum: 0xb6cc4292 };
    };
    const chunks: number[] = [];
    for await (const { data } of one.transport.fetchSnapshot(2n, "a", 0)) chunks.push(...data);
    expect(chunks).toEqual([1, 2]);
    expect(one.handler.unreachables).toEqual([]);
  });

  test.each<[string, Partial<Certified>]>([
    ["a foreign certificate", {}],
    ["an expired certificate", { issue: { endsMs: Date.now() - 1_000 } }],
    ["a certificate for another host", { issue: { hosts: ["b.example"] } }],
  ])("stay connected with a member that has %s", async (name, certified) => {
    const by = name === "a foreign certificate" ? foreign : authority;
    const [one, two] = [
      await member(1n, { mode: "optional" }),
      await member(2n, { mode: "optional", by, ...certified }),
    ];
    await join(one, two);
    expect(whys("peer.plain")).not.toEqual([]);
  });
});
