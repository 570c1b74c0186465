import { DAMAGED_STORE } from "@rstore/proto/words/subjects";
import type { AttemptError } from "./attempt-error.ts";
import type { Calls } from "./calls.ts";
import type { Endpoint, Endpoints } from "./endpoints.ts";
import { pause } from "./pause.ts";
import { finalError, lagging } from "./resume.ts";
import { backoffMs, passes } from "./retry.ts";

const FIRST_BREAK_PAUSE_MS = 10;

export interface BackupAttemptOptions {
  /** How long the first answer may take. Each endpoint is asked at least once, even if that takes longer. */
  readonly timeoutMs: number;
  /** How long to retry after a backup has broken off. */
  readonly patienceMs: number;
  /** Called when a backup breaks off halfway, before it is retried. It may throw to end the retries. */
  readonly onBreak?: (url: string, error: AttemptError, waitMs: number) => void;
}

interface Failure {
  readonly error: AttemptError;
  readonly weight: number;
}

/** Chooses the endpoint for each attempt to read a backup, and decides when the attempts end. */
export class BackupAttempts {
  readonly #calls: Calls;
  readonly #options: BackupAttemptOptions;
  readonly #signal: AbortSignal;
  #untilMs: number;
  /** The attempts that have begun since the last part. It is 0 during an attempt that has delivered a part. */
  #count = 0;
  /** The attempts that have failed after a part. */
  #breaks = 0;
  /** The error with the highest weight since the last part. */
  #failure: Failure | undefined;
  readonly #damagedUrls = new Set<string>();
  /** The endpoints that have failed since the last part. */
  readonly #failedUrls = new Set<string>();
  /** Whether to ask every replica, including the leader. Set after the timeout, or when another replica might answer. */
  #isAskingAll = false;

  constructor(calls: Calls, options: BackupAttemptOptions, signal: AbortSignal) {
    this.#calls = calls;
    this.#options = options;
    this.#signal = signal;
    this.#untilMs = performance.now() + options.timeoutMs;
  }

  /** Returns the endpoint for the next attempt. */
  begin(): Endpoint {
    const { endpoints } = this.#calls;
    const nowMs = performance.now();
    this.#count++;
    const endpoint =
      this.#failure === undefined ? givenEndpoint(endpoints, nowMs) : endpoints.follower(nowMs);
    return this.#isAskingAll && this.#failedUrls.has(endpoint.url) ? (this.#unasked() ?? endpoint) : endpoint;
  }

  /** The attempt has delivered a part, so earlier failures no longer count. */
  progressed(): void {
    this.#count = 0;
    this.#failure = undefined;
    this.#failedUrls.clear();
  }

  /** Resolves when the next attempt is due. Rejects with the caller's error if no attempt follows. */
  async failed(endpoint: Endpoint, error: AttemptError): Promise<void> {
    this.#failedUrls.add(endpoint.url);
    this.#throwIfRefused(error);
    if (isDamaged(error)) await this.#throwIfAllDamaged(endpoint, error);
    const afterMs =
      this.#count === 0 ? this.#brokeOff(endpoint, error) : backoffMs(this.#count, Math.random());
    this.#calls.endpoints.failed(endpoint, performance.now());
    const weight = weightOf(error, endpoint);
    if (this.#failure === undefined || weight >= this.#failure.weight) this.#failure = { error, weight };
    if (performance.now() + afterMs > this.#untilMs) {
      // A member with a stalled disk can take the whole timeout to refuse. So ask the other members before giving up.
      if (lagging.has(error.reason)) await this.#calls.discoverIfAlone(this.#signal);
      if (this.#unasked() === undefined) throw finalError(this.#failure.error);
      this.#isAskingAll = true;
    }
    await pause(afterMs, this.#signal);
  }

  #throwIfRefused(error: AttemptError): void {
    // Another replica may be newer, or may have kept more history.
    if (error.reason === "unimplemented" || error.reason === "compacted") {
      this.#isAskingAll = true;
      if (this.#count > 0 && this.#unasked() === undefined) throw finalError(error);
    } else if (!passes(error)) throw finalError(error);
  }

  async #throwIfAllDamaged({ url }: Endpoint, error: AttemptError): Promise<void> {
    this.#damagedUrls.add(url);
    await this.#calls.discoverIfAlone(this.#signal);
    if (this.#calls.endpoints.urls.every((url) => this.#damagedUrls.has(url))) throw finalError(error);
  }

  /** Sets a new deadline after a backup has broken off halfway. Returns the pause before the next attempt. */
  #brokeOff({ url }: Endpoint, error: AttemptError): number {
    const { timeoutMs, patienceMs, onBreak } = this.#options;
    // The remaining URLs may name the damaged member, too, which is about to end.
    const waitMs = isDamaged(error) ? timeoutMs : patienceMs;
    this.#untilMs = performance.now() + waitMs;
    onBreak?.(url, error, waitMs);
    // A full member ends each backup after its first parts, until it has removed its compacted history.
    return Math.min(FIRST_BREAK_PAUSE_MS * 2 ** this.#breaks++, waitMs / 10);
  }

  #unasked(): Endpoint | undefined {
    const { endpoints } = this.#calls;
    const url = endpoints.urls.find((url) => !this.#failedUrls.has(url));
    return url === undefined ? undefined : endpoints.at(url);
  }
}

/**
 * The endpoints of the user in turn, followers first. The URLs that members advertise may be out of reach, such as behind a
 * tunnel, and a serializable backup is to come from the member that the user chose.
 */
function givenEndpoint(endpoints: Endpoints, nowMs: number): Endpoint {
  let leader: Endpoint | undefined;
  for (let left = endpoints.urls.length; left > 0; left--) {
    const endpoint = endpoints.any(nowMs);
    if (!endpoint.configured) continue;
    if (endpoint.url !== endpoints.leaderUrl) return endpoint;
    leader = endpoint;
  }
  return leader ?? endpoints.follower(nowMs);
}

function isDamaged({ facts }: AttemptError): boolean {
  return facts.subject === DAMAGED_STORE;
}

/**
 * Ranks the errors of failed attempts, because only the highest is reported. The order from high to low is: no majority,
 * a damaged store, an error from a configured endpoint, an error from a discovered endpoint.
 */
function weightOf(error: AttemptError, { configured }: Endpoint): number {
  if (error.reason === "no-leader" || error.reason === "deadline-exceeded") return 3;
  return isDamaged(error) ? 2 : Number(configured);
}
