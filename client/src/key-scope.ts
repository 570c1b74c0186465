import { bytesFrom, concatBytes, prefixEnd } from "./bytes.ts";
import { flagField, invalidField } from "./call-fields.ts";
import type { BytesLike, KeySelection, KeyTarget } from "./types.ts";

/** A key or range in a request. */
export interface WireTarget {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
  readonly prefix: boolean;
  readonly toEnd: boolean;
}

const noBytes = new Uint8Array(0);

/** The keys with a prefix. Callers use keys without this prefix. An empty prefix means the whole store. */
export class KeyScope {
  readonly prefix: Uint8Array;

  constructor(prefix: Uint8Array) {
    this.prefix = prefix;
  }

  within(prefix: BytesLike): KeyScope {
    return new KeyScope(concatBytes([this.prefix, new Uint8Array(bytesFrom(prefix, "prefix"))]));
  }

  /** The full key in the store. */
  outer(key: BytesLike, field = "key"): BytesLike {
    return this.prefix.length === 0 ? key : concatBytes([this.prefix, bytesFrom(key, field)]);
  }

  /** The selection for a range request. An open end becomes the end of the scope. */
  range(selection: KeySelection): KeySelection {
    if (this.prefix.length === 0) return selection;
    const { key, rangeEnd, prefix } = selection;
    if (prefix !== undefined) return { ...selection, prefix: this.outer(prefix, "prefix") };
    if (key === undefined && rangeEnd === undefined) return { prefix: this.prefix };
    const isOpen = rangeEnd === undefined || bytesFrom(rangeEnd, "rangeEnd").length === 0;
    return {
      key: this.outer(key ?? ""),
      rangeEnd: isOpen ? prefixEnd(this.prefix) : this.outer(rangeEnd, "rangeEnd"),
    };
  }

  /** The keys for a watch or a compare. By default this is a single key. */
  target({ key, rangeEnd, prefix, toEnd }: KeyTarget): WireTarget {
    const isToEnd = flagField(toEnd, "toEnd");
    if (prefix !== undefined) {
      if (key !== undefined || rangeEnd !== undefined || isToEnd) {
        throw invalidField("prefix", "is not allowed together with key, rangeEnd or toEnd");
      }
      const first = ownBytes(this.outer(prefix, "prefix"), "prefix");
      return { key: first, rangeEnd: noBytes, prefix: first.length > 0, toEnd: first.length === 0 };
    }
    if (key === undefined) throw invalidField("key", "or prefix must be given");
    if (rangeEnd !== undefined && isToEnd) {
      throw invalidField("toEnd", "is not allowed together with rangeEnd");
    }
    // An empty rangeEnd is ambiguous: a watch or a compare would take one key, but `range` reads to the end.
    if (rangeEnd !== undefined && bytesFrom(rangeEnd, "rangeEnd").length === 0) {
      throw invalidField("rangeEnd", "must not be empty: leave it out for one key, or use toEnd");
    }
    const first = ownBytes(this.outer(key), "key");
    const end = isToEnd ? prefixEnd(this.prefix) : noBytes;
    return {
      key: first,
      rangeEnd: rangeEnd === undefined ? end : ownBytes(this.outer(rangeEnd, "rangeEnd"), "rangeEnd"),
      prefix: false,
      toEnd: isToEnd && end.length === 0,
    };
  }
}

/** A copy of the bytes, because the caller may change its buffer while the call waits. */
export function ownBytes(value: BytesLike, field: string): Uint8Array {
  const bytes = bytesFrom(value, field);
  return typeof value === "string" ? bytes : new Uint8Array(bytes);
}
