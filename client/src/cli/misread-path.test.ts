import { tmpdir } from "node:os";
import type { Command } from "commander";
import { describe, expect, test } from "vitest";
import { readEncryptionKey } from "./backup/encryption-key.ts";
import { type CliIo, CommandContext } from "./context.ts";
import { etcdTls } from "./from-etcd/etcd-tls.ts";

const io = { cwd: tmpdir(), env: {} } as CliIo;

describe.each<[string, (path: string) => unknown]>([
  ["--encryption-key-file", (path) => readEncryptionKey(io, path)],
  ["--ca-file", (caFile) => new CommandContext(io, { optsWithGlobals: () => ({ caFile }) } as Command).tls],
  ["--etcd-cacert", (cacert) => etcdTls({ cacert, cert: undefined, key: undefined })],
])("%s", (flag, read) => {
  test("shows the carriage return that a script with CRLF adds to the path", () => {
    expect(() => read("/dev/null\r")).toThrow(
      `${flag}: "/dev/null\\r" begins or ends with white space: remove it`,
    );
  });

  test("says that only a shell replaces a tilde", () => {
    expect(() => read("~/secret")).toThrow(
      `${flag}: "~/secret" contains a variable that only a shell replaces`,
    );
  });

  test.each(["/none/secret", " "])("reports the missing file %j with the error of the system", (path) => {
    expect(() => read(path)).toThrow(`${flag}: ENOENT`);
  });
});
