import { execFile, spawn, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { delimiter, dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { announced, missingProgram } from "@rstore/proto/testing/skips";
import { expect, onTestFinished, test } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { watchProcess } from "../cluster/reaper.ts";
import { cleanEnvironment } from "../cluster/replica-process.ts";
import { findEtcd } from "../etcd/find-etcd.ts";
import { LocalFolder } from "../local/local-folder.ts";
import { EtcdApi, EtcdServer } from "./etcd-server.ts";

const checkout = fileURLToPath(new URL("../..", import.meta.url));
const guide = readFileSync(`${checkout}docs/guide/etcd.md`, "utf8");
/** The lines of all shell blocks. */
const commands = [...guide.matchAll(/^ *```sh\n(.*?)^ *```$/gms)].flatMap(([, block]) =>
  block!
    .replaceAll("\\\n", "")
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== ""),
);

const etcd = findEtcd();
const program = "program" in etcd ? etcd.program : "";
const path = [`${checkout}node_modules/.bin`, dirname(program), process.env.PATH].join(delimiter);
const hasEtcdctl = spawnSync("etcdctl", ["version"], { env: { PATH: path } }).status === 0;

test.skipIf(announced("missing" in etcd ? etcd.missing : !hasEtcdctl && missingProgram("etcdctl")))(
  "the commands of docs/guide/etcd.md start a store, use it and move an etcd to it",
  async () => {
    const folder = await LocalFolder.make();
    onTestFinished(() => folder.close());
    const etcdPort = folder.clientPort + 30;
    const env = {
      ...cleanEnvironment(),
      PATH: path,
      ETCDCTL_ENDPOINTS: `127.0.0.1:${etcdPort}`,
      RSTORE_ENDPOINTS: folder.endpoints[0]!,
    };
    const [start, ...tries] = commands.slice(0, 4);
    expect(start).toBe("npm start -- --etcd-port 2379");
    const store = folder.startByNpm("npm", "--etcd-port", String(etcdPort));
    await store.saw("rstore is ready: 3 members");
    const shell = (command: string) => promisify(execFile)("bash", ["-c", command], { cwd: checkout, env });
    const printed: string[] = [];
    for (const command of tries) printed.push((await shell(command)).stdout.trim());
    expect(printed).toEqual(["OK", "greeting\nhello", "hello"]);

    const server = await EtcdServer.start(program);
    onTestFinished(() => server.stop());
    const api = new EtcdApi(server.url);
    await api.put("greeting", "from etcd");
    await shell("rstore del greeting");
    const here = (command: string) => command.replaceAll("etcd.example:2379", new URL(server.url).host);
    const [check, follow] = commands.filter((command) => command.startsWith("rstore import --from-etcd"));
    expect((await shell(here(check!))).stdout).toBe("can import 1 key\n");

    const following = spawn("bash", ["-c", `exec ${here(follow!)}`], { cwd: checkout, env });
    watchProcess(following.pid!);
    let told = "";
    for (const stream of [following.stdout, following.stderr])
      stream.on("data", (chunk: Buffer) => (told += chunk));
    await eventually("it follows", () => told.includes("press Ctrl-C"));
    await api.put("later", "1");
    following.kill("SIGINT");
    await eventually("it has compared both sides", () => told.includes("the same 2 keys"));
    expect((await shell("etcdctl get later --print-value-only")).stdout).toBe("1\n");
  },
);
