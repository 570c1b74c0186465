import { RstoreError } from "../errors.ts";
import { pause } from "../pause.ts";
import { backoffMs } from "../retry.ts";

const attemptsMax = 20;

/**
 * Runs a read of several calls at one revision. It begins again if that revision is compacted meanwhile, which also
 * happens when the store is restored. The read must take its revision from its own first call.
 */
export async function readAgainIfCompacted<T>(read: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  for (let attempts = 1; ; attempts++) {
    try {
      return await read();
    } catch (error) {
      if (!(error instanceof RstoreError && error.reason === "compacted")) throw error;
      if (attempts === attemptsMax) {
        const message = `the history was compacted during a read, ${attempts} times in a row: compact less often, or keep more revisions`;
        throw new RstoreError("compacted", message, { facts: error.facts, cause: error });
      }
    }
    await pause(backoffMs(attempts, Math.random()), signal);
  }
}
