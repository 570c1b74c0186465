import { MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import { Role } from "@rstore/proto/rstore/v1/maintenance";
import { problemPhrases } from "@rstore/proto/words/problems";
import { describe, expect, onTestFinished, test } from "vitest";
import { runCli } from "../testing/cli-run.ts";
import { farUrlOf, replica } from "../testing/client-harness.ts";
import { type FakeReplica, wireError } from "../testing/fake-replica.ts";
import { TcpProxy } from "../testing/tcp-proxy.ts";

/** A replica that lists itself as the only member, or the replica at `memberUrl`. */
async function replicaOf(clusterId: bigint, memberUrl?: string): Promise<FakeReplica> {
  const fake = await replica();
  fake.clusterId = clusterId;
  const members = [{ id: 1n, clientUrl: memberUrl ?? fake.url }];
  fake.hooks.cluster = { listMembers: () => ({ header: fake.header(), members, configurationIndex: 5n }) };
  fake.hooks.maintenance = {
    status: () => ({ header: fake.header() }),
    hash: () => ({ header: fake.header(), hash: 7n }),
  };
  return fake;
}

describe("endpoints of different clusters, as after a restore on every host (B3)", () => {
  test.each([
    ["status", 0],
    ["health", 0],
    ["health --members", 6],
    ["hash", 1],
  ])("are reported by %s, which ends with code %i", async (command, code) => {
    const [one, other] = [await replicaOf(0xc1n), await replicaOf(0xc2n)];
    const run = await runCli(["--endpoints", `${one.url},${other.url}`, ...command.split(" ")]);
    expect(run).toMatchObject({ code, stderr: expect.stringContaining("belong to different clusters") });
    expect(run.stdout).toContain(one.url);
    expect(run.stdout).toContain(other.url);
  });

  test.each(["status", "health --members", "hash"])(
    "are reported by %s if the replica that lists its members has left its listed address",
    async (command) => {
      const blank = await replicaOf(0n);
      const [moved, other] = [await replicaOf(0xc1n, blank.url), await replicaOf(0xc2n)];
      other.hooks.cluster = moved.hooks.cluster!;
      const endpoints = `${moved.url},${other.url}`;
      const run = await runCli(["--endpoints", endpoints, ...command.split(" ")]);
      expect(run.stderr).toContain("belong to different clusters");
      expect(run.stdout).toContain(moved.url);
      expect(run.stdout).toContain(other.url);
    },
  );

  test("are reported if one is far away, and the timeout allows it", async () => {
    const [near, far] = [await replicaOf(0xc1n), await farUrlOf(await replicaOf(0xc2n))];
    const { stderr } = await runCli(["--endpoints", `${near.url},${far}`, "--timeout", "40s", "status"]);
    expect(stderr).toContain("belong to different clusters");
  });
});

test.each([
  ["status", 0],
  ["health --members", 6],
  ["hash", 1],
])(
  "%s reports two hosts with copies of one data directory, and ends with code %i (B3)",
  async (command, code) => {
    const [one, other] = [await replicaOf(0xc1n), await replicaOf(0xc1n)];
    for (const [fake, name] of [
      [one, "a"],
      [other, "b"],
    ] as const) {
      fake.hooks.maintenance!.status = () => ({ header: fake.header(), name, role: Role.LEADER });
      const members = [{ id: 1n, name, clientUrl: fake.url }];
      fake.hooks.cluster = { listMembers: () => ({ header: fake.header(), members }) };
    }
    const run = await runCli(["--endpoints", `${one.url},${other.url}`, ...command.split(" ")]);
    expect(run).toMatchObject({ code, stderr: expect.stringContaining("are both member 0000000000000001") });
  },
);

test("an endpoint that is another address of a member is not shown as a further one", async () => {
  const member = await replicaOf(0xc1n);
  const alias = await replicaOf(0xc1n, member.url);
  const run = await runCli(["--endpoints", `${member.url},${alias.url}`, "-o", "json", "status"]);
  expect(JSON.parse(run.stdout)).toMatchObject([{ endpoint: member.url }]);
  expect(run.stderr).toBe("");
});

test.each([
  ["status", "is blank", 0n, Role.UNINITIALIZED],
  ["health --members", "is blank", 0n, Role.UNINITIALIZED],
  ["hash", "was removed", 0xc1n, Role.REMOVED],
  ["status", "still acts as member 0000000000000002", 0xc1n, Role.PRE_CANDIDATE],
])("%s names a given endpoint that it leaves out because it %s", async (command, why, clusterId, role) => {
  const member = await replicaOf(0xc1n);
  const outside = await replicaOf(clusterId, member.url);
  outside.hooks.maintenance = { status: () => ({ header: { clusterId, memberId: 2n }, role }) };
  const run = await runCli(["--endpoints", `${member.url},${outside.url}`, ...command.split(" ")]);
  expect(run).toMatchObject({ code: 0, stderr: expect.stringContaining(`${outside.url} ${why}`) });
  expect(run.stdout).not.toContain(outside.url);
});

test.each([
  ["has a leader", { leaderId: 1n }, 0n],
  ["has a configuration that is not older", {}, 5n],
])("status does not take an unlisted member for removed if it %s", async (_, header, configurationIndex) => {
  const member = await replicaOf(0xc1n);
  const added = await replicaOf(0xc1n, member.url);
  added.hooks.maintenance = {
    status: () => ({
      header: { ...header, clusterId: 0xc1n, memberId: 2n },
      role: Role.LEARNER,
      configurationIndex,
    }),
  };
  const run = await runCli(["--endpoints", `${member.url},${added.url}`, "status"]);
  expect(run).toMatchObject({ code: 0, stderr: "" });
});

test.each(["status", "health --members", "hash"])(
  "%s names a given endpoint that is refused because another process has its member id (B2)",
  async (command) => {
    const member = await replicaOf(0xc1n);
    const refused = await replicaOf(0xc1n, member.url);
    const problem = `${problemPhrases.otherProcess} at http://d.example:4101`;
    refused.hooks.maintenance = {
      status: () => ({ header: refused.header(), problems: ["no leader is known", problem] }),
    };
    const run = await runCli(["--endpoints", `${member.url},${refused.url}`, ...command.split(" ")]);
    expect(run).toMatchObject({
      code: 0,
      stderr: `note: ${refused.url} is not among the members below: ${problem}\n`,
    });
  },
);

test.each(["status", "hash"])(
  "%s shows the member that has replaced a member that is cut off",
  async (command) => {
    const [cutOff, added] = [await replicaOf(0xc1n), await replicaOf(0xc1n)];
    const other = await replicaOf(0xc1n, added.url);
    const members = [cutOff, other].map(({ url }, index) => ({ id: BigInt(index + 1), clientUrl: url }));
    cutOff.hooks.cluster = { listMembers: () => ({ header: { ...cutOff.header(), leaderId: 0n }, members }) };
    const { stdout } = await runCli(["--endpoints", cutOff.url, command]);
    expect(stdout).toContain(added.url);
    expect(stdout).not.toContain(cutOff.url);
  },
);

test("status shows a new member that has not yet received the entry that adds it", async () => {
  const [first, added] = [await replicaOf(0xc1n), await replicaOf(0xc1n)];
  const members = [first, added].map(({ url }, index) => ({ id: BigInt(index + 1), clientUrl: url }));
  first.hooks.cluster = { listMembers: () => ({ header: first.header(), members }) };
  added.hooks.cluster = {
    listMembers: () => ({ header: { ...added.header(), memberId: 2n }, members: members.slice(0, 1) }),
  };
  const { stdout } = await runCli(["--endpoints", added.url, "status"]);
  expect(stdout).toContain(added.url);
});

test("health --members fails if only a new member that has not caught up can list the members", async () => {
  const [first, added] = [await replicaOf(0xc1n), await replicaOf(0xc1n)];
  const members = [{ id: 1n, clientUrl: first.url }];
  first.hooks.cluster = { listMembers: () => ({ header: { ...first.header(), leaderId: 0n }, members }) };
  added.hooks.cluster = { listMembers: () => ({ header: { ...added.header(), memberId: 2n }, members }) };
  expect(await runCli(["--endpoints", added.url, "health", "--members"])).toMatchObject({
    code: 6,
    stdout: expect.stringContaining(added.url),
    stderr: expect.stringContaining("members may be missing"),
  });
});

describe("if a replica answers only after the request for the members has failed", () => {
  async function runLate(...command: string[]) {
    const late = await replicaOf(0xc1n);
    late.hooks.cluster = { listMembers: () => new Promise(() => {}) };
    return runCli(["--endpoints", late.url, "--timeout", "2s", ...command]);
  }

  test.each([
    ["status", 0],
    ["health --members", 6],
    ["hash", 6],
  ])("%s says that it has not asked the other members, and ends with code %i", async (command, code) => {
    expect(await runLate(...command.split(" "))).toMatchObject({
      code,
      stderr: expect.stringContaining("only the given endpoints were asked"),
    });
  });

  test("hash does not call the members equal", async () => {
    const { stdout } = await runLate("-o", "json", "hash");
    expect(JSON.parse(stdout)).toMatchObject({ equal: false, replicas: [{ hash: "0000000000000007" }] });
  });
});

test("hash names a blank replica without waiting for it, and compares the others at one revision", async () => {
  const [member, blank] = [await replicaOf(0xc1n), await replicaOf(0n)];
  member.hooks.maintenance!.status = () => ({ header: { ...member.header(), revision: 9n } });
  blank.hooks.maintenance!.status = () => ({ header: {}, role: Role.UNINITIALIZED });
  const run = await runCli(["--endpoints", `${member.url},${blank.url}`, "-o", "json", "hash", "--only"]);
  expect(run).toMatchObject({
    code: 6,
    stderr: expect.stringContaining(`${blank.url}: the replica is blank`),
  });
  expect(JSON.parse(run.stdout)).toMatchObject({ equal: false, revision: 9 });
});

test.each([
  ["hash", true],
  ["status", false],
])("if a member leaves its %s unanswered, hash advises more time: %s", async (method, advises) => {
  const member = await replicaOf(0xc1n);
  Object.assign(member.hooks.maintenance!, { [method]: () => new Promise(() => {}) });
  const { code, stderr } = await runCli(["--endpoints", member.url, "--timeout", "2s", "hash", "--only"]);
  expect([code, stderr.includes("raise --timeout")]).toEqual([6, advises]);
});

test("hash says which newer changes it has not compared if a member has no leader", async () => {
  const [member, cutOff] = [await replicaOf(0xc1n), await replicaOf(0xc1n)];
  member.hooks.maintenance!.status = () => ({ header: { ...member.header(), revision: 9n } });
  cutOff.hooks.maintenance!.status = () => ({ header: { ...cutOff.header(), revision: 2n, leaderId: 0n } });
  const run = await runCli(["--endpoints", `${member.url},${cutOff.url}`, "hash", "--only"]);
  expect(run).toMatchObject({
    code: 0,
    stderr: expect.stringContaining("after revision 2 were not compared"),
  });
});

test.each(["health", "status --only", "hash --only"])("%s fails if --endpoints is empty", async (command) => {
  expect(await runCli(["--endpoints", "", ...command.split(" ")])).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("--endpoints is empty"),
  });
});

