import { describe, expect, test } from "vitest";
import { runCli } from "../testing/cli-run.ts";
import { replica } from "../testing/client-harness.ts";
import type { FakeReplica } from "../testing/fake-replica.ts";

/** A replica that lists itself as the only member, or the replica at `memberUrl`. */
async function replicaOf(clusterId: bigint, memberUrl?: string): Promise<FakeReplica> {
  const fake = await replica();
  fake.clusterId = clusterId;
  const members = [{ id: 1n, clientUrl: memberUrl ?? fake.url }];
  fake.hooks.cluster = { listMembers: () => ({ header: fake.header(), members }) };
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
});

test("an endpoint that is another address of a member is not shown as a further one", async () => {
  const member = await replicaOf(0xc1n);
  const alias = await replicaOf(0xc1n, member.url);
  const run = await runCli(["--endpoints", `${member.url},${alias.url}`, "-o", "json", "status"]);
  expect(JSON.parse(run.stdout)).toMatchObject([{ endpoint: member.url }]);
});

test.each(["health", "status --only", "hash --only"])("%s fails if --endpoints is empty", async (command) => {
  expect(await runCli(["--endpoints", "", ...command.split(" ")])).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("--endpoints is empty"),
  });
});
