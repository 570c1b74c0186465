import { create } from "@bufbuild/protobuf";
import {
  type Compare,
  Compare_CompareResult as CompareResult,
  CompareSchema,
  Compare_CompareTarget as CompareTarget,
  type RangeRequest,
  RangeRequestSchema,
  type RangeResponse,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
  type TxnRequest,
  TxnRequestSchema,
  type TxnResponse,
} from "@rstore/proto/etcd/rpc";
import { type CallOptions, ReplicaError } from "../runtime/replica-api.ts";
import type { LongContext } from "./call-table.ts";
import type { EtcdParts } from "./etcd-parts.ts";
import { followChanges, isDeletion } from "./follow-changes.ts";
import type { KvCalls } from "./kv-calls.ts";
import type { LeaseCalls } from "./lease-calls.ts";

/** The TTL in seconds of the lease for callers that bring none. Nobody renews it. */
const LEASE_TTL = 60n;

/**
 * A place in the queue for a lock or an election. Every waiting caller has a key below the name. The key that was
 * created first has the lock or wins the election.
 */
export interface Turn {
  readonly name: Uint8Array;
  readonly key: Uint8Array;
  /** The create revision of the key. */
  readonly revision: bigint;
  readonly lease: bigint;
}

/** A turn as one call holds it. Calls with the same lease share the turn, and the call that put its key last owns it. */
interface Claim extends Turn {
  /** The revision at which this call put the key. */
  readonly modRevision: bigint;
}

/** The queue of etcd's locks and elections. It uses the same keys as etcd's Go client. */
export class Turns {
  readonly #parts: EtcdParts;
  readonly #kv: KvCalls;
  readonly #leases: LeaseCalls;

  constructor(parts: EtcdParts, kv: KvCalls, leases: LeaseCalls) {
    this.#parts = parts;
    this.#kv = kv;
    this.#leases = leases;
  }

  /**
   * Enters the queue and waits until all older keys are deleted. A caller that disconnects leaves the queue. A repeated
   * call with the same lease keeps its place, also if the member of the earlier call notices the disconnect later.
   */
  async take(
    {
      name,
      lease: given,
      value,
    }: { readonly name: Uint8Array; readonly lease: bigint; readonly value: Uint8Array },
    context: LongContext,
  ): Promise<Turn> {
    const { callOptions } = context;
    const lease = given === 0n ? await this.#grant(callOptions()) : given;
    const key = Buffer.concat([prefixOf(name), Buffer.from(lease.toString(16))]);
    const claim = await this.#enter({ name, key, lease }, value, callOptions());
    // A repeated call that has seen no older key must not delete the key: an earlier call may hold the lock.
    let mayWithdraw = claim.revision === claim.modRevision;
    try {
      for (;;) {
        const { kvs, header } = await this.readQueue(newestBefore(claim), context);
        if (kvs[0] === undefined) break;
        mayWithdraw = true;
        await this.#waitForDeletion(kvs[0].key, header!.revision + 1n, context);
      }
      await this.#confirm(claim, callOptions());
    } catch (thrown) {
      if (mayWithdraw) await this.#deleteIf(isModifiedAt(key, claim.modRevision), callOptions());
      throw thrown;
    }
    return claim;
  }

