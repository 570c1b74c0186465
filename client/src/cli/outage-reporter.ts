import { joinOutages, type OutageListener } from "../outage.ts";
import type { CommandContext } from "./context.ts";

/** For commands that wait for the store without a deadline. Prints the cause of an outage at intervals, and its end. */
export function outageReporter(context: CommandContext): OutageListener {
  return joinOutages((cause) => {
    const text = cause === undefined ? "the store answers again" : `waiting for the store: ${cause.message}`;
    context.progress(`rstore: ${text}`);
  });
}
