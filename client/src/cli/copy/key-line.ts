import { bytesFromJson, type Encoding, encodings, jsonFromKey } from "../encoding.ts";
import { json } from "../output.ts";

/** The first line of an export. */
export interface ExportHead {
  /** The revision that was exported. */
  readonly revision: bigint;
  readonly clusterId: string;
  /** Only keys with this prefix were exported. */
  readonly prefix: Uint8Array;
}

export const headBegins = '{"export":';
const endBegins = '{"end":';

export function headLine({ revision, clusterId, prefix }: ExportHead): string {
  const { key, keyEncoding } = jsonFromKey(prefix, "utf8");
  return `${json({ export: { revision, clusterId, prefix: key, prefixEncoding: keyEncoding } })}\n`;
}

/** The last line. An export without it is incomplete. */
export function endLine({ revision }: ExportHead): string {
  return `${json({ end: { revision } })}\n`;
}

/** A key to import. */
export interface KeyLine {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly hasLease: boolean;
}

export type ExportLine =
  | { readonly type: "head"; readonly head: ExportHead }
  | { readonly type: "keys"; readonly keys: readonly KeyLine[] }
  | { readonly type: "end" };

/**
 * Parses a line of an export, of `range -o json` or of `etcdctl get -w json`, or a key of `consul kv export`. Returns a
 * string that describes the problem if the line is invalid.
 */
export function parseExportLine(text: string): ExportLine | string {
  if (text.startsWith("[")) return "begins a list: put each key in a line of its own, as `jq -c '.[]'` does";
  if (text.trim() === "{") return "begins an object of several lines: put it in one line, as `jq -c .` does";
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    if (text.lastIndexOf(headBegins) > 0) {
      return "has no line end before the next export: the export before it was probably interrupted";
    }
    return `is not JSON: ${(error as Error).message}`;
  }
  if (!isObject(value)) return "is not a JSON object";
  if (isObject(value.export)) return headFrom(value.export);
  if (isObject(value.end)) return { type: "end" };
  if (value.key === undefined && Array.isArray(value.kvs)) return etcdKeys(value.kvs);
  // etcdctl prints only the header if it finds no keys.
  if (isObject(value.header) && Object.keys(value).length === 1) return etcdKeys([]);
  // `jq '.kvs[]'` leaves base64, unless a further filter decodes it. The text does not show which.
  if (value.mod_revision !== undefined && value.encoding === undefined) {
    return 'is a single key of etcd, which may be base64: import the whole output of etcdctl, with its "kvs". If you have decoded both "key" and "value", keep only these two';
  }
  // Only Consul's keys have flags. It encodes their values as base64 without saying so.
  const key = keyFrom(value.flags === undefined ? value : { ...value, encoding: "base64" });
  return typeof key === "string" ? key : { type: "keys", keys: [key] };
}

/** The beginning and the end of exports in a line that is not imported. An export may begin within a line that was cut off. */
export function parseSkippedLine(text: string): readonly ExportLine[] {
  const headAt = Math.max(0, text.lastIndexOf(headBegins));
  return [text.slice(0, headAt), text.slice(headAt)]
    .filter((part) => part.startsWith(headBegins) || part.startsWith(endBegins))
    .map(parseExportLine)
    .filter((line) => typeof line !== "string");
}

function headFrom(line: Readonly<Record<string, unknown>>): ExportLine | string {
  const { revision, clusterId } = line;
  if (!/^\d+$/.test(String(revision)) || typeof clusterId !== "string") return "has no revision of an export";
  const prefix = bytesOf(line, "prefix", "prefixEncoding");
  if (typeof prefix === "string") return prefix;
  return { type: "head", head: { revision: BigInt(revision as number), clusterId, prefix } };
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** A key without a lease may have the lease 0. jq prints null for a missing field. */
const noLease = /^0*$/;

function keyFrom(line: Readonly<Record<string, unknown>>): KeyLine | string {
  const key = bytesOf(line, "key", "keyEncoding");
  if (typeof key === "string") return key;
  if (key.length === 0) return "has an empty key";
  const value = bytesOf(line, "value", "encoding");
  if (typeof value === "string") return value;
  return { key, value, hasLease: !noLease.test(String(line.lease ?? "")) };
}

function bytesOf(
  line: Readonly<Record<string, unknown>>,
  name: string,
  encodingName: string,
): Uint8Array | string {
  const { [name]: text, [encodingName]: encoding = "utf8" } = line;
  if (text === undefined) return `has no "${name}": write keys as {"key":"color","value":"green"}`;
  // jq prints null for a missing field, and etcdctl leaves out empty values.
  if (text === null && name === "value") return 'has the "value" null: write an empty value as ""';
  if (typeof text !== "string") return `has a "${name}" that is not a string: put it in quotes`;
  if (!encodings.includes(encoding as Encoding)) {
    return `has the ${encodingName} "${encoding}": use ${encodings.join(", ")}`;
  }
  return bytesFromJson(text, encoding as Encoding) ?? `has a "${name}" that is not ${encoding}`;
}

/** etcdctl prints all keys in one line, encoded as base64. */
function etcdKeys(kvs: readonly unknown[]): ExportLine | string {
  const keys: KeyLine[] = [];
  for (const kv of kvs) {
    if (!isObject(kv)) return "has a key of etcd that is not an object";
    // etcdctl leaves out empty values.
    const key = keyFrom({ value: "", ...kv, keyEncoding: "base64", encoding: "base64" });
    if (typeof key === "string") return key;
    keys.push(key);
  }
  return { type: "keys", keys };
}
