import { VOTERS_MAX } from "@rstore/proto/words/limits";
import { type Command, InvalidArgumentError, Option } from "commander";
import { durationMsFrom, example } from "./arguments.ts";
import { type CliIo, CommandContext } from "./context.ts";
import { CliError, exitCodes } from "./exit-codes.ts";

function replicasFrom(text: string): number {
  const count = Number(text);
  if (!/^\d+$/.test(text) || count < 1 || count > VOTERS_MAX) {
    throw new InvalidArgumentError(`Give a number from 1 to ${VOTERS_MAX}.`);
  }
  return count;
}

function portFrom(text: string): number {
  const port = Number(text);
  if (!/^\d+$/.test(text) || port < 1 || port > 65_535) throw new InvalidArgumentError("Give a port number.");
  return port;
}

/** 0 means no port. */
function etcdPortFrom(text: string): number {
  return text === "0" ? 0 : portFrom(text);
}

function dataOption(): Option {
  return new Option("--data <folder>", "the data folder of the cluster")
    .env("RSTORE_LOCAL_DATA")
    .default("./.rstore");
}

interface UpFlags {
  readonly data: string;
  readonly replicas?: number;
  readonly clientPort?: number;
  readonly peerPort?: number;
  readonly metricsPort?: number;
  readonly etcdPort?: number;
  readonly tls?: boolean;
  readonly logLevel: string;
}

interface ScaleFlags {
  readonly data: string;
  readonly wait: number;
}

/** The modules that run a local cluster are loaded only when they are needed. */
export function addLocalCommands(program: Command, io: CliIo): void {
  const local = program
    .command("local")
    .description("run a cluster of processes on this machine")
    .hook("preAction", expectReplicas);
  addUp(local, io);
  local
    .command("scale")
    .description("change the number of replicas in store.yaml, and wait until the change is complete")
    .argument("<replicas>", "1 to 9", replicasFrom)
    .addOption(dataOption())
    .addOption(
      new Option("--wait <duration>", "how long to wait; the change continues afterwards")
        .default(300_000, "5m")
        .argParser(durationMsFrom),
    )
    .addHelpText("after", example("rstore local scale 5"))
    .action(async (replicas: number, flags: ScaleFlags, command: Command) => {
      const { scale, scaledText } = await import("./local/scale.ts");
      const context = new CommandContext(io, command);
      const onProgress = (line: string): void => context.progress(line);
      const options = { data: flags.data, waitMs: flags.wait, onProgress };
      const scaled = await localError(() => scale(replicas, options, io));
      await context.print(scaled, () => scaledText(scaled, flags.data, io));
    });
  local
    .command("down")
    .description("stop the cluster of a folder, and wait until it has ended")
    .addOption(dataOption())
    .addHelpText("after", example("rstore local down"))
    .action(async (flags: { readonly data: string }, command: Command) => {
      const { down } = await import("./local/down.ts");
      const ended = await localError(() => down(flags.data, io));
      await new CommandContext(io, command).print({ ended }, () =>
        ended ? "ended" : "no local cluster is running here",
      );
    });
  local
    .command("status")
    .description(
      "show whether the cluster of a folder runs, its members, and its conditions with their reasons",
    )
    .addOption(dataOption())
    .addHelpText("after", example("rstore local status"))
    .action(async (flags: { readonly data: string }, command: Command) => {
      const { describeLocal, localStatusText } = await import("./local/status.ts");
      const described = await localError(() => describeLocal(flags.data, io));
      await new CommandContext(io, command).print(described, () => localStatusText(described));
    });
  local
    .command("wipe")
    .description("delete all data and settings of the cluster of a folder")
    .addOption(dataOption())
    .option("--yes", "confirm the deletion")
    .addHelpText("after", example("rstore local wipe --yes"))
    .action(async (flags: { readonly data: string; readonly yes?: boolean }, command: Command) => {
      if (flags.yes !== true) {
        const message = `this deletes all data of the cluster in ${flags.data}: add --yes to confirm`;
        throw new CliError(exitCodes.usage, message);
      }
      const { wipe } = await import("./local/wipe.ts");
      const wiped = await localError(() => wipe(flags.data, io));
      await new CommandContext(io, command).print({ wiped }, () => `deleted the data in ${wiped}`);
    });
}

function addUp(local: Command, io: CliIo): void {
  local
    .command("up")
    .description("start the cluster and keep it running until Ctrl-C; data and settings are kept")
    .option("--replicas <n>", "number of replicas (default: as before, or 3)", replicasFrom)
    .addOption(dataOption())
    .option(
      "--client-port <n>",
      "client port of the first replica; the others use the next ports (default: 4001)",
      portFrom,
    )
    .option("--peer-port <n>", "the same for the peer ports (default: 4101)", portFrom)
    .option("--metrics-port <n>", "the same for the metrics ports (default: 4201)", portFrom)
    .option(
      "--etcd-port <n>",
      "an additional client port for etcd programs, such as 2379; 0: none (default: as before, or none)",
      etcdPortFrom,
    )
    .option(
      "--tls",
      "clients and members must use TLS; makes an authority and certificates in the data folder, and can't be switched off again",
    )
    .addOption(
      new Option("--log-level <level>", "log level of the replicas")
        .choices(["trace", "debug", "info", "warn", "error"])
        .default("warn"),
    )
    .addHelpText("after", example("rstore local up", "rstore local up --replicas 5"))
    .action(async (flags: UpFlags) => {
      const { up } = await import("./local/up.ts");
      await localError(() => up(flags, io));
    });
}

/** The published package and the image of the command line do not contain the replica's program. */
async function expectReplicas(): Promise<void> {
  const { replicaLauncher } = await import("./replica-launcher.ts");
  try {
    replicaLauncher();
  } catch (cause) {
    const message =
      "this installation of rstore has no replicas: run the command in a clone of the repository";
    throw new CliError(exitCodes.error, message, { cause });
  }
}

async function localError<T>(call: () => T | Promise<T>): Promise<T> {
  const { LocalError } = await import("@rstore/operator/local");
  try {
    return await call();
  } catch (error) {
    if (error instanceof LocalError) throw new CliError(exitCodes.error, error.message, { cause: error });
    throw error;
  }
}
