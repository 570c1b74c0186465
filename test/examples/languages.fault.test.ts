import { execFile } from "node:child_process";
import { once } from "node:events";
import { cpSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { announced, findProgram, missingProgram } from "@rstore/proto/testing/skips";
import { failoverHeader } from "@rstore/proto/words/failover";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { scratchDirectory } from "../cluster/reaper.ts";
import { useCluster } from "../cluster/use-cluster.ts";
import { buildMaxMs, installPython, programOf } from "../etcd/clients/install-programs.ts";

const run = promisify(execFile);
const root = fileURLToPath(new URL("../..", import.meta.url));

const go = findProgram("go");
const python = findProgram("python3");

/** The blocks of a page in a language. */
function blocksOf(page: string, language: string): string[] {
  const text = readFileSync(join(root, "examples/languages", page), "utf8");
  return [...text.matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\`$`, "gms"))].map(
    ([, block]) => block!,
  );
}

/** The part of python-grpc.md that makes `channel` and `store`, for one address. */
function grpcSetUp(address: string): string {
  const [setUp = ""] = blocksOf("python-grpc.md", "python").join().split("# Within a session");
  return setUp.replace(/ipv4:[^"]+/, `ipv4:${address}`);
}

/** The output that a program documents: comments beside a call that prints, and comments that begin with a key. */
function documentedOutput(program: string): string[] {
  const beside = /print(?:ln)?\(.*\) +(?:#|\/\/) (.*)$/i;
  const below = /^\s*(?:#|\/\/) (config\/.*)$/;
  return program.split("\n").flatMap((line) => beside.exec(line)?.[1] ?? below.exec(line)?.[1] ?? []);
}

/** Prints what a module imports from packages that are not installed with those in the arguments. */
const missingPackages = `
import importlib, re, sys
from importlib.metadata import packages_distributions, requires
module, *todo = sys.argv[1:]
before = set(sys.modules)
importlib.import_module(module)
normal = lambda name: re.sub("[-_.]+", "-", name).lower()
installed = set()
while todo:
    name = todo.pop()
    if normal(name) in installed: continue
    installed.add(normal(name))
    todo += [re.match("[A-Za-z0-9._-]+", one)[0] for one in requires(name) or [] if "extra ==" not in one]
packages = packages_distributions()
# grpc loads grpc_tools only if it is there.
for name in {one.split(".")[0] for one in set(sys.modules) - before} - {"grpc_tools"}:
    providers = {normal(one) for one in packages.get(name, [])}
    if providers and not providers & installed: print(name, "is in", *providers)
`;

const callAndWatch = `
import contextlib
with contextlib.suppress(grpc.RpcError): store.Put(kv.PutRequest())
with contextlib.suppress(grpc.RpcError): next(watch_pb2_grpc.WatchServiceStub(channel).Watch(watch_pb2.WatchRequest()))
`;

/** The keys and values have exactly 4 MiB, so their encoding is larger. */
const largeDelete = `
for number in range(4): store.Put(kv.PutRequest(key=b"big/%d" % number, value=bytes(2**20 - 5)))
print(len(store.Delete(kv.DeleteRequest(key=b"big/", prefix=True, previous=True)).previous))
`;

// To show the default of two minutes, a store would have to be down for several minutes.
it.each([
  ["go-etcd.md", "go", /MaxDelay = 2 \* time\.Second.*WithConnectParams/s],
  ["python-etcd.md", "python", /"grpc\.max_reconnect_backoff_ms", 2_000/],
  ["python-grpc.md", "python", /"grpc\.max_reconnect_backoff_ms", 2_000/],
])("%s limits the pause between attempts to connect", (page, language, setting) => {
  expect(blocksOf(page, language).join()).toMatch(setting);
});

describe("examples/languages", () => {
  const cluster = useCluster(3);

  /** Runs the program of a page, and runs it again after the first replica was killed. */
  async function expectDocumentedOutput(
    page: string,
    language: string,
    start: (program: string) => Promise<{ stdout: string }>,
  ): Promise<void> {
    const [program = ""] = blocksOf(page, language);
    const ports = cluster().replicas.map(({ clientPort }) => clientPort);
    const here = program.replaceAll(/\b400([123])\b/g, (_, number) => `${ports[Number(number) - 1]}`);
    const expected = documentedOutput(program);
    expect(expected.length).toBeGreaterThan(5);
    const first = cluster().replica(0);
    for (const isKilled of [false, true]) {
      if (isKilled) await first.kill();
      await cluster().leader();
      const { stdout } = await start(here);
      expect(stdout.trimEnd().split("\n"), `killed: ${isKilled}`).toEqual(expected);
    }
    if (!first.isRunning) await first.start();
  }

  describe.skipIf(announced(missingProgram("python3")))("in Python", () => {
    let directory: string;
    let interpreter: string;
    beforeAll(async () => {
      directory = scratchDirectory("languages");
      interpreter = await installPython(python!);
      symlinkSync(dirname(dirname(interpreter)), join(directory, "venv"));
      cpSync(join(root, "proto/rstore"), join(directory, "proto/rstore"), { recursive: true });
      const [commands = ""] = blocksOf("python-grpc.md", "sh");
      const generate = commands.split("\n").find((line) => line.includes("protoc"))!;
      await run("bash", ["-ec", generate], { cwd: directory });
    });

    const start = (program: string, env: NodeJS.ProcessEnv = {}) => {
      const path = join(directory, "program.py");
      writeFileSync(path, program);
      return run(interpreter, [path], { cwd: directory, timeout: 60_000, env: { ...process.env, ...env } });
    };

    it.each([
      ["python-etcd.md", "pyetcd"],
      ["python-grpc.md", "rstore.v1.kv_pb2_grpc"],
    ])("%s installs every package that its program uses", async (page, module) => {
      const [, packages = ""] = /pip install (.*)/.exec(blocksOf(page, "sh").join()) ?? [];
      const argv = ["-c", missingPackages, module, ...packages.split(" ")];
      const { stdout } = await run(interpreter, argv, { cwd: directory });
      expect(stdout.trim()).toBe("");
    });

    it("python-grpc.md prints what it says", () => expectDocumentedOutput("python-grpc.md", "python", start));
    it("python-grpc.md sends the failover header with calls and watches, and ignores http_proxy", async () => {
      const asked = new Map<unknown, unknown>();
      const server = createServer().on("stream", (stream: ServerHttp2Stream, headers) => {
        asked.set(headers[":path"], headers[failoverHeader]);
        const answer = { ":status": 200, "content-type": "application/grpc", "grpc-status": "12" };
        stream.on("error", () => {}).respond(answer, { endStream: true });
      });
      await once(server.listen(0, "127.0.0.1"), "listening");
      onTestFinished(() => void server.close());
      const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
      // The server is no proxy, so no call arrives if gRPC uses it as one.
      const env = { http_proxy: `http://${address}`, no_proxy: "" };
      await start(grpcSetUp(address) + callAndWatch, env);
      expect(Object.fromEntries(asked)).toEqual({
        "/rstore.v1.KvService/Put": "true",
        "/rstore.v1.WatchService/Watch": "true",
      });
    });
    it("python-grpc.md gets the response of a write that returns 4 MiB", async () => {
      const { clientPort } = await cluster().leader();
      const { stdout } = await start(grpcSetUp(`127.0.0.1:${clientPort}`) + largeDelete);
      expect(stdout).toBe("4\n");
    });
    // The client chooses a replica at random. Here it is the killed one.
    const chooseFirst = "import random\nrandom.choice = lambda items: items[0]\n";
    const deadProxy = { http_proxy: "http://127.0.0.1:1", no_proxy: "" };
    it("python-etcd.md prints what it says, also with http_proxy", () =>
      expectDocumentedOutput("python-etcd.md", "python", (program) =>
        start(chooseFirst + program, deadProxy),
      ));
    it("python-etcd.md does not write after it has lost its lock", async () => {
      const { clientPort } = await cluster().leader();
      const [program = ""] = blocksOf("python-etcd.md", "python");
      const losing = program.replace(/^lock\.acquire.*/m, "$&; lock.lease.revoke()");
      const { stdout } = await start(losing.replace("4001, 4002, 4003", `${clientPort},`));
      expect(stdout).toMatch(/False\n$/);
    });
    it("python-etcd.md leaves a first replica that has a status, and whose other calls time out", async () => {
      const cutOff = createServer().on("stream", (stream: ServerHttp2Stream, headers) => {
        const status = headers[":path"]?.endsWith("/Status") ? "0" : "4";
        stream.on("error", () => {}).on("wantTrailers", () => stream.sendTrailers({ "grpc-status": status }));
        stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
        const emptyMessage = Buffer.alloc(5);
        stream.resume().end(emptyMessage);
      });
      await once(cutOff.listen(0, "127.0.0.1"), "listening");
      onTestFinished(() => void cutOff.close());
      const ports = `${(cutOff.address() as AddressInfo).port}, ${(await cluster().leader()).clientPort}`;
      const [program = ""] = blocksOf("python-etcd.md", "python");
      const { stdout } = await start(chooseFirst + program.replace("4001, 4002, 4003", ports));
      expect(stdout.trimEnd().split("\n")).toEqual(documentedOutput(program));
    });
  });

  it.skipIf(announced(missingProgram("go")))(
    "go-etcd.md prints what it says",
    async () => {
      const directory = scratchDirectory("go-page");
      for (const file of ["go.mod", "go.sum"]) cpSync(programOf(`go/${file}`), join(directory, file));
      await expectDocumentedOutput("go-etcd.md", "go", (program) => {
        writeFileSync(join(directory, "main.go"), program);
        return run(go!, ["run", "."], { cwd: directory });
      });
    },
    buildMaxMs,
  );
});
