import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type ServerResponse } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { stopServer } from "../../examples/sharded/stop-server.ts";

const longerThanTheTestMs = 3_600_000;

async function serverWithRequest(request: string) {
  const server = createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
  onTestFinished(() => void socket.destroy());
  socket.write(request);
  const [, response] = (await once(server, "request")) as [unknown, ServerResponse];
  return { server, socket, response };
}

test("a gateway that stops answers a client that keeps using its connection, and closes it", async () => {
  const request = "GET /status HTTP/1.1\r\nhost: a\r\n\r\n";
  const { server, socket, response } = await serverWithRequest(request);
  server.on("request", (_, next: ServerResponse) => next.end("second"));
  const stopped = stopServer(server, longerThanTheTestMs);
  response.end("first");
  socket.write(request);
  expect(await text(socket)).toMatch(/first.*connection: close.*second$/s);
  await stopped;
});

test("an upload that has stalled does not keep a gateway from stopping", async () => {
  const request = "PUT /key/a HTTP/1.1\r\nhost: a\r\ncontent-length: 9\r\n\r\nhalf";
  const { server, socket } = await serverWithRequest(request);
  await stopServer(server, 1);
  expect(await text(socket)).toBe("");
});

test("the entry point of the README's image handles SIGTERM while the gateway loads", () => {
  const root = fileURLToPath(new URL("../..", import.meta.url));
  const readme = readFileSync(join(root, "examples/sharded/README.md"), "utf8");
  const folder = mkdtempSync(join(tmpdir(), "rstore-sharded-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const args = /^npx esbuild (.*)/m.exec(readme)![1]!.split(" ");
  const inFolder = args.map((one) => one.replace("examples/sharded/dist", () => folder));
  const built = spawnSync(join(root, "node_modules/.bin/esbuild"), inFolder, { cwd: root, encoding: "utf8" });
  expect(built).toMatchObject({ status: 0 });

  const gateway = readdirSync(folder).find((name) => name.startsWith("main"))!;
  const signalled = 'process.kill(process.pid, "SIGTERM"); setTimeout(() => process.exit(1), 10_000);';
  writeFileSync(join(folder, gateway), signalled);
  const entry = /^ENTRYPOINT \["node", "(.*)"]/m.exec(readme)![1]!;
  expect(spawnSync(process.execPath, [join(folder, entry)], { encoding: "utf8" })).toMatchObject({
    status: 0,
  });
});
