import { readFileSync } from "node:fs";
import { FatalError } from "../../errors.ts";

/**
 * Throws if a limit of the process leaves no room for a mapping of this size. LMDB's error does not name the limit.
 * The first mapping needs room for a second one: otherwise the replica would start, and end at its first snapshot.
 * Only Linux shows the limit.
 */
export function expectAddressSpace(bytes: number): void {
  const limit = numberIn("/proc/self/limits", /^Max address space +(\d+)/m);
  if (limit === undefined) return;
  const usedBytes = 1024 * (numberIn("/proc/self/status", /^VmSize:\s+(\d+)/m) ?? 0);
  const mappings = usedBytes < bytes ? 2 : 1;
  if (usedBytes + mappings * bytes <= limit) return;
  const gib = (size: number): string => `${Math.round(size / 1024 ** 3)} GiB`;
  throw new FatalError(
    "invalidConfiguration",
    `the address space of the process is limited to ${gib(limit)}, and a replica opens several data files, each of which needs ${gib(bytes)} of it (not of memory): remove the limit of "ulimit -v", or LimitAS in a systemd unit`,
  );
}

function numberIn(file: string, pattern: RegExp): number | undefined {
  try {
    const digits = pattern.exec(readFileSync(file, "utf8"))?.[1];
    return digits === undefined ? undefined : Number(digits);
  } catch {
    return undefined;
  }
}
