import { STATUS_CODES } from "node:http";
import { type DescMessage, fromJson, type JsonValue, type MessageShape, toJson } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { createAsyncIterable } from "@connectrpc/connect/protocol";
import { codeToString } from "@connectrpc/connect/protocol-connect";
import {
  Auth,
  Cluster,
  KV,
  Lease,
  Maintenance,
  type PutRequest,
  type PutResponse,
  Watch,
} from "@rstore/proto/etcd/rpc";
import { Election } from "@rstore/proto/etcd/v3election";
import { Lock } from "@rstore/proto/etcd/v3lock";
import { memoryUsage } from "../metrics/memory-usage.ts";
import { connectErrorFromThrown, type ReportTo } from "../rpc/call-context.ts";
import type { PlainHandler, PlainShared } from "../rpc/client-api.ts";
import { firstValue } from "../rpc/first-value.ts";
import { exactValue, readJson } from "../rpc/json-text.ts";
import { type NodeRequest, type NodeResponse, refuseBody } from "../rpc/node-request.ts";
import { jsonAnswer, type PlainAnswer, sendAnswer } from "../rpc/plain-answer.ts";
import { answerPlain, type CountedAnswer, type PlainRequest, readBody } from "../rpc/plain-exchange.ts";
import { streamPlain } from "../rpc/plain-stream.ts";
import type { LongContext } from "./call-table.ts";
import { checkBase64 } from "./check-base64.ts";
import { etcdErrorFrom, needsLeaderHeader } from "./errors.ts";
import type { EtcdCalls } from "./etcd-calls.ts";
import type { EtcdParts } from "./etcd-parts.ts";
import { failLaggingPut, gatewayFailOver } from "./fail-over.ts";
import { assertLeader } from "./leader-check.ts";
import { createProbes } from "./probes.ts";
import { ETCD_STORAGE_VERSION, ETCD_VERSION } from "./version.ts";

type Method = { readonly name: string; readonly parent: { readonly typeName: string } };

/** Paths below `/v3/`. etcd has several paths for some methods. */
const paths: readonly (readonly [Method, ...string[]])[] = [
  [KV.method.range, "kv/range"],
  [KV.method.put, "kv/put"],
  [KV.method.deleteRange, "kv/deleterange"],
  [KV.method.txn, "kv/txn"],
  [KV.method.compact, "kv/compaction"],
  [Watch.method.watch, "watch"],
  [Lease.method.leaseGrant, "lease/grant"],
  [Lease.method.leaseRevoke, "lease/revoke", "kv/lease/revoke"],
  [Lease.method.leaseKeepAlive, "lease/keepalive"],
  [Lease.method.leaseTimeToLive, "lease/timetolive", "kv/lease/timetolive"],
  [Lease.method.leaseLeases, "lease/leases", "kv/lease/leases"],
  [Cluster.method.memberAdd, "cluster/member/add"],
  [Cluster.method.memberRemove, "cluster/member/remove"],
  [Cluster.method.memberUpdate, "cluster/member/update"],
  [Cluster.method.memberList, "cluster/member/list"],
  [Cluster.method.memberPromote, "cluster/member/promote"],
  [Maintenance.method.alarm, "maintenance/alarm"],
  [Maintenance.method.status, "maintenance/status"],
  [Maintenance.method.defragment, "maintenance/defragment"],
  [Maintenance.method.hash, "maintenance/hash"],
  [Maintenance.method.hashKV, "maintenance/hashkv"],
  [Maintenance.method.snapshot, "maintenance/snapshot"],
  [Maintenance.method.moveLeader, "maintenance/transfer-leadership"],
  [Maintenance.method.downgrade, "maintenance/downgrade"],
  [Auth.method.authEnable, "auth/enable"],
  [Auth.method.authDisable, "auth/disable"],
  [Auth.method.authStatus, "auth/status"],
  [Auth.method.authenticate, "auth/authenticate"],
  [Auth.method.userAdd, "auth/user/add"],
  [Auth.method.userGet, "auth/user/get"],
  [Auth.method.userList, "auth/user/list"],
  [Auth.method.userDelete, "auth/user/delete"],
  [Auth.method.userChangePassword, "auth/user/changepw"],
  [Auth.method.userGrantRole, "auth/user/grant"],
  [Auth.method.userRevokeRole, "auth/user/revoke"],
  [Auth.method.roleAdd, "auth/role/add"],
  [Auth.method.roleGet, "auth/role/get"],
  [Auth.method.roleList, "auth/role/list"],
  [Auth.method.roleDelete, "auth/role/delete"],
  [Auth.method.roleGrantPermission, "auth/role/grant"],
  [Auth.method.roleRevokePermission, "auth/role/revoke"],
  [Lock.method.lock, "lock/lock"],
  [Lock.method.unlock, "lock/unlock"],
  [Election.method.campaign, "election/campaign"],
  [Election.method.proclaim, "election/proclaim"],
  [Election.method.leader, "election/leader"],
  [Election.method.observe, "election/observe"],
  [Election.method.resign, "election/resign"],
];

