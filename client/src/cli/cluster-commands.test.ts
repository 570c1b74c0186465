import { Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import { describe, expect, test } from "vitest";
import { runCli } from "../testing/cli-run.ts";
import { replica } from "../testing/client-harness.ts";
import { type FakeReplica, wireError } from "../testing/fake-replica.ts";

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
