import { formatId } from "@rstore/proto/words/ids";
import type { Layout } from "./layout.ts";
import type { FileSystem } from "./machine.types.ts";
import type { StorageIdentity } from "./types.ts";

type Owner = Pick<StorageIdentity, "clusterId" | "memberId">;

/** A reset changes the member, and a recovery the cluster. Either ends the mark. */
function prefixOf({ clusterId = 0n, memberId }: Owner): string {
  return `${formatId(clusterId)} ${formatId(memberId)} `;
}

/** Called when the process is about to end. If it fails, the next start can detect the conflict again. */
export function writeAheadMark(files: FileSystem, layout: Layout, owner: Owner, index: bigint): void {
  try {
    files.writeFileDurably(layout.aheadMark, `${prefixOf(owner)}${index}`);
  } catch {
    // The process is ending, so there is no other remedy.
  }
}

export async function readAheadMark(
  files: FileSystem,
  layout: Layout,
  owner: Owner,
): Promise<bigint | undefined> {
  const text = (await files.readFile(layout.aheadMark))?.toString() ?? "";
  const index = new RegExp(`^${prefixOf(owner)}(\\d+)$`).exec(text)?.[1];
  return index === undefined ? undefined : BigInt(index);
}
