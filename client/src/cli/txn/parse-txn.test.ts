import { describe, expect, test } from "vitest";
import { parseJsonTxn } from "./parse-json-txn.ts";
import { parseCompare, parseOperation, TxnLines } from "./parse-txn.ts";

const bytes = (text: string) => Buffer.from(text);

describe("a comparison", () => {
  test.each([
    ['mod("a") > "0"', { key: bytes("a"), is: ">", modRevision: 0n }],
    ['m("a") = "7"', { key: bytes("a"), is: "=", modRevision: 7n }],
    ['create("a") != "0"', { key: bytes("a"), is: "!=", createRevision: 0n }],
    ['ver("a") < "3"', { key: bytes("a"), is: "<", version: 3n }],
    ['val("a b") = "x \\"y\\"\\n"', { key: bytes("a b"), is: "=", value: bytes('x "y"\n') }],
    ['value("\\xff\\101é") = ""', { key: Buffer.of(255, 65, 0xc3, 0xa9), is: "=", value: bytes("") }],
    ['lease("a") = "4d2"', { key: bytes("a"), is: "=", lease: 1234n }],
    ["version(a)=3", { key: bytes("a"), is: "=", version: 3n }],
  ])("%s is read as etcdctl reads it", (line, compare) => {
    expect(parseCompare(line)).toEqual(compare);
  });

  test.each([
    ["put a 1", "is not a comparison"],
    ['mod("a"', "is not a comparison"],
    ['mod("a) = "1"', "is not a comparison"],
    ['mod("a") = "x"', '"x" must be a whole number'],
    ['mod("a") =', "must have one value"],
    ['mod("a") = "1" "2"', "must have one value"],
    ['size("a") = "1"', '"size" can\'t be compared'],
    ['value("a") = "\\q"', "\\q is not an escape sequence"],
    ['value("a") = "1', "not closed"],
  ])("%s is refused with a reason", (line, problem) => {
    expect(() => parseCompare(line)).toThrow(problem);
  });
});

describe("a request", () => {
  test.each([
    ['put key1 "overwrote-key1"', { type: "put", key: bytes("key1"), value: bytes("overwrote-key1") }],
    [
      "put a 'b c' --lease=4d2 --prev-kv",
      { type: "put", key: bytes("a"), value: bytes("b c"), lease: 1234n, previous: true },
    ],
    ["put a --ignore-value --lease 1", { type: "put", key: bytes("a"), keepValue: true, lease: 1n }],
    ['put a "--prefix"', { type: "put", key: bytes("a"), value: bytes("--prefix") }],
    ["put a -- --b", { type: "put", key: bytes("a"), value: bytes("--b") }],
    ["get a", { type: "get", key: bytes("a") }],
    ["get a --keys-only", { type: "range", key: bytes("a"), rangeEnd: bytes("a\0"), keysOnly: true }],
    [
      "get --prefix a --limit 3 --order=DESCEND",
      { type: "range", prefix: bytes("a"), limit: 3, reverse: true },
    ],
    ["get a b --count-only", { type: "range", key: bytes("a"), rangeEnd: bytes("b"), countOnly: true }],
    ["get a --from-key", { type: "range", key: bytes("a") }],
    ["del a", { type: "delete", key: bytes("a") }],
    ["del a --prefix=False --from-key=0", { type: "delete", key: bytes("a") }],
    ["del a --prefix=True", { type: "delete", key: bytes("a"), prefix: true }],
    ["delete a b --previous", { type: "delete", key: bytes("a"), rangeEnd: bytes("b"), previous: true }],
    ['del "\\x00" --from-key', { type: "delete", key: bytes("\0"), toEnd: true }],
  ])("%s is read as etcdctl reads it", (line, operation) => {
    expect(parseOperation(line)).toEqual(operation);
  });

  test.each([
    ["move a b", '"move" is not a request'],
    ["put a", "must be: put KEY VALUE"],
    ["put a b c", "must be: put KEY VALUE"],
    ["put a b --prefix", "put has no option --prefix here"],
    ["get a b --prefix", "must be: get KEY"],
    ['del "" --prefix', "the key is empty"],
    ['del "" --from-key', "the key is empty"],
    ["del a --prefix=", "--prefix must be true or false"],
    ["del a --prefix=no", "--prefix must be true or false"],
    ["get a --limit", "--limit needs a value"],
    ["get a --limit x", "must be a whole number"],
    ['put "a"b c', "a space is missing"],
  ])("%s is refused with a reason", (line, problem) => {
    expect(() => parseOperation(line)).toThrow(problem);
  });
});

test("an empty line ends a list, and each list may be empty", () => {
  const lines = new TxnLines();
  for (const line of ["", "put a 1", "# a remark", " get a ", "", "del a"]) lines.add(line);
  expect(lines.txn).toEqual({
    compares: [],
    success: [parseOperation("put a 1"), parseOperation("get a")],
    failure: [parseOperation("del a")],
  });
  lines.add("");
  lines.add("");
  expect(() => lines.add("put b 1")).toThrow("follows the empty line that ends the last list");
});

describe("a transaction in JSON", () => {
  test("has the fields of the client library", () => {
    const json = {
      compares: [
        { key: "a", exists: false },
        { prefix: "YQ==", keyEncoding: "base64", lease: "4d2", is: "!=" },
      ],
      success: [
        { type: "put", key: "a", value: "ff", encoding: "hex", lease: "1" },
        { type: "txn", compares: [{ key: "b", modRevision: 5 }], success: [{ type: "get", key: "b" }] },
      ],
    };
    expect(parseJsonTxn(JSON.stringify(json))).toEqual({
      compares: [
        { key: bytes("a"), exists: false },
        { prefix: bytes("a"), lease: 1234n, is: "!=" },
      ],
      success: [
        { type: "put", key: bytes("a"), value: Buffer.of(255), lease: 1n },
        {
          type: "txn",
          compares: [{ key: bytes("b"), modRevision: 5n }],
          success: [{ type: "get", key: bytes("b") }],
          failure: [],
        },
      ],
      failure: [],
    });
  });

  test("deletes a prefix as the client library does", () => {
    const { success } = parseJsonTxn('{"success":[{"type":"delete","key":"a/","prefix":true}]}');
    expect(success).toEqual([{ type: "delete", key: bytes("a/"), prefix: true }]);
  });

  test.each([
    ["{", "the transaction is not JSON"],
    ['{"then":[]}', "the transaction: then is unknown here; the fields are compares, success, failure"],
    ['{"compares":[{"key":"a"}]}', "compares[0] must have one of value, exists"],
    ['{"success":[{"type":"get","key":5}]}', "success[0]: key must be a string in utf8"],
    ['{"success":[{"type":"pet"}]}', "success[0]: type must be one of put, get"],
    ['{"success":[{"type":"txn","failure":[{"key":"a"}]}]}', "success[0].failure[0]: type must be one of"],
    ['{"encoding":"base64"}', "the transaction: encoding is unknown here"],
    ['{"success":{}}', "the transaction: success must be a list"],
  ])("%s is refused with its place", (text, problem) => {
    expect(() => parseJsonTxn(text)).toThrow(problem);
  });
});
