import { type Command, Option } from "commander";
import { example, revisionFrom } from "./arguments.ts";
import { type CliIo, CommandContext } from "./context.ts";
import { decodeArgument, withEncoding } from "./encoding.ts";
import { CliError, exitCodes } from "./exit-codes.ts";

interface WatchFlags {
  readonly prefix?: boolean;
  readonly end?: string;
  readonly toEnd?: boolean;
  readonly from?: bigint;
  readonly current?: boolean;
  readonly previous?: boolean;
  readonly exec?: boolean;
}

export function addWatchCommand(program: Command, io: CliIo): void {
  withEncoding(program.command("watch"))
    .description("print every change of a key, or of a range of keys, until Ctrl-C or SIGTERM")
    .argument("<key>", "the key, the first key, or with --prefix the prefix")
    .argument("[command...]", "with --exec: the command to run, after --")
    .addOption(new Option("--prefix", "all keys that begin with it").conflicts(["end", "toEnd"]))
    .addOption(new Option("--end <key>", "from the key up to but not including this").conflicts(["toEnd"]))
    .option("--to-end", "from the key to the end of the store")
    .option("--from <revision>", "start with the changes of this revision", revisionFrom)
    .addOption(new Option("--current", "first print the present keys as puts").conflicts("from"))
    .option("--previous", "also print the previous value")
    .option("--exec", "run a command for each change, one at a time")
    .addHelpText(
      "after",
      `
The command gets the value on standard input, or with -o json the whole change. Its environment contains RSTORE_EVENT_TYPE
(put or delete), RSTORE_EVENT_KEY and RSTORE_EVENT_REVISION. The next change waits until the command has ended.
${example("rstore watch config/ --prefix", "rstore watch config/app --current --exec -- tee /etc/app.conf")}`,
    )
    .action(async (keyText: string, words: readonly string[], flags: WatchFlags, command: Command) => {
      const context = new CommandContext(io, command);
      const { encoding } = context.options;
      if (flags.exec === true && words.length === 0) {
        throw new CliError(exitCodes.usage, "--exec needs a command: rstore watch KEY --exec -- COMMAND");
      }
      if (flags.exec !== true && words.length > 0) {
        const message = `"${words[0]}" is an unexpected argument: use --exec to run a command, or --end to end a range`;
        throw new CliError(exitCodes.usage, message);
      }
      if (flags.end === "") throw new CliError(exitCodes.usage, "--end is empty: for no end, give --to-end");
      const key = decodeArgument(keyText, encoding);
      const { watch } = await import("./watch/watch.ts");
      await watch(context, {
        target:
          flags.prefix === true
            ? { prefix: key }
            : {
                key,
                ...(flags.end !== undefined && { rangeEnd: decodeArgument(flags.end, encoding) }),
                ...(flags.toEnd === true && { toEnd: true }),
              },
        from: flags.from,
        current: flags.current ?? false,
        previous: flags.previous ?? false,
        command: flags.exec === true ? words : undefined,
      });
    });
}
