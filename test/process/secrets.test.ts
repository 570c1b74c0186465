import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { gunzipSync } from "node:zlib";
import { createTestAuthority } from "@rstore/proto/testing/test-authority";
import { ADMINISTRATORS } from "@rstore/proto/words/administrators";
import { expect, it, onTestFinished } from "vitest";
import { clusterForTest } from "../cluster/use-cluster.ts";

const rstore = fileURLToPath(new URL("../../client/bin/rstore.js", import.meta.url));
const planted = (what: string): string => `planted-${what}-${randomBytes(8).toString("hex")}`;
const secrets = {
  password: planted("password"),
  wrongPassword: planted("wrong-password"),
  token: planted("token"),
  value: planted("value"),
  s3Key: planted("s3-key"),
  s3Token: planted("s3-token"),
};
const basic = (password: string): string => Buffer.from(`root:${password}`).toString("base64");

/** A replica with certificates on both ports that logs as much as it can. */
async function talkativeReplica() {
  const authority = await createTestAuthority();
  onTestFinished(() => authority.close());
  const server = await authority.issue("server");
  const alice = await authority.issue("alice", { hosts: [], organization: ADMINISTRATORS });
  const { certFile, keyFile } = server;
  const settings = {
    clientTls: "optional",
    clientTlsCertFile: certFile,
    clientTlsKeyFile: keyFile,
    peerTls: "required",
    peerTlsCertFile: certFile,
    peerTlsKeyFile: keyFile,
    peerTlsCaFile: authority.caFile,
    logLevel: "debug",
    auditLog: "keys",
  };
  const administrator = { ca: authority.cert, cert: alice.cert, key: alice.key };
  const cluster = await clusterForTest(1, { settings, administrator });
  const files = ["--ca-file", authority.caFile, "--cert-file", alice.certFile, "--key-file", alice.keyFile];
  return { replica: cluster.replica(0), files, privateKeys: [server.key, alice.key] };
}

/** The URL of a server in place of S3 that refuses every request. */
async function refusingBucket(): Promise<string> {
  const server = createServer((request, response) => {
    request.resume();
    response.writeHead(403, { "content-type": "application/xml" });
    response.end("<Error><Code>SignatureDoesNotMatch</Code><Message>wrong signature</Message></Error>");
  });
  server.listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Uses all secrets, rightly and wrongly. Returns what commands and responses said, and the token of a login. */
async function useSecrets(url: string): Promise<{ readonly said: string; readonly login: string }> {
  const said: string[] = [];
  const run = async (command: string, env: NodeJS.ProcessEnv = {}, input = ""): Promise<void> => {
    const argv = [rstore, "--endpoints", url, ...command.split(" ")];
    const running = promisify(execFile)(process.execPath, argv, { env: { ...process.env, ...env } });
    running.child.stdin?.end(`${input}\n`);
    const { stdout, stderr } = await running.catch((error: { stdout: string; stderr: string }) => error);
    said.push(stdout, stderr);
  };
  const ask = async (path: string, authorization: string): Promise<number> => {
    const answer = await fetch(`${url}${path}`, { headers: { authorization } });
    said.push(await answer.text());
    return answer.status;
  };
  await run("user add root", {}, secrets.password);
  await run("user grant-role root root");
  await run("access enable");
  const root = { RSTORE_USER: "root", RSTORE_PASSWORD: secrets.password };
  await run(`put a ${secrets.value}`, root);
  await run("get a", { RSTORE_USER: `root:${secrets.wrongPassword}` });
  const body = JSON.stringify({ name: "root", password: secrets.password });
  const answer = await fetch(`${url}/v3/auth/authenticate`, { method: "POST", body });
  const { token: login } = (await answer.json()) as { readonly token: string };
  expect(await ask("/key/missing", `Basic ${basic(secrets.password)}`)).toBe(404);
  expect(await ask("/key/missing", `Bearer ${login}`)).toBe(404);
  expect(await ask("/key/a", `Basic ${basic(secrets.wrongPassword)}`)).toBe(401);
  expect(await ask("/key/a", `Bearer ${secrets.token}`)).toBe(401);
  await run("backup create s3://bucket/place", {
    ...root,
    AWS_ENDPOINT_URL_S3: await refusingBucket(),
    AWS_REGION: "x",
    AWS_ACCESS_KEY_ID: "someone",
    AWS_SECRET_ACCESS_KEY: secrets.s3Key,
    AWS_SESSION_TOKEN: secrets.s3Token,
  });
  expect(said.at(-1)).toMatch(/signature/i);
  return { said: said.join("\n"), login };
}

it("no secret is in a log, a metric, the console, the archive of `rstore debug` or what commands say", async () => {
  const { replica, files, privateKeys } = await talkativeReplica();
  const { said, login } = await useSecrets(replica.clientUrl);
  const debug = [rstore, "--endpoints", replica.clientUrl, ...files, "debug", "--file", "-"];
  const { stdout } = await promisify(execFile)(process.execPath, debug, { encoding: "buffer" });
  const page = async (path: string): Promise<string> => (await fetch(`${replica.metricsUrl}${path}`)).text();
  const places = {
    said,
    log: replica.log(),
    archive: gunzipSync(stdout).toString("latin1"),
    metrics: await page("/metrics"),
    console: await page("/console/state.json"),
  };
  expect(places.log).toContain("audit.request");
  expect(places.archive).toContain("log.jsonl");
  const lines = privateKeys.map((key) => key.split("\n")[1]!);
  const forms = [...Object.values(secrets), login, ...lines].flatMap((secret) => [
    secret,
    // Without the end, which depends on what follows.
    Buffer.from(secret).toString("base64").slice(0, -4),
    basic(secret),
  ]);
  for (const [place, text] of Object.entries(places)) {
    expect(
      forms.filter((form) => text.includes(form)),
      place,
    ).toEqual([]);
  }
});
