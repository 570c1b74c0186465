import { expect, it } from "vitest";
import { clusterForTest } from "../cluster/use-cluster.ts";

it("a replica writes its audit log even if it logs only warnings", async () => {
  const cluster = await clusterForTest(1, { settings: { auditLog: "keys", logLevel: "warn" } });
  await cluster.client().put("audited-key", "value");
  await expect.poll(() => cluster.replica(0).log(), { timeout: 10_000 }).toContain("audited-key");
});
