import { RstoreError } from "../errors.ts";

/**
 * Runs a read of several calls at one revision. It begins again if that revision is compacted meanwhile, which also
 * happens when the store is restored. The read must take its revision from its own first call.
 */
export async function readAgainIfCompacted<T>(read: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await read();
    } catch (error) {
      if (!(error instanceof RstoreError && error.reason === "compacted")) throw error;
    }
  }
}
