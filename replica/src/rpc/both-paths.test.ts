import { gzipSync } from "node:zlib";
import { create, type DescMessage, fromBinary, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { Code } from "@connectrpc/connect";
import { findTrailerError } from "@connectrpc/connect/protocol-grpc";
import {
  BatchRequestSchema,
  BatchResponseSchema,
  DeleteRequestSchema,
  DeleteResponseSchema,
  GetRequestSchema,
  GetResponseSchema,
  PutRequestSchema,
  PutResponseSchema,
  RangeRequestSchema,
  RangeResponseSchema,
  TxnRequestSchema,
  TxnResponseSchema,
} from "@rstore/proto/rstore/v1/kv";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { ReplicaError } from "../runtime/replica-api.ts";
import { testLimits } from "./fake-replica.ts";
import { envelope, type Harness, type RawAnswer, rawCall, startHarness } from "./rpc-harness.ts";

type Path = "fast" | "general";
type Protocol = "grpc" | "connect";

interface Case {
  readonly name: string;
  readonly method: "Put" | "Get" | "Range" | "Delete" | "Txn" | "Batch";
  readonly body: (protocol: Protocol) => Uint8Array;
  readonly headers?: (protocol: Protocol) => Record<string, string>;
  /** The error that the replica throws. */
  readonly failure?: unknown;
  /** The code that the caller reads; 0 for success. */
  readonly code: number;
}

const key = Buffer.from("a key");

function message<Desc extends DescMessage>(desc: Desc, init: MessageInitShape<Desc>): Case["body"] {
  const bytes = toBinary(desc, create(desc, init));
  return (protocol) => (protocol === "grpc" ? envelope(bytes) : bytes);
}

const putBody = message(PutRequestSchema, { key, value: Buffer.from("value") });
const largeBody = message(PutRequestSchema, { key, value: new Uint8Array(testLimits.requestMaxBytes) });
const timeoutHeader = (grpc: string, connect: string) => (protocol: Protocol) => ({
  ...(protocol === "grpc" ? { "grpc-timeout": grpc } : { "connect-timeout-ms": connect }),
});

const cases: readonly Case[] = [
  { name: "put", method: "Put", body: putBody, code: 0 },
  { name: "get", method: "Get", body: message(GetRequestSchema, { key }), code: 0 },
  { name: "range", method: "Range", body: message(RangeRequestSchema, {}), code: 0 },
  { name: "delete", method: "Delete", body: message(DeleteRequestSchema, { key, previous: true }), code: 0 },
  {
    name: "batch",
    method: "Batch",
    body: message(BatchRequestSchema, {
      operations: [{ operation: { case: "get", value: { key } } }, { operation: { case: "put", value: {} } }],
    }),
    code: 0,
  },
  {
    name: "a transaction",
    method: "Txn",
    body: message(TxnRequestSchema, {
      compares: [{ key, target: { case: "version", value: 0n } }],
      success: [{ operation: { case: "put", value: { key } } }, { operation: { case: "range", value: {} } }],
    }),
    code: 0,
  },
  {
    name: "a refused transaction",
    method: "Txn",
    body: message(TxnRequestSchema, { compares: [{ key }] }),
    code: Code.InvalidArgument,
  },
  {
    name: "an invalid field",
    method: "Put",
    body: message(PutRequestSchema, {}),
    code: Code.InvalidArgument,
  },
  {
    name: "a failed compare",
    method: "Put",
    body: message(PutRequestSchema, { key, expectedModRevision: 99n }),
    code: Code.Aborted,
  },
  {
    name: "an error with every detail",
    method: "Get",
    body: message(GetRequestSchema, { key }),
    failure: new ReplicaError("not-leader", "ask änother – 100%", {
      outcome: "not-applied",
      detail: { leaderId: 5n, leaderClientUrl: "http://l:1", leaderPeerUrl: "http://l:2", index: 3n },
    }),
    code: Code.FailedPrecondition,
  },
  {
    name: "an unknown outcome",
    method: "Put",
    body: putBody,
    failure: new ReplicaError("outcome-unknown", "leadership was lost", { outcome: "unknown" }),
    code: Code.Unknown,
  },
  {
    name: "a bug",
    method: "Put",
    body: putBody,
    failure: new TypeError("undefined is not a function"),
    code: Code.Internal,
  },
  {
    name: "a malformed message",
    method: "Put",
    body: (protocol) =>
      protocol === "grpc" ? envelope(Buffer.from([0x0a, 9, 1])) : Buffer.from([0x0a, 9, 1]),
    code: Code.Internal,
  },
  {
    name: "a body above the size limit",
    method: "Put",
    body: largeBody,
    code: Code.ResourceExhausted,
  },
  {
    name: "a declared length above the size limit",
    method: "Put",
    body: largeBody,
    headers: (protocol) => ({ "content-length": String(largeBody(protocol).length) }),
    code: Code.ResourceExhausted,
  },
  {
    name: "a deadline",
    method: "Put",
    body: putBody,
    headers: timeoutHeader("250m", "250"),
    code: 0,
  },
  {
    name: "a deadline above the maximum",
    method: "Put",
    body: putBody,
    headers: timeoutHeader("9999H", "9999999999"),
    code: 0,
  },
  {
    name: "a malformed deadline",
    method: "Put",
    body: putBody,
    headers: timeoutHeader("soon", "soon"),
    code: Code.InvalidArgument,
  },
  {
    name: "an unknown compression",
    method: "Put",
    body: putBody,
    headers: (protocol) => ({ [protocol === "grpc" ? "grpc-encoding" : "content-encoding"]: "zip" }),
    code: Code.Unimplemented,
  },
  {
    name: "gzip",
    method: "Put",
    body: (protocol) => {
      const bytes = gzipSync(toBinary(PutRequestSchema, create(PutRequestSchema, { key })));
      return protocol === "grpc" ? envelope(bytes, 1) : bytes;
    },
    headers: (protocol) => ({ [protocol === "grpc" ? "grpc-encoding" : "content-encoding"]: "gzip" }),
    code: 0,
  },
  {
    name: "gzip that exceeds the size limit when decompressed (C9)",
    method: "Put",
    body: (protocol) => {
      const bytes = gzipSync(Buffer.alloc(testLimits.requestMaxBytes * 20));
      return protocol === "grpc" ? envelope(bytes, 1) : bytes;
    },
    headers: (protocol) => ({ [protocol === "grpc" ? "grpc-encoding" : "content-encoding"]: "gzip" }),
    code: Code.ResourceExhausted,
  },
];

const grpcCases: readonly Case[] = [
  { name: "no message", method: "Put", body: () => Buffer.alloc(0), code: Code.Unimplemented },
  {
    name: "an incomplete envelope",
    method: "Put",
    body: () => Buffer.from([0, 0, 0]),
    code: Code.Internal,
  },
  {
    name: "an incomplete message",
    method: "Put",
    body: (protocol) => putBody(protocol).subarray(0, 8),
    code: Code.Internal,
  },
  {
    name: "two messages",
    method: "Put",
    body: (protocol) => Buffer.concat([putBody(protocol), putBody(protocol)]),
    code: Code.Unimplemented,
  },
  {
    name: "a compressed envelope without a compression header",
    method: "Put",
    body: () => envelope(Buffer.from("x"), 1),
    code: Code.Internal,
  },
];

const responses = {
  Put: PutResponseSchema,
  Get: GetResponseSchema,
  Range: RangeResponseSchema,
  Delete: DeleteResponseSchema,
  Txn: TxnResponseSchema,
  Batch: BatchResponseSchema,
};

/** The parts of a response that the caller sees. */
function seen(protocol: Protocol, { method }: Case, answer: RawAnswer) {
  const { status, headers, trailers, body, resetCode } = answer;
  const ok = protocol === "grpc" ? trailers["grpc-status"] === "0" : status === 200;
  const bytes = protocol === "grpc" ? body.subarray(5) : body;
  return {
    status,
    resetCode,
    contentType: headers["content-type"],
    contentLength: headers["content-length"],
    encoding: headers["content-encoding"],
    trailers: Object.entries(trailers),
    envelope: protocol === "grpc" ? body.subarray(0, 5).toString("hex") : undefined,
    message: ok ? fromBinary(responses[method] as typeof PutResponseSchema, bytes) : body.toString(),
  };
}

function codeOf(protocol: Protocol, answer: RawAnswer): number {
  if (protocol === "grpc") {
    const trailers = new Headers(Object.entries(answer.trailers) as [string, string][]);
    expect(trailers.get("grpc-status")).toMatch(/^\d+$/);
    return findTrailerError(trailers)?.code ?? 0;
  }
  if (answer.status === 200) return 0;
  const { code } = JSON.parse(answer.body.toString()) as { code: string };
  const name = code.replace(/(^|_)([a-z])/g, (_all, _sep, letter: string) => letter.toUpperCase());
  return Code[name as keyof typeof Code];
}

describe.each(["grpc", "connect"] as const)("the fast path and the general path over %s", (protocol) => {
  let harnesses: Record<Path, Harness>;
  beforeAll(async () => {
    harnesses = { fast: await startHarness(), general: await startHarness({ fastPath: false }) };
  });
  afterAll(() => Promise.all([harnesses.fast.close(), harnesses.general.close()]));
  afterEach(() => {
    for (const { api } of [harnesses.fast, harnesses.general]) {
      api.before = () => {};
      api.calls.length = 0;
    }
  });

  async function runOn(harness: Harness, test: Case): Promise<RawAnswer> {
    harness.api.before = () => {
      if (test.failure) throw test.failure;
    };
    const session = harness.session();
    const type = protocol === "grpc" ? "application/grpc" : "application/proto";
    const headers = { "content-type": type, ...test.headers?.(protocol) };
    const answer = await rawCall(
      session,
      `/rstore.v1.KvService/${test.method}`,
      headers,
      test.body(protocol),
    );
    session.destroy();
    return answer;
  }

  const all = protocol === "grpc" ? [...cases, ...grpcCases] : cases;
  it.each(all)("give the same response to $name", async (test) => {
    const fast = await runOn(harnesses.fast, test);
    const general = await runOn(harnesses.general, test);
    expect(codeOf(protocol, fast)).toBe(test.code);
    expect(seen(protocol, test, fast)).toEqual(seen(protocol, test, general));
  });

  it.each([
    ["none", {}, testLimits.defaultTimeoutMs, 55_000],
    ["250 ms", timeoutHeader("250m", "250")(protocol), 250, 0],
    ["too long", timeoutHeader("9999H", "9999999999")(protocol), testLimits.maxTimeoutMs, 0],
  ])(
    "give the replica the same deadline if the caller's timeout is %s",
    async (_name, headers, timeoutMs, extensionMs) => {
      for (const harness of [harnesses.fast, harnesses.general]) {
        const beforeMs = performance.now();
        await runOn(harness, { name: "", method: "Put", body: putBody, headers: () => headers, code: 0 });
        const afterMs = performance.now();
        const { deadlineMs } = harness.api.calls[0]!.options as { deadlineMs: number };
        expect(deadlineMs).toBeGreaterThanOrEqual(beforeMs + timeoutMs);
        expect(deadlineMs).toBeLessThanOrEqual(afterMs + timeoutMs);
        expect(harness.api.calls[0]!.options).toMatchObject({ extensionMs });
      }
    },
  );

  it.each([
    [2, "no-leader", "", "unavailable"],
    [2, "deadline-exceeded", "", "deadline_exceeded"],
    [2, "outcome-unknown", "", "unknown"],
    [2, "internal", "", "internal"],
    [2, "no-space", "quotaBytes", "resource_exhausted"],
    [2, "compare-failed", "", "ok"],
    [2, "limit-exceeded", "response_max_bytes", "ok"],
    [2, "limit-exceeded", "txn_result_max_bytes", "ok"],
    [2, "too-large", "", "ok"],
    [1, "too-large", "", "resource_exhausted"],
  ] as const)("count a batch of %i that fails with %s %s as %s", async (length, reason, subject, code) => {
    const failure = new ReplicaError(reason, "failed", { detail: { subject } });
    const operations = Array.from({ length }, () => ({
      operation: { case: "put" as const, value: { key } },
    }));
    const body = message(BatchRequestSchema, { operations });
    const series = new RegExp(`^rstore_rpc_requests_total{.*method="Batch",code="${code}"} (\\d+)$`, "m");
    for (const harness of [harnesses.fast, harnesses.general]) {
      const counted = async () => Number(series.exec(await harness.scrape())?.[1] ?? 0);
      const before = await counted();
      const answer = await runOn(harness, { name: "", method: "Batch", body, failure, code: 0 });
      expect(codeOf(protocol, answer)).toBe(0);
      await expect.poll(counted).toBe(before + 1);
    }
  });

  it("count the same requests", async () => {
    const counted = async (harness: Harness) =>
      (await harness.scrape()).split("\n").filter((line) => line.startsWith("rstore_rpc_requests_total{"));
    const ofMethods = async (harness: Harness) =>
      (await counted(harness))
        .filter((line) => /method="(Put|Get|Range|Delete|Txn|Batch)"/.test(line))
        .sort();
    const fast = await ofMethods(harnesses.fast);
    expect(fast.length).toBeGreaterThan(5);
    expect(fast).toEqual(await ofMethods(harnesses.general));
  });

  it("leave no requests in progress", async () => {
    for (const harness of [harnesses.fast, harnesses.general]) {
      // A server notices a canceled call later than its caller does.
      await expect.poll(() => harness.scrape()).toContain("rstore_rpc_inflight_requests 0\n");
      expect(await harness.scrape()).toContain("rstore_rpc_inflight_bytes 0\n");
    }
  });
});
