import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { clusterForTest } from "../cluster/use-cluster.ts";

it("a replica writes its audit log with the caller's address, even if it logs only warnings", async () => {
  const cluster = await clusterForTest(1, { settings: { auditLog: "keys", logLevel: "warn" } });
  const replica = cluster.replica(0);
  // The fast path, HTTP/1.1, and the general way over HTTP/2.
  await cluster.client().put("audited/client", "value");
  for (const version of ["--http1.1", "--http2-prior-knowledge"]) {
    const url = `${replica.clientUrl}/key/audited/${version}`;
    await promisify(execFile)("curl", ["-sSf", version, "-X", "PUT", "-d", "1", url]);
  }
  const audited = (): unknown[] =>
    (replica.log().match(/^.*audited\/.*\}$/gm) ?? []).map((line) => JSON.parse(line));
  await expect.poll(audited, { timeout: 10_000 }).toHaveLength(3);
  expect(audited()).toMatchObject(Array(3).fill({ user: "unknown", from: "127.0.0.1" }));
});
