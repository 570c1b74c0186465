import "./stop-signals.ts";
import { readdirSync } from "node:fs";
import { avoidFastCalls } from "@rstore/proto/program/avoid-fast-calls";
import { endProcess } from "@rstore/proto/program/end-process";
import { ignoreDebuggerSignal } from "@rstore/proto/program/ignore-debugger-signal";
import { checkOptionValues } from "@rstore/proto/program/option-values";
import { Command, Option } from "commander";
import { exitCodes, FatalError, fatalFields } from "./errors.ts";
import type { ReplicaEvents } from "./events.ts";
import { createLogger } from "./log.ts";
import {
  type ConfigKey,
  configSchema,
  environmentName,
  flagName,
  type ReplicaConfig,
} from "./runtime/config.ts";
import { diskFailure } from "./runtime/lifecycle-errors.ts";
import { loadConfig } from "./runtime/load-config.ts";
import { misspeltVariables } from "./runtime/misspelt-variables.ts";
import { showBytes } from "./runtime/setting-types.ts";
import { startReplica } from "./server.ts";
import { onStopSignal } from "./stop-signals.ts";
import { withSetAside } from "./storage/set-aside.ts";
import { version } from "./version.ts";

/** A stop that takes longer is aborted. */
const STOP_DEADLINE_MS = 20_000;

function createCommand(): Command {
  const command = new Command("rstore-replica")
    .description(
      "One member of an rstore cluster: a Raft replica with its log and store on this machine's disk.",
    )
    .version(version)
    .option("--config <file>", "YAML file of settings, by the names of the flags in camelCase")
    .addHelpText(
      "after",
      `
Each flag is also an environment variable: --data-dir is RSTORE_DATA_DIR. Flags win over the environment,
the environment over the file. Sizes may be written as 64MiB.

A replica with an empty data directory waits until "rstore bootstrap" creates a cluster on it or
"rstore member add" adds it to one. With --join it asks members of a cluster to add it. Exit codes: docs/reference/exit-codes.md.

Example:
  rstore-replica --data-dir /var/lib/rstore --client-listen 0.0.0.0:4001 \\
    --client-advertise http://a.example:4001 --peer-listen 0.0.0.0:4101 --peer-advertise http://a.example:4101`,
    );
  command
    .argument("[tool]", "used by `rstore restore`, `rstore recover` and `rstore salvage`")
    .allowExcessArguments();
  for (const [key, schema] of Object.entries(configSchema.shape)) {
    // `--leave` alone is `--leave true`.
    const value = schema.safeParse("yes").data === true ? " [value]" : " <value>";
    command.addOption(new Option(`--${flagName(key)}${value}`, describeSetting(key as ConfigKey, schema)));
  }
  return command;
}

function describeSetting(key: ConfigKey, schema: (typeof configSchema.shape)[ConfigKey]): string {
  const fallback = schema.safeParse(undefined).data;
  const shown = key.endsWith("Bytes") ? showBytes(Number(fallback)) : String(fallback);
  const silent = fallback === "" || fallback === false || key === "name";
  return `${schema.description}${silent ? "" : ` (default: ${shown})`} [${environmentName(key)}]`;
}

async function main(): Promise<void> {
  const command = createCommand().exitOverride(({ exitCode }) =>
    process.exit(exitCode === 0 ? exitCodes.ok : exitCodes.invalidConfiguration),
  );
  checkOptionValues(command, process.argv);
  command.parse();
  avoidFastCalls();
  const flags: Record<string, unknown> = command.opts();
  const file = typeof flags.config === "string" ? flags.config : undefined;
  const readConfig = () => loadConfig(flags, process.env, file);
  if (command.args.length > 0) {
    await runTool(command, readConfig);
    return;
  }
  const config = readConfig();
  const log = createLogger({
    level: config.logLevel,
    format: config.logFormat,
    name: config.name,
    hasAuditLog: config.auditLog !== "off",
  });
  log.record("replica.starting", { version, dataDir: config.dataDir, node: process.version });
  for (const fields of misspeltVariables(Object.keys(process.env))) {
    log.record("replica.variable.misspelt", fields);
  }
  await run(config, log);
}

/** Works on data directories for commands of `rstore`. */
async function runTool(command: Command, readConfig: () => ReplicaConfig): Promise<void> {
  endWithCommand();
  const { toolNamed } = await import("./restore/tools.ts");
  const tool = toolNamed(command.args.join(" "));
  // A mistyped flag arrives as an argument. It is reported before the setting that is missing because of it.
  if (tool === undefined) command.error(`error: unknown argument "${command.args.join(" ")}"`);
  const result = await tool(readConfig(), process.stdin, (error) => {
    console.error(`rstore-replica: ${error.message}`);
    process.exit(error.exitCode);
  });
  console.log(JSON.stringify(result));
}

/**
 * Kills this process when the channel to `rstore` closes. Otherwise a recovery would go on after its command was killed.
 * bin/launch.js does the same, but an image runs this file without it.
 */
function endWithCommand(): void {
  if (process.send === undefined) return;
  const kill = (): boolean => process.kill(process.pid, "SIGKILL");
  process.on("disconnect", kill);
  process.channel?.unref();
  if (!process.connected) kill();
}

async function run(config: ReplicaConfig, log: ReplicaEvents): Promise<void> {
  const fail = (error: unknown): never => end(withRoomAdvice(error, config.dataDir), log);
  const replica = await startReplica(config, log, fail).catch((error: unknown) => {
    throw withRoomAdvice(error, config.dataDir);
  });
  let stopping = false;
  const stop = async (why: string): Promise<void> => {
    if (stopping) return;
    stopping = true;
    const beganMs = performance.now();
    log.record("replica.stopping", { why });
    if (config.leave && why === "SIGTERM") await replica.leave();
    const late = `the replica did not stop within ${STOP_DEADLINE_MS} ms: check whether its disk hangs (dmesg)`;
    setTimeout(() => end(new Error(late), log), STOP_DEADLINE_MS).unref();
    replica.stop().then(() => {
      log.record("replica.stopped", { tookMs: performance.now() - beganMs });
      endProcess(exitCodes.ok);
    }, fail);
  };
  onStopSignal(stop);
  process.on("unhandledRejection", fail);
  process.on("uncaughtException", fail);
  if (config.supervised) {
    process.stdin.resume();
    process.stdin.on("end", () => stop("standard input closed"));
    process.stdin.on("error", () => stop("standard input failed"));
  }
}

/** Names the data that was set aside, if the disk is full. Synchronous, because nothing may run after a fatal error. */
function withRoomAdvice(error: unknown, dataDir: string): unknown {
  if (!(error instanceof FatalError) || error.reason !== "diskFull") return error;
  try {
    return new FatalError("diskFull", withSetAside(error.message, readdirSync(dataDir)), { cause: error });
  } catch {
    // A full disk may have no room for the directory itself.
    return error;
  }
}

/** Ends the process with the exit code for the error. Nothing is retried in the same process. */
function end(error: unknown, log: ReplicaEvents): never {
  const fields = fatalFields(error);
  log.record("replica.fatal", fields);
  endProcess(fields.exitCode);
}

ignoreDebuggerSignal();
main().catch((error: unknown) => {
  const { message, exitCode, err } = fatalFields(diskFailure(error) ?? error);
  const stack = err instanceof Error && !(err instanceof FatalError) ? err.stack : undefined;
  console.error(`rstore-replica: ${stack ?? message}`);
  endProcess(exitCode);
});
