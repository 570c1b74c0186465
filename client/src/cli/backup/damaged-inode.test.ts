import { mkdtempSync, renameSync, rmSync } from "node:fs";
import { stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { create } from "@bufbuild/protobuf";
import { type ReadBackupRequest, ReadBackupResponseSchema } from "@rstore/proto/rstore/v1/backup";
import { expect, onTestFinished, test, vi } from "vitest";
import { runCli } from "../../testing/cli-run.ts";
import { replica } from "../../testing/client-harness.ts";
import { FolderTarget } from "./targets/folder-target.ts";

vi.mock("node:fs/promises", { spy: true });

const system = await vi.importActual<typeof import("node:fs/promises")>("node:fs/promises");
const name = "00000000000000c1-0000000000000050-full-20200101T000000.000Z.backup";

async function* readBackup({ afterRevision }: ReadBackupRequest) {
  const begin = { header: { clusterId: 0xc1n }, afterRevision, revision: 50n, timeMs: BigInt(Date.now()) };
  yield create(ReadBackupResponseSchema, { part: { case: "begin", value: begin } });
  yield create(ReadBackupResponseSchema, { part: { case: "end", value: {} } });
}

/** A folder with one full copy, on which `stat` fails with this error. */
async function damagedPlace(error: { readonly code: string; readonly errno: number }) {
  const folder = mkdtempSync(join(tmpdir(), "rstore-inode-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const { url } = await replica({ readBackup });
  const backup = (command: string, ...flags: string[]) =>
    runCli(["--endpoints", url, "-o", "json", "backup", command, folder, ...flags]);
  const path = join(folder, name);
  renameSync(join(folder, JSON.parse((await backup("create")).stdout).name), path);
  vi.mocked(stat).mockImplementation(async (file, options) => {
    if (file === path) throw Object.assign(new Error(error.code), error);
    return system.stat(file, options);
  });
  onTestFinished(() => void vi.mocked(stat).mockReset());
  return { folder, backup };
}

test.each([
  { code: "EIO", errno: -5 },
  { code: "Unknown system error -74", errno: -74 },
  { code: "Unknown system error -117", errno: -117 },
])("a backup with a damaged inode ($code) is listed, and does not prevent new backups", async (error) => {
  const { backup } = await damagedPlace(error);
  const warned = { code: 0, stderr: expect.stringContaining(`${name} can't be read: ${error.code}`) };
  const first = await backup("create", "--incremental");
  expect(first).toMatchObject(warned);
  expect(JSON.parse(first.stdout)).toMatchObject({ afterRevision: 0 });
  expect(JSON.parse((await backup("create", "--incremental")).stdout)).toMatchObject({ afterRevision: 50 });
  const listed = await backup("list");
  expect(listed).toMatchObject(warned);
  expect(JSON.parse(listed.stdout).backups).toMatchObject([{ name }, {}, {}]);
});

test("an error that concerns the whole folder ends the listing", async () => {
  const { folder } = await damagedPlace({ code: "ENOTCONN", errno: -107 });
  await expect(new FolderTarget(folder).list()).rejects.toThrow(`${name} can't be read: ENOTCONN`);
});
