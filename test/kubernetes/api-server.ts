import { type ChildProcess, spawn } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { createWriteStream, readFileSync, writeFileSync } from "node:fs";
import { Agent, get } from "node:https";
import { join } from "node:path";
import { freePort } from "@rstore/proto/testing/ports";
import { eventually } from "../cluster/eventually.ts";
import { scratchDirectory, watchProcess } from "../cluster/reaper.ts";

/** A Kubernetes API server with etcd, without nodes and controllers. */
export interface ApiServer {
  readonly url: string;
  /** Path of an administrator's kubeconfig. */
  readonly kubeconfig: string;
  readonly kubectl: string;
  stop(): Promise<void>;
}

export const administratorToken = "test-administrator";

/** Logs only the requests of this user, to a file. */
export interface AuditLog {
  readonly user: string;
  readonly token: string;
  readonly file: string;
}

export interface ApiServerOptions {
  readonly audit?: AuditLog;
  /** Of a store that serves the API of etcd; an etcd is started by default. */
  readonly etcdUrls?: readonly string[];
}

export async function startApiServer(
  assets: string,
  { audit, etcdUrls }: ApiServerOptions = {},
): Promise<ApiServer> {
  const folder = scratchDirectory("kube");
  const port = await freePort();
  const etcd = etcdUrls === undefined ? await startEtcd(assets, folder) : undefined;
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const keyFile = join(folder, "service-accounts.pem");
  writeFileSync(keyFile, privateKey.export({ type: "pkcs1", format: "pem" }));
  const tokenFile = join(folder, "tokens.csv");
  const users = [`${administratorToken},administrator,administrator,"system:masters"`];
  if (audit !== undefined) users.push(`${audit.token},${audit.user},${audit.user},"system:masters"`);
  writeFileSync(tokenFile, `${users.join("\n")}\n`);
  const server = runProgram(assets, "kube-apiserver", folder, [
    `--etcd-servers=${(etcdUrls ?? [etcd!.url]).join(",")}`,
    `--cert-dir=${join(folder, "certificates")}`,
    "--bind-address=127.0.0.1",
    // Without this flag the API server needs a default route.
    "--advertise-address=127.0.0.1",
    `--secure-port=${port}`,
    // Each store of a fleet needs two addresses.
    "--service-cluster-ip-range=10.0.0.0/16",
    "--service-account-issuer=https://kubernetes.default.svc",
    `--service-account-key-file=${keyFile}`,
    `--service-account-signing-key-file=${keyFile}`,
    `--token-auth-file=${tokenFile}`,
    "--authorization-mode=RBAC",
    "--disable-admission-plugins=ServiceAccount",
    // Enabled in some distributions: the creator of a dependent object needs the right to block its owner's deletion.
    "--enable-admission-plugins=OwnerReferencesPermissionEnforcement",
    "--endpoint-reconciler-type=none",
    ...(audit === undefined ? [] : auditFlags(folder, audit)),
  ]);
  const url = `https://127.0.0.1:${port}`;
  const kubeconfig = join(folder, "kubeconfig");
  writeFileSync(kubeconfig, kubeconfigOf(url, administratorToken));
  await eventually("the API server to be ready", () => isReady(url, server, folder), { timeoutMs: 200_000 });
  return {
    url,
    kubeconfig,
    kubectl: join(assets, "kubectl"),
    async stop() {
      await ended(server);
      if (etcd !== undefined) await ended(etcd.process);
    },
  };
}

async function startEtcd(assets: string, folder: string) {
  const url = `http://127.0.0.1:${await freePort()}`;
  const peerUrl = `http://127.0.0.1:${await freePort()}`;
  const process = runProgram(assets, "etcd", folder, [
    `--data-dir=${join(folder, "etcd")}`,
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
    `--listen-peer-urls=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--initial-cluster=default=${peerUrl}`,
    "--unsafe-no-fsync",
  ]);
  return { url, process };
}

/** The controllers of deployments, replica sets, namespaces and the rest. Returns what ends them. */
export function startControllers(assets: string, { kubeconfig }: ApiServer): () => Promise<void> {
  const process = runProgram(assets, "kube-controller-manager", scratchDirectory("controllers"), [
    `--kubeconfig=${kubeconfig}`,
    "--secure-port=0",
  ]);
  return () => ended(process);
}

function auditFlags(folder: string, { user, file }: AuditLog): readonly string[] {
  const policyFile = join(folder, "audit-policy.json");
  const rules = [{ level: "Metadata", users: [user] }, { level: "None" }];
  const kind = { apiVersion: "audit.k8s.io/v1", kind: "Policy" };
  writeFileSync(policyFile, JSON.stringify({ ...kind, omitStages: ["RequestReceived"], rules }));
  return [`--audit-policy-file=${policyFile}`, `--audit-log-path=${file}`];
}

function runProgram(assets: string, name: string, folder: string, flags: readonly string[]): ChildProcess {
  const output = createWriteStream(join(folder, `${name}.log`));
  const child = spawn(join(assets, name), flags, { cwd: folder, stdio: ["ignore", "pipe", "pipe"] });
  child.stdout?.pipe(output);
  child.stderr?.pipe(output);
  if (child.pid !== undefined) watchProcess(child.pid);
  return child;
}

function ended(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return Promise.resolve();
  return new Promise((resolve) => {
    child.once("exit", () => resolve());
    child.kill("SIGKILL");
  });
}

async function isReady(url: string, server: ChildProcess, folder: string): Promise<boolean> {
  if (server.exitCode !== null) {
    const log = readFileSync(join(folder, "kube-apiserver.log"), "utf8").slice(-2000);
    throw new Error(`kube-apiserver ended with ${server.exitCode}: ${log}`);
  }
  return new Promise((resolve) => {
    // The certificate is new and self-signed.
    const agent = new Agent({ rejectUnauthorized: false });
    get(`${url}/readyz`, { agent, headers: { authorization: `Bearer ${administratorToken}` } }, (answer) => {
      answer.resume();
      resolve(answer.statusCode === 200);
    }).on("error", () => resolve(false));
  });
}

export function kubeconfigOf(server: string, token: string): string {
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: "test", cluster: { server, "insecure-skip-tls-verify": true } }],
    users: [{ name: "user", user: { token } }],
    contexts: [{ name: "test", context: { cluster: "test", user: "user" } }],
    "current-context": "test",
  });
}
