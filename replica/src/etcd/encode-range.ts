import { create, toBinary, toJson } from "@bufbuild/protobuf";
import { type KeyValue, KeyValueSchema } from "@rstore/proto/etcd/kv";
import { type RangeResponse, RangeResponseSchema } from "@rstore/proto/etcd/rpc";

/**
 * Encodes the response of a range in parts, while the range is read. Encoding a long response at once would stop Raft for
 * seconds, and its keys need several times more memory as objects than as bytes.
 */
export interface RangeEncoder {
  keys(kvs: KeyValue[]): Uint8Array;
  /** Returns all parts of the response. `earlier` has the keys that precede those of `response`. */
  finish(earlier: readonly Uint8Array[], response: RangeResponse): Uint8Array[];
}

/** Concatenated messages of protobuf are one message with the items of all their lists. */
export const binaryRange: RangeEncoder = {
  keys: (kvs) => toBinary(RangeResponseSchema, create(RangeResponseSchema, { kvs })),
  finish(earlier, response) {
    if (earlier.length === 0) return [toBinary(RangeResponseSchema, response)];
    const { header, ...rest } = response;
    const first = create(RangeResponseSchema, header && { header });
    return [toBinary(RangeResponseSchema, first), ...earlier, toBinary(RangeResponseSchema, rest)];
  },
};

const jsonOptions = { useProtoFieldName: true };

/** One line of JSON. Each part with keys begins with a comma, which `finish` removes from the first. */
export const jsonRange: RangeEncoder = {
  keys: (kvs) =>
    Buffer.from(kvs.map((kv) => `,${JSON.stringify(toJson(KeyValueSchema, kv, jsonOptions))}`).join("")),
  finish([first, ...others], response) {
    if (first === undefined) return [Buffer.from(jsonLine(response))];
    // An empty key marks the place of the list.
    const [before, after] = jsonLine({ ...response, kvs: [create(KeyValueSchema)] }).split("[{}]");
    const keys = [first.subarray(1), ...others, jsonRange.keys(response.kvs)];
    return [Buffer.from(`${before}[`), ...keys, Buffer.from(`]${after}`)];
  },
};

function jsonLine(response: RangeResponse): string {
  return `${JSON.stringify(toJson(RangeResponseSchema, response, jsonOptions))}\n`;
}
