import { ClusterService } from "@rstore/proto/rstore/v1/cluster";
import { Consistency } from "@rstore/proto/rstore/v1/kv";
import { AttemptError } from "./attempt-error.ts";
import type { Endpoint, Endpoints } from "./endpoints.ts";
import { askForLeader } from "./follow-successor.ts";
import { pause } from "./pause.ts";
import type { Send, TransportTraits } from "./transport.ts";
import { callUnary } from "./unary.ts";

/** Less than the timeout for the renewal of the shortest lease. */
const slowMs = 500;
/** The timeout of a probe. */
const probeMs = 5_000;
/** A request up to this size takes less than `slowMs`, even on a slow link. */
export const smallMaxBytes = 16 * 1_024;

export interface RequestTraits {
  readonly isRepeatable: boolean;
  /** The request and its expected response are small. Repeating a large one would take half of a slow link. */
  readonly isSmall: boolean;
}

/**
 * Asks another member for the leader when a request is slow. Pings are not enough: a member that is cut off answers
 * them, and browsers can't send any.
 */
export class SlowRequests {
  readonly #endpoints: Endpoints;
  readonly #discover: () => Promise<unknown>;
  /** Slow requests at the same endpoint share a question. */
  readonly #questions = new Map<Endpoint, Promise<void>>();
  /** When the last question was answered. Many slow requests mean a busy cluster, so they ask only a few times a second. */
  readonly #answeredMs = new WeakMap<Endpoint, number>();
  readonly #lacksPings: boolean;
  /** Endpoints that did not answer the probe of the last question, although another member answered. */
  readonly #unreachable = new WeakSet<Endpoint>();

  /** `discover` is called if the client knows no other member, for example behind a load balancer. */
  constructor(endpoints: Endpoints, discover: () => Promise<unknown>, traits: TransportTraits = {}) {
    this.#lacksPings = traits.lacksPings ?? false;
    this.#endpoints = endpoints;
    this.#discover = discover;
  }

  /**
   * Sends a request and waits for its answer. A request that may be repeated fails when the client learns of another
   * leader. A small one also fails when the client has connected to the known leader, or can't reach the endpoint.
   * No request fails while its response is arriving, because a second response would take half of a slow link.
   */
  wait(endpoint: Endpoint, send: Send, { isRepeatable, isSmall }: RequestTraits): Promise<Uint8Array> {
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>();
    const before = this.#endpoints.leaderUrl;
    // If the leader connects slowly, the request goes to another member, which may be unable to forward it.
    const wasConnected = this.#endpoints.isLeaderConnected;
    // A large request may itself delay the probe, so it leaves only an endpoint that had failed before.
    // A transport with pings sends both on one connection, where the probe always waits behind the request.
    const trustsProbe = isSmall || (this.#lacksPings && endpoint.failures > 0);
    let isWaiting = true;
    let isArriving = false;
    const answer = send(() => {
      isArriving = true;
    });
    const check = async (): Promise<void> => {
      await this.#share(endpoint);
      if (!isRepeatable || !isWaiting) return;
      const { leaderUrl } = this.#endpoints;
      const isNew = leaderUrl !== before || (isSmall && !wasConnected && this.#endpoints.isLeaderConnected);
      const hasSuccessor = isNew && leaderUrl !== endpoint.url;
      const isUnreachable = trustsProbe && this.#unreachable.has(endpoint);
      if (!(hasSuccessor || isUnreachable) || isArriving) {
        isArriving = false;
        // One question is not enough: a leader whose disk has stalled confirms reads until it hands over.
        timer = setTimeout(check, slowMs);
        return;
      }
      const message = `${endpoint.url} does not answer, and ${hasSuccessor ? `${leaderUrl} is the leader` : "another member does"}`;
      reject(new AttemptError("unavailable", message, { applied: "maybe" }));
    };
    let timer = setTimeout(check, slowMs);
    answer.then(resolve, reject);
    return promise.finally(() => {
      isWaiting = false;
      clearTimeout(timer);
    });
  }

  #share(slow: Endpoint): Promise<void> {
    if (performance.now() - (this.#answeredMs.get(slow) ?? -slowMs) < slowMs / 2) return Promise.resolve();
    const question =
      this.#questions.get(slow) ??
      this.#ask(slow)
        // The slow request reports its own failure.
        .catch(() => {})
        .finally(() => {
          this.#questions.delete(slow);
          this.#answeredMs.set(slow, performance.now());
        });
    this.#questions.set(slow, question);
    return question;
  }

  async #ask(slow: Endpoint): Promise<void> {
    const endpoints = this.#endpoints;
    this.#unreachable.delete(slow);
    if (endpoints.otherThan(slow) === undefined) await this.#discover();
    if (endpoints.otherThan(slow) === undefined) return;
    const { leaderUrl } = endpoints;
    const beganMs = performance.now();
    const probed = new AbortController();
    const needsProbe = this.#lacksPings || mayBeProxy(endpoints, slow);
    if (needsProbe) void probe(endpoints, slow).then(() => probed.abort());
    await askForLeader(endpoints, slow);
    if (!needsProbe || endpoints.leaderUrl !== leaderUrl) return;
    // The probe gets twice the time of the other member, so that a slow link is not taken for a lost one.
    await pause(Math.max(slowMs, performance.now() - beganMs), probed.signal).catch(() => {});
    if (probed.signal.aborted) return;
    this.#unreachable.add(slow);
    endpoints.unreachable(slow, performance.now());
  }
}

/** Whether calls go to a given endpoint instead of the leader's address. A proxy answers pings while its replica hangs. */
function mayBeProxy({ leaderUrl, isLeaderConnected }: Endpoints, { url, configured }: Endpoint): boolean {
  return configured && leaderUrl !== undefined && leaderUrl !== url && !isLeaderConnected;
}

/**
 * Checks whether a replica answers, where pings can't show that. It uses a call that the replica serves without
 * its peers, and resolves when that call ends, with any result.
 */
async function probe(endpoints: Endpoints, endpoint: Endpoint): Promise<void> {
  await callUnary(
    endpoints,
    ClusterService.method.listMembers,
    { consistency: Consistency.SERIALIZABLE },
    {
      write: false,
      timeoutMs: probeMs,
      pick: () => endpoint,
      only: true,
      isRetried: false,
      header: () => undefined,
    },
  ).catch(() => {});
}
