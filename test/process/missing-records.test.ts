import { join } from "node:path";
import { hideRecord } from "@rstore/replica/internal/storage/testing/hide-record";
import { expect, it } from "vitest";
import { clusterForTest } from "../cluster/use-cluster.ts";

it("a replica whose disk has lost a key that nobody reads ends, and has the key again after its next start (B7)", async () => {
  const cluster = await clusterForTest(3);
  await cluster.write("key", "a value");
  await cluster.write("other", "the hidden value");
  await cluster.expectConverged();
  const follower = await cluster.follower();
  await follower.stop();
  hideRecord(join(follower.dataDir, "store", "data.mdb"), "the hidden value");

  follower.spawn();
  expect(await follower.exit).toMatchObject({ code: 74 });
  expect(follower.log()).toMatch(/store\/ is damaged: a change of revision \d+ is missing/);

  await follower.start();
  await cluster.expectConverged();
  const client = cluster.client({ endpoints: [follower.clientUrl], discover: false });
  expect(await client.getText("other", { consistency: "serializable" })).toBe("the hidden value");
});
