import { createTestAuthority, type TestAuthority } from "@rstore/proto/testing/test-authority";
import { onTestFinished } from "vitest";
import type { Cluster } from "./cluster.ts";
import { clusterForTest } from "./use-cluster.ts";

/** Creates one replica for the current test. It serves plain connections and TLS, and accepts client certificates of the authority. */
export async function clusterWithClientCertificates(): Promise<{
  readonly cluster: Cluster;
  readonly authority: TestAuthority;
}> {
  const authority = await createTestAuthority();
  onTestFinished(() => authority.close());
  const server = await authority.issue("server");
  const settings = {
    clientTls: "optional",
    clientTlsCertFile: server.certFile,
    clientTlsKeyFile: server.keyFile,
    clientTlsCaFile: authority.caFile,
  };
  return { cluster: await clusterForTest(1, { settings }), authority };
}
