import { type DescField, type DescMessage, ScalarType } from "@bufbuild/protobuf";

/** A space, a tab, or text after the padding. */
const notBase64 = /[ \t]|=[\r\n]*[^=\r\n]/;

/**
 * The first field of bytes whose text is not base64, although `fromJson` accepts it. `fromJson` skips spaces and inner
 * padding, so it would turn a value that was never encoded into other bytes. Nested messages are not checked.
 */
export function fieldWithoutBase64(
  { fields }: DescMessage,
  json: Readonly<Record<string, unknown>>,
): DescField | undefined {
  return fields.find(({ scalar, name, jsonName }) => {
    const text = json[jsonName] ?? json[name];
    return scalar === ScalarType.BYTES && typeof text === "string" && notBase64.test(text);
  });
}
