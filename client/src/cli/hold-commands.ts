import { type Command, Option } from "commander";
import { durationMsFrom, example } from "./arguments.ts";
import { type CliIo, CommandContext } from "./context.ts";
import { CliError, exitCodes } from "./exit-codes.ts";

interface HoldFlags {
  readonly ttl: number;
  readonly wait?: number;
  readonly value?: string;
  readonly observe?: boolean;
}

const environmentHelp = `
The command's environment contains RSTORE_LOCK_TOKEN, a number that increases with each holder. Other systems should
refuse a number smaller than one that they have seen. With RSTORE_LOCK_KEY the store checks the lock in a transaction:
  create("$RSTORE_LOCK_KEY") = "$RSTORE_LOCK_TOKEN"
Signals are passed on to the command, and its exit code is returned. If the cluster is unreachable for the TTL,
or another client deletes the key, the command is ended (SIGTERM, then SIGKILL after 5 s) with exit code 7.`;

/** The modules that hold a lock are loaded only when they are needed. */
export function addHoldCommands(program: Command, io: CliIo): void {
  withHoldOptions(program.command("lock"))
    .description(
      "run a command while holding the lock of this name; without a command, hold the lock until Ctrl-C",
    )
    .addHelpText("after", `${environmentHelp}\n${example("rstore lock locks/backup -- ./backup.sh --full")}`)
    .action(async (name: string, words: readonly string[], flags: HoldFlags, command: Command) => {
      const { hold } = await import("./hold/hold.ts");
      const { ttl: ttlMs, wait: waitMs } = flags;
      const context = new CommandContext(io, command);
      await hold(context, { what: "lock", name, value: "", ttlMs, waitMs, command: words });
    });
  withHoldOptions(program.command("elect"))
    .description(
      "run a command while this candidate is the leader; without a command, stay leader until Ctrl-C",
    )
    .option("--value <text>", "the name of this candidate that others see (default: the host name)")
    .option("--observe", "only print the leader, now and after each change")
    .addHelpText(
      "after",
      `${environmentHelp}\n${example("rstore elect leaders/billing -- ./billing.sh", "rstore elect leaders/billing --observe")}`,
    )
    .action(async (name: string, words: readonly string[], flags: HoldFlags, command: Command) => {
      const context = new CommandContext(io, command);
      if (flags.observe === true) {
        if (words.length > 0) {
          const message = `--observe only prints the leader, and does not run "${words[0]}": leave out one of them`;
          throw new CliError(exitCodes.usage, message);
        }
        const { observe } = await import("./hold/observe.ts");
        return observe(context, name);
      }
      const [{ hold }, { hostname }] = await Promise.all([import("./hold/hold.ts"), import("node:os")]);
      const { ttl: ttlMs, wait: waitMs, value = hostname() } = flags;
      await hold(context, { what: "leadership of", name, value, ttlMs, waitMs, command: words });
    });
}

function withHoldOptions(command: Command): Command {
  return command
    .argument("<name>", "a key prefix that nothing else uses, such as locks/backup")
    .argument("[command...]", "the command to run, after --")
    .addOption(
      new Option(
        "--ttl <duration>",
        "release the lock when the cluster has not heard from this process for this long",
      )
        .default(15_000, "15s")
        .argParser(durationMsFrom),
    )
    .option("--wait <duration>", "stop waiting after this time; 0: do not wait (default: never)", waitMsFrom);
}

function waitMsFrom(text: string): number {
  return /^0(ms|[smhd])?$/.test(text) ? 0 : durationMsFrom(text);
}
