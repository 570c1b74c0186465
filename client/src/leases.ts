import { LeaseService } from "@rstore/proto/rstore/v1/lease";
import { invalidField } from "./call-fields.ts";
import { timeoutField } from "./call-options.ts";
import type { Calls } from "./calls.ts";
import { asyncDispose, dispose } from "./disposal.ts";
import { RstoreError } from "./errors.ts";
import { checkNames } from "./known-names.ts";
import { revokeAdvice } from "./retry.ts";
import { timerMaxMs } from "./timer-max.ts";
import type { CallOptions, LeaseOptions } from "./types.ts";

const ttlUsualMs = 10_000;
/** The number of renewals within the TTL. */
const renewalsPerTtl = 3;
/** Renewals that are due within this interval share a request. */
const gatherMs = 20;
const renewalsMax = 1_000;
/** The delay after a failed renewal. */
const retryMs = 100;
const renewalMaxMs = 30_000;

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
    // Timers fire late if the process was suspended.
    if (this.remainingMs === 0) this.lose(tooLate(this));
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
    this.#endsMs = endsMs;
  }

  /** @internal */
  lose(reason: RstoreError): void {
    if (!this.#lost.signal.aborted) this.#lost.abort(reason);
  }
}

/** @internal Renews all leases of a client together. */
export class Leases {
  readonly #calls: Calls;
  readonly #held = new Map<Lease, Timer>();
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
    const leftMs = Math.max(1, (options.timeoutMs ?? this.#calls.limits.timeoutMs) - passedMs);
    const rest = { ...options, timeoutMs: leftMs };
    const endsMs = isLate ? await this.#renewFirst(id, rest) : askedMs + grantedMs;
    if (endsMs === undefined) return this.grant({ ...given, ...rest });
    const lease = new Lease(this, { id, ttlMs: grantedMs, endsMs });
    if (this.#calls.closed.aborted) lease.lose(closed(lease));
    else this.#wait(lease);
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

  /** Schedules the next renewal. */
  #wait(lease: Lease): void {
    const spentMs = lease.ttlMs - lease.remainingMs;
    this.#set(lease, lease.ttlMs / renewalsPerTtl - spentMs, () => {
      // After this point the lease is lost unless a renewal succeeds in the remaining time.
      this.#set(lease, lease.remainingMs, () => this.#drop(lease, tooLate(lease)));
      this.#renewSoon(lease, gatherMs);
    });
  }

  /** Each lease has one timer, which this replaces. */
  #set(lease: Lease, afterMs: number, run: () => void): void {
    clearTimeout(this.#held.get(lease));
    const delayMs = Math.min(Math.max(0, afterMs), timerMaxMs);
    const next = delayMs < afterMs ? () => this.#set(lease, afterMs - delayMs, run) : run;
    this.#held.set(lease, setTimeout(next, delayMs));
  }

  #renewSoon(lease: Lease, afterMs: number): void {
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
    const timeoutMs = Math.min(renewalMaxMs, ...leases.map(({ ttlMs }) => ttlMs / renewalsPerTtl));
    const askedMs = performance.now();
    let answers: readonly bigint[] = [];
    try {
      const request = { leases: leases.map(({ id }) => id) };
      const options = { ...this.#options({ timeoutMs }), isBackground: true };
      answers = (await this.#calls.unary(LeaseService.method.keepAlive, request, options)).ttlMs;
    } catch {
      // The renewal is retried until the lease must have ended.
    }
    for (const [at, lease] of leases.entries()) {
      if (!this.#held.has(lease)) continue;
      const ttlMs = answers[at];
      if (ttlMs === undefined) this.#renewSoon(lease, retryMs);
      else if (ttlMs === 0n) this.#drop(lease, ended(lease));
      else {
        lease.renew(Number(ttlMs), askedMs + Number(ttlMs));
        this.#wait(lease);
      }
    }
  }

  #drop(lease: Lease, reason: RstoreError): void {
    clearTimeout(this.#held.get(lease));
    this.#held.delete(lease);
    this.#due.delete(lease);
    lease.lose(reason);
  }

  #close(): void {
    for (const lease of this.#held.keys()) this.#drop(lease, closed(lease));
  }
}

type Timer = ReturnType<typeof setTimeout>;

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
