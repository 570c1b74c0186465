import { shortened } from "@rstore/proto/words/shortened";
import type { KeyRange } from "../mvcc/types.ts";
import type { Need } from "./needs.ts";

const KEY_MAX_CHARACTERS = 128;

/** A key for people: text, or bytes in hexadecimal digits. A longer one is cut, and ends with an ellipsis. */
export function keyText(key: Uint8Array, maxCharacters = KEY_MAX_CHARACTERS): string {
  const bytes = Buffer.from(key);
  const text = bytes.toString();
  return shortened(Buffer.from(text).equals(bytes) ? text : `0x${bytes.toString("hex")}`, maxCharacters);
}

/** Completes "the user has no right to". Names only what the caller asked for, because the keys of others are secret. */
export function describeNeed(need: Need): string {
  switch (need.type) {
    case "read":
    case "write":
      return `${need.type} ${rangeText(need.range)}`;
    case "write-leased":
      return `write all keys of lease ${need.lease.toString(16).padStart(16, "0")}`;
    case "root":
      return "do this without the role root";
    default:
      return "do this";
  }
}

function rangeText({ start, end }: KeyRange): string {
  const first = JSON.stringify(keyText(start));
  if (end === undefined) return `the key ${first}`;
  return end.length === 0
    ? `all keys from ${first} on`
    : `all keys from ${first} to ${JSON.stringify(keyText(end))}`;
}
