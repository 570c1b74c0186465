import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it, onTestFinished } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { scratchDirectory } from "../cluster/reaper.ts";
import { cleanEnvironment } from "../cluster/replica-process.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));

/** Returns command-line arguments with which the program keeps sending requests to `url`. */
type Arguments = (url: string, folder: string) => readonly string[];

const ofReplica: Arguments = (url, folder) => [
  ...["--join", url, "--data-dir", join(folder, "data"), "--reserve-bytes", "1MiB"],
  ...["client", "peer", "metrics"].flatMap((port) => [`--${port}-listen`, "127.0.0.1:0"]),
];
const ofCommand: Arguments = (url, folder) => [
  ...["backup", "create", join(folder, "backups"), "--follow"],
  ...["--endpoints", url, "--timeout", "60s"],
];
const ofOperator: Arguments = () => ["--listen", "127.0.0.1:0"];

function kubeConfigFor(server: string): string {
  return JSON.stringify({
    "current-context": "test",
    contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
    clusters: [{ name: "test", cluster: { server, "insecure-skip-tls-verify": true } }],
    users: [{ name: "test", user: {} }],
  });
}

// Images run main.ts without a launcher. The launcher takes a Node.js without type stripping for an old one.
it.each([
  ["a replica in an image", ["replica/src/main.ts"], ofReplica],
  ["the launcher of a replica", ["--no-strip-types", "replica/bin/rstore-replica.js"], ofReplica],
  ["a command in an image", ["client/src/cli/main.ts"], ofCommand],
  ["the operator", ["operator/src/main.ts"], ofOperator],
])("SIGUSR1 neither ends %s nor opens a debugger", async (_name, program, argumentsFor) => {
  let calls = 0;
  const server = createServer((socket) => {
    calls++;
    socket.destroy();
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const folder = scratchDirectory("signal");
  const KUBECONFIG = join(folder, "kubeconfig");
  writeFileSync(KUBECONFIG, kubeConfigFor(url));
  const child = spawn(process.execPath, [...program, ...argumentsFor(url, folder)], {
    cwd: root,
    env: { ...cleanEnvironment(), KUBECONFIG },
    stdio: ["ignore", "ignore", "pipe"],
  });
  const closed = once(child, "close");
  onTestFinished(() => void child.kill("SIGKILL"));
  let stderr = "";
  child.stderr.on("data", (text) => (stderr += text));

  await eventually("the program calls the server", () => calls > 0);
  child.kill("SIGUSR1");
  const callsBefore = calls;
  await eventually("the program goes on", () => calls > callsBefore + 2);
  child.kill("SIGKILL");
  expect(await closed).toEqual([null, "SIGKILL"]);
  expect(stderr).not.toMatch(/debugger|inspector/i);
});
