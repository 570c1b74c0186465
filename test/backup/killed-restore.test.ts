import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { fileURLToPath } from "node:url";
import { Store } from "@rstore/replica/internal/mvcc/store";
import { refuseUnfinishedRestore } from "@rstore/replica/internal/restore/restore-mark";
import { expect, test } from "vitest";
import { framesOf } from "../../client/src/cli/backup/restore-backup.ts";
import { openBackups } from "../../client/src/cli/backup/restore-command.ts";
import { scratchDirectory } from "../cluster/reaper.ts";
import { cleanEnvironment } from "../cluster/replica-process.ts";
import { sample } from "../cluster/sample.ts";
import { type Contents, contentsOf, copyState } from "./store-contents.ts";

const stored = fileURLToPath(new URL("../stored/backup-1", import.meta.url));
const killedReplica = fileURLToPath(new URL("./kill-at-call.ts", import.meta.url));

/** A restore of a small backup changes files this often. */
const calls = Array.from({ length: 47 }, (_, at) => at + 1);

/** Restores with the replica's program, which is killed at one of its changes of files. Returns whether it has ended by itself. */
async function restoreUntil(dataDir: string, call: number): Promise<boolean> {
  const context = { io: { cwd: "/", env: {} }, progress: () => {} };
  const { parts, newest } = await openBackups(context as never, stored, { raiseRevision: 1000n });
  const input: Uint8Array[] = [];
  for await (const frame of framesOf(parts, BigInt(newest) + 1000n)) input.push(...frame);
  const child = spawn(process.execPath, [killedReplica, "restore", "--data-dir", dataDir, "--name", "a"], {
    env: { ...cleanEnvironment(), KILL_AT_CALL: `${call}` },
    stdio: ["pipe", "ignore", "inherit"],
  });
  const ended = once(child, "close");
  await pipeline(Readable.from(input), child.stdin).catch(() => {});
  const [code, signal] = await ended;
  expect([code, signal]).toEqual(code === 0 ? [0, null] : [null, "SIGKILL"]);
  return code === 0;
}

/** Undefined if no replica would start there, or if there is nothing. */
async function contentsIn(dataDir: string): Promise<Contents | undefined> {
  const isRefused = await refuseUnfinishedRestore(dataDir).then(
    () => false,
    () => true,
  );
  if (isRefused || !existsSync(dataDir) || readdirSync(dataDir).length === 0) return undefined;
  const store = new Store((await copyState(dataDir)).base);
  return contentsOf(store, store.revision);
}

test("a restore that is killed at any moment leaves nothing half restored, and the next one succeeds (B9)", async () => {
  const folder = scratchDirectory("killed-restore");
  const whole = join(folder, "whole");
  expect(await restoreUntil(whole, 0)).toBe(true);
  const expected = await contentsIn(whole);
  expect(expected?.keys.length).toBeGreaterThan(0);

  const dataDir = join(folder, "killed");
  for (const call of sample(calls, 8)) {
    const isOver = await restoreUntil(dataDir, call);
    const found = await contentsIn(dataDir);
    if (isOver || found !== undefined) expect(found, `killed at call ${call}`).toEqual(expected);
    // Otherwise the next one removes the remains, and is killed as well.
    if (found !== undefined) rmSync(dataDir, { recursive: true });
  }
  expect(await restoreUntil(dataDir, 0)).toBe(true);
  expect(await contentsIn(dataDir)).toEqual(expected);
}, 600_000);
