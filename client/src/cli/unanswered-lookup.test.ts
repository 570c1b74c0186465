import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { FakeReplica } from "../testing/fake-replica.ts";

const rstore = fileURLToPath(new URL("../../bin/rstore.js", import.meta.url));
/** Resolves each name to 127.0.0.1. Also starts a DNS lookup that hangs, because pbkdf2 occupies the only thread of libuv's pool. */
const hangingLookups = `data:text/javascript,${encodeURIComponent(`
  import { pbkdf2 } from "node:crypto";
  import dns from "node:dns";
  const { lookup } = dns;
  dns.lookup = (_host, options, callback) => {
    pbkdf2("", "", 2 ** 31 - 1, 64, "sha512", () => {});
    lookup("localhost", () => {});
    lookup("127.0.0.1", options, callback);
  };
`)}`;

async function start(...args: string[]) {
  const fake = await new FakeReplica().start();
  const endpoints = `http://replica.test:${new URL(fake.url).port}`;
  const argv = ["--import", hangingLookups, rstore, "--endpoints", endpoints, ...args];
  const child = spawn(process.execPath, argv, { env: { ...process.env, UV_THREADPOOL_SIZE: "1" } });
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await fake.stop();
  });
  return child;
}

test.each([
  ["put a 1", 0],
  ["del missing", 3],
])("`%s` ends with code %i while a DNS lookup hangs", async (line, code) => {
  const child = await start(...line.split(" "));
  const [stderr, [ended]] = await Promise.all([text(child.stderr), once(child, "exit")]);
  expect({ ended, stderr }).toMatchObject({ ended: code });
});

test("a command whose reader has closed the pipe ends while a DNS lookup hangs", async () => {
  const child = await start("put", "a", "1");
  child.stdout.destroy();
  expect(await once(child, "exit")).toEqual([0, null]);
});
