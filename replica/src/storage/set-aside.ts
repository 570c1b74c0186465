import { isRemovedName } from "@rstore/proto/words/removed-prefix";
import { layoutOf } from "./layout.ts";

/** The entries of a data directory with data that was set aside: first that of a removed member, then a damaged store. */
export function setAsideAmong(names: readonly string[]): string[] {
  const { damagedStore } = layoutOf(".");
  return [...names.filter(isRemovedName), ...names.filter((name) => name === damagedStore)];
}

/** Adds these entries to a message about a full disk. They may be the last copy of the data while the cluster is down. */
export function withSetAside(message: string, names: readonly string[]): string {
  const folders = setAsideAmong(names).map((name) => `${name}/`);
  if (folders.length === 0) return message;
  return `${message}. Old data takes room in the data directory (${folders.join(", ")}): move it to another disk, or delete it if the cluster serves reads`;
}
