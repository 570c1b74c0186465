import { type DescMessage, type JsonObject, type JsonValue, ScalarType } from "@bufbuild/protobuf";

/** The standard alphabet or that for URLs, but no mix of both. */
const oneAlphabet = /^([A-Za-z0-9+/]*|[\w-]*)={0,2}$/;

/**
 * Throws if a field of bytes has text that `fromJson` accepts and etcd refuses. `fromJson` would turn such text, which
 * was never encoded, into other bytes. `json` must have passed `fromJson`.
 */
export function checkBase64(desc: DescMessage, json: JsonValue): void {
  const object = json as JsonObject;
  for (const { message, scalar, name, jsonName } of desc.fields) {
    for (const value of [object[name] ?? object[jsonName] ?? []].flat()) {
      if (message !== undefined) checkBase64(message, value);
      else if (scalar === ScalarType.BYTES && !isBase64(String(value))) {
        throw new Error(`"${name}" is not base64: encode keys and values as base64`);
      }
    }
  }
}

/** Permits the line breaks that the program base64 prints. Padding is complete or absent. */
function isBase64(text: string): boolean {
  const joined = text.replace(/[\r\n]/g, "");
  return oneAlphabet.test(joined) && (joined.length % 4 === 0 || !joined.endsWith("="));
}
