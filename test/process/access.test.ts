import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { Client, RstoreError } from "@rstore/client";
import { createTestAuthority } from "@rstore/proto/testing/test-authority";
import { expect, it, onTestFinished } from "vitest";
import { clusterWithClientCertificates } from "../cluster/client-certificates.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { eventually } from "../cluster/eventually.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";

const rstore = fileURLToPath(new URL("../../client/bin/rstore.js", import.meta.url));

/** Runs `rstore` with one line of input. */
async function run(
  url: string,
  command: string,
  input = "",
  env: Readonly<Record<string, string>> = {},
): Promise<string> {
  const args = [rstore, "--endpoints", url, "--timeout", "30s", ...command.split(" ")];
  const running = promisify(execFile)(process.execPath, args, { env: { ...process.env, ...env } });
  running.child.stdin?.end(`${input}\n`);
  return (await running).stdout;
}

/** Switches access control on. Alice may use the keys below `app/`. */
async function secure(cluster: Cluster): Promise<void> {
  const url = cluster.replica(0).clientUrl;
  await run(url, "user add root", "secret");
  await run(url, "user grant-role root root");
  await run(url, "user add alice", "secret");
  await run(url, "role add app");
  await run(url, "role grant-permission app readwrite app/ --prefix");
  await run(url, "user grant-role alice app");
  await run(url, "access enable");
}

const reasonOf = (call: Promise<unknown>): Promise<unknown> =>
  call.then(
    () => "served",
    (error: unknown) => (error instanceof RstoreError ? error.reason : error),
  );

it("users, rights and logins hold on every member, also after all have restarted", async () => {
  const cluster = await clusterForTest(3);
  await secure(cluster);
  const clientAt = (url: string, auth?: { readonly token: string }) => {
    const client = new Client({
      endpoints: [url],
      discover: false,
      timeoutMs: 60_000,
      ...(auth && { auth }),
    });
    onTestFinished(() => client.close());
    return client;
  };
  const { AccessService } = await import("@rstore/proto/rstore/v1/access");
  const login = await fetch(`${cluster.replica(0).clientUrl}/${AccessService.typeName}/Login`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ user: "alice", password: "secret" }),
  });
  const { token } = (await login.json()) as { readonly token: string };
  const expectRights = async (): Promise<void> => {
    for (const { name, clientUrl } of cluster.replicas) {
      // Two of three members pass the write on to the leader.
      const client = clientAt(clientUrl, { token });
      expect(await reasonOf(client.put(`app/${name}`, "1")), name).toBe("served");
      expect(await reasonOf(client.get(`app/${name}`)), name).toBe("served");
      expect(await reasonOf(client.put("other", "1")), name).toBe("permission-denied");
      expect(await reasonOf(client.get("other")), name).toBe("permission-denied");
      expect(await reasonOf(clientAt(clientUrl).get("app/a")), name).toBe("unauthenticated");
    }
  };
  await expectRights();
  await Promise.all(cluster.replicas.map((replica) => replica.kill()));
  await Promise.all(cluster.replicas.map((replica) => replica.start()));
  await expectRights();
  const url = cluster.replica(1).clientUrl;
  const env = { RSTORE_USER: "root:secret" };
  expect(await run(url, "access status", "", env)).toBe("access control is on; you are root\n");
  // On the port for members, an administrator needs no password.
  await run(cluster.replica(2).peerUrl, "user passwd root", "found again");
  await expect
    .poll(() => cluster.replica(2).log())
    .toContain("on the port for members asks for set-password: user root");
  env.RSTORE_USER = "root:found again";
  const hashes = await run(url, "hash -o json", "", env);
  expect(JSON.parse(hashes)).toMatchObject({ equal: true });
});