describe.each(["status", "hash"])("%s does not blame the members", (command) => {
  test("for an unusable token file", async () => {
    const { url } = await replicaOf(0xc1n);
    const run = await runCli(["--endpoints", url, "--token-file", "/dev/null", command]);
    expect(run).toMatchObject({ code: 4, stdout: "", stderr: "rstore: --token-file: /dev/null is empty\n" });
  });

  test("for a refused caller", async () => {
    const fake = await replicaOf(0xc1n);
    const refuse = (): never => {
      throw wireError(Reason.UNAUTHENTICATED, Outcome.NOT_APPLIED);
    };
    fake.hooks.maintenance = { ...fake.hooks.maintenance, [command === "hash" ? "hash" : "status"]: refuse };
    expect(await runCli(["--endpoints", fake.url, command])).toMatchObject({ code: 4, stdout: "" });
  });
});

test("health does not blame the members for an unusable token file", async () => {
  const { url } = await replicaOf(0xc1n);
  const run = await runCli(["--endpoints", url, "--token-file", "/dev/null", "health"]);
  expect(run).toMatchObject({ code: 4, stdout: "", stderr: "rstore: --token-file: /dev/null is empty\n" });
});

test("version names an unusable token file", async () => {
  const { url } = await replicaOf(0xc1n);
  const run = await runCli(["--endpoints", url, "--token-file", "/dev/null", "version"]);
  expect(run).toMatchObject({ code: 0, stdout: expect.stringContaining("/dev/null is empty") });
});

