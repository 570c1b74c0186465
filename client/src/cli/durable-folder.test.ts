import fs, { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { runCli } from "../testing/cli-run.ts";
import { FolderTarget } from "./backup/targets/folder-target.ts";
import { openExport } from "./copy/export-file.ts";

vi.mock("node:fs/promises", { spy: true });
const actual = await vi.importActual<typeof import("node:fs/promises")>("node:fs/promises");

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "rstore-durable-"));
});
afterEach(() => rmSync(root, { recursive: true }));

function replaceFolderFlush(flush: (folder: string) => void): void {
  const paths = new Map<number, string>();
  vi.mocked(open).mockImplementation(async (path, ...rest) => {
    const handle = await actual.open(path, ...rest);
    paths.set(handle.fd, String(path));
    return handle;
  });
  const spy = vi.spyOn(fs, "fsync").mockImplementation((descriptor, done) => {
    try {
      if (fs.fstatSync(descriptor).isDirectory()) flush(paths.get(descriptor)!);
    } catch (error) {
      return done(error as Error);
    }
    done(null);
  });
  onTestFinished(() => spy.mockRestore());
}

function failFolderFlush(code: string): void {
  replaceFolderFlush(() => {
    throw Object.assign(new Error(code), { code });
  });
}

async function writeExport(): Promise<void> {
  await (await openExport(join(root, "keys.jsonl"), undefined)).end();
}

async function writeCertificates(): Promise<void> {
  const { code, stderr } = await runCli(["certificates", "--folder", join(root, "a", "b"), "a.example"]);
  if (code !== 0) throw new Error(stderr);
}

async function writeBackup(): Promise<void> {
  const entry = { clusterId: "00000000000000c1", afterRevision: 0, revision: 5, timeMs: 0 };
  await (await new FolderTarget(join(root, "a", "b")).create(entry)).commit();
}

describe.each([
  ["an export", writeExport, ["EINVAL", "EACCES", "EPERM"]],
  ["a certificate", writeCertificates, ["EINVAL", "EACCES", "EPERM"]],
  ["a backup", writeBackup, ["EINVAL"]],
])("%s", (_, write, refusals) => {
  test("has a durable name, and so have its new folders", async () => {
    const durable = new Set<string>();
    replaceFolderFlush((folder) => {
      for (const name of readdirSync(folder)) durable.add(relative(root, join(folder, name)));
    });
    await write();
    expect(durable).toEqual(new Set(readdirSync(root, { recursive: true, encoding: "utf8" })));
  });

  test("is written where a FileHandle can't flush, as with Plug'n'Play of Yarn", async () => {
    vi.mocked(open).mockImplementation(async (path, ...rest) => {
      const handle = await actual.open(path, ...rest);
      handle.sync = handle.datasync = () => Promise.reject(new Error("Method not implemented."));
      return handle;
    });
    await expect(write()).resolves.toBeUndefined();
  });

  test("fails if the disk fails in the flush of a folder", async () => {
    failFolderFlush("EIO");
    await expect(write()).rejects.toThrow("EIO");
  });

  test.each(refusals)("is written if the flush of a folder is refused with %s", async (code) => {
    failFolderFlush(code);
    await expect(write()).resolves.toBeUndefined();
  });
});
