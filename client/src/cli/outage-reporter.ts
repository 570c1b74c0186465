import { Outages } from "../outage.ts";
import type { CommandContext } from "./context.ts";

/** For commands that wait for the store without a deadline. Prints the cause of an outage at intervals, and its end. */
export function outageReporter(context: CommandContext): Outages {
  return new Outages((cause) => {
    const text = cause === undefined ? "the store answers again" : `waiting for the store: ${cause.message}`;
    context.progress(`rstore: ${text}`);
  });
}
