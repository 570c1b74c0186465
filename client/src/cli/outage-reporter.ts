import type { CommandContext } from "./context.ts";

/**
 * For commands that wait for the store without a deadline. The returned function gets the cause of an outage, or
 * undefined when the store answers. It prints one line when an outage begins, and one when it ends.
 */
export function outageReporter(context: CommandContext): (error: Error | undefined) => void {
  let isOutage = false;
  return (error) => {
    if (isOutage === (error !== undefined)) return;
    isOutage = !isOutage;
    const text = error === undefined ? "the store answers again" : `waiting for the store: ${error.message}`;
    context.progress(`rstore: ${text}`);
  };
}