test("status waits longer than a quarter of the timeout while no replica has answered", async () => {
  const proxy = await new TcpProxy((await replicaOf(1n)).url, { handshakeMs: 2_200 }).start();
  onTestFinished(() => proxy.stop());
  const run = await runCli(["--endpoints", proxy.url, "--timeout", "8s", "status", "--only"]);
  expect(run).toMatchObject({ code: 0 });
});

test.each(["status --only", "version"])(
  "%s goes on with a connection that takes most of the timeout to open, as on a busy machine",
  async (command) => {
    // No single attempt is long enough: they have 2 s, 2.5 s, 5 s and the rest.
    const proxy = await new TcpProxy((await replicaOf(1n)).url, { handshakeMs: 6_000 }).start();
    onTestFinished(() => proxy.stop());
    const run = await runCli(["--endpoints", proxy.url, "--timeout", "10s", ...command.split(" ")]);
    expect(run).toMatchObject({ code: 0, stderr: "" });
    expect(run.stdout).not.toMatch(/unreachable|no answer/);
  },
);

test("status advises a longer timeout if the members that it has learned of are silent", async () => {
  const silent = await replicaOf(1n);
  silent.hooks.maintenance = { status: () => new Promise(() => {}) };
  const run = await runCli([
    "--endpoints",
    (await replicaOf(1n, silent.url)).url,
    "--timeout",
    "2s",
    "status",
  ]);
  expect(run).toMatchObject({ code: 6, stderr: expect.stringContaining("raise --timeout") });
});

