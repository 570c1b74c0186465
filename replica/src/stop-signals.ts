import { constants } from "node:os";
import { endProcess } from "@rstore/proto/program/end-process";

/**
 * Until the replica has started, signals end the process. The first process of a container ignores signals without a handler, so
 * this module is loaded before all others.
 */
let stop = (signal: NodeJS.Signals): unknown => {
  if (process.pid === 1) endProcess(128 + constants.signals[signal]);
  // Without a handler the signal itself ends the process, which systemd takes for a clean stop.
  process.removeAllListeners(signal);
  return process.kill(process.pid, signal);
};
for (const signal of ["SIGTERM", "SIGINT"] as const) process.on(signal, () => stop(signal));

export function onStopSignal(listener: typeof stop): void {
  stop = listener;
}
