import { join } from "node:path";
import { isRemovedName } from "@rstore/proto/words/removed-prefix";
import { FatalError } from "../errors.ts";
import type { Layout } from "./layout.ts";
import type { FileSystem } from "./machine.types.ts";
import { isOfLog } from "./segments/segment-maker.ts";

const isSnapshotId = (name: string): boolean => /^[0-9a-f]{16}$/.test(name);
const isOfIncoming = (name: string): boolean => /^(data\.mdb|description\.json)/.test(name);
/** File systems and tools add `lost+found` and hidden files, such as `.nfs…` and `.keep`. */
const isOfEnvironment = (name: string): boolean => /^(data\.mdb|\.|(damaged|starts|lost\+found)$)/.test(name);

/** The first path that no replica has created in the folders that a replica deletes. Other programs use the same names. */
export async function foreignFile(files: FileSystem, layout: Layout): Promise<string | undefined> {
  for (const [folder, isOwn] of [
    [layout.log, isOfLog],
    [layout.snapshots, isSnapshotId],
    [layout.incoming, isOfIncoming],
    [layout.raft, isOfEnvironment],
    [layout.store, isOfEnvironment],
  ] as const) {
    const found = await files.stat(folder);
    if (found === undefined) continue;
    if (!found.isFolder) return folder;
    const name = (await files.list(folder)).find((name) => !isOwn(name));
    if (name !== undefined) return join(folder, name);
  }
  return undefined;
}

/** The names in a closed data directory that belong to others. `snapshots` then exists only if it has files of others. */
export async function foreignNames(files: FileSystem, layout: Layout): Promise<readonly string[]> {
  const own = Object.values(layout).filter((path) => path !== layout.snapshots);
  const names = await files.list(layout.directory);
  return names.filter((name) => !isRemovedName(name) && !own.includes(join(layout.directory, name)));
}

/** Only the first start is refused. A file that appears later must not keep a member from starting. */
export async function refuseForeignFiles(files: FileSystem, layout: Layout): Promise<void> {
  if (await files.stat(layout.superblock)) return;
  const path = await foreignFile(files, layout);
  if (path === undefined) return;
  const message = `${path} is not a file of rstore, and a replica deletes log, raft, store, snapshots and incoming in its data directory: move it away, or give the replica a directory of its own`;
  throw new FatalError("directoryUnusable", message);
}

/** Removes the snapshots of an earlier process. A user may have chosen the same folder for backups. */
export async function removeSnapshots(files: FileSystem, { snapshots }: Layout): Promise<void> {
  const names = (await files.stat(snapshots))?.isFolder ? await files.list(snapshots) : [];
  if (names.every(isSnapshotId)) return files.remove(snapshots);
  for (const name of names.filter(isSnapshotId)) await files.remove(join(snapshots, name));
}
