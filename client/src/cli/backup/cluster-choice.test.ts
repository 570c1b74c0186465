import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { create } from "@bufbuild/protobuf";
import { ReadBackupResponseSchema } from "@rstore/proto/rstore/v1/backup";
import { expect, onTestFinished, test, vi } from "vitest";
import { runCli } from "../../testing/cli-run.ts";
import { farUrlOf, replica } from "../../testing/client-harness.ts";
import type { FakeReplica } from "../../testing/fake-replica.ts";

/** A replica whose revision rises with each backup. */
async function replicaOf(clusterId: bigint, leaderId = 2n): Promise<FakeReplica> {
  const fake: FakeReplica = await replica({
    maintenance: { status: () => ({ header: { ...fake.header(), leaderId } }) },
    async *readBackup({ afterRevision }) {
      const header = { clusterId: fake.clusterId };
      const begin = { header, afterRevision, revision: afterRevision + 1n, timeMs: BigInt(Date.now()) };
      yield create(ReadBackupResponseSchema, { part: { case: "begin", value: begin } });
      yield create(ReadBackupResponseSchema, { part: { case: "end", value: {} } });
    },
  });
  fake.clusterId = clusterId;
  return fake;
}

function backUp(replicas: readonly { readonly url: string }[], ...flags: readonly string[]) {
  const folder = mkdtempSync(join(tmpdir(), "rstore-clusters-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const endpoints = replicas.map(({ url }) => url).join(",");
  const ended = runCli(["--endpoints", endpoints, "backup", "create", folder, ...flags]);
  return { ended, copies: () => readdirSync(folder).filter((name) => /-full-.*\.backup$/.test(name)) };
}

test.each([
  ["the most endpoints", 2n, "c1"],
  ["a leader", 0n, "c2"],
])("of two clusters, the one with %s is backed up, and both are named (B3)", async (_, leaderId, chosen) => {
  const replicas = [replicaOf(0xc2n), replicaOf(0xc1n, leaderId), replicaOf(0xc1n, leaderId)];
  const { ended, copies } = backUp(await Promise.all(replicas));
  const stderr = expect.stringMatching(`different clusters: cluster 0+${chosen} at .* is backed up, and`);
  expect(await ended).toMatchObject({ code: 0, stderr });
  expect(copies()).toEqual([expect.stringMatching(`^0+${chosen}-`)]);
});

test("a second cluster that is far away is named if the timeout allows it (B3)", async () => {
  const replicas = [await replicaOf(0xc1n), { url: await farUrlOf(await replicaOf(0xc2n)) }];
  const { stderr } = await backUp(replicas, "--timeout", "40s").ended;
  expect(stderr).toContain("different clusters");
});

test("--follow changes to the cluster that has most endpoints now, and reports each change once (B3)", async () => {
  const replicas = await Promise.all([0xc2n, 0xc1n, 0xc1n].map((clusterId) => replicaOf(clusterId)));
  const { ended, copies } = backUp(replicas, "--follow", "--every", "1s");
  const copied = (...clusters: readonly string[]): Promise<void> =>
    vi.waitFor(() => expect(copies().map((name) => name.slice(14, 16))).toEqual(clusters), 20_000);
  await copied("c1");
  replicas[2]!.clusterId = 0xc2n;
  await copied("c1", "c2");
  process.emit("SIGINT", "SIGINT");
  const { code, stderr } = await ended;
  expect(code).toBe(0);
  expect(stderr.match(/different clusters: cluster \w+/g)).toHaveLength(2);
});