  /**
   * Every caller reads the whole queue, so the reads of many callers take longer than one step may. A read that times out at
   * a member with a leader is repeated once, with the longest timeout of a request.
   */
  async readQueue(request: RangeRequest, { callOptions, signal }: LongContext): Promise<RangeResponse> {
    const { api, limits } = this.#parts;
    try {
      return await this.#kv.range(request, callOptions());
    } catch (thrown) {
      const isLate = thrown instanceof ReplicaError && thrown.reason === "deadline-exceeded";
      if (!isLate || api.answerState().leaderId === 0n) throw thrown;
      signal.throwIfAborted();
      return this.#kv.range(request, {
        ...callOptions(),
        deadlineMs: performance.now() + limits.maxTimeoutMs,
      });
    }
  }

  async #grant(call: CallOptions): Promise<bigint> {
    const { ID } = await this.#leases.grant(
      { $typeName: "etcdserverpb.LeaseGrantRequest", ID: 0n, TTL: LEASE_TTL },
      call,
    );
    return ID;
  }

  /** Puts the key, which may already exist. */
  async #enter(wanted: Omit<Turn, "revision">, value: Uint8Array, call: CallOptions): Promise<Claim> {
    const { key, lease } = wanted;
    const put = { request: { case: "requestPut", value: { key, value, lease } } } as const;
    const request = create(TxnRequestSchema, {
      compare: [isCreatedAt(key, 0n)],
      success: [put],
      failure: [{ request: { case: "requestRange", value: { key } } }, put],
    });
    const { header, responses } = await this.#kv.txn(request, call);
    const { response } = responses[0]!;
    const existing = response.case === "responseRange" ? response.value.kvs[0] : undefined;
    const modRevision = header!.revision;
    return { ...wanted, revision: existing?.createRevision ?? modRevision, modRevision };
  }

  /** Also returns if the history from `from` on is compacted. */
  async #waitForDeletion(key: Uint8Array, from: bigint, context: LongContext): Promise<void> {
    // As in etcd, the caller waits also without a leader. After an error its key would stay in the queue.
    const patient = { ...context, needsLeader: false };
    for await (const event of followChanges(this.#parts.api, { start: key, end: undefined }, from, patient)) {
      if (isDeletion(event)) return;
    }
  }

  /**
   * Throws if the key is gone. Puts it again if a later call owns it, which would delete it when it is cancelled. The key
   * keeps its value, which may be newer than that of this call.
   */
  async #confirm({ key, revision, modRevision }: Claim, call: CallOptions): Promise<void> {
    const { kvs } = await this.#kv.range(create(RangeRequestSchema, { key }), call);
    if (kvs[0]?.modRevision === modRevision) return;
    const request = create(TxnRequestSchema, {
      compare: [isCreatedAt(key, revision)],
      success: [{ request: { case: "requestPut", value: { key, ignoreValue: true, ignoreLease: true } } }],
    });
    const { succeeded } = await this.#kv.txn(request, call);
    if (succeeded) return;
    throw new ReplicaError("lease-not-found", "the lease ended while its holder waited", {
      outcome: "not-applied",
    });
  }

  leave({ key, revision }: Pick<Turn, "key" | "revision">, call: CallOptions): Promise<TxnResponse> {
    return this.#deleteIf(isCreatedAt(key, revision), call);
  }

  #deleteIf(compare: Compare, call: CallOptions): Promise<TxnResponse> {
    const request = create(TxnRequestSchema, {
      compare: [compare],
      success: [{ request: { case: "requestDeleteRange", value: { key: compare.key } } }],
    });
    return this.#kv.txn(request, call);
  }
}

export function prefixOf(name: Uint8Array): Buffer {
  return Buffer.concat([name, Buffer.from("/")]);
}

/** The name is followed by a slash, so the last byte can always be increased. */
function endOf(prefix: Buffer): Buffer {
  const end = Buffer.from(prefix);
  end[end.length - 1]! += 1;
  return end;
}

function isCreatedAt(key: Uint8Array, revision: bigint): Compare {
  return create(CompareSchema, {
    key,
    result: CompareResult.EQUAL,
    target: CompareTarget.CREATE,
    targetUnion: { case: "createRevision", value: revision },
  });
}

function isModifiedAt(key: Uint8Array, revision: bigint): Compare {
  return create(CompareSchema, {
    key,
    result: CompareResult.EQUAL,
    target: CompareTarget.MOD,
    targetUnion: { case: "modRevision", value: revision },
  });
}

/** With lease 0 the key keeps its lease. A key without one would block the queue for ever. */
export function putIfCreatedAt(
  key: Uint8Array,
  revision: bigint,
  value: Uint8Array,
  lease: bigint,
): TxnRequest {
  return create(TxnRequestSchema, {
    compare: [isCreatedAt(key, revision)],
    success: [{ request: { case: "requestPut", value: { key, value, lease, ignoreLease: lease === 0n } } }],
  });
}

/** The request for the key directly before this one in the queue. */
function newestBefore({ name, revision }: Turn): RangeRequest {
  return firstOf(name, { maxCreateRevision: revision - 1n, sortOrder: SortOrder.DESCEND });
}

/** The request for the first key in the queue. */
export function oldestOf(name: Uint8Array): RangeRequest {
  return firstOf(name, { sortOrder: SortOrder.ASCEND });
}

function firstOf(
  name: Uint8Array,
  order: Partial<Pick<RangeRequest, "maxCreateRevision" | "sortOrder">>,
): RangeRequest {
  const key = prefixOf(name);
  const range = { key, rangeEnd: endOf(key), limit: 1n, sortTarget: SortTarget.CREATE };
  return create(RangeRequestSchema, { ...range, ...order });
}
