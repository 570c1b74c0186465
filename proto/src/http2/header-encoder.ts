import { staticFields } from "./static-fields.ts";

/** For each name in the static table: its first index, and the index of each value. */
const staticNames = new Map<string, { readonly index: number; readonly values: Map<string, number> }>();
staticFields.forEach(([name, value], at) => {
  const known = staticNames.get(name) ?? { index: at + 1, values: new Map<string, number>() };
  known.values.set(value, at + 1);
  staticNames.set(name, known);
});
const namePattern = /^:?[!#$%&'*+\-.^_`|~0-9a-z]+$/;
const valuePattern = /^[\t\x20-\x7e\x80-\xff]*$/;

/**
 * Encodes a header block without using the dynamic table. Such a block can be created in advance and used on every
 * connection. Names are in lower case. Several values of a name become separate fields.
 */
export function encodeHeaders(
  fields: Readonly<Record<string, string | number | readonly string[] | undefined>>,
): Buffer {
  // A string with one character per byte.
  let block = "";
  for (const name of Object.keys(fields)) {
    const value = fields[name];
    if (value === undefined) continue;
    if (typeof value === "object") for (const one of value) block += encodeField(name, one);
    else block += encodeField(name, String(value));
  }
  return Buffer.from(block, "latin1");
}

/** `isKept`: the receiver adds the field to its dynamic table, unless the field is in the static one. */
export function encodeField(name: string, value: string, isKept = false): string {
  const known = staticNames.get(name);
  const pair = known?.values.get(value);
  if (pair !== undefined) return encodeInteger(pair, 7, 0x80);
  if (!valuePattern.test(value))
    throw new TypeError(`header field ${name}: it contains a character that HTTP does not allow`);
  const [prefixBits, first] = isKept ? [6, 0x40] : [4, 0];
  if (known !== undefined) return encodeInteger(known.index, prefixBits, first) + encodeText(value);
  if (!namePattern.test(name))
    throw new TypeError(`${JSON.stringify(name)} is not a valid header field name`);
  return String.fromCharCode(first) + encodeText(name) + encodeText(value);
}

function encodeText(text: string): string {
  return encodeInteger(text.length, 7, 0) + text;
}

/** RFC 7541 §5.1. */
export function encodeInteger(value: number, prefixBits: number, first: number): string {
  const most = 2 ** prefixBits - 1;
  if (value < most) return String.fromCharCode(first | value);
  let bytes = String.fromCharCode(first | most);
  let rest = value - most;
  while (rest >= 128) {
    bytes += String.fromCharCode((rest % 128) | 0x80);
    rest = Math.floor(rest / 128);
  }
  return bytes + String.fromCharCode(rest);
}
