/**
 * The limits of the state machine. Limits marked *replicated* affect the results of applying. They are equal on all
 * members and change only with the cluster version.
 */

import { TXN_RESULT_MAX_BYTES } from "@rstore/proto/words/limits";

/** Replicated. The longest key. Records in `cur` and `idx` have the same key, for which LMDB allows 1,978 bytes. */
export const KEY_MAX_BYTES = 1024;

/**
 * Replicated. A delete that returns previous values is refused beyond this many keys. Before cluster version 3, every
 * range delete is.
 */
export const DELETE_MAX_KEYS = 10_000;

/**
 * Replicated. Most keys that all range deletes of one entry may delete together; further ones are refused. The proposer
 * avoids this (`commandMaxKeys` in apply/command.ts), so this limit only bounds the work of an entry.
 */
export const ENTRY_DELETE_MAX_KEYS = 2 * DELETE_MAX_KEYS;

/** Replicated. Most bytes of previous values that a delete returns, unless it deletes a single key. */
export const DELETE_PREVIOUS_MAX_BYTES = 4 * 1024 * 1024;

/** Records that one step of a range read or a hash visits. It also bounds steps without any match. */
export const STEP_MAX_VISITS = 4096;

/** The runtime should freeze the overlay when it has reached this size. */
export const OVERLAY_FREEZE_BYTES = 16 * 1024 * 1024;

/** No more entries may be applied while both generations together have reached this size. */
export const OVERLAY_MAX_BYTES = 4 * OVERLAY_FREEZE_BYTES;

/**
 * No more entries may be applied while the next batch has this many records. Together with one more entry, a batch then
 * stays within the storage's limit for one transaction (250,000).
 */
export const BATCH_MAX_RECORDS = 100_000;

/** Estimated memory of the cache of key states. It has room for about 250,000 short keys. */
export const STATE_CACHE_MAX_BYTES = 48 * 1024 * 1024;

/** Replicated. Most keys that one transaction may delete. */
export const TXN_DELETE_MAX_KEYS = 10_000;

/** Replicated. Most keys that the compares and reads of one transaction may visit. */
export const TXN_SCAN_MAX_KEYS = 20_000;

/** Replicated. So many bytes of a compared value count as another visited key. */
export const TXN_SCAN_VALUE_BYTES = 4096;

/** Replicated. Clients share this limit. */
export { TXN_RESULT_MAX_BYTES };

/**
 * Replicated. Most bytes that all transactions of one entry may return, because its results are in memory until the
 * whole entry is applied. Further transactions that return anything are refused.
 */
export const ENTRY_RESULT_MAX_BYTES = 10 * TXN_RESULT_MAX_BYTES;

/** After transactions have visited this many keys, the rest of their entry is applied in another turn. */
export const TURN_SCAN_KEYS = 10_000;

/** After writes have returned this many bytes, the rest is applied in another turn, so that callers are answered before. */
export const TURN_RESULT_BYTES = 16 * 1024 * 1024;

/**
 * After an entry has changed this many records, its rest is applied in another turn, before which a batch may be written. One
 * more operation then stays within the storage's limit for a batch. The delete of a role can be larger, and waits until the
 * batch has fewer than this many records.
 */
export const TURN_MAX_RECORDS = 40_000;

/**
 * After an entry has added this many bytes to the overlay, its rest is applied in another turn. The size of the entry is no
 * bound, because a put that keeps its value stores another copy of that value.
 */
export const TURN_CHANGE_BYTES = 16 * 1024 * 1024;

/** Keys of a long range delete or a lease that are deleted in one turn. */
export const DELETE_STEP_MAX_KEYS = 2048;

export const LEASES_MAX = 1_000_000;

export const SESSIONS_MAX = 10_000;

/** Replicated. A session drops its oldest results beyond these limits. */
export const SESSION_MAX_ANSWERS = 10_000;
export const SESSION_MAX_BYTES = 1024 * 1024;

/** Replicated. Most bytes of all users, roles, permissions and issuers together. They are in memory, and fit into one batch. */
export const ACCESS_MAX_BYTES = 4 * 1024 * 1024;

/** Replicated. The shortest time between two samples of the store's revision. */
export const SAMPLE_EVERY_MS = 10_000;