const versions = {
  etcdserver: ETCD_VERSION,
  etcdcluster: ETCD_STORAGE_VERSION,
  storage: ETCD_STORAGE_VERSION,
};

type Answerer = (request: NodeRequest, response: NodeResponse) => void;

/**
 * etcd's API as JSON (`POST /v3/…`, and `/v3beta/…` as in etcd 3.3), its version and health probes, and the one metric
 * that `etcdctl` reads.
 */
export function createGateway(parts: EtcdParts, calls: EtcdCalls, shared: PlainShared): PlainHandler {
  const posts = new Map<string, Answerer>();
  for (const [method, answer] of answerers(parts, calls, shared)) {
    const [, ...own] = paths.find(([known]) => known === method) ?? [];
    for (const path of own) posts.set(`/v3/${path}`, answer);
  }
  const gets = new Map<string, (query: URLSearchParams) => PlainAnswer>([
    ["/version", () => jsonAnswer(200, versions)],
    ...createProbes(parts),
    ["/metrics", memoryAnswer],
  ]);
  return (givenPath, request, response) => {
    const path = givenPath.replace(/\/{2,}/g, "/");
    const post = posts.get(path.replace(/^\/v3beta\//, "/v3/"));
    const get = gets.get(path);
    // HAProxy checks with OPTIONS by default, and etcd answers it with 200 in every state.
    if (request.method === "OPTIONS" && (get !== undefined || post !== undefined || path === "/")) {
      refuseBody(request, response);
      sendAnswer(response, jsonAnswer(200, {}), false);
      return true;
    }
    if (path.startsWith("/v2/")) {
      refuseBody(request, response);
      const message = "the v2 API of etcd is not served: use its v3 API, or /key/{key}";
      sendAnswer(
        response,
        jsonAnswer(404, errorBody(Code.Unimplemented, message)),
        request.method === "HEAD",
      );
      return true;
    }
    if (post === undefined && get === undefined) return false;
    // An address that ends with a slash results in `//v3/…`. etcd redirects it, and `curl -L` follows.
    if (path !== givenPath) {
      refuseBody(request, response);
      const location = request.url!.replace(givenPath, path);
      sendAnswer(response, jsonAnswer(307, {}, { location }), request.method === "HEAD");
      return true;
    }
    const isGet = request.method === "GET" || request.method === "HEAD";
    if (post !== undefined && request.method === "POST") {
      unprefixToken(request);
      post(request, response);
    } else if (get !== undefined && isGet) {
      const query = new URLSearchParams(request.url?.split("?")[1]);
      sendAnswer(response, get(query), request.method === "HEAD");
    } else {
      refuseBody(request, response);
      const allow = get === undefined ? "POST" : "GET, HEAD";
      sendAnswer(response, jsonAnswer(405, errorBody(Code.Unimplemented, `use ${allow}`), { allow }), false);
    }
    return true;
  };
}

/** The only metric that `etcdctl` reads. All others are on the metrics port. */
function memoryAnswer(): PlainAnswer {
  const name = "process_resident_memory_bytes";
  const bytes = memoryUsage()?.rss;
  const body = bytes === undefined ? "" : `# TYPE ${name} gauge\n${name} ${bytes}`;
  return { status: 200, body, headers: { "content-type": "text/plain; version=0.0.4" } };
}

function* answerers(
  parts: EtcdParts,
  calls: EtcdCalls,
  shared: PlainShared,
): Generator<readonly [Method, Answerer]> {
  const { limits } = parts;
  const baseOf = (method: Method) => ({
    name: `${method.parent.typeName}/${method.name}`,
    metrics: shared.metrics.method(method.parent.typeName, method.name),
    failOver: gatewayFailOver,
  });
  const longContext = (plain: PlainRequest, signal: AbortSignal): LongContext => ({
    signal,
    callOptions: () => ({
      deadlineMs: performance.now() + limits.defaultTimeoutMs,
      ...(plain.options.requests && { requests: plain.options.requests }),
    }),
    needsLeader: needsLeader(plain),
    isJson: true,
  });
  for (const { method, run, encoded } of calls.unary) {
    const answered = {
      ...baseOf(method),
      run: async (plain: PlainRequest) => {
        const request = await readMessage(method.input, plain, parts);
        if (needsLeader(plain)) assertLeader(parts.api, method, request);
        if (encoded !== undefined) return jsonParts(await encoded.json(request, plain.options));
        const response = await run(request, plain.options);
        if (method === KV.method.put) {
          failLaggingPut(parts.api, plain.request, request as PutRequest, response as PutResponse);
        }
        return jsonText(showMessage(method.output, response));
      },
      refuse: (thrown: unknown, to: ReportTo) => refuse(thrown, method.name, to),
    };
    yield [method, (request, response) => answerPlain(answered, request, response, shared)];
  }
  for (const { method, run } of calls.long) {
    const answered = {
      ...baseOf(method),
      async *run(plain: PlainRequest, signal: AbortSignal) {
        const request = await readMessage(method.input, plain, parts);
        const response = await run(request, longContext(plain, signal));
        yield () => JSON.stringify(showMessage(method.output, response));
      },
      refuse: (thrown: unknown, to: ReportTo) => refuse(thrown, method.name, to),
    };
    yield [method, (request, response) => streamPlain(answered, request, response, shared)];
  }
  for (const { method, run } of calls.streaming) {
    const answered = {
      ...baseOf(method),
      async *run(plain: PlainRequest, signal: AbortSignal) {
        const request = await readMessage(method.input, plain, parts);
        for await (const response of run(createAsyncIterable([request]), longContext(plain, signal))) {
          yield () => `${JSON.stringify({ result: showMessage(method.output, response) })}\n`;
        }
      },
      refuse: (thrown: unknown, to: ReportTo) => refuseStream(thrown, method.name, to),
    };
    yield [method, (request, response) => streamPlain(answered, request, response, shared)];
  }
}

/** With this prefix, a header over JSON stands for one of gRPC. */
const metadataPrefix = "grpc-metadata-";

/** Copies a token from a `Grpc-Metadata-` header to the plain header, which access control reads. */
function unprefixToken({ headers }: NodeRequest): void {
  for (const name of ["token", "authorization"]) {
    const value = headers[`${metadataPrefix}${name}`];
    if (value !== undefined) headers[name] ??= value;
  }
}

function needsLeader({ request }: PlainRequest): boolean {
  return firstValue(request.headers[`${metadataPrefix}${needsLeaderHeader}`]) === "true";
}

async function readMessage<Desc extends DescMessage>(
  desc: Desc,
  plain: PlainRequest,
  { limits }: EtcdParts,
): Promise<MessageShape<Desc>> {
  const body = await readBody(plain, limits);
  const json = body.length === 0 ? { text: "{}", value: {} } : readJson(body);
  if ("problem" in json) throw new ConnectError(`the body ${json.problem}`, Code.InvalidArgument);
  try {
    const value = withoutNulls(exactValue(json) as JsonValue);
    const message = fromJson(desc, value, { ignoreUnknownFields: true });
    checkBase64(desc, value);
    return message;
  } catch (thrown) {
    throw new ConnectError(thrown instanceof Error ? thrown.message : String(thrown), Code.InvalidArgument);
  }
}

/** Many serializers write null for absent fields. `fromJson` would count such a field as a second member of its oneof. */
function withoutNulls(json: JsonValue): JsonValue {
  if (Array.isArray(json)) return json.map(withoutNulls);
  if (json === null || typeof json !== "object") return json;
  const present = Object.entries(json).filter(([, value]) => value !== null);
  return Object.fromEntries(present.map(([name, value]) => [name, withoutNulls(value)]));
}

function showMessage<Desc extends DescMessage>(desc: Desc, message: MessageShape<Desc>): JsonValue {
  return toJson(desc, message, { useProtoFieldName: true });
}

function jsonText(value: JsonValue): PlainAnswer {
  return { status: 200, body: JSON.stringify(value) };
}

function jsonParts(parts: readonly Uint8Array[]): PlainAnswer {
  const body = Buffer.concat([...parts, Buffer.from("\n")]);
  return { status: 200, body, headers: { "content-type": "application/json" } };
}

function refuse(thrown: unknown, method: string, to: ReportTo): CountedAnswer {
  const error = connectErrorFromThrown(thrown, method, to, etcdErrorFrom);
  const answer = jsonAnswer(httpStatuses[error.code], errorBody(error.code, error.rawMessage));
  return { answer, code: codeToString(error.code) };
}

/** Contains the fields of etcd 3.5 and those of etcd 3.6. */
function errorBody(code: Code, message: string) {
  return { error: message, code, message };
}

function refuseStream(thrown: unknown, method: string, to: ReportTo): CountedAnswer {
  const { code, rawMessage: message } = connectErrorFromThrown(thrown, method, to, etcdErrorFrom);
  const httpCode = httpStatuses[code];
  const error = {
    grpc_code: code,
    http_code: httpCode,
    code,
    message,
    http_status: STATUS_CODES[httpCode] ?? "",
  };
  return { answer: jsonAnswer(httpCode, { error }), code: codeToString(code) };
}

/** The same statuses as in grpc-gateway. */
const httpStatuses: Readonly<Record<Code, number>> = {
  [Code.Canceled]: 499,
  [Code.Unknown]: 500,
  [Code.InvalidArgument]: 400,
  [Code.DeadlineExceeded]: 504,
  [Code.NotFound]: 404,
  [Code.AlreadyExists]: 409,
  [Code.PermissionDenied]: 403,
  [Code.ResourceExhausted]: 429,
  [Code.FailedPrecondition]: 400,
  [Code.Aborted]: 409,
  [Code.OutOfRange]: 400,
  [Code.Unimplemented]: 501,
  [Code.Internal]: 500,
  [Code.Unavailable]: 503,
  [Code.DataLoss]: 500,
  [Code.Unauthenticated]: 401,
};
