import type { ResponseHeader } from "@rstore/proto/rstore/v1/kv";
import type {
  GetLeaseRequest,
  GetLeaseResponse,
  GrantRequest,
  GrantResponse,
  KeepAliveRequest,
  KeepAliveResponse,
  ListLeasesRequest,
  ListLeasesResponse,
  RevokeRequest,
  RevokeResponse,
} from "@rstore/proto/rstore/v1/lease";
import type { Metrics } from "../metrics.ts";
import { type CallOptions, type ReplicaApi, ReplicaError, type RpcLimits } from "../runtime/replica-api.ts";
import { headerFromState } from "./convert.ts";
import { drawId } from "./draw-id.ts";
import { limitExceeded, replicaErrorFromRefusal } from "./errors.ts";
import { leaseRead } from "./traced-read.ts";
import { invalidField, keyMaxBytes } from "./validate-request.ts";
import { resultFor, WriteCalls } from "./write-calls.ts";

/** 9,000,000,000 seconds, as in etcd. */
const TTL_MAX_MS = 9_000_000_000_000n;

/** The most keys or leases in one response. They are read without interruption. */
const PAGE_MAX = 4096;

type LeaseApi = Pick<ReplicaApi, "answerState" | "write" | "read">;

/** The calls of LeaseService. Throws {@link ReplicaError} only. */
export class LeaseCalls {
  readonly #api: LeaseApi;
  readonly #limits: RpcLimits;
  readonly #writes: WriteCalls;

  constructor(api: LeaseApi, limits: RpcLimits, metrics?: Metrics) {
    this.#api = api;
    this.#limits = limits;
    this.#writes = new WriteCalls(api, metrics);
  }

  async grant(request: GrantRequest, call: CallOptions): Promise<GrantResponse> {
    if (request.ttlMs > TTL_MAX_MS) {
      throw invalidField("ttl_ms", `must be at most ${TTL_MAX_MS}`, Number(TTL_MAX_MS));
    }
    const ttlMs = Math.max(Number(request.ttlMs), this.#limits.leaseMinTtlMs);
    const chosen = request.lease === 0n ? drawId() : request.lease;
    const { lease } = await this.#writes.one({ type: "lease-grant", lease: chosen, ttlMs }, call);
    return { $typeName: "rstore.v1.GrantResponse", header: this.#header(), lease, ttlMs: BigInt(ttlMs) };
  }

  /** Renews all leases with one write. */
  async keepAlive({ leases }: KeepAliveRequest, call: CallOptions): Promise<KeepAliveResponse> {
    const { batchMaxOperations } = this.#limits;
    if (leases.length > batchMaxOperations) {
      throw limitExceeded("batch_max_operations", batchMaxOperations, "renew fewer leases in one call");
    }
    const renewals = leases.map((lease) => ({ type: "lease-renew", lease }) as const);
    const outcomes =
      renewals.length === 0 ? [] : await this.#writes.all(renewals, { ...call, forward: true });
    const ttlMs = renewals.map((renewal, at) => {
      const result = resultFor(renewal, outcomes[at]);
      if (!(result instanceof ReplicaError)) return BigInt(result.ttlMs);
      if (result.reason === "lease-not-found") return 0n;
      throw result;
    });
    return { $typeName: "rstore.v1.KeepAliveResponse", header: this.#header(), ttlMs };
  }

  async revoke({ lease }: RevokeRequest, call: CallOptions): Promise<RevokeResponse> {
    checkLease(lease);
    const { revision, deleted } = await this.#writes.one({ type: "lease-revoke", lease }, call);
    const header = this.#header(revision);
    return { $typeName: "rstore.v1.RevokeResponse", header, revision, deleted: BigInt(deleted) };
  }

  async getLease(request: GetLeaseRequest, call: CallOptions): Promise<GetLeaseResponse> {
    const { lease, afterKey } = request;
    checkLease(lease);
    if (afterKey.length > keyMaxBytes) {
      throw invalidField("after_key", `has more than ${keyMaxBytes} bytes`, keyMaxBytes);
    }
    return leaseRead(this.#api, call, ({ leases }) => {
      const state = leases.get(lease);
      if (state === undefined) throw replicaErrorFromRefusal({ reason: "lease-not-found", lease });
      const keys = request.keys ? leases.keys(lease, afterKey, PAGE_MAX + 1) : [];
      return {
        $typeName: "rstore.v1.GetLeaseResponse",
        header: this.#header(),
        ttlMs: BigInt(state.ttlMs),
        remainingMs: BigInt(Math.ceil(state.remainingMs)),
        keys: keys.slice(0, PAGE_MAX),
        more: keys.length > PAGE_MAX,
      };
    });
  }

  async listLeases({ after, limit }: ListLeasesRequest, call: CallOptions): Promise<ListLeasesResponse> {
    const most = limit === 0 ? PAGE_MAX : Math.min(limit, PAGE_MAX);
    return leaseRead(this.#api, call, (state) => {
      const leases = state.leases.list(after, most + 1);
      return {
        $typeName: "rstore.v1.ListLeasesResponse",
        header: this.#header(),
        leases: leases.slice(0, most),
        more: leases.length > most,
      };
    });
  }

  #header(written?: bigint): ResponseHeader {
    return headerFromState(this.#api.answerState(), written);
  }
}

function checkLease(lease: bigint): void {
  if (lease === 0n) throw invalidField("lease", "must be the id of a lease");
}
