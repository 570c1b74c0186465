import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { Code } from "@connectrpc/connect";
import { announced } from "@rstore/proto/testing/skips";
import {
  createTestAuthority,
  type IssuedFiles,
  type TestAuthority,
} from "@rstore/proto/testing/test-authority";
import { ADMINISTRATORS } from "@rstore/proto/words/administrators";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Cluster, refusal } from "../cluster/cluster.ts";
import { checkOutReleased, missingHistory } from "../cluster/released.ts";
import { replicaBinary } from "../cluster/replica-process.ts";
import { type CallerCertificate, membershipAt } from "../cluster/services.ts";
import { shortCertificates } from "../cluster/short-certificates.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";
import { lightLoad, startWriters } from "./writers.ts";

const run = promisify(execFile);
const rstore = fileURLToPath(new URL("../../client/bin/rstore.js", import.meta.url));
const released = checkOutReleased();
const missing = released === undefined && missingHistory;

let authority: TestAuthority;
let administrator: CallerCertificate;
let files: IssuedFiles;
beforeAll(async () => {
  authority = await createTestAuthority();
  files = await authority.issue("alice", { hosts: [], organization: ADMINISTRATORS });
  administrator = { ca: authority.cert, cert: files.cert, key: files.key };
});
afterAll(() => authority.close());

async function secureCluster(count: number): Promise<Cluster> {
  const { certFile, keyFile } = await authority.issue("member");
  const settings = {
    peerTls: "required",
    peerTlsCertFile: certFile,
    peerTlsKeyFile: keyFile,
    peerTlsCaFile: authority.caFile,
  };
  return clusterForTest(count, { settings, administrator });
}

describe("a cluster whose members require TLS", () => {
  it("changes its members for an administrator, and for a member only by its own removal", async () => {
    const cluster = await secureCluster(3);
    const leader = await cluster.leader();
    const { configurationIndex, members } = await cluster.listMembers();
    const asMember = membershipAt(leader.peerUrl, {
      ...(await authority.issue("caller")),
      ca: authority.cert,
    });
    expect((await asMember.getIdentity({})).clusterId).not.toBe(0n);
    const target = members.map(({ id, kind }) => ({ id, kind }));
    const follower = await cluster.follower();
    const followerId = await follower.memberId();
    const change = (expected: bigint, wanted: typeof target) =>
      asMember.changeMembership({ expectedConfigurationIndex: expected, members: wanted });
    const ids = { clusterId: 1n, memberId: 1n };
    for (const call of [
      () => asMember.bootstrap(ids),
      () => asMember.reset({ ...ids, removedIndex: 1n }),
      () => change(configurationIndex, target.slice(0, 1)),
      () => change(configurationIndex, [...target, { id: 7n, kind: members[0]!.kind }]),
      () =>
        change(
          configurationIndex + 1n,
          target.filter(({ id }) => id !== followerId),
        ),
    ]) {
      expect(await refusal(call())).toMatchObject({ code: Code.PermissionDenied });
    }
    expect(leader.log()).toContain("peer.call.refused");
    await change(
      configurationIndex,
      target.filter(({ id }) => id !== followerId),
    );
    expect((await cluster.listMembers()).members).toHaveLength(2);
  });

  it("refuses callers without a certificate, and serves the command line of an administrator", async () => {
    const cluster = await secureCluster(2);
    const [first, second] = [cluster.replica(0), cluster.replica(1)];
    await expect(membershipAt(first.peerUrl).getIdentity({})).rejects.toThrow();
    const flags = ["--endpoints", first.clientUrl, "-o", "json"];
    const identity = [
      "--ca-file",
      authority.caFile,
      "--cert-file",
      files.certFile,
      "--key-file",
      files.keyFile,
    ];
    const call = (...argv: string[]) => run(process.execPath, [rstore, ...flags, ...argv]);
    await expect(call("member", "remove", second.name)).rejects.toMatchObject({
      stderr: expect.stringMatching(/--cert-file/),
    });
    const left = JSON.parse((await call(...identity, "member", "remove", second.name)).stdout);
    expect(left.members).toHaveLength(1);
    await call(...identity, "reset", "--peer-url", second.peerUrl);
    // Users of etcd write https, to which members don't connect.
    const add = ["member", "add", "--learner", "--peer-url", second.peerUrl.replace("http:", "https:")];
    expect((await call(...identity, ...add)).stdout).toContain(`"${second.peerUrl}"`);
    const added = JSON.parse((await call(...identity, "member", "add", "--peer-url", second.peerUrl)).stdout);
    expect(added.members).toHaveLength(2);
  });

  it("moves leadership and collects diagnostics for the command line in the container of a replica", async () => {
    const cluster = await secureCluster(2);
    const leader = await cluster.leader();
    const other = await cluster.follower();
    const { certFile, keyFile } = await authority.issue("member");
    const elsewhere = await authority.issue("elsewhere", { hosts: ["elsewhere.example"] });
    const call = (files: Pick<IssuedFiles, "certFile" | "keyFile">, ...argv: string[]) => {
      const env = {
        ...process.env,
        RSTORE_ENDPOINTS: leader.clientUrl,
        RSTORE_PEER_TLS_CA_FILE: authority.caFile,
        RSTORE_PEER_TLS_CERT_FILE: files.certFile,
        RSTORE_PEER_TLS_KEY_FILE: files.keyFile,
      };
      return run(process.execPath, [rstore, ...argv], { env, encoding: "latin1" });
    };
    const own = { certFile, keyFile };
    await expect(call(elsewhere, "move-leader", other.name)).rejects.toMatchObject({
      stderr: expect.stringMatching(/certificate of an administrator/),
    });
    await call(own, "move-leader", other.name);
    expect((await cluster.leader()).name).toBe(other.name);
    const { stderr } = await call(own, "debug", "--file", "-");
    expect(stderr).not.toContain("only its status");
  });
});

describe.skipIf(announced(missing))("a cluster of version 0.1.0", () => {
  it("changes over to TLS between members with short-lived certificates, including a partial rollback, without a failed write", async () => {
    const oldBinary = `${released}/replica/bin/rstore-replica.js`;
    const cluster = await clusterForTest(3, { binary: oldBinary });
    const tls = await shortCertificates();
    const writers = startWriters(cluster.client(), 5, lightLoad);
    const replace = async (at: number, mode: "optional" | "required" | "old"): Promise<void> => {
      const replica = cluster.replica(at);
      expect(await replica.stop()).toBe(0);
      replica.runFrom(mode === "old" ? oldBinary : replicaBinary);
      if (mode === "old") replica.configure({}, undefined);
      else replica.configure({ ...tls.settings, peerTls: mode }, tls.administrator);
      await replica.start();
      await replica.ready();
    };
    try {
      await replace(0, "optional");
      await replace(1, "optional");
      // The change is reverted and started again.
      await replace(1, "old");
      await replace(1, "optional");
      await replace(2, "optional");
      for (const at of [0, 1, 2]) await replace(at, "required");
    } finally {
      expect(await writers.stop()).toEqual([]);
    }
    await cluster.expectConverged();
    expect(writers.written()).toBeGreaterThan(0);
  });
});
