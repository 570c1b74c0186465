import { execFile, execFileSync } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { PassThrough } from "node:stream";
import { createTestAuthority, type TestAuthority } from "@rstore/proto/testing/test-authority";
import type { Command } from "commander";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { type CliIo, CommandContext, type GlobalOptions } from "./context.ts";

let authority: TestAuthority;
let folder: string;
beforeAll(async () => {
  authority = await createTestAuthority();
  folder = dirname(authority.caFile);
});
afterAll(() => authority.close());

function contextWith(options: Partial<GlobalOptions>): CommandContext {
  return new CommandContext({ cwd: folder, env: {} } as CliIo, { optsWithGlobals: () => options } as Command);
}

/** A named pipe to which another process writes these files once. */
function pipeOf(name: string, ...files: readonly string[]): string {
  const path = join(folder, name);
  execFileSync("mkfifo", [path]);
  const writer = execFile("sh", ["-c", 'exec cat "$@" > "$0"', path, ...files]);
  onTestFinished(() => void writer.kill());
  return path;
}

async function tokenOf(context: CommandContext): Promise<string> {
  return ((await context.auth()) as { token: () => string }).token();
}

test("a token or certificate from a pipe serves every client of a command", async () => {
  const { certFile, keyFile } = await authority.issue("client", { hosts: [] });
  writeFileSync(join(folder, "token"), "first");
  const tokenFile = pipeOf("token.pipe", join(folder, "token"));
  const caFile = pipeOf("ca.pipe", authority.caFile);
  const both = pipeOf("client.pipe", certFile, keyFile);
  const context = contextWith({ tokenFile, caFile, certFile: both, keyFile: both });
  expect(await tokenOf(context)).toBe("first");
  // A second read of a pipe would block the test. Without the pipe, it fails.
  rmSync(tokenFile);
  expect(await tokenOf(context)).toBe("first");
  const { tls } = context;
  for (const path of [caFile, both]) rmSync(path);
  expect(context.tls).toEqual(tls);
});

test("a token in a regular file is read again, because Kubernetes replaces it", async () => {
  const context = contextWith({ tokenFile: "token" });
  for (const token of ["first", "second"]) {
    writeFileSync(join(folder, "token"), token);
    expect(await tokenOf(context)).toBe(token);
  }
});

test.each(["", "\n"])("a token file with %j is reported as empty, and is read again later", async (text) => {
  const context = contextWith({ tokenFile: "token" });
  writeFileSync(join(folder, "token"), text);
  await expect(tokenOf(context)).rejects.toThrow("--token-file: token is empty");
  writeFileSync(join(folder, "token"), "first");
  expect(await tokenOf(context)).toBe("first");
});

test.each(["utf8", "utf16le"] as const)(
  "a token is read from a file in %s with a byte-order mark",
  async (as) => {
    writeFileSync(join(folder, "token"), "\uFEFFfirst\r\n", as);
    expect(await tokenOf(contextWith({ tokenFile: "token" }))).toBe("first");
  },
);

test("a token file with other text is named in the error", async () => {
  writeFileSync(join(folder, "token"), "first\nsecond\n");
  await expect(tokenOf(contextWith({ tokenFile: "token" }))).rejects.toThrow("token must contain one token");
});

test("the wait for an answer is counted from the first call of the store", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const stderr = Object.assign(new PassThrough({ encoding: "utf8" }), { isTTY: true });
  const command = { optsWithGlobals: () => ({}) } as unknown as Command;
  const context = new CommandContext({ stderr, env: {} } as Partial<CliIo> as CliIo, command);
  const firstCall = Promise.withResolvers<void>();
  const work = async (): Promise<void> => {
    await vi.advanceTimersByTimeAsync(5_000);
    expect(stderr.read()).toBeNull();
    firstCall.resolve();
    await vi.advanceTimersByTimeAsync(1_000);
  };
  const endpoints = ["http://127.0.0.1:1"];
  await context.withClient(work, { endpoints, timeoutMs: 5_000, firstCall: firstCall.promise });
  expect(stderr.read()).toBe("rstore: no answer yet from http://127.0.0.1:1, trying for 5 s\n");
});

test("a command that asks a silent replica again and again says so once", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const stderr = Object.assign(new PassThrough({ encoding: "utf8" }), { isTTY: true });
  const command = { optsWithGlobals: () => ({}) } as unknown as Command;
  const context = new CommandContext({ stderr, env: {} } as Partial<CliIo> as CliIo, command);
  const options = { endpoints: ["http://127.0.0.1:1"], timeoutMs: 2_000 };
  await context.withClient(() => vi.advanceTimersByTimeAsync(2_000), options);
  await context.withClient(() => vi.advanceTimersByTimeAsync(2_000), options);
  expect(stderr.read()).toBe("rstore: no answer yet from http://127.0.0.1:1, trying for 2 s\n");
});

test.each([
  { lifeDays: 365, leftDays: 8, warnings: 0 },
  { lifeDays: 365, leftDays: 6, warnings: 1 },
  { lifeDays: 10, leftDays: 3, warnings: 0 },
  { lifeDays: 10, leftDays: 1, warnings: 1 },
  { lifeDays: 365, leftDays: -1, warnings: 0 },
])(
  "a command prints $warnings warnings if its certificate has $leftDays of $lifeDays days left",
  async ({ lifeDays, leftDays, warnings }) => {
    const endsMs = Date.now() + leftDays * 86_400_000;
    const startsMs = endsMs - lifeDays * 86_400_000;
    const { certFile, keyFile } = await authority.issue("ending", { hosts: [], startsMs, endsMs });
    const context = contextWith({ certFile, keyFile });
    const progress = vi.spyOn(context, "progress").mockImplementation(() => {});
    await context.identity();
    await context.identity();
    const warning = [expect.stringContaining(`the certificate ${certFile} expires at 2`)];
    expect(progress.mock.calls).toEqual(Array.from({ length: warnings }, () => warning));
  },
);

test("a damaged block before the certificate is no error of the check for its end", async () => {
  const { cert, certFile, keyFile } = await authority.issue("damaged-block");
  writeFileSync(certFile, `-----BEGIN NOTE-----\n!!!\n-----END NOTE-----\n${cert}`);
  expect(await contextWith({ certFile, keyFile }).identity()).toHaveProperty("tls.cert");
});
