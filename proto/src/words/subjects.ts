// Subjects of errors that name no field or limit, and by which a client decides what to do.

/** A watch has ended because the caller's token or right has ended. The client watches again. */
export const ACCESS_ENDED = "access-ended";
/** The cluster version is too low for the call. */
export const LOW_CLUSTER_VERSION = "cluster version";
/** A damaged member refuses a backup. Only another member can help. */
export const DAMAGED_STORE = "damaged_store";
/** A member has not applied enough to answer a read. */
export const MEMBER_BEHIND = "lag";
/** The password is wrong, so that another login would not help. */
export const WRONG_PASSWORD = "password";
