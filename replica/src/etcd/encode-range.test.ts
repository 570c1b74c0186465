import { create, toBinary } from "@bufbuild/protobuf";
import { KeyValueSchema } from "@rstore/proto/etcd/kv";
import { RangeResponseSchema } from "@rstore/proto/etcd/rpc";
import { expect, test } from "vitest";
import { encodeRange } from "./encode-range.ts";

const powers = Array.from({ length: 64 }, (_, bits) => 1n << BigInt(bits));
const numbers = powers.flatMap((power) =>
  [power - 1n, power, power + 1n, -power, power / 3n].map((one) => BigInt.asIntN(64, one)),
);
const lengths = [0, 1, 100, 127, 128, 16_383, 16_384];

test.each([{}, { header: { revision: 7n }, more: true, count: 999n }])(
  "a long list has the bytes of the library: %o",
  (fields) => {
    const kvs = numbers.map((lease, at) => ({
      key: Buffer.alloc(at, "key"),
      value: Buffer.alloc(lengths[at % lengths.length]!, "value"),
      createRevision: numbers.at(at - 1)!,
      modRevision: numbers.at(at - 2)!,
      version: numbers.at(at - 3)!,
      lease,
    }));
    expect(Object.keys(kvs[0]!)).toHaveLength(KeyValueSchema.fields.length);
    const response = create(RangeResponseSchema, { ...fields, kvs: [...kvs, {}] });
    expect(Buffer.compare(encodeRange(response), toBinary(RangeResponseSchema, response))).toBe(0);
  },
);
