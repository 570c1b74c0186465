import { execFile } from "node:child_process";
import { closeSync, constants, openSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { createClient } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { Client } from "@rstore/client";
import { Cluster as Members } from "@rstore/proto/etcd/rpc";
import { announced } from "@rstore/proto/testing/skips";
import { createTestAuthority, type TestAuthority } from "@rstore/proto/testing/test-authority";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import type { Cluster } from "../cluster/cluster.ts";
import { eventually } from "../cluster/eventually.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";
import { findEtcd } from "../etcd/find-etcd.ts";

const run = promisify(execFile);
const etcd = findEtcd();
const missing = "missing" in etcd && etcd.missing;
const rstore = fileURLToPath(new URL("../../client/bin/rstore.js", import.meta.url));

let authority: TestAuthority;
let foreign: TestAuthority;
beforeAll(async () => {
  [authority, foreign] = await Promise.all([createTestAuthority(), createTestAuthority()]);
});
afterAll(() => {
  authority.close();
  foreign.close();
});

/** A replica that serves TLS and plain connections on its client port. */
async function replicaWithTls(): Promise<{ cluster: Cluster; url: string }> {
  const { certFile, keyFile } = await authority.issue("server");
  const settings = { clientTls: "optional", clientTlsCertFile: certFile, clientTlsKeyFile: keyFile };
  const cluster = await clusterForTest(1, { settings });
  return { cluster, url: cluster.replica(0).clientUrl.replace("http:", "https:") };
}

describe("a replica with TLS for clients", () => {
  it("ends after SIGTERM while a read of its certificate hangs", async () => {
    const { certFile, keyFile } = await authority.issue("hanging");
    const settings = { clientTls: "optional", clientTlsCertFile: certFile, clientTlsKeyFile: keyFile };
    const cluster = await clusterForTest(1, { settings });
    rmSync(certFile);
    await run("mkfifo", [certFile]);
    // This fails until the pipe has a reader.
    const open = () => openSync(certFile, constants.O_WRONLY | constants.O_NONBLOCK);
    const pipe = await eventually("the replica reads its certificate", open);
    onTestFinished(() => closeSync(pipe));
    expect(await cluster.replica(0).stop()).toBe(0);
  });

  it("is called by curl with the file of the authority, and logs that another one isn't trusted", async () => {
    const { cluster, url } = await replicaWithTls();
    const { stdout } = await run("curl", ["-sS", "--cacert", authority.caFile, `${url}/status`]);
    expect(JSON.parse(stdout)).toMatchObject({ role: "leader" });
    const refused = run("curl", ["-sS", "--cacert", foreign.caFile, `${url}/status`]);
    await expect(refused).rejects.toThrow(/certificate/);
    await eventually("the log names the alert", () =>
      /tls\.refused.*unknown ca/.test(cluster.replica(0).log()),
    );
  });

  it("is called by rstore, which reaches all members over TLS although they advertise http URLs", async () => {
    const { url } = await replicaWithTls();
    const flags = ["--endpoints", url, "--ca-file", authority.caFile, "-o", "json"];
    const { stdout } = await run(process.execPath, [rstore, ...flags, "status"]);
    expect(JSON.parse(stdout)).toMatchObject([{ endpoint: url, role: "leader" }]);
  });

  it("lists https URLs for etcd clients that have TLS, and the advertised http URLs for others", async () => {
    const { cluster, url } = await replicaWithTls();
    for (const baseUrl of [url, cluster.replica(0).clientUrl]) {
      const listed = { members: [{ clientURLs: [baseUrl] }] };
      const transport = createGrpcTransport({ baseUrl, nodeOptions: { ca: authority.cert } });
      expect(await createClient(Members, transport).memberList({})).toMatchObject(listed);
      // Patroni uses the JSON gateway over HTTP/1.1.
      for (const protocol of ["--http1.1", "--http2-prior-knowledge"]) {
        const flags = ["-sS", protocol, "--cacert", authority.caFile, "-d", "{}"];
        const { stdout } = await run("curl", [...flags, `${baseUrl}/v3/cluster/member/list`]);
        expect(JSON.parse(stdout), protocol).toMatchObject(listed);
      }
    }
  });

  it.skipIf(announced(missing))("is called by etcdctl with the file of the authority", async () => {
    const { url } = await replicaWithTls();
    const etcdctl = join(dirname("program" in etcd ? etcd.program : ""), "etcdctl");
    const flags = ["--endpoints", url, "--cacert", authority.caFile];
    expect((await run(etcdctl, [...flags, "put", "a", "1"])).stdout).toBe("OK\n");
    expect((await run(etcdctl, [...flags, "get", "a"])).stdout).toBe("a\n1\n");
  });

  it("keeps calls going while its certificate is replaced", async () => {
    const { cluster, url } = await replicaWithTls();
    const client = new Client({ endpoints: [url], discover: false, tls: { ca: authority.cert } });
    onTestFinished(() => client.close());
    let isReplaced = false;
    const writes = (async () => {
      let count = 0;
      for (; !isReplaced; count++) await client.put("a", `${count}`);
      return count;
    })();
    await authority.issue("server");
    const loaded = () =>
      cluster
        .replica(0)
        .log()
        .match(/certificate\.loaded/g)?.length === 2;
    await eventually("the new certificate is in use", loaded).finally(() => {
      isReplaced = true;
    });
    const count = await writes;
    expect((await client.get("a")).keyValue?.version).toBe(BigInt(count));
  });
});