test("health --members names a missing connection between members that have other problems", async () => {
  const fakes = [await replica(), await replica()];
  const members = fakes.map(({ url }, at) => ({ id: BigInt(at + 1), name: `r${at + 1}`, clientUrl: url }));
  for (const [at, fake] of fakes.entries()) {
    const { id, name } = members[at]!;
    const header = { ...fake.header(), memberId: id };
    const status = { header, name, problems: ["quota"], disconnectedVoters: at === 0 ? [2n] : [] };
    fake.hooks.cluster = { listMembers: () => ({ header, members }) };
    fake.hooks.maintenance = { status: () => status };
  }
  const run = await runCli(["--endpoints", fakes[0]!.url, "--timeout", "3s", "health", "--members"]);
  expect(run.stdout).toContain("quota; has no connection to member r2, so an election may fail\n");
});

describe("if members share a client URL", () => {
  /** Only the first member answers at the URL. */
  async function sharedUrl(
    hosts: readonly string[],
    disconnectedVoters: bigint[] = [],
    secondKind = MemberKind.VOTER,
  ): Promise<string> {
    const fake = await replica();
    const header = { ...fake.header(), memberId: 1n };
    const members = hosts.map((name, at) => ({
      id: BigInt(at + 1),
      name,
      peerUrl: `http://${name}:4101`,
      clientUrl: fake.url,
      kind: at === 0 ? MemberKind.VOTER : secondKind,
    }));
    fake.hooks.cluster = { listMembers: () => ({ header, members }) };
    fake.hooks.maintenance = {
      status: () => ({ header, role: Role.LEADER, disconnectedVoters }),
      hash: () => ({ header }),
    };
    return fake.url;
  }

  test.each(["status", "hash", "health --members"])("%s warns that it asks only one", async (command) => {
    const url = await sharedUrl(["a", "b"]);
    const run = await runCli(["--endpoints", url, ...command.split(" ")]);
    expect(run).toMatchObject({
      code: 0,
      stderr: expect.stringContaining(`a, b have the same client URL, ${url}`),
    });
  });

  test.each([MemberKind.LEARNER, MemberKind.OUTGOING])(
    "there is no warning for a member and its replacement on the same host (kind %i)",
    async (kind) => {
      const run = await runCli(["--endpoints", await sharedUrl(["a", "a"], [], kind), "status"]);
      expect(run).toMatchObject({ code: 0, stderr: "" });
    },
  );

  test.each(["status", "hash", "health --members"])(
    "%s warns of two voters with one peer URL",
    async (command) => {
      const run = await runCli(["--endpoints", await sharedUrl(["a", "a"]), ...command.split(" ")]);
      expect(run).toMatchObject({
        code: 0,
        stderr: expect.stringContaining("have the same peer URL, http://a:4101"),
      });
    },
  );

  test("health --members fails for a voter that is down", async () => {
    const url = await sharedUrl(["a", "b"], [2n]);
    const run = await runCli(["--endpoints", url, "--timeout", "3s", "health", "--members"]);
    expect(run).toMatchObject({
      code: 6,
      stdout: expect.stringContaining("no connection to voter 0000000000000002"),
    });
  });
});

describe("status says who holds the cluster version back", () => {
  /** Each entry is the role, term and applied index of a member. Each member names itself as the holder. */
  test.each<[string, string, Record<string, [Role, bigint, bigint]>]>([
    [
      "the leader, which alone knows removed and silent members",
      "b",
      { a: [Role.FOLLOWER, 2n, 9n], b: [Role.LEADER, 2n, 8n], c: [Role.FOLLOWER, 2n, 8n] },
    ],
    [
      "a follower of a later term than that of a cut-off leader",
      "b",
      { a: [Role.LEADER, 1n, 5n], b: [Role.FOLLOWER, 2n, 9n] },
    ],
    [
      "the member that has applied the most entries if none leads",
      "a",
      { a: [Role.FOLLOWER, 2n, 9n], b: [Role.FOLLOWER, 3n, 8n] },
    ],
  ])("by the reply of %s", async (_, expected, members) => {
    const urls: string[] = [];
    for (const [name, [role, term, appliedIndex]] of Object.entries(members)) {
      const fake = await replicaOf(0xc1n);
      const header = { ...fake.header(), memberId: BigInt(urls.length + 1), term };
      const version = { clusterVersion: 1, clusterVersionHeldBackBy: [`reply of ${name}`] };
      fake.hooks.maintenance!.status = () => ({ header, name, role, appliedIndex, ...version });
      urls.push(fake.url);
    }
    const { stdout } = await runCli(["--endpoints", urls.join(","), "status", "--only"]);
    expect(stdout).toContain(`Cluster version 1. Version 2 waits:\n  reply of ${expected}\n`);
  });
});
