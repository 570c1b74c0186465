import { RstoreError } from "../errors.ts";
import { pause } from "../pause.ts";
import { lacksPlace } from "../resume.ts";
import type { WatchEvent } from "../types.ts";

/** The interval of reads while the replicas refuse the watch. */
const pollMs = 1_000;

/**
 * Waits for a matching change. The caller reads the keys again in any case, so this also returns if changes were compacted
 * before the watch returned them, and after a pause if the replicas have no place for the watch. Waiting for a place could
 * last for ever: clients that are later in the line may hold all places.
 */
export async function untilChange(
  watch: AsyncIterable<WatchEvent>,
  signal: AbortSignal,
  isAwaited: (event: WatchEvent) => boolean = () => true,
): Promise<void> {
  try {
    for await (const event of watch) if (isAwaited(event)) return;
  } catch (error) {
    if (!(error instanceof RstoreError)) throw error;
    if (lacksPlace(error)) await pause(pollMs, signal);
    else if (error.reason !== "compacted") throw error;
  }
}
