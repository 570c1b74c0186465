import { setTimeout as timer } from "node:timers/promises";
import { type Client, RstoreError } from "@rstore/client";

/** For long tests: writers without a pause take all processor time, which slows down the starts of replicas. */
export const lightLoad = { pauseMs: 50 };

/** Starts `count` loops that put keys and record every failure. The loops end at `stop`, or when the client is closed. */
export function startWriters(client: Client, count: number, { pauseMs = 0 } = {}) {
  const failures: unknown[] = [];
  let written = 0;
  let stopped = false;
  const writer = async (at: number): Promise<void> => {
    for (let serial = 0; !stopped; serial++) {
      try {
        await client.put(`load/${at}/${serial % 100}`, `${serial}`);
        written++;
      } catch (error) {
        failures.push(error);
        // A closed client fails at once. The loop would then block the event loop.
        if (error instanceof RstoreError && error.reason === "closed") return;
      }
      if (pauseMs > 0) await timer(pauseMs);
    }
  };
  const all = Promise.all(Array.from({ length: count }, (_, at) => writer(at)));
  return {
    written: () => written,
    async stop() {
      stopped = true;
      await all;
      return failures;
    },
  };
}
