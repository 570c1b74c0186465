/**
 * Runs the replica's program, counts its changes to files and folders, and kills it at change number KILL_AT_CALL.
 * This is a script of its own, because with `--import` the program runs from its sources and starts much more slowly.
 */
import files, { type FileHandle } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";

const killAt = Number(process.env.KILL_AT_CALL);
let calls = 0;

function countCalls(target: object, names: readonly string[]): void {
  const functions = target as Record<string, (...parameters: unknown[]) => unknown>;
  for (const name of names) {
    const original = functions[name]!;
    functions[name] = function (this: unknown, ...parameters) {
      calls++;
      if (calls === killAt) process.kill(process.pid, "SIGKILL");
      return original.apply(this, parameters);
    };
  }
}

const handle: FileHandle = await files.open(process.execPath);
countCalls(Object.getPrototypeOf(handle) as object, ["write", "writeFile", "sync", "datasync"]);
await handle.close();
countCalls(files, ["mkdir", "open", "rename", "rm", "writeFile"]);
syncBuiltinESMExports();
await import(new URL("../../replica/bin/rstore-replica.js", import.meta.url).href);
