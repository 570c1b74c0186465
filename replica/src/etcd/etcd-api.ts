import type { ConnectRouter, HandlerContext } from "@connectrpc/connect";
import { createAsyncIterable } from "@connectrpc/connect/protocol";
import { Auth, Cluster, KV, Lease, Maintenance, Watch } from "@rstore/proto/etcd/rpc";
import { Election } from "@rstore/proto/etcd/v3election";
import { Lock } from "@rstore/proto/etcd/v3lock";
import { answerCall, answerStream } from "../rpc/call-context.ts";
import type { ClientApi } from "../rpc/client-api.ts";
import { firstValue } from "../rpc/first-value.ts";
import type { CallOptions } from "../runtime/replica-api.ts";
import type { LongContext } from "./call-table.ts";
import { etcdErrorFrom, needsLeaderHeader } from "./errors.ts";
import { createEtcdCalls, type EtcdCalls } from "./etcd-calls.ts";
import type { EtcdParts } from "./etcd-parts.ts";
import { createGateway } from "./gateway.ts";
import { assertLeader } from "./leader-check.ts";

/** The etcd v3 API for the data of this replica. */
export function createEtcdApi(parts: EtcdParts): ClientApi {
  const calls = createEtcdCalls(parts);
  return {
    services: [KV, Watch, Lease, Cluster, Maintenance, Auth, Lock, Election],
    hotCalls: calls.hot,
    hotStreams: calls.hotStreams.map(({ method, run }) => ({
      method,
      run: (requests, { signal, headers, request }) =>
        run(requests, {
          signal,
          callOptions: stepOptions(parts, [request]),
          needsLeader: firstValue(headers[needsLeaderHeader]) === "true",
          userAgent: headers["user-agent"],
        }),
    })),
    isHot: (headers) => headers[needsLeaderHeader] === undefined || parts.api.answerState().leaderId !== 0n,
    longCalls: calls.long.map(({ method }) => method),
    // Watch and LeaseKeepAlive are bidirectional. If only they failed, a client could take a lock but not renew its lease.
    grpcNeedsHttp2: true,
    errorFrom: etcdErrorFrom,
    plain: (shared) => createGateway(parts, calls, shared),
    routes: (router) => addRoutes(router, calls, parts),
  };
}

function addRoutes(router: ConnectRouter, calls: EtcdCalls, parts: EtcdParts): void {
  const { limits, log, api } = parts;
  const options = { limits, log, errorFrom: etcdErrorFrom };
  for (const { method, run } of calls.unary) {
    router.rpc(method, (request, context) =>
      answerCall(context, options, (_, call) => {
        if (needsLeader(context)) assertLeader(api, method, request);
        return run(request, call);
      }),
    );
  }
  for (const { method, run } of calls.long) {
    router.rpc(method, (request, context) =>
      answerCall(context, options, (_, call) => run(request, longContext(context, parts, call.requests))),
    );
  }
  for (const { method, run } of calls.streaming) {
    const answer = (requests: Parameters<typeof run>[0], context: HandlerContext) =>
      answerStream(context, options, (call) => run(requests, longContext(context, parts, call.requests)));
    const streamOptions = { readMaxBytes: limits.requestMaxBytes };
    if (method.methodKind === "server_streaming") {
      router.rpc(
        method,
        (request, context) => answer(createAsyncIterable([request]), context),
        streamOptions,
      );
    } else if (method.methodKind === "bidi_streaming") router.rpc(method, answer, streamOptions);
  }
}

function needsLeader({ requestHeader }: HandlerContext): boolean {
  return firstValue(requestHeader.get(needsLeaderHeader)) === "true";
}

function longContext(
  context: HandlerContext,
  parts: EtcdParts,
  requests: CallOptions["requests"],
): LongContext {
  return {
    signal: context.signal,
    callOptions: stepOptions(parts, requests),
    needsLeader: needsLeader(context),
    userAgent: context.requestHeader.get("user-agent") ?? undefined,
  };
}

function stepOptions({ limits }: EtcdParts, requests: CallOptions["requests"]): LongContext["callOptions"] {
  return () => ({
    deadlineMs: performance.now() + limits.defaultTimeoutMs,
    ...(requests && { requests }),
  });
}
