import { invalidField, nameOf } from "./call-fields.ts";
import { signalField } from "./call-options.ts";
import type { CacheOptions } from "./recipes/cache.ts";
import type { ElectionOptions } from "./recipes/election.ts";
import type { LockOptions, TurnOptions } from "./recipes/line.ts";
import type {
  CallOptions,
  Compare,
  DeleteOptions,
  DeletePagesOptions,
  KeyTarget,
  LeaseOptions,
  PutOptions,
  RangePagesOptions,
  ScanOptions,
  TransactOptions,
  TxnOperation,
  WatchOptions,
} from "./types.ts";

/** All names of a type. The compiler finds missing and superfluous ones. */
type Names<T> = Readonly<Record<keyof T, true>>;

type OperationNames<Operation extends { readonly type: string }> = {
  readonly [Type in Operation["type"]]: Names<Extract<Operation, { readonly type: Type }>>;
};

const call: Names<CallOptions> = { timeoutMs: true, requestId: true, signal: true };
const target: Names<KeyTarget> = { key: true, rangeEnd: true, toEnd: true, prefix: true };
const lock: Names<LockOptions> = { ttlMs: true, waitMs: true, signal: true };
const selection = { key: true, rangeEnd: true, prefix: true } as const;

const writes: { readonly put: Names<PutOptions>; readonly delete: Names<DeleteOptions> } = {
  put: { ...call, lease: true, previous: true, expectedModRevision: true },
  delete: { ...call, rangeEnd: true, toEnd: true, prefix: true, previous: true, expectedModRevision: true },
};

/** Writes ignore these options of reads, because programs pass the same options to both. */
const ofReads = ["consistency", "minRevision"];

/** The options of writes contain the operation's own fields if they come from a batch. */
const ignoredInWrites = { put: [...ofReads, "type", "key", "value"], delete: [...ofReads, "type", "key"] };

const others = {
  "the options of range": {
    ...call,
    ...selection,
    limit: true,
    pageSize: true,
    reverse: true,
    keysOnly: true,
    countOnly: true,
    revision: true,
    consistency: true,
    minRevision: true,
  } satisfies Names<RangePagesOptions>,
  "the options of deletePages": { ...call, ...target, previous: true } satisfies Names<DeletePagesOptions>,
  "the options of scan": {
    ...selection,
    signal: true,
    keysOnly: true,
    reverse: true,
    revision: true,
  } satisfies Names<ScanOptions>,
  "the options of txn": call,
  "the options of tx.put": { lease: true },
  "the options of a turn's put": { lease: true },
  "the options of a turn's delete": { prefix: true, rangeEnd: true, toEnd: true },
  "the options of transact": {
    timeoutMs: true,
    attemptsMax: true,
    signal: true,
  } satisfies Names<TransactOptions>,
  "the options of lease": { ...call, ttlMs: true } satisfies Names<LeaseOptions>,
  "the options of withLock": lock,
  "the options of acquireLock": lock,
  "the options of lead": { value: true, ttlMs: true, signal: true } satisfies Names<ElectionOptions>,
  "the options of leaders": { signal: true },
  "the options of take": { ttlMs: true, signal: true } satisfies Names<TurnOptions>,
  "the options of a cache": { onChange: true, signal: true } satisfies Names<CacheOptions>,
  "the keys of a watch": target,
  "the options of watch": {
    signal: true,
    current: true,
    startRevision: true,
    previous: true,
    only: true,
  } satisfies Names<WatchOptions>,
  "a comparison": {
    ...target,
    is: true,
    value: true,
    exists: true,
    modRevision: true,
    createRevision: true,
    version: true,
    lease: true,
  } satisfies Names<Compare>,
} as const;

const operations: OperationNames<TxnOperation> = {
  put: { type: true, key: true, value: true, previous: true, lease: true, keepValue: true, keepLease: true },
  get: { type: true, key: true, revision: true },
  range: { ...selection, type: true, limit: true, reverse: true, keysOnly: true, countOnly: true },
  delete: { ...target, type: true, previous: true },
  txn: { type: true, compares: true, success: true, failure: true },
};

/**
 * Refuses names that the type does not have. The compiler does not stop programs in JavaScript, where a misspelled
 * condition would be no condition, and a misspelled end of a range the end of the store.
 */
export function checkNames(given: object, what: keyof typeof others): void {
  check(given, others[what], what);
}

/** Also used for the transaction itself, whose type is "txn". */
export function checkOperationNames(operation: object, type: TxnOperation["type"]): void {
  check(operation, operations[type], type === "txn" ? "a transaction" : `a ${type} of a transaction`);
}

/** Ignores unknown names beside a condition, because programs may rely on that. */
export function checkWriteNames(options: PutOptions | DeleteOptions, method: keyof typeof writes): void {
  if (options?.expectedModRevision !== undefined) return;
  check(options, writes[method], `the options of ${method}`, ignoredInWrites[method]);
}

/** Without keys, a range is the whole store. Beside them, unknown names are ignored, because programs may rely on that. */
export function checkRangeNames(options: RangePagesOptions): void {
  const { key, prefix, rangeEnd } = options ?? {};
  if ((key ?? prefix ?? rangeEnd) === undefined) checkNames(options, "the options of range");
}

function check(given: object, known: Readonly<Record<string, true>>, what: string, ignored = ofReads): void {
  const isList = Array.isArray(given) && given.length > 0;
  if (typeof given !== "object" || given === null || isList) {
    throw invalidField(what, `must be an object with ${namesOf(known)}, not ${nameOf(given)}`);
  }
  for (const name in given) {
    if (known[name] === true || ignored.includes(name)) continue;
    if ((given as Record<string, unknown>)[name] === undefined) continue;
    // A program may have added a method to all objects.
    if (name in Object.prototype && !Object.hasOwn(given, name)) continue;
    throw invalidField(name, `is not known in ${what}: use ${namesOf(known)}`);
  }
  signalField((given as CallOptions).signal);
}

function namesOf(known: Readonly<Record<string, true>>): string {
  const names = Object.keys(known);
  if (names.length === 1) return names[0]!;
  return `${names.slice(0, -1).join(", ")} or ${names.at(-1)}`;
}
