import type { DescMethodUnary } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import {
  Cluster,
  DowngradeRequest_DowngradeAction as DowngradeAction,
  KV,
  Lease,
  Maintenance,
  Watch,
} from "@rstore/proto/etcd/rpc";
import { Election } from "@rstore/proto/etcd/v3election";
import { Lock } from "@rstore/proto/etcd/v3lock";
import { type HotCall, hotCall } from "../rpc/client-api.ts";
import { TurnQuota } from "../turn-quota.ts";
import { Answers } from "./answers.ts";
import { authCalls } from "./auth-calls.ts";
import { type CallTable, longCall, responsesToOne, type StreamingCall, streamingCall } from "./call-table.ts";
import { ElectionCalls } from "./election-calls.ts";
import { binaryRange, jsonRange } from "./encode-range.ts";
import { etcdError } from "./errors.ts";
import type { EtcdParts } from "./etcd-parts.ts";
import { KvCalls } from "./kv-calls.ts";
import { LeaseCalls } from "./lease-calls.ts";
import { LockCalls } from "./lock-calls.ts";
import { MaintenanceCalls } from "./maintenance-calls.ts";
import { listMembers } from "./member-calls.ts";
import { permitStatus } from "./permit-status.ts";
import { Turns } from "./turns.ts";
import { answerWatches } from "./watch-calls.ts";

/** Requests that all streams of one method begin in a turn of the event loop. Each takes about 20 µs. */
const TURN_MAX_REQUESTS = 512;

/** All methods of etcd's services with their implementations. */
export interface EtcdCalls extends CallTable {
  /** The most frequent methods of `unary`. */
  readonly hot: readonly HotCall[];
  /** The most frequent methods of `streaming`. */
  readonly hotStreams: readonly StreamingCall[];
}

export function createEtcdCalls(parts: EtcdParts): EtcdCalls {
  const answers = new Answers(parts.limits.inflightMaxBytes, parts.memory);
  const kv = new KvCalls(parts, answers);
  const lease = new LeaseCalls(parts, answers);
  const turns = new Turns(parts, kv, lease);
  const lock = new LockCalls(parts, kv, turns);
  const election = new ElectionCalls(parts, kv, turns);
  const maintenance = new MaintenanceCalls(parts);
  const hot = [
    hotCall(KV.method.range, (request, call) => kv.range(request, call), {
      binary: (request, call) => kv.encodedRange(request, call, binaryRange),
      json: (request, call) => kv.encodedRange(request, call, jsonRange),
    }),
    hotCall(KV.method.put, (request, call) => kv.put(request, call)),
    hotCall(KV.method.deleteRange, (request, call) => kv.deleteRange(request, call)),
    hotCall(KV.method.txn, (request, call) => kv.txn(request, call), {
      binary: (request, call) => kv.encodedTxn(request, call, binaryRange),
      json: (request, call) => kv.encodedTxn(request, call, jsonRange),
    }),
  ];
  const watches = new TurnQuota(TURN_MAX_REQUESTS);
  const renewals = new TurnQuota(TURN_MAX_REQUESTS);
  const hotStreams = [
    streamingCall(Watch.method.watch, (requests, context) =>
      answerWatches(parts, watches.pace(requests), context),
    ),
    streamingCall(Lease.method.leaseKeepAlive, (requests, context) =>
      lease.keepAlive(renewals.pace(requests), context),
    ),
  ];
  return {
    hot,
    hotStreams,
    unary: [
      ...hot,
      hotCall(KV.method.compact, (request, call) => kv.compact(request, call)),
      hotCall(Lease.method.leaseGrant, (request, call) => lease.grant(request, call)),
      hotCall(Lease.method.leaseRevoke, (request, call) => lease.revoke(request, call)),
      hotCall(Lease.method.leaseTimeToLive, (request, call) => lease.timeToLive(request, call)),
      hotCall(Lease.method.leaseLeases, (_, call) => lease.leases(call)),
      hotCall(Cluster.method.memberList, (request, call) => listMembers(parts.api, request, call)),
      hotCall(Lock.method.unlock, (request, call) => lock.unlock(request, call)),
      hotCall(Election.method.proclaim, (request, call) => election.proclaim(request, call)),
      hotCall(Election.method.leader, (request, call) => election.leader(request, call)),
      hotCall(Election.method.resign, (request, call) => election.resign(request, call)),
      ...maintenanceCalls(parts, maintenance),
      ...authCalls(parts),
      ...refusedCalls(),
    ],
    long: [
      longCall(Lock.method.lock, (request, context) => lock.lock(request, context)),
      longCall(Election.method.campaign, (request, context) => election.campaign(request, context)),
    ],
    streaming: [...hotStreams, ...responseStreams(election, maintenance)],
  };
}

function responseStreams(election: ElectionCalls, maintenance: MaintenanceCalls): readonly StreamingCall[] {
  return [
    streamingCall(Election.method.observe, (requests, context) =>
      responsesToOne(requests, (request) => election.observe(request, context)),
    ),
    streamingCall(Maintenance.method.snapshot, (requests, context) =>
      responsesToOne(requests, () => maintenance.snapshot(context)),
    ),
  ];
}

function maintenanceCalls({ api }: EtcdParts, maintenance: MaintenanceCalls): readonly HotCall[] {
  const { method } = Maintenance;
  return [
    hotCall(method.status, async (_, call) => {
      await permitStatus(api, call);
      return maintenance.status();
    }),
    hotCall(method.alarm, async (request, call) => {
      await permitStatus(api, call);
      return maintenance.alarm(request);
    }),
    hotCall(method.hashKV, (request, call) => maintenance.hashKV(request, call)),
    hotCall(method.hash, (_, call) => maintenance.hash(call)),
    hotCall(method.defragment, (_, call) => maintenance.defragment(call)),
    hotCall(method.downgrade, async ({ action }, call) => {
      await api.permit({ type: "administer" }, call);
      throw etcdError(action === DowngradeAction.CANCEL ? "noDowngrade" : "invalidDowngradeVersion");
    }),
  ];
}

/** Methods that would conflict with the operator or the administrator of the store. */
function refusedCalls(): readonly HotCall[] {
  const { memberAdd, memberRemove, memberUpdate, memberPromote } = Cluster.method;
  const advice = "use the operator or `rstore member` to change members";
  return [
    ...[memberAdd, memberRemove, memberUpdate, memberPromote].map((method) => refusedCall(method, advice)),
    refusedCall(Maintenance.method.moveLeader, "use `rstore move-leader`"),
  ];
}

function refusedCall(method: DescMethodUnary, advice: string): HotCall {
  return hotCall(method, async () => {
    throw new ConnectError(`rstore: ${method.name} is not served: ${advice}`, Code.Unimplemented);
  });
}
