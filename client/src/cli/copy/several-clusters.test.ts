import { Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import { Role } from "@rstore/proto/rstore/v1/maintenance";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { runCli } from "../../testing/cli-run.ts";
import { clientOf, closedUrl, replica } from "../../testing/client-harness.ts";
import { FakeEtcd } from "../../testing/fake-etcd.ts";
import { type FakeReplica, operationError } from "../../testing/fake-replica.ts";
import { FakeStore } from "../../testing/fake-store.ts";

const stdin = '{"key":"a","value":"1"}\n';

async function replicaOf(clusterId: bigint, role = Role.LEADER): Promise<FakeReplica> {
  const fake: FakeReplica = await replica({
    cluster: { listMembers: () => ({ header: fake.header() }) },
    maintenance: { status: () => ({ header: fake.header(), role }) },
  });
  fake.clusterId = clusterId;
  return fake;
}

function rstore(urls: readonly string[], ...argv: string[]) {
  return runCli(["--endpoints", urls.join(","), "--timeout", "40s", ...argv], { stdin });
}

test.each(["export", "import", "import --from-etcd ETCD"])(
  "%s refuses endpoints of different clusters before it copies a key",
  async (command) => {
    const etcd = await new FakeEtcd().start();
    onTestFinished(() => etcd.stop());
    etcd.put("a", "1");
    const [one, other] = [await replicaOf(0xc1n), await replicaOf(0xc2n)];
    const run = await rstore([one.url, other.url], ...command.replace("ETCD", etcd.url).split(" "));
    expect(run).toMatchObject({ code: 2, stdout: "", stderr: expect.stringContaining("different clusters") });
    expect([...one.batches, ...other.batches]).toEqual([]);
  },
);

test("an import accepts endpoints that are down, blank, or removed from another cluster", async () => {
  const member = await replicaOf(0xc1n);
  const outside = [await replicaOf(0n, Role.UNINITIALIZED), await replicaOf(0xc2n, Role.REMOVED)];
  const urls = [member.url, await closedUrl(), ...outside.map(({ url }) => url)];
  // No key has the prefix, because the fakes would accept a write in any role.
  expect(await rstore(urls, "import", "--prefix", "b")).toMatchObject({ code: 0 });
});

test("an export fails if its address leads to another cluster after the first response", async () => {
  const fake = await replicaOf(0xc1n);
  await clientOf([fake]).put("a", "1");
  const range = fake.store.range.bind(fake.store);
  fake.store.range = (request) => {
    fake.clusterId = 0xc2n;
    return range(request);
  };
  const { code, stdout, stderr } = await rstore([fake.url], "export");
  expect(stderr).toMatch(/began in cluster 0+c1, and now cluster 0+c2 answers.*only one cluster/);
  expect(code).not.toBe(0);
  expect(stdout).not.toMatch(/"key"|"end"/);
});

describe("an import whose address leads to another cluster after its start", () => {
  const failure = {
    code: 1,
    stdout: "",
    stderr: expect.stringMatching(/began in cluster 0+c1, and now cluster 0+c2 answers/),
  };

  /** The other cluster answers from the second write on. It does not know the sessions of the first one. */
  async function changingReplica({ hasSessions }: { hasSessions: boolean }): Promise<FakeReplica> {
    const fake = await replicaOf(0xc1n);
    fake.store.hasSessions = hasSessions;
    fake.hooks.batch = () => {
      if (fake.batches.length !== 2) return undefined;
      fake.clusterId = 0xc2n;
      fake.store = new FakeStore();
      fake.store.hasSessions = hasSessions;
      return undefined;
    };
    return fake;
  }

  async function importFromEtcd(to: FakeReplica, lease = 0n) {
    const etcd = await new FakeEtcd().start();
    onTestFinished(() => etcd.stop());
    etcd.leases.add(lease);
    for (const key of ["a", "b"]) etcd.put(key, "1", lease);
    return rstore([to.url], "import", "--from-etcd", etcd.url);
  }

  test.each([true, false])("fails, and names no line to continue at (sessions: %s)", async (hasSessions) => {
    const fake = await changingReplica({ hasSessions });
    const run = await runCli(["--endpoints", fake.url, "--timeout", "40s", "import"], {
      stdin: stdin.repeat(2),
    });
    expect(run).toMatchObject(failure);
    expect(run.stderr).not.toContain("continue with");
    expect(fake.batches).toHaveLength(2);
  });

  test("writes no key of an etcd there", async () => {
    const fake = await changingReplica({ hasSessions: true });
    expect(await importFromEtcd(fake)).toMatchObject(failure);
    expect((await clientOf([fake]).range()).keyValues).toEqual([]);
  });

  test("grants no lease of an etcd there", async () => {
    const grant = vi.fn(() => ({ ttlMs: 60_000n }));
    const keepAlive = () => ({ header: { clusterId: 0xc2n, leaderId: 1n }, ttlMs: [0n] });
    expect(await importFromEtcd(await replica({ lease: { keepAlive, grant } }), 7n)).toMatchObject(failure);
    expect(grant).not.toHaveBeenCalled();
  });

  test("does not report success if it has compared the etcd with that cluster", async () => {
    const fake: FakeReplica = await replica({
      kv: {
        async *rangeStream({ range }) {
          const page = fake.store.range(range!);
          yield { header: { clusterId: fake.batches.length > 0 ? 0xc2n : 0xc1n, leaderId: 1n }, ...page };
        },
      },
    });
    expect(await importFromEtcd(fake)).toMatchObject(failure);
  });
});

test("an import ignores the cluster of a removed replica that refuses a write", async () => {
  const fake = await replicaOf(0xc1n);
  const header = fake.header();
  const isRemoved = (): boolean => fake.batches.length === 1;
  fake.header = () => (isRemoved() ? { ...header, clusterId: 0xc2n, leaderId: 0n } : header);
  fake.hooks.operation = () =>
    isRemoved() ? operationError(Reason.MEMBER_REMOVED, Outcome.NOT_APPLIED) : undefined;
  expect(await rstore([fake.url], "import")).toMatchObject({ code: 0, stdout: "imported 1 key\n" });
});
