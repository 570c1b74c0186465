import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Command } from "commander";
import { expect, onTestFinished, test } from "vitest";
import { readEncryptionKey } from "./backup/encryption-key.ts";
import { type CliIo, CommandContext, type GlobalOptions } from "./context.ts";
import { etcdTls } from "./from-etcd/etcd-tls.ts";

const pem = "-----BEGIN PRIVATE KEY-----\nc2VjcmV0\n-----END PRIVATE KEY-----\n";
const hex = "0f".repeat(32);
const advice = "write it to a file, and give the path";

function contextWith(options: Partial<GlobalOptions>): CommandContext {
  return new CommandContext(
    { cwd: tmpdir(), env: {} } as CliIo,
    { optsWithGlobals: () => options } as Command,
  );
}

test.each([
  ["a key", pem],
  ["a key in base64", btoa(pem)],
])("--key-file does not print %s that is given in place of a path", (_what, keyFile) => {
  expect(() => contextWith({ certFile: "/dev/null", keyFile }).tls).toThrow(
    new RegExp(`^--key-file: the value is a key or certificate.*${advice}$`),
  );
});

test("--token-file does not print a token that is given in place of a path", async () => {
  const auth = await contextWith({ tokenFile: "eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJhIn0.c2VjcmV0" }).auth();
  expect((auth as { token: () => string }).token).toThrow(
    new RegExp(`^--token-file: the value is a token.*${advice}$`),
  );
});

test("--etcd-key does not print a key that is given in place of a path", () => {
  expect(() => etcdTls({ cacert: undefined, cert: "/dev/null", key: pem })).toThrow(
    new RegExp(`^--etcd-key: the value is a key or certificate.*${advice}$`),
  );
});

test("--encryption-key-file does not print a key that is given in place of a path, and reads a file of that name", () => {
  const cwd = mkdtempSync(join(tmpdir(), "rstore-key-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const read = () => readEncryptionKey({ cwd } as CliIo, hex);
  expect(read).toThrow(
    `--encryption-key-file: the value is an encryption key, not the path of a file: ${advice}`,
  );
  writeFileSync(join(cwd, hex), hex);
  expect(read()).toHaveLength(32);
});
