import { createWriteStream, existsSync, mkdtempSync, rmSync, type WriteStream } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Writable } from "node:stream";
import { quotaError } from "@rstore/proto/testing/quota-error";
import { announced } from "@rstore/proto/testing/skips";
import { expect, onTestFinished, test, vi } from "vitest";
import { runCli } from "../../testing/cli-run.ts";
import { replica } from "../../testing/client-harness.ts";

vi.mock("node:fs", async (original) => {
  const fs = await original<typeof import("node:fs")>();
  return { ...fs, createWriteStream: vi.fn(() => fs.createWriteStream("/dev/full")) };
});

test.skipIf(announced(existsSync("/dev/full") ? undefined : "there is no /dev/full")).each([
  ["keys.jsonl", "Continue it with --resume"],
  ["keys.jsonl.gz", "A compressed file can't be continued: delete it and start again"],
])("an export to a full disk says that %s is incomplete, and what to do", async (name, advice) => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-export-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, name);
  const { url } = await replica();
  expect(await runCli(["--endpoints", url, "--timeout", "20s", "export", file])).toMatchObject({
    code: 1,
    stderr: `rstore: ${file} is incomplete, because a write failed: ENOSPC: no space left on device, write. ${advice}\n`,
  });
});

test("an export that exceeds a quota says so", async () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-export-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const refusing = new Writable({ write: (_chunk, _encoding, done) => done(quotaError()) });
  vi.mocked(createWriteStream).mockReturnValueOnce(refusing as WriteStream);
  const { url } = await replica();
  const { stderr } = await runCli([
    "--endpoints",
    url,
    "--timeout",
    "20s",
    "export",
    join(folder, "keys.jsonl"),
  ]);
  expect(stderr).toContain("a write failed: EDQUOT: disk quota exceeded");
});
