import { LeaseService } from "@rstore/proto/rstore/v1/lease";
import { invalidField } from "./call-fields.ts";
import { timeoutField } from "./call-options.ts";
import type { Calls } from "./calls.ts";
import { asyncDispose, dispose } from "./disposal.ts";
import type { Endpoint } from "./endpoints.ts";
import { timeoutText, withWholeTime } from "./error-texts.ts";
import { RstoreError } from "./errors.ts";
import { checkNames } from "./known-names.ts";
import { LongTimer } from "./long-timer.ts";
import { revokeAdvice } from "./retry.ts";
import type { CallOptions, LeaseOptions } from "./types.ts";

const ttlUsualMs = 10_000;
/** The number of renewals within the TTL. */
const renewalsPerTtl = 3;
/** Renewals that are due within this interval share a request. */
const gatherMs = 20;
const renewalsMax = 1_000;
/** The delay after a failed renewal. */
const retryMs = 100;
/** The longest wait for the answer to a renewal before the next renewal is sent. It matters only for long TTLs. */
const unansweredMaxMs = 30_000;

/** A lease that the client renews. It keeps the process running. Created by `client.lease()`. */
export class Lease {
  readonly id: bigint;
  readonly #leases: Leases;
  readonly #lost = new AbortController();
  #ttlMs: number;
  #endsMs: number;

  /** @internal */
  constructor(leases: Leases, { id, ttlMs, endsMs }: { id: bigint; ttlMs: number; endsMs: number }) {
    this.#leases = leases;
    this.id = id;
    this.#ttlMs = ttlMs;
    this.#endsMs = endsMs;
  }

  /** The time that the lease and its keys outlive this client. */
  get ttlMs(): number {
    return this.#ttlMs;
  }

  /** Aborted when the lease is lost or revoked. `signal.reason` contains the cause. */
  get signal(): AbortSignal {
    this.loseIfLate();
    return this.#lost.signal;
  }

  /** The minimum time until the lease ends if it is not renewed; 0 if it is lost. */
  get remainingMs(): number {
    return this.#lost.signal.aborted ? 0 : Math.max(0, this.#endsMs - performance.now());
  }

  /** Ends the lease and deletes its keys. */
  async revoke(options: CallOptions = {}): Promise<void> {
    await this.#leases.revoke(this, options);
  }

  /**
   * For `await using`: revokes the lease. If that fails, the lease ends after its TTL. Nothing is thrown, because the
   * error would replace the result or the error of the block.
   */
  async [asyncDispose](): Promise<void> {
    await this.revoke().catch(() => {});
  }

  /**
   * @internal For `using` without `await` in JavaScript, which would otherwise throw and leave the lease renewed for ever.
   * The types leave it out, because the block does not wait for the revocation.
   */
  [dispose](): void {
    void this[asyncDispose]();
  }

  /** @internal Extends the lease until `endsMs` on the clock of performance.now(). */
  renew(ttlMs: number, endsMs: number): void {
    this.#ttlMs = ttlMs;
    // The answers to renewals may arrive in any order.
    this.#endsMs = Math.max(this.#endsMs, endsMs);
  }

  /** @internal Checks the clock, because timers fire late if the process was suspended or its event loop was blocked. */
  loseIfLate(): void {
    if (this.remainingMs === 0) this.lose(tooLate(this));
  }

  /** @internal */
  lose(reason: RstoreError): void {
    if (!this.#lost.signal.aborted) this.#lost.abort(reason);
  }
}

interface HeldLease {
  /** Starts the next renewal. */
  readonly renewal: LongTimer;
  /** Gives the lease up when it may have ended. */
  readonly end: LongTimer;
  /** The newest request that renews the lease, until it has ended. */
  request: RenewalRequest | undefined;
}

interface RenewalRequest {
  /** The member that was chosen for the last attempt. */
  endpoint?: Endpoint;
}

/**
 * @internal Renews all leases of a client together. A renewal is a write, so it is slow on slow disks. The next renewal
 * does not wait for its answer, and a late answer still counts. A lease therefore lives while answers take less than two
 * thirds of its TTL.
 */
export class Leases {
  readonly #calls: Calls;
  readonly #held = new Map<Lease, HeldLease>();
  readonly #due = new Set<Lease>();
  #gathering = false;

