import type { Readable } from "node:stream";
import { endDespiteLookups, endProcess } from "@rstore/proto/program/end-process";
import { ignoreDebuggerSignal } from "@rstore/proto/program/ignore-debugger-signal";
import { nameSystemErrors } from "@rstore/proto/words/system-errors";
import { exactArguments } from "./exact-arguments.ts";
import { isUnderNohup } from "./nohup.ts";
import { podVariables } from "./pod-access.ts";
import { run } from "./program.ts";
import { openStandardInput } from "./standard-input.ts";

let endsWithOutput = true;
let hasReportedOutput = false;
// It is no error if the reader closes the pipe, as in `rstore range | head`. A full disk is an error.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  const isError = error.code !== "EPIPE";
  if (isError && !hasReportedOutput) {
    process.stderr.write(`rstore: can't write the output: ${nameSystemErrors(error.message, error)}\n`);
    hasReportedOutput = true;
  }
  if (endsWithOutput) endProcess(isError ? 1 : 0);
});
// If standard error is closed, errors can't be reported.
process.stderr.on("error", () => {});

ignoreDebuggerSignal();
if (isUnderNohup) process.on("SIGHUP", () => {});

// A parent that forks this process keeps a channel open. The channel closes when the parent ends, for whatever reason.
if (process.channel !== undefined) {
  process.on("disconnect", () => process.kill(process.pid, "SIGTERM"));
  process.channel?.unref();
}

// On an older Node the launcher is the parent process and has passed the arguments on.
const pids = process.channel === undefined ? [process.pid] : [process.pid, process.ppid];
const throughNpm = process.env.npm_command !== undefined;

// Set in process.env, so that child processes inherit them.
Object.assign(process.env, podVariables(process.argv, process.env));

let stdin: Readable | undefined;
const exitCode = await run(exactArguments(process.argv.slice(2), { pids, throughNpm }), {
  // Opened only by commands that read standard input.
  get stdin() {
    stdin ??= openStandardInput();
    return stdin;
  },
  stdout: process.stdout,
  stderr: process.stderr,
  env: process.env,
  cwd: currentFolder(),
  outliveOutput() {
    endsWithOutput = false;
  },
});
process.exitCode = exitCode;
endDespiteLookups(exitCode);

/** Absolute paths work in a folder that was deleted, too. */
function currentFolder(): string {
  try {
    return process.cwd();
  } catch {
    process.stderr.write("rstore: the current folder can't be read: relative paths begin at /\n");
    process.chdir("/");
    return "/";
  }
}
