import { type DescMessage, type MessageShape, toBinary } from "@bufbuild/protobuf";
import { messageOf } from "@rstore/proto/words/is-error";
import { RstoreError } from "./errors.ts";

/** Encodes a request. If a value does not fit its field, the error is "invalid-argument". */
export function encode<T extends DescMessage>(schema: T, message: MessageShape<T>): Uint8Array {
  try {
    return toBinary(schema, message);
  } catch (cause) {
    const problem = messageOf(cause);
    throw new RstoreError("invalid-argument", `${problem}; nothing was sent`, { cause });
  }
}
