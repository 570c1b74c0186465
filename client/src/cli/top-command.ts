import { type Command, Option } from "commander";
import { durationMsFrom, example } from "./arguments.ts";
import { type CliIo, CommandContext } from "./context.ts";

export function addTopCommand(program: Command, io: CliIo): void {
  program
    .command("top")
    .description("show the load of every member: requests, latencies, lag, sizes")
    .option("--once", "print it once and exit")
    .addOption(
      new Option("--interval <duration>", "the time between updates, over which rates are measured")
        .default(2_000, "2s")
        .argParser(durationMsFrom),
    )
    .addHelpText(
      "after",
      `
read: the time of a linearizable read through the member. busy: the share of time that its event loop works or waits for a
processor. lag: entries that the member has not applied yet. Request rates and latencies come from the peer ports.
"-": the member or its peer port did not answer, or there was no request to measure.
${example("rstore top", "rstore top --once -o json")}`,
    )
    .action(async (flags: { readonly once?: boolean; readonly interval: number }, command: Command) => {
      const { top } = await import("./top/top.ts");
      await top(new CommandContext(io, command), { once: flags.once ?? false, intervalMs: flags.interval });
    });
}
