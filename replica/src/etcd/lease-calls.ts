import type {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseLeasesResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  LeaseStatus,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
} from "@rstore/proto/etcd/rpc";
import { drawId } from "../rpc/draw-id.ts";
import { leaseRead } from "../rpc/traced-read.ts";
import { WriteCalls } from "../rpc/write-calls.ts";
import { type CallOptions, ReplicaError, type StateReads } from "../runtime/replica-api.ts";
import { answerAhead } from "./answer-ahead.ts";
import type { Answer, Answers } from "./answers.ts";
import type { LongContext } from "./call-table.ts";
import { headerFrom, leaseFromWire, leaseToWire } from "./convert.ts";
import { etcdError } from "./errors.ts";
import type { EtcdParts } from "./etcd-parts.ts";
import { LeaderCheck } from "./leader-check.ts";

/** The same limit as in etcd, in seconds. */
const TTL_MAX = 9_000_000_000n;

/** Renewals of one stream that are in progress. */
const RENEWALS_MAX = 1000;

/** While all streams together have this many renewals in progress, each renews one lease at a time. A renewal takes 5 KB. */
const ALL_RENEWALS_MAX = 8192;

/** The number of keys or leases in one read. */
const PAGE_MAX = 4096;

/** The calls of etcd's Lease service. Throws ReplicaError and ConnectError. */
export class LeaseCalls {
  readonly #parts: EtcdParts;
  readonly #writes: WriteCalls;
  readonly #answers: Answers;
  readonly #leaderCheck: LeaderCheck;
  #renewing = 0;

  constructor(parts: EtcdParts, answers: Answers) {
    this.#parts = parts;
    this.#answers = answers;
    this.#leaderCheck = new LeaderCheck(parts.api);
    this.#writes = new WriteCalls(parts.api, parts.metrics);
  }

  async grant({ ID, TTL }: LeaseGrantRequest, call: CallOptions): Promise<LeaseGrantResponse> {
    if (TTL > TTL_MAX) throw etcdError("ttlTooLarge");
    const ttlMs = Math.max(Number(TTL) * 1000, this.#parts.limits.leaseMinTtlMs);
    const lease = ID === 0n ? drawId() : leaseFromWire(ID);
    await this.#writes.one({ type: "lease-grant", lease, ttlMs }, call);
    return {
      $typeName: "etcdserverpb.LeaseGrantResponse",
      header: this.#header(),
      ID: leaseToWire(lease),
      TTL: secondsFrom(ttlMs),
      error: "",
    };
  }

  async revoke({ ID }: LeaseRevokeRequest, call: CallOptions): Promise<LeaseRevokeResponse> {
    const { revision } = await this.#writes.one({ type: "lease-revoke", lease: leaseFromWire(ID) }, call);
    const header = headerFrom(this.#parts.api.answerState(), revision);
    return { $typeName: "etcdserverpb.LeaseRevokeResponse", header };
  }

  /**
   * Clients renew all their leases over one stream, so the renewals share entries of the log. Go's client always requires
   * a leader for this stream, and renews at another member only after the stream has ended.
   */
  async *keepAlive(
    requests: AsyncIterable<LeaseKeepAliveRequest>,
    { callOptions, needsLeader }: LongContext,
  ): AsyncGenerator<LeaseKeepAliveResponse> {
    const answer = async ({ ID }: LeaseKeepAliveRequest): Promise<LeaseKeepAliveResponse> => {
      const TTL = await this.#renew(leaseFromWire(ID), callOptions());
      return { $typeName: "etcdserverpb.LeaseKeepAliveResponse", header: this.#header(), ID, TTL };
    };
    const aheadMax = (): number => (this.#renewing < ALL_RENEWALS_MAX ? RENEWALS_MAX : 1);
    const stream = new AbortController();
    try {
      if (needsLeader) this.#leaderCheck.add(stream);
      yield* answerAhead(requests, answer, aheadMax, stream.signal);
    } finally {
      this.#leaderCheck.delete(stream);
    }
  }

  /** Returns 0 if the lease doesn't exist. */
  async #renew(lease: bigint, call: CallOptions): Promise<bigint> {
    this.#renewing++;
    try {
      const { ttlMs } = await this.#writes.one({ type: "lease-renew", lease }, call);
      return secondsFrom(ttlMs);
    } catch (thrown) {
      if (thrown instanceof ReplicaError && thrown.reason === "lease-not-found") return 0n;
      throw thrown;
    } finally {
      this.#renewing--;
    }
  }

  timeToLive(
    { ID, keys: withKeys }: LeaseTimeToLiveRequest,
    call: CallOptions,
  ): Promise<LeaseTimeToLiveResponse> {
    const lease = leaseFromWire(ID);
    return this.#read(call, async (state, answer) => {
      const keys = withKeys ? await readKeys(state, answer, lease) : [];
      const held = state.leases.get(lease);
      const header = this.#header();
      return {
        $typeName: "etcdserverpb.LeaseTimeToLiveResponse",
        header,
        ID,
        TTL: held === undefined ? -1n : BigInt(Math.floor(held.remainingMs / 1000)),
        grantedTTL: held === undefined ? 0n : secondsFrom(held.ttlMs),
        keys,
      };
    });
  }

  leases(call: CallOptions): Promise<LeaseLeasesResponse> {
    return this.#read(call, async (state, answer) => {
      const header = this.#header();
      const leases = await readIds(state, answer);
      return {
        $typeName: "etcdserverpb.LeaseLeasesResponse",
        header,
        leases: leases.map(
          (lease): LeaseStatus => ({ $typeName: "etcdserverpb.LeaseStatus", ID: leaseToWire(lease) }),
        ),
      };
    });
  }

  #read<Response>(
    call: CallOptions,
    now: (state: StateReads, answer: Answer) => Promise<Response>,
  ): Promise<Response> {
    return leaseRead(this.#parts.api, call, (state) =>
      this.#answers.read(state, call, (answer) => now(state, answer)),
    );
  }

  #header() {
    return headerFrom(this.#parts.api.answerState());
  }
}