it("a client certificate identifies a user, on each way that calls take", async () => {
  const { cluster, authority } = await clusterWithClientCertificates();
  const plain = cluster.replica(0).clientUrl;
  const url = plain.replace("http:", "https:");
  const [alice, nobody] = await Promise.all([authority.issue("alice"), authority.issue("nobody")]);
  const ca = readFileSync(authority.caFile);
  const clientOf = ({ cert, key }: { readonly cert: string; readonly key: string }, more = {}) => {
    const client = new Client({ endpoints: [url], discover: false, tls: { ca, cert, key }, ...more });
    onTestFinished(() => client.close());
    return client;
  };
  // These clients find access control off. When it is on, they must log in instead of being refused for their certificate.
  const withPassword = (certificate = nobody) =>
    clientOf(certificate, { auth: { user: "alice", password: "secret" }, timeoutMs: 60_000 });
  const [writer, watcher] = [withPassword(), withPassword()];
  // The user of this certificate exists and has no rights, so a replica refuses single operations of a batch.
  await run(plain, "user add bob --no-password");
  const bob = await authority.issue("bob");
  const [bobReader, bobWriter] = [withPassword(bob), withPassword(bob)];
  await Promise.all([bobReader.get("app/a"), bobWriter.put("app/a", "0")]);
  const { revision } = await writer.put("app/a", "0");
  const watches = [1, 2].map(() => watcher.watch({ key: "app/a" }, { startRevision: revision + 1n }));
  await Promise.all(watches.map((watch) => watch.started()));
  const changes = Promise.all(watches.map((watch) => reasonOf(watch[Symbol.asyncIterator]().next())));
  await secure(cluster);
  expect(await reasonOf(writer.put("app/a", "1"))).toBe("served");
  expect(await changes).toEqual(["served", "served"]);
  expect(await reasonOf(writer.put("other", "1"))).toBe("permission-denied");
  expect(await reasonOf(bobWriter.put("app/a", "1"))).toBe("served");
  expect(await reasonOf(bobReader.get("app/a"))).toBe("served");
  expect(await reasonOf(bobReader.get("other"))).toBe("permission-denied");
  expect(await reasonOf(watcher.watch({ key: "other" }).started())).toBe("permission-denied");

  const client = clientOf(alice);
  await eventually("alice is served", async () => (await reasonOf(client.put("app/a", "1"))) === "served");
  expect(await reasonOf(client.put("other", "1"))).toBe("permission-denied");
  expect(await reasonOf(clientOf(nobody).get("app/a"))).toBe("permission-denied");
  // Streams of ranges take the general way over HTTP/2, and curl uses HTTP/1.1.
  const pages = client.rangePages({ prefix: "app/" });
  for await (const page of pages) expect(page.keyValues).toHaveLength(1);
  const curl = async (...flags: readonly string[]): Promise<string> => {
    const certificate = ["--cacert", authority.caFile, "--cert", alice.certFile, "--key", alice.keyFile];
    const args = ["-sS", "-o", "/dev/null", "-w", "%{http_code}", ...certificate, ...flags];
    return (await promisify(execFile)("curl", args)).stdout;
  };
  for (const version of ["--http1.1", "--http2"]) {
    expect(await curl(version, `${url}/key/app/a`), version).toBe("200");
    expect(await curl(version, `${url}/key/other`), version).toBe("403");
  }
  // Node.js sends no certificate if it lacks the key, and reports no error.
  await expect(clientOf({ cert: alice.cert, key: "" }).get("app/a")).rejects.toMatchObject({
    reason: "unauthenticated",
    message: expect.stringContaining("the replica asked for a certificate, and got none"),
  });
  await expect(clientOf(await authority.issue("")).get("app/a")).rejects.toMatchObject({
    reason: "unauthenticated",
    message: expect.stringContaining("must have exactly one common name"),
  });
});

it("with --metrics-access users, the metrics port serves probes to everybody, and the rest to users only", async () => {
  const authority = await createTestAuthority();
  onTestFinished(() => authority.close());
  const server = await authority.issue("server");
  const cluster = await clusterForTest(0, {
    settings: {
      metricsAccess: "users",
      metricsTls: "optional",
      metricsTlsCertFile: server.certFile,
      metricsTlsKeyFile: server.keyFile,
      metricsTlsCaFile: authority.caFile,
    },
  });
  const replica = await cluster.addReplica();
  const closed = ["/metrics", "/console", "/console/state.json", "/other"];
  const open = ["/livez", "/readyz?verbose"];
  const get = (path: string, authorization?: string) =>
    fetch(`${replica.metricsUrl}${path}`, authorization === undefined ? {} : { headers: { authorization } });
  const expectClosed = async (status: number, why: string): Promise<void> => {
    for (const path of closed) {
      const answer = await get(path, basic("alice:secret"));
      expect([path, answer.status]).toEqual([path, status]);
      expect(await answer.text()).toContain(why);
    }
  };
  const basic = (text: string): string => `Basic ${Buffer.from(text).toString("base64")}`;
  await expectClosed(503, "this replica has no cluster yet");
  expect((await get("/livez")).status).toBe(200);
  await cluster.bootstrap(replica);
  await replica.ready();
  await expectClosed(503, "access control is off: `rstore access enable`");
  await secure(cluster);
  // A user without any role.
  await run(replica.clientUrl, "user add prometheus", "scrape", { RSTORE_USER: "root:secret" });
  for (const path of open) expect((await get(path)).status, path).toBe(200);
  for (const path of closed) {
    const statuses = [undefined, basic("prometheus:wrong"), "Bearer nonsense", basic("prometheus:scrape")];
    const answers = await Promise.all(statuses.map((authorization) => get(path, authorization)));
    expect(answers.map(({ status }) => status)).toEqual([401, 401, 401, path === "/other" ? 404 : 200]);
    expect(answers[0]!.headers.get("www-authenticate")).toContain("Basic");
    expect(await answers[0]!.json()).toMatchObject({
      reason: "unauthenticated",
      error: expect.stringContaining("--metrics-tls-ca-file"),
    });
  }
  const body = JSON.stringify({ name: "prometheus", password: "scrape" });
  const login = await fetch(`${replica.clientUrl}/v3/auth/authenticate`, { method: "POST", body });
  const { token } = (await login.json()) as { readonly token: string };
  expect((await get("/metrics", `Bearer ${token}`)).status).toBe(200);
  const url = `${replica.metricsUrl.replace("http:", "https:")}/metrics`;
  for (const [name, status] of [
    ["prometheus", "200"],
    ["nobody", "403"],
  ] as const) {
    const { certFile, keyFile } = await authority.issue(name);
    const certificate = ["--cacert", authority.caFile, "--cert", certFile, "--key", keyFile];
    const args = ["-sS", "-o", "/dev/null", "-w", "%{http_code}", ...certificate, url];
    expect((await promisify(execFile)("curl", args)).stdout).toBe(status);
  }
});
