import dns from "node:dns";
import { networkInterfaces } from "node:os";
import { Role } from "@rstore/proto/rstore/v1/maintenance";
import { announced } from "@rstore/proto/testing/skips";
import { describe, expect, test, vi } from "vitest";
import { runCli } from "./testing/cli-run.ts";
import { clientOf, ends, failure } from "./testing/client-harness.ts";
import { FakeReplica } from "./testing/fake-replica.ts";

const hasIPv6 = Object.values(networkInterfaces()).some((all) =>
  all?.some(({ address }) => address === "::1"),
);

async function replicaAt(host: string): Promise<FakeReplica> {
  const fake = await new FakeReplica().start(0, host);
  ends.push(() => fake.stop());
  return fake;
}

/** Makes a host name resolve to an IPv4 and an IPv6 address, regardless of the system's preference. */
function resolveToBoth(): void {
  const addresses = [
    { address: "127.0.0.1", family: 4 },
    { address: "::1", family: 6 },
  ];
  const lookup = (_name: string, _options: unknown, done: (error: null, all: typeof addresses) => void) =>
    process.nextTick(done, null, addresses);
  const spy = vi.spyOn(dns, "lookup").mockImplementation(lookup as never);
  ends.push(() => spy.mockRestore());
}

describe.skipIf(announced(!hasIPv6 && "this machine lacks the IPv6 address ::1"))("IPv6", () => {
  test("the command line accepts a literal address, including one that a member advertises", async () => {
    const fake = await replicaAt("::1");
    const { url } = fake;
    expect(url).toMatch(/^http:\/\/\[::1\]:\d+$/);
    fake.leaderClientUrl = url;
    fake.hooks.maintenance = { status: () => ({ header: fake.header(), name: "a", role: Role.LEADER }) };
    fake.hooks.cluster = {
      listMembers: () => ({ header: fake.header(), members: [{ id: 1n, clientUrl: url }] }),
    };
    for (const argv of [
      ["put", "a", "1"],
      ["get", "a"],
      ["status"],
      ["health", "--members"],
      ["member", "list"],
    ]) {
      const run = await runCli(["--endpoints", `${url},${url.slice("http://".length)}`, ...argv]);
      expect(run, argv.join(" ")).toMatchObject({ code: 0, stderr: "" });
    }
  });

  test.each(["127.0.0.1", "::1"])(
    "a name with IPv4 and IPv6 addresses reaches a replica that listens only on %s",
    async (host) => {
      const { port } = new URL((await replicaAt(host)).url);
      resolveToBoth();
      await clientOf([`http://both.example:${port}`]).put("a", "1");
    },
  );

  test("if no address of a name answers, the error lists each address", async () => {
    resolveToBoth();
    const error = await failure(clientOf(["http://both.example:1"], { timeoutMs: 1_000 }).get("a"));
    expect(error.message).toMatch(/ECONNREFUSED 127\.0\.0\.1:1, .*ECONNREFUSED ::1:1/);
  });
});

test("an IPv6 address without brackets is refused, and the error shows the correct form", async () => {
  const run = await runCli(["--endpoints", "::1:4001", "get", "a"]);
  expect(run).toMatchObject({ code: 2, stderr: expect.stringContaining("http://[::1]:4001") });
});

test("attempts to connect to a name that gets no answer don't start a lookup each", async () => {
  const lookup = vi.spyOn(dns, "lookup").mockImplementation(() => {});
  ends.push(() => lookup.mockRestore());
  const clients = Array.from({ length: 5 }, () => clientOf(["http://silent.example:1"], { timeoutMs: 200 }));
  await Promise.all(clients.map((client) => failure(client.get("a"))));
  expect(lookup).toHaveBeenCalledTimes(2);
  for (const call of lookup.mock.calls) (call.at(-1) as (error: Error) => void)(new Error("no answer"));
});
