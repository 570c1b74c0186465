import { type DescMessage, type JsonObject, type JsonValue, ScalarType } from "@bufbuild/protobuf";

/** A space, a tab, or text after the padding. */
const notBase64 = /[ \t]|=[\r\n]*[^=\r\n]/;

/**
 * Throws if a field of bytes has text that `fromJson` accepts and etcd refuses. `fromJson` skips spaces and inner
 * padding, so it would turn a value that was never encoded into other bytes. `json` must have passed `fromJson`.
 */
export function checkBase64(desc: DescMessage, json: JsonValue): void {
  for (const field of desc.fields) {
    const given = (json as JsonObject)[field.name] ?? (json as JsonObject)[field.jsonName] ?? [];
    for (const value of [given].flat()) {
      if (field.message !== undefined) checkBase64(field.message, value);
      else if (field.scalar === ScalarType.BYTES && notBase64.test(String(value))) {
        throw new Error(`"${field.name}" is not base64: encode keys and values as base64`);
      }
    }
  }
}
