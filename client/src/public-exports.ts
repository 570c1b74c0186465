/** The exports that the client library has in Node.js and in browsers. */

export { bytesFrom, idFromText, idText, jsonFrom, textFrom, textFromUtf8 } from "./bytes.ts";
export { type ErrorFacts, type Outcome, type Reason, RstoreError, reasons } from "./errors.ts";
export type { Keyspace } from "./keyspace.ts";
export type { Lease } from "./leases.ts";
export { type CacheOptions, PrefixCache } from "./recipes/cache.ts";
export { type ElectionOptions, lead, leaders } from "./recipes/election.ts";
export type { LockOptions, Turn, TurnOptions } from "./recipes/line.ts";
export { acquireLock, type HeldLock, withLock } from "./recipes/lock.ts";
export { type Job, Queue } from "./recipes/queue.ts";
export type * from "./tracing/types.ts";
export type { Transaction } from "./transact.ts";
export type * from "./types.ts";
export type { Watch } from "./watch.ts";
