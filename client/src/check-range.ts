import type { KeyValue, RangeRequest } from "@rstore/proto/rstore/v1/kv";
import { prefixEnd } from "./bytes.ts";
import { RstoreError } from "./errors.ts";

/**
 * Throws if a response has a key outside the requested range. A request that has lost its body in a proxy returns all
 * keys, and callers such as `deletePages` delete or copy the keys that they get.
 */
export function checkRange(request: RangeRequest, keyValues: readonly KeyValue[]): void {
  const end = request.prefix ? prefixEnd(request.key) : request.rangeEnd;
  const isInside = ({ key }: KeyValue) =>
    !isBefore(key, request.key) && (end.length === 0 || isBefore(key, end));
  if (keyValues.every(isInside)) return;
  throw new RstoreError(
    "internal",
    "the response has a key outside the requested range: check whether a proxy changes requests or caches responses",
  );
}

function isBefore(a: Uint8Array, b: Uint8Array): boolean {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) if (a[i] !== b[i]) return a[i]! < b[i]!;
  return a.length < b.length;
}
