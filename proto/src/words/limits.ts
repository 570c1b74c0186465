/** Limits of a replica that clients must know. No setting changes them. */

/**
 * Most bytes of keys and values that one transaction may return, approximately. A refusal names a lower limit if earlier
 * transactions of its entry have taken the room. It affects the results of applying, so it changes only with the cluster
 * version.
 */
export const TXN_RESULT_MAX_BYTES = 4 * 1024 * 1024;

/** Most bytes of all headers of a request on the client port. */
export const REQUEST_HEADERS_MAX_BYTES = 16 * 1024;

/** The maximum number of voters in a cluster. */
export const VOTERS_MAX = 9;

/** The maximum number of members in a cluster, including learners. */
export const MEMBERS_MAX = 16;
