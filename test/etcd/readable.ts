import { createHash } from "node:crypto";
import type { DescField, DescMessage, Message } from "@bufbuild/protobuf";

export type Readable =
  string | number | boolean | null | readonly Readable[] | { readonly [name: string]: Readable };

/** Replaces the value of a field; undefined omits the field. */
export type FieldRule = (value: unknown) => unknown;

/** By `package.Message.field`. */
export type FieldRules = ReadonlyMap<string, FieldRule>;

const noRules: FieldRules = new Map();
const bytesMaxShown = 64;

/**
 * A message as JSON with the names of the .proto file and bytes as text. Fields without a value are left out, as they
 * are on the wire. Long values are shown by their beginning, length and digest.
 */
export function readable(
  schema: DescMessage,
  message: Message,
  rules: FieldRules = noRules,
  showInteger: (value: bigint) => string = String,
): Readable {
  const shown: Record<string, Readable> = {};
  for (const field of schema.fields) {
    const rule = rules.get(`${schema.typeName}.${field.name}`);
    const value = fieldValue(message, field);
    const ruled = rule === undefined || value === undefined ? value : rule(value);
    if (ruled === undefined || isUnset(field, ruled)) continue;
    shown[field.name] = showField(field, ruled, rules, showInteger);
  }
  const unknown = message.$unknown?.map(({ no }) => no) ?? [];
  if (unknown.length > 0) shown.unknownFields = unknown;
  return shown;
}

function fieldValue(message: Message, field: DescField): unknown {
  const fields = message as unknown as Record<string, unknown>;
  if (field.oneof === undefined) return fields[field.localName];
  const chosen = fields[field.oneof.localName] as { readonly case?: string; readonly value?: unknown };
  return chosen.case === field.localName ? chosen.value : undefined;
}

/** A member of a oneof is on the wire also with a zero value. */
function isUnset(field: DescField, value: unknown): boolean {
  if (field.oneof !== undefined) return false;
  if (value instanceof Uint8Array || Array.isArray(value)) return value.length === 0;
  return value === 0n || value === 0 || value === "" || value === false;
}

function showField(
  field: DescField,
  value: unknown,
  rules: FieldRules,
  showInteger: (value: bigint) => string,
): Readable {
  if (Array.isArray(value)) return value.map((item) => showField(field, item, rules, showInteger));
  if (typeof value === "bigint") return showInteger(value);
  if (value instanceof Uint8Array) return showBytes(value);
  if (field.message !== undefined) return readable(field.message, value as Message, rules, showInteger);
  if (field.enum !== undefined) return field.enum.value[value as number]?.name ?? (value as number);
  return value as Readable;
}

function showBytes(bytes: Uint8Array): string {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, Math.min(bytes.length, bytesMaxShown))
    .toString("latin1")
    .replace(/[^\x20-\x7e]/g, (character) => `\\x${character.charCodeAt(0).toString(16).padStart(2, "0")}`);
  if (bytes.length <= bytesMaxShown) return text;
  return `${text}… (${bytes.length} bytes, SHA-256 ${createHash("sha256").update(bytes).digest("hex").slice(0, 12)})`;
}
