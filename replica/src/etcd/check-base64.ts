import type { DescMessage, JsonObject, JsonValue } from "@bufbuild/protobuf";
import { fieldWithoutBase64 } from "../rpc/not-base64.ts";

/** Throws if a field of bytes has text that `fromJson` accepts and etcd refuses. `json` must have passed `fromJson`. */
export function checkBase64(desc: DescMessage, json: JsonValue): void {
  const object = json as JsonObject;
  const wrong = fieldWithoutBase64(desc, object);
  if (wrong !== undefined) throw new Error(`"${wrong.name}" is not base64: encode keys and values as base64`);
  for (const { message, name, jsonName } of desc.fields) {
    if (message === undefined) continue;
    for (const nested of [object[name] ?? object[jsonName] ?? []].flat()) checkBase64(message, nested);
  }
}
