/** Begins the name of the folder in a data directory that has the data of a former member. The member's id follows. */
export const REMOVED_PREFIX = "removed-";

const removedName = new RegExp(`^${REMOVED_PREFIX}[0-9a-f]{16}$`);

/** Whether a replica gave this name to a folder, and so may delete it. False for a user's copy, such as `removed-….keep`. */
export function isRemovedName(name: string): boolean {
  return removedName.test(name);
}
