import { keyAfter, prefixEnd } from "./bytes.ts";
import { flagField, invalidField } from "./call-fields.ts";
import { RstoreError } from "./errors.ts";
import { ownBytes } from "./key-scope.ts";
import type { Keyspace } from "./keyspace.ts";
import { checkNames } from "./known-names.ts";
import { inCluster, SameCluster } from "./same-cluster.ts";
import type { BytesLike, DeletePagesOptions, DeleteResult, KeyTarget, KeyValue } from "./types.ts";

/** Half of the replicas' limit, so that other clients may add as many keys between the read and the delete. */
const pageFirstKeys = 5_000;
const previousMaxBytes = 2 * 1024 * 1024;

/** Reads a page of keys and deletes the range from its first to its last key, until the range is empty. */
export async function* deletePages(
  client: Pick<Keyspace, "range" | "delete">,
  options: DeletePagesOptions,
): AsyncGenerator<DeleteResult, void, undefined> {
  checkNames(options, "the options of deletePages");
  const {
    prefix: _prefix,
    key: _key,
    rangeEnd: _rangeEnd,
    toEnd: _toEnd,
    previous = false,
    ...call
  } = options;
  let { first, end } = rangeOf(options);
  const cluster = new SameCluster("delete");
  const write = { ...call, previous, [inCluster]: cluster };
  for (let pageKeys = pageFirstKeys; ;) {
    const page = { key: first, rangeEnd: end, limit: pageKeys, keysOnly: !previous };
    const { keyValues, more, header } = await client.range({ ...call, ...page });
    cluster.expect(header.clusterId);
    const taken = keyValues.slice(0, countWithin(keyValues, previousMaxBytes));
    const [from, last] = [taken[0], taken.at(-1)];
    if (from === undefined || last === undefined) return;
    const next = keyAfter(last.key);
    try {
      const step = await client.delete(from.key, { ...write, rangeEnd: next });
      const { clusterId } = step.header;
      yield step;
      // Without a session, another cluster may have applied the step.
      cluster.expect(clusterId);
      first = next;
      if (!more && taken.length === keyValues.length) return;
    } catch (error) {
      // Other clients have added many keys, or the replica has a lower limit: retry with a smaller page.
      if (!isDeleteLimit(error) || pageKeys === 1) throw error;
      pageKeys = Math.ceil(pageKeys / 2);
    }
  }
}

/** A missing or empty end of the range is an error, so that an unset variable does not delete the rest of the store. */
function rangeOf({ prefix, key, rangeEnd, toEnd }: KeyTarget): { first: Uint8Array; end: Uint8Array } {
  const isToEnd = flagField(toEnd, "toEnd");
  if (prefix !== undefined) {
    if (key !== undefined || rangeEnd !== undefined || isToEnd) {
      throw invalidField("prefix", "is not allowed together with key, rangeEnd or toEnd");
    }
    const first = filledBytes(prefix, "prefix");
    return { first, end: prefixEnd(first) };
  }
  if (key === undefined) throw invalidField("key", "or prefix must be given");
  if (isToEnd === (rangeEnd !== undefined)) throw invalidField("key", "needs either rangeEnd or toEnd: true");
  const end = rangeEnd === undefined ? new Uint8Array(0) : filledBytes(rangeEnd, "rangeEnd");
  return { first: filledBytes(key, "key"), end };
}

function filledBytes(value: BytesLike, field: string): Uint8Array {
  const bytes = ownBytes(value, field);
  if (bytes.length === 0) throw invalidField(field, "must not be empty");
  return bytes;
}

/** The number of keys from the start that fit into the limit, but at least one. */
function countWithin(keyValues: readonly KeyValue[], maxBytes: number): number {
  let bytes = 0;
  const beyond = keyValues.findIndex(({ key, value }) => {
    bytes += key.length + value.length;
    return bytes > maxBytes;
  });
  return beyond === -1 ? keyValues.length : Math.max(1, beyond);
}

/** Whether a delete failed because the range has too many keys. */
export function isDeleteLimit(error: unknown): boolean {
  return error instanceof RstoreError && error.facts.subject === "delete_max_keys";
}
