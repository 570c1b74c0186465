import { createClient, createRouterTransport } from "@connectrpc/connect";
import { BackupService } from "@rstore/proto/rstore/v1/backup";
import { createBackupApi } from "@rstore/replica/internal/rpc/backup-service";
import { testLimits } from "@rstore/replica/internal/rpc/fake-replica";
import { replicaOf } from "@rstore/replica/internal/rpc/member-harness";
import { openLoneMember } from "@rstore/replica/internal/runtime/lone-member-harness";
import { expect, onTestFinished, test } from "vitest";

test("a member refuses a fifth backup until one of the four has ended", async ({ signal }) => {
  const lone = await openLoneMember({});
  onTestFinished(() => lone.close());
  // This transport has no buffers, so a backup stays open until its caller reads on.
  const transport = createRouterTransport(createBackupApi(replicaOf(lone), { limits: testLimits }).routes);
  const begin = async (until: AbortSignal) => {
    const responses = createClient(BackupService, transport).readBackup({}, { signal: until });
    return (await responses[Symbol.asyncIterator]().next()).value.part.case;
  };
  const first = new AbortController();
  for (const until of [first.signal, signal, signal, signal]) expect(await begin(until)).toBe("begin");

  await expect(begin(signal)).rejects.toThrow("already answers 4 backups");
  first.abort();
  expect(await begin(signal)).toBe("begin");
});
