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
      const held = state.leases.get(lease);
      const header = this.#header();
      const page = (after: Uint8Array) => state.leases.keys(lease, after, PAGE_MAX);
      return {
        $typeName: "etcdserverpb.LeaseTimeToLiveResponse",
        header,
        ID,
        TTL: held === undefined ? -1n : BigInt(Math.floor(held.remainingMs / 1000)),
        grantedTTL: held === undefined ? 0n : secondsFrom(held.ttlMs),
        keys: withKeys ? await readPages(answer, page, NO_KEY, (key) => key.length) : [],
      };
    });
  }

  leases(call: CallOptions): Promise<LeaseLeasesResponse> {
    return this.#read(call, async (state, answer) => {
      const header = this.#header();
      const page = (after: bigint) => state.leases.list(after, PAGE_MAX);
      const leases = await readPages(answer, page, 0n, () => 0);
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

/** Reads all items of a list, each page in its own turn. A page starts after the last item of the previous one. */
async function readPages<Item>(
  answer: Answer,
  read: (after: Item) => readonly Item[],
  first: Item,
  bytesOf: (item: Item) => number,
): Promise<Item[]> {
  const items: Item[] = [];
  for (let page = read(first); page.length > 0; page = read(page.at(-1)!)) {
    for (const item of page) {
      answer.take(bytesOf(item));
      items.push(item);
    }
    if (page.length < PAGE_MAX) break;
    await answer.turn();
  }
  return items;
}

/** At least 1, because clients interpret 0 as a lease that has ended. */
function secondsFrom(ttlMs: number): bigint {
  return BigInt(Math.max(1, Math.floor(ttlMs / 1000)));
}
