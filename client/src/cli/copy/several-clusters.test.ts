import { Role } from "@rstore/proto/rstore/v1/maintenance";
import { expect, onTestFinished, test } from "vitest";
import { runCli } from "../../testing/cli-run.ts";
import { clientOf, closedUrl, replica } from "../../testing/client-harness.ts";
import { FakeEtcd } from "../../testing/fake-etcd.ts";
import type { FakeReplica } from "../../testing/fake-replica.ts";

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