const NO_KEY = new Uint8Array(0);

/** Reads the ids of all leases, each page in its own turn. */
async function readIds(state: StateReads, answer: Answer): Promise<bigint[]> {
  const ids: bigint[] = [];
  for (;;) {
    const page = state.leases.list(ids.at(-1) ?? 0n, PAGE_MAX);
    for (const id of page) {
      answer.take(0);
      ids.push(id);
    }
    if (page.length < PAGE_MAX) return ids;
    await answer.turn();
  }
}

/**
 * Reads the keys of a lease, each page in its own turn. Pages overlap by one key. A revoke or a delete of a range that
 * affects both pages removes that key, and the list then begins again. It does not after other changes, because the list of
 * a busy lease would never end.
 */
async function readKeys(state: StateReads, answer: Answer, lease: bigint): Promise<Uint8Array[]> {
  const keys: Uint8Array[] = [];
  for (let overlap: Uint8Array | undefined; ; await answer.turn()) {
    const page = state.leases.keys(lease, keys.at(-1) ?? NO_KEY, PAGE_MAX);
    if (overlap !== undefined && !hasKey(page, overlap)) {
      for (const key of keys.splice(0)) answer.release(key.length);
      overlap = undefined;
      continue;
    }
    overlap = page[PAGE_MAX - 1];
    for (const key of page.slice(0, PAGE_MAX - 1)) {
      answer.take(key.length);
      keys.push(key);
    }
    if (overlap === undefined) return keys;
  }
}

function hasKey(keys: readonly Uint8Array[], wanted: Uint8Array): boolean {
  return keys.some((key) => Buffer.compare(key, wanted) === 0);
}

/** At least 1, because clients interpret 0 as a lease that has ended. */
function secondsFrom(ttlMs: number): bigint {
  return BigInt(Math.max(1, Math.floor(ttlMs / 1000)));
}
