import { RstoreError } from "../../errors.ts";
import { leaders } from "../../recipes/election.ts";
import { takeSignals } from "../child-command.ts";
import type { CommandContext } from "../context.ts";
import { outageReporter } from "../outage-reporter.ts";
import { json } from "../output.ts";
import { TextSink } from "../text-sink.ts";

/** Prints the leader, now and after each change, until a signal arrives. */
export async function observe(context: CommandContext, name: string): Promise<void> {
  const ending = new AbortController();
  const releaseSignals = takeSignals(() => ending.abort(), ["SIGINT", "SIGTERM", "SIGHUP"]);
  const sink = new TextSink(context.io.stdout);
  try {
    await context.withClient(
      async (client) => {
        await client.listMembers({ consistency: "serializable", signal: ending.signal });
        client.calls.outages = outageReporter(context);
        for await (const leader of leaders(client, name, { signal: ending.signal })) {
          const isJson = context.options.output === "json";
          await sink.write(`${isJson ? json({ name, leader: leader ?? null }) : (leader ?? "(nobody)")}\n`);
        }
      },
      { isLong: true },
    );
  } catch (error) {
    if (!ending.signal.aborted || !(error instanceof RstoreError)) throw error;
  } finally {
    releaseSignals();
  }
}
