import type { Resources } from "../metrics/process-watch.ts";

export type MemoryUse = Pick<Resources, "memoryBytes" | "anonymousBytes">;

/** The rest is for garbage, and for what arrives until the next sweep. */
const SHORT_SHARE = 0.7;

export function isMemoryShort({ memoryBytes, anonymousBytes = 0 }: MemoryUse): boolean {
  return anonymousBytes > memoryBytes * SHORT_SHARE;
}
