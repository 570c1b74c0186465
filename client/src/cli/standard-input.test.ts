import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { clientOf, replica } from "../testing/client-harness.ts";
import { exitCodes } from "./exit-codes.ts";

const rstore = fileURLToPath(new URL("../../bin/rstore.js", import.meta.url));

/** Runs `rstore put a` as "$@" of the Bash script. $PORT is the port of the replica. */
async function putFrom(script: string, ...nodeFlags: readonly string[]) {
  const fake = await replica();
  const cwd = mkdtempSync(join(tmpdir(), "rstore-input-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const command = [process.execPath, ...nodeFlags, rstore, "--endpoints", fake.url, "put", "a"];
  const child = spawn("bash", ["-c", `PORT=${new URL(fake.url).port}; ${script}`, "bash", ...command], {
    cwd,
    stdio: ["ignore", "ignore", "pipe"],
  });
  const [message, [code]] = await Promise.all([text(child.stderr), once(child, "exit")]);
  return { message, code, stored: await clientOf([fake]).getText("a") };
}

test.each([
  ["0> /dev/null", "is not open for reading"],
  ["0> file", "is not open for reading"],
  ["< .", "is a folder"],
  // Bash opens a datagram socket for this name. Nothing is sent.
  ["< /dev/udp/127.0.0.1/$PORT", "is not a file, a pipe or a stream socket"],
])("put with %s stores nothing, because standard input %s", async (redirection, problem) => {
  const { message, code, stored } = await putFrom(`exec "$@" ${redirection}`);
  expect(message).toContain(`this command reads standard input, which ${problem}`);
  expect(code).toBe(exitCodes.error);
  expect(stored).toBeUndefined();
});

// In Deno, process.stdin is neither a net.Socket nor an fs.ReadStream.
test.each([
  ["a pipe", 'printf value | "$@"'],
  ["a file", 'printf value > file; exec "$@" < file'],
])("put reads %s even if process.stdin is a plain stream", async (_kind, script) => {
  const likeDeno = `
    import { PassThrough } from "node:stream";
    Object.defineProperty(process, "stdin", { value: process.stdin.pipe(new PassThrough()) });`;
  const preload = `--import=data:text/javascript,${encodeURIComponent(likeDeno)}`;
  const { message, stored } = await putFrom(script, preload);
  expect(message).toBe("");
  expect(stored).toBe("value");
});
