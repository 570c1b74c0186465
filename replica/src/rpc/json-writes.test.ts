import { gzipSync } from "node:zlib";
import { create, toJson } from "@bufbuild/protobuf";
import { PutRequestSchema } from "@rstore/proto/rstore/v1/kv";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { envelope, type Harness, rawCall, startHarness } from "./rpc-harness.ts";

let harness: Harness;
beforeAll(async () => {
  harness = await startHarness();
});
afterAll(() => harness.close());
beforeEach(() => {
  harness.api.calls.length = 0;
});

const key = "YQ==";
const misspelt = { key, value: key, expectedModRevison: "5" };

/** Returns the error of a refused write, or that the write was tried. */
async function write(
  method: string,
  request: unknown,
  headers: Record<string, string> = { "content-type": "application/json" },
  wrap: (body: Buffer) => Buffer = (body) => body,
): Promise<string> {
  const text = typeof request === "string" ? request : JSON.stringify(request);
  const path = `/rstore.v1.KvService/${method}`;
  const answer = await rawCall(harness.session(), path, headers, wrap(Buffer.from(text)));
  if (harness.api.calls.some(({ name }) => name === "write")) return "tried";
  return `${answer.body} ${decodeURIComponent(String(answer.headers["grpc-message"] ?? answer.trailers["grpc-message"]))}`;
}

describe("a write in JSON with a duplicate field", () => {
  it.each([
    ["Put", `{"key":"${key}","expectedModRevision":"5","expectedModRevision":"0"}`],
    ["Put", `{"key":"${key}","expectedModRevision":"5","expected_mod_revision":"0"}`],
    ["Delete", `{"key":"${key}" , "k\\u0065y" : "Yg=="}`],
    ["Batch", `{"operations":[{"put":{"key":"${key}","key":"Yg=="}}]}`],
  ])("is refused: %s %s", async (method, request) => {
    expect(await write(method, request)).toMatch(/the field .* twice/);
  });

  it("is accepted if the duplicate name is in another object or in a string", async () => {
    const put = { put: { key, value: key } };
    expect(await write("Batch", { operations: [put, put, { delete: { key } }] })).toBe("tried");
  });
});

describe("a write in JSON with a condition that may be misspelled", () => {
  it.each([
    ["Put", misspelt],
    ["Delete", { key, expected_mod_revison: 5 }],
    ["Batch", { operations: [{ put: misspelt }] }],
    ["Batch", { operations: [{ delete: { key }, expectedModRevision: "5" }] }],
    ["Batch", { operations: [{ put: { key } }], expectedModRevision: "5" }],
  ])("is refused: %s %j", async (method, request) => {
    expect(await write(method, request)).toMatch(/unknown field .*expected/);
  });

  const success = [{ put: { key, value: key } }];
  it.each([
    [{ compare: [], success }, "compare"],
    [{ compares: [{ key, mod_revison: "1", version: "1" }], success }, "mod_revison"],
    [{ success: [{ txn: { compers: [], success } }] }, "compers"],
  ])("is refused in a transaction: %j", async (request, field) => {
    expect(await write("Txn", request)).toContain(field);
    expect(await write("Batch", { operations: [{ txn: request }] })).toContain(field);
  });

  it.each(["NOT_EQUAL", "!=", "relation_less", "2"])("is refused with the relation %s", async (relation) => {
    const txn = { compares: [{ key, relation, version: "0" }], success };
    const advice = /unknown relation .* use RELATION_EQUAL, RELATION_NOT_EQUAL/;
    expect(await write("Txn", txn)).toMatch(advice);
    expect(await write("Txn", { success: [{ txn }] })).toMatch(advice);
    expect(await write("Batch", { operations: [{ txn }] })).toMatch(advice);
  });

  it.each(["RELATION_LESS", "RELATION_UNSPECIFIED", 2, null])(
    "is accepted with the relation %s",
    async (relation) => {
      expect(await write("Txn", { compares: [{ key, relation, version: "0" }], success })).toBe("tried");
    },
  );

  it("is accepted in a transaction without unknown fields", async () => {
    const compares = [
      { key, mod_revision: "1" },
      { key, createRevision: 1 },
    ];
    expect(await write("Txn", { compares, success })).toBe("tried");
  });

  it("is refused if the header of another message follows", async () => {
    const grpc = { "content-type": "application/grpc+json" };
    const wrap = (body: Buffer) => Buffer.concat([envelope(body), envelope(body).subarray(0, 5)]);
    expect(await write("Put", misspelt, grpc, wrap)).toContain("one whole message");
  });

  it("is refused with a content type in upper case", async () => {
    expect(await write("Put", misspelt, { "content-type": "application/JSON" })).toContain("unknown field");
  });

  it("is refused over gRPC and with compression", async () => {
    const grpc = { "content-type": "application/grpc+json" };
    expect(await write("Put", misspelt, grpc, (body) => envelope(body))).toContain("unknown field");
    const zipped = { ...grpc, "grpc-encoding": "gzip" };
    expect(await write("Put", misspelt, zipped, (body) => envelope(gzipSync(body), 1))).toContain(
      "unknown field",
    );
    const connect = { "content-type": "application/json", "content-encoding": "gzip" };
    expect(await write("Put", misspelt, connect, (body) => gzipSync(body))).toContain("unknown field");
  });
});

it.each([
  ["Put", { key, expectedModRevision: "0", comment: "x" }],
  ["Put", { key, expected_mod_revision: "0", comment: "x" }],
  ["Put", { key, expectedModRevision: null }],
  ["Put", { key, value: "YWJj\r\nYQ==\n" }],
  ["Put", toJson(PutRequestSchema, create(PutRequestSchema, { key: Buffer.from("a"), lease: 0n }))],
  ["Put", `\ufeff{"key":"${key}"}`],
  ["Batch", { operations: [{ get: { key, comment: "x" } }, { put: { key } }] }],
])("other writes are accepted: %s %j", async (method, request) => {
  expect(await write(method, request)).toBe("tried");
});

it.each([
  ["Put", { key, value: "hello world" }],
  ["Delete", { key: "env=prod" }],
  ["Txn", { success: [{ put: { key, value: "hello world" } }] }],
  ["Batch", { operations: [{ put: { key, value: "hello world" } }] }],
])("text that was not encoded as base64 is refused: %s %j", async (method, request) => {
  expect(await write(method, request)).toMatch(/not base64 in (key|value)/);
});

it("numbers that JSON would round, and invalid JSON, are refused", async () => {
  for (const field of ["expectedModRevision", "lease"]) {
    expect(await write("Put", `{"key":"${key}","${field}":9007199254740993}`)).toContain("as a string");
  }
  const path = "/rstore.v1.LeaseService/KeepAlive";
  const headers = { "content-type": "application/json" };
  const renewal = Buffer.from('{"leases":["1",9007199254740993]}');
  expect(String((await rawCall(harness.session(), path, headers, renewal)).body)).toContain("as a string");
  expect(await write("Put", `{"key":"${key}",}`)).toContain("line 1, column 15");
});
