/** Begins the name of the folder in a data directory that has the data of a former member. The member's id follows. */
export const REMOVED_PREFIX = "removed-";
