import { numberText } from "../copy/progress-bar.ts";
import { printable } from "../encoding.ts";

const namedMax = 10;

/** Counts keys and keeps the first ones for a message. */
export class KeyList {
  readonly named: Uint8Array[] = [];
  count = 0;

  add(prefix: Uint8Array, key: Uint8Array): void {
    this.count++;
    if (this.named.length < namedMax) this.named.push(Buffer.concat([prefix, key]));
  }
}

export function keysText({ named, count }: KeyList): string {
  const names = named.map((key) => `"${printable(key, "utf8")}"`).join(", ");
  const others = count > named.length ? ` and ${numberText(count - named.length)} others` : "";
  return `${count === 1 ? "the key" : `${numberText(count)} keys,`} ${names}${others}`;
}