  constructor(calls: Calls) {
    this.#calls = calls;
    calls.closed.addEventListener("abort", () => this.#close(), { once: true });
  }

  async grant(given: LeaseOptions): Promise<Lease> {
    checkNames(given, "the options of lease");
    const { ttlMs = ttlUsualMs, ...options } = given;
    if (!(timeoutField(ttlMs, "ttlMs") > 0)) throw invalidField("ttlMs", "must be above 0");
    if (ttlMs > Number.MAX_SAFE_INTEGER) {
      throw invalidField("ttlMs", "is too long: put keys without a lease if they must never end");
    }
    const askedMs = performance.now();
    const request = { ttlMs: BigInt(Math.ceil(ttlMs)) };
    // If the response is lost, the lease ends by itself, because nothing renews it.
    const answer = await this.#calls.unary(LeaseService.method.grant, request, this.#options(options));
    const [id, grantedMs] = [answer.lease, Number(answer.ttlMs)];
    // The call may have waited for a leader for longer than the TTL. Then only a renewal tells how long the lease lives.
    // With half of the TTL left, the usual renewal is early enough, and the caller need not wait for it.
    const passedMs = performance.now() - askedMs;
    const isLate = passedMs > grantedMs / 2;
    const wholeMs = options.timeoutMs ?? this.#calls.limits.timeoutMs;
    const rest = { ...options, timeoutMs: Math.max(1, wholeMs - passedMs) };
    const fail = (error: unknown): never => {
      throw error instanceof RstoreError ? withWholeTime(error, timeoutText(wholeMs)) : error;
    };
    const endsMs = isLate ? await this.#renewFirst(id, rest).catch(fail) : askedMs + grantedMs;
    if (endsMs === undefined) return this.grant({ ...given, ...rest }).catch(fail);
    const lease = new Lease(this, { id, ttlMs: grantedMs, endsMs });
    if (this.#calls.closed.aborted) lease.lose(closed(lease));
    else this.#hold(lease);
    return lease;
  }

  /** Returns when the lease ends. Undefined if it has ended. */
  async #renewFirst(id: bigint, options: CallOptions): Promise<number | undefined> {
    const askedMs = performance.now();
    const request = { leases: [id] };
    const answer = await this.#calls.unary(LeaseService.method.keepAlive, request, this.#options(options));
    const ttlMs = Number(answer.ttlMs[0]);
    return ttlMs === 0 ? undefined : askedMs + ttlMs;
  }

  async revoke(lease: Lease, options: CallOptions): Promise<void> {
    this.#drop(lease, new RstoreError("lease-not-found", `lease ${lease.id} was revoked`));
    try {
      const request = { lease: lease.id };
      await this.#calls.unary(LeaseService.method.revoke, request, {
        ...this.#options(options),
        write: true,
        isIdempotent: true,
        unknownAdvice: revokeAdvice,
      });
    } catch (error) {
      // The lease has already ended, perhaps through an earlier attempt whose response was lost.
      if (!(error instanceof RstoreError && error.reason === "lease-not-found")) throw error;
    }
  }

