import type { ResponseHeader } from "@rstore/proto/rstore/v1/kv";
import { LeaseService } from "@rstore/proto/rstore/v1/lease";
import { revokeAdvice } from "../../retry.ts";
import { SameCluster } from "../../same-cluster.ts";
import type { CommandContext } from "../context.ts";
import { DirectCalls } from "../direct-calls.ts";

export interface LeaseState {
  readonly ttlMs: bigint;
  readonly remainingMs: bigint;
  /** The attached keys, if they were requested. */
  readonly keys: readonly Uint8Array[];
}

interface LeaseCallsOptions {
  readonly timeoutMs?: number;
  /** Receives the header of each grant, renewal and `get`. If it throws, the call fails with that error. */
  readonly checkHeader?: (header: ResponseHeader | undefined) => void;
}

/** Calls for leases that outlive this process. The client library renews only leases that it granted itself. */
export class LeaseCalls {
  readonly #calls: DirectCalls;
  readonly #checkHeader: LeaseCallsOptions["checkHeader"];

  private constructor(calls: DirectCalls, { checkHeader }: LeaseCallsOptions) {
    this.#calls = calls;
    this.#checkHeader = checkHeader;
  }

  static with<T>(
    context: CommandContext,
    call: (leases: LeaseCalls) => Promise<T>,
    options: LeaseCallsOptions = {},
  ): Promise<T> {
    return DirectCalls.with(context, (calls) => call(new LeaseCalls(calls, options)), options);
  }

  async grant(ttlMs: number, id: bigint): Promise<{ readonly id: bigint; readonly ttlMs: bigint }> {
    const request = { ttlMs: BigInt(Math.ceil(ttlMs)), lease: id };
    // A second grant with a chosen id would fail because the lease exists, so it is treated as a write.
    const answer = await this.#calls.call(LeaseService.method.grant, request, { write: id !== 0n });
    this.#checkHeader?.(answer.header);
    return { id: answer.lease, ttlMs: answer.ttlMs };
  }

  /** Returns the TTL, or 0n if the lease does not exist. */
  async keepAlive(id: bigint, signal?: AbortSignal): Promise<bigint> {
    return (await this.keepAliveAll([id], signal))[0] ?? 0n;
  }

  /** Returns the TTLs in the order of the ids. */
  async keepAliveAll(ids: readonly bigint[], signal?: AbortSignal): Promise<readonly bigint[]> {
    const request = { leases: [...ids] };
    const answer = await this.#calls.call(LeaseService.method.keepAlive, request, signal && { signal });
    this.#checkHeader?.(answer.header);
    return answer.ttlMs;
  }

  async revoke(id: bigint): Promise<{ readonly revision: bigint; readonly deleted: bigint }> {
    const options = { write: true, unknownAdvice: revokeAdvice };
    return this.#calls.call(LeaseService.method.revoke, { lease: id }, options);
  }

  /** Pages overlap by one key. A delete of a range between two pages removes that key, and the list then begins again. */
  async get(id: bigint, withKeys: boolean): Promise<LeaseState> {
    const keys: Uint8Array[] = [];
    const cluster = new SameCluster("read");
    for (;;) {
      const overlap = keys.length > 1 ? keys.pop() : undefined;
      const request = { lease: id, keys: withKeys, afterKey: keys.at(-1) ?? new Uint8Array(0) };
      const answer = await this.#calls.call(LeaseService.method.getLease, request);
      this.#checkHeader?.(answer.header);
      cluster.expect(answer.header?.clusterId ?? 0n);
      if (overlap !== undefined && !answer.keys.some((key) => Buffer.compare(key, overlap) === 0)) {
        keys.length = 0;
        continue;
      }
      for (const key of answer.keys) keys.push(key);
      if (!answer.more) return { ttlMs: answer.ttlMs, remainingMs: answer.remainingMs, keys };
    }
  }

  async *list(): AsyncGenerator<readonly bigint[]> {
    const cluster = new SameCluster("read");
    for (let after = 0n; ;) {
      const { leases, more, header } = await this.#calls.call(LeaseService.method.listLeases, { after });
      cluster.expect(header?.clusterId ?? 0n);
      yield leases;
      const last = leases.at(-1);
      if (!more || last === undefined) return;
      after = last;
    }
  }
}
