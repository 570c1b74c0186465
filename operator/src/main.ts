import { avoidFastCalls } from "@rstore/proto/program/avoid-fast-calls";
import { endProcess } from "@rstore/proto/program/end-process";
import { ignoreDebuggerSignal } from "@rstore/proto/program/ignore-debugger-signal";
import { Operator } from "./controller/operator.ts";
import { kubeConfigFromEnvironment } from "./kube/kube-config.ts";
import { createLogger } from "./log.ts";
import { settingsFrom } from "./settings.ts";
import { version } from "./version.ts";

/** After this time the process exits anyway, and its lease expires. */
const stopDeadlineMs = 20_000;

async function main(): Promise<void> {
  const settings = settingsFrom(process.argv);
  const log = createLogger(settings.logLevel);
  const config = kubeConfigFromEnvironment();
  const end = (code: number, why: string) => {
    log.record("operator.ends", { exitCode: code, why });
    endProcess(code);
  };
  const operator = new Operator({
    config,
    settings,
    log,
    lost: (why) => end(1, `leadership is lost: ${why}`),
  });
  let stopping = false;
  const stop = (signal: string) => {
    if (stopping) return;
    stopping = true;
    log.record("operator.stopping", { signal });
    setTimeout(() => end(1, "it did not stop in time"), stopDeadlineMs).unref();
    operator.stop().then(
      () => endProcess(0),
      (error: Error) => end(1, error.message),
    );
  };
  for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, () => stop(signal));
  log.record("operator.starts", { version, namespaces: settings.namespaces.join(" ") });
  await operator.start();
}

avoidFastCalls();
ignoreDebuggerSignal();
await main();