  /** These calls are retried like reads, because repeating them is harmless. */
  #options(options: CallOptions) {
    const { endpoints } = this.#calls;
    return {
      ...options,
      write: false,
      pick: (nowMs: number) => endpoints.forLeader(nowMs),
      header: () => undefined,
    };
  }

  #hold(lease: Lease): void {
    const held = {
      renewal: new LongTimer(() => this.#renewSoon(lease, gatherMs)),
      end: new LongTimer(() => this.#drop(lease, tooLate(lease))),
      request: undefined,
    };
    this.#held.set(lease, held);
    held.end.set(lease.remainingMs);
    held.renewal.set(untilRenewalMs(lease));
  }

  #renewSoon(lease: Lease, afterMs: number): void {
    if (lease.remainingMs === 0) {
      this.#drop(lease, tooLate(lease));
      return;
    }
    this.#due.add(lease);
    if (this.#gathering) return;
    this.#gathering = true;
    setTimeout(() => {
      this.#gathering = false;
      const due = [...this.#due];
      this.#due.clear();
      for (let at = 0; at < due.length; at += renewalsMax)
        void this.#keepAlive(due.slice(at, at + renewalsMax));
    }, afterMs);
  }

  async #keepAlive(leases: readonly Lease[]): Promise<void> {
    const request: RenewalRequest = {};
    let silent: Endpoint | undefined;
    for (const lease of leases) {
      const held = this.#held.get(lease)!;
      silent ??= held.request?.endpoint;
      held.request = request;
      held.renewal.set(unansweredMs(lease));
    }
    const askedMs = performance.now();
    const answers = await this.#ask(leases, request, silent);
    for (const [at, lease] of leases.entries()) {
      const held = this.#held.get(lease);
      if (held === undefined) continue;
      const ttlMs = answers[at];
      const isLast = held.request === request;
      if (isLast) held.request = undefined;
      if (ttlMs === 0n) this.#drop(lease, ended(lease));
      else if (ttlMs !== undefined) {
        lease.renew(Number(ttlMs), askedMs + Number(ttlMs));
        held.end.set(lease.remainingMs);
        if (isLast) held.renewal.set(untilRenewalMs(lease));
      } else if (isLast) this.#renewSoon(lease, retryMs);
    }
  }

  /**
   * Returns the TTLs of the leases, with 0 for those that have ended. The list is empty if the call failed. The first
   * attempt avoids `silent`, the member that has not answered the previous request.
   */
  async #ask(
    leases: readonly Lease[],
    request: RenewalRequest,
    silent: Endpoint | undefined,
  ): Promise<readonly bigint[]> {
    const timeoutMs = (renewalsPerTtl - 1) * Math.min(...leases.map(unansweredMs));
    const { endpoints } = this.#calls;
    const pick = (nowMs: number): Endpoint => {
      // A retry would prolong a lease that the client has given up, and other clients would wait longer for its lock.
      if (!leases.some((lease) => this.#held.has(lease))) {
        throw new RstoreError("canceled", "the leases need no more renewals");
      }
      const leader = endpoints.forLeader(nowMs);
      const isAvoided = leader === silent && request.endpoint === undefined;
      request.endpoint = isAvoided ? (endpoints.otherThan(leader) ?? leader) : leader;
      return request.endpoint;
    };
    try {
      const ids = { leases: leases.map(({ id }) => id) };
      const options = { ...this.#options({ timeoutMs }), pick, isBackground: true, isUrgent: true };
      return (await this.#calls.unary(LeaseService.method.keepAlive, ids, options)).ttlMs;
    } catch {
      return [];
    }
  }

  #drop(lease: Lease, reason: RstoreError): void {
    const held = this.#held.get(lease);
    held?.renewal.clear();
    held?.end.clear();
    this.#held.delete(lease);
    this.#due.delete(lease);
    lease.lose(reason);
  }

  #close(): void {
    for (const lease of this.#held.keys()) this.#drop(lease, closed(lease));
  }
}

function untilRenewalMs({ ttlMs, remainingMs }: Lease): number {
  return ttlMs / renewalsPerTtl - (ttlMs - remainingMs);
}

/** How long the client waits for the answer to a renewal before it sends the next renewal. */
function unansweredMs({ ttlMs }: Lease): number {
  return Math.min(unansweredMaxMs, ttlMs / renewalsPerTtl);
}

function tooLate({ id }: Lease): RstoreError {
  const message = `lease ${id} could not be renewed in time, and may have ended: its keys may be gone`;
  return new RstoreError("lease-not-found", message);
}

function ended({ id }: Lease): RstoreError {
  return new RstoreError("lease-not-found", `lease ${id} has ended, and its keys were deleted`);
}

function closed({ id }: Lease): RstoreError {
  return new RstoreError("closed", `the client is closed and no longer renews lease ${id}`);
}
