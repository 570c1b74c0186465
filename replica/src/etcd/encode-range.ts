import { create, toBinary, toJson, toJsonString } from "@bufbuild/protobuf";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { type KeyValue, KeyValueSchema } from "@rstore/proto/etcd/kv";
import {
  type RangeResponse,
  RangeResponseSchema,
  ResponseOpSchema,
  type TxnResponse,
  TxnResponseSchema,
} from "@rstore/proto/etcd/rpc";
import { assert } from "../assert.ts";

/** The encoded response to an operation of a transaction. */
interface EncodedStep {
  readonly field: "responseRange" | "responseTxn";
  readonly parts: readonly Uint8Array[];
}

/**
 * Encodes the response of a range in parts, while the range is read. Encoding a long response at once would stop Raft for
 * seconds, and its keys need several times more memory as objects than as bytes.
 */
export interface RangeEncoder {
  keys(kvs: KeyValue[]): Uint8Array;
  /** Returns all parts of the response. `earlier` has the keys that precede those of `response`. */
  range(earlier: readonly Uint8Array[], response: RangeResponse): Uint8Array[];
  /** Returns all parts of the response. If there are `steps`, they replace those of `response`. */
  txn(steps: readonly EncodedStep[], response: TxnResponse): Uint8Array[];
}

/** `earlier` has the first keys of each range of a transaction that only reads, in the order of its operations. */
export function encodeTxn(
  encoder: RangeEncoder,
  earlier: readonly Uint8Array[][],
  response: TxnResponse,
): Uint8Array[] {
  if (earlier.length === 0) return encoder.txn([], response);
  let next = 0;
  const encode = (txn: TxnResponse): Uint8Array[] => {
    const steps = txn.responses.map(({ response: { case: field, value } }): EncodedStep => {
      if (field === "responseTxn") return { field, parts: encode(value) };
      assert(field === "responseRange", "a transaction that writes is encoded at once");
      return { field, parts: encoder.range(earlier[next++]!, value) };
    });
    return encoder.txn(steps, txn);
  };
  return encode(response);
}

/** Concatenated messages of protobuf are one message with the items of all their lists. */
export const binaryRange: RangeEncoder = {
  keys: (kvs) => toBinary(RangeResponseSchema, create(RangeResponseSchema, { kvs })),
  range(earlier, response) {
    if (earlier.length === 0) return [toBinary(RangeResponseSchema, response)];
    const { header, ...rest } = response;
    const first = create(RangeResponseSchema, header && { header });
    return [toBinary(RangeResponseSchema, first), ...earlier, toBinary(RangeResponseSchema, rest)];
  },
  txn(steps, response) {
    if (steps.length === 0) return [toBinary(TxnResponseSchema, response)];
    const responses = steps.flatMap(({ field, parts }) =>
      asField(TxnResponseSchema.field.responses.number, asField(ResponseOpSchema.field[field].number, parts)),
    );
    return [toBinary(TxnResponseSchema, { ...response, responses: [] }), ...responses];
  },
};

function asField(number: number, message: readonly Uint8Array[]): Uint8Array[] {
  const bytes = message.reduce((sum, { length }) => sum + length, 0);
  return [new BinaryWriter().tag(number, WireType.LengthDelimited).uint32(bytes).finish(), ...message];
}

const jsonOptions = { useProtoFieldName: true };

/** Each part with items of a list begins with a comma. */
export const jsonRange: RangeEncoder = {
  keys: (kvs) =>
    Buffer.from(kvs.map((kv) => `,${JSON.stringify(toJson(KeyValueSchema, kv, jsonOptions))}`).join("")),
  range(earlier, response) {
    const textWith = (kvs: KeyValue[]) =>
      toJsonString(RangeResponseSchema, { ...response, kvs }, jsonOptions);
    // One string with all keys would need many times their memory.
    const items = [...earlier, ...response.kvs.map((kv) => jsonRange.keys([kv]))];
    if (items.length === 0) return [Buffer.from(textWith([]))];
    return withList(textWith([create(KeyValueSchema)]), items);
  },
  txn(steps, response) {
    if (steps.length === 0) return [Buffer.from(toJsonString(TxnResponseSchema, response, jsonOptions))];
    const marked = { ...response, responses: [create(ResponseOpSchema)] };
    const items = steps.flatMap(({ field, parts }) => [
      Buffer.from(`,{"${ResponseOpSchema.field[field].name}":`),
      ...parts,
      Buffer.from("}"),
    ]);
    return withList(toJsonString(TxnResponseSchema, marked, jsonOptions), items);
  },
};

/** In `text`, a list with one empty object marks the place of the items. */
function withList(text: string, [first, ...others]: readonly Uint8Array[]): Uint8Array[] {
  const [before, after] = text.split("[{}]");
  return [Buffer.from(`${before}[`), first!.subarray(1), ...others, Buffer.from(`]${after}`)];
}
