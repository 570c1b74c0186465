import type { ResponseHeader } from "@rstore/proto/rstore/v1/kv";
import type { AttemptError } from "./attempt-error.ts";
import { endpointRemoved } from "./close-cause.ts";
import { type Opened, raceConnections } from "./connection-race.ts";
import type { ErrorFacts } from "./errors.ts";
import { memberUrl, normalUrl } from "./normal-url.ts";
import type { Connect, LastRequest, ReplicaConnection } from "./transport.ts";

/** Limits the number of learned endpoints. */
const learnedMax = 32;
const restFirstMs = 100;
const restMaxMs = 5_000;
/** After this many failures in a row, an endpoint rests for `restMaxMs`. */
const failuresForRestMax = 1 + Math.ceil(Math.log2(restMaxMs / restFirstMs));
/** Much longer than a stream needs to notice that its member hangs. */
const streamRestMs = 60_000;

/** Key of an internal client option. With it, the client ignores a leader that is not among its endpoints. */
export const onlyGiven: unique symbol = Symbol("onlyGiven");

export interface Endpoint {
  readonly url: string;
  readonly connection: ReplicaConnection;
  /** Given by the user, and therefore never removed. */
  readonly configured: boolean;
  /**
   * The cluster whose members advertise the URL; 0n if unknown. An endpoint with neither this nor `configured` serves only
   * calls that name it.
   */
  clusterId: bigint | undefined;
  hasAnswered: boolean;
  failures: number;
  failure: unknown;
  /** Other endpoints are preferred until this time on the clock of performance.now(). */
  restUntilMs: number;
  /** New streams avoid this endpoint until this time, even if it answers: a member whose disk hangs still answers. */
  streamRestUntilMs: number;
}

/** The client URLs of all members in one configuration of a cluster. */
export interface MemberUrls {
  readonly clusterId: bigint;
  readonly configurationIndex: bigint;
  readonly urls: readonly string[];
}

interface KnownLeader {
  readonly url: string;
  readonly advertised: string;
  /** Terms of different clusters can't be compared: those of a restored store begin anew. */
  readonly clusterId: bigint;
  readonly term: bigint;
}

/** The known replicas, the known leader, and recent failures. */
export class Endpoints {
  readonly #connect: Connect;
  readonly #onSilent: (endpoint: Endpoint) => void;
  readonly #known = new Map<string, Endpoint>();
  readonly #configured: readonly string[];
  /** The members of the latest member list. */
  #members: Omit<MemberUrls, "urls"> | undefined;
  /** `advertised` is its URL as it was received, because almost every response repeats it. */
  #leader: KnownLeader | undefined;
  #next = 0;
  /** How often an endpoint that had answered has failed. */
  losses = 0;
  learnsLeader = true;
  /** Receives the headers of calls and scans before their callers get the response. It must not throw. */
  onHeader: ((header: ResponseHeader | undefined) => void) | undefined;

  /** `onSilent` is called when an endpoint with calls in progress does not answer a ping. */
  constructor(urls: readonly string[], connect: Connect, onSilent: (endpoint: Endpoint) => void = () => {}) {
    this.#connect = connect;
    this.#onSilent = onSilent;
    this.#configured = urls.map(normalUrl);
    for (const url of urls) this.#add(url, true);
  }

  get urls(): string[] {
    return [...this.#known.keys()];
  }

  get areSeveral(): boolean {
    return this.#known.size > 1;
  }

  get leaderUrl(): string | undefined {
    return this.#leader?.url;
  }

  get isLeaderConnected(): boolean {
    return this.#leader !== undefined && this.#known.get(this.#leader.url)?.connection.ready !== undefined;
  }

  /** The term of the known leader; 0n without one. */
  get leaderTerm(): bigint {
    return this.#leader?.term ?? 0n;
  }

  /** The known leader. If it is unknown or failing, any member, which forwards the call. */
  forLeader(nowMs: number): Endpoint {
    const leader = this.#leader === undefined ? undefined : this.#known.get(this.#leader.url);
    if (leader !== undefined && isMember(leader) && leader.restUntilMs <= nowMs) return leader;
    return this.any(nowMs);
  }

  /** Members in turn. Those that failed recently are skipped. */
  any(nowMs: number): Endpoint {
    const all = [...this.#known.values()].filter(isMember);
    // The turn counts resting members, too. In a list without them, each failure would shift a member past its turn.
    for (let left = all.length; left > 0; left--) {
      this.#next = (this.#next + 1) % all.length;
      if (all[this.#next]!.restUntilMs <= nowMs) return all[this.#next]!;
    }
    return all.reduce((a, b) => (b.restUntilMs < a.restUntilMs ? b : a));
  }

  /** A member that does not lead, if one is known and has not failed recently, for long reads. */
  follower(nowMs: number): Endpoint {
    return this.#preferring(({ url }) => url !== this.#leader?.url, nowMs) ?? this.any(nowMs);
  }

  /** A member that may be in reach and has not delayed a stream recently, if one is known. */
  forStream(nowMs: number): Endpoint {
    return (
      this.#preferring((endpoint) => mayBeInReach(endpoint) && endpoint.streamRestUntilMs <= nowMs, nowMs) ??
      this.#preferring(mayBeInReach, nowMs) ??
      this.any(nowMs)
    );
  }

  /**
   * Where a stream goes on after it has failed. All members get their turn, because the preferred ones may be the ones
   * that fail now. But a stream does not wait at two addresses in a row that are known to be out of reach.
   */
  forStreamAfter(failed: Endpoint, nowMs: number): Endpoint {
    if (mayBeInReach(failed)) return this.any(nowMs);
    // This choice must not move the turn of `any`, or the same member would follow it each time.
    const others = this.#others(failed, nowMs).filter(mayBeInReach);
    return others.sort((a, b) => a.streamRestUntilMs - b.streamRestUntilMs)[0] ?? this.any(nowMs);
  }

  #preferring(isPreferred: (endpoint: Endpoint) => boolean, nowMs: number): Endpoint | undefined {
    for (let left = this.#known.size; left > 0; left--) {
      const endpoint = this.any(nowMs);
      if (isPreferred(endpoint) && endpoint.restUntilMs <= nowMs) return endpoint;
    }
    return undefined;
  }

  /** Any other endpoint, or undefined if there is none. */
  otherThan(endpoint: Endpoint): Endpoint | undefined {
    return this.#others(endpoint, performance.now())[0];
  }

  /** The endpoint with this URL, for calls to a specific replica. */
  at(url: string): Endpoint {
    const normal = normalUrl(url);
    return this.#known.get(normal) ?? this.#makeRoom().#add(normal, false);
  }

  /**
   * Returns a connection that can take a call: that of `first`, or of another endpoint that connects faster and
   * that `isAllowed` accepts.
   */
  open(
    first: Endpoint,
    timeoutMs: number,
    isAllowed: (other: Endpoint) => boolean = () => true,
  ): Opened<Endpoint> | Promise<Opened<Endpoint>> {
    const channel = first.connection.ready;
    if (channel !== undefined) return { endpoint: first, channel };
    return raceConnections(
      [first, ...this.#others(first, performance.now()).filter(isAllowed)],
      timeoutMs,
      (endpoint) => this.failed(endpoint, performance.now()),
      (endpoint) => this.succeeded(endpoint),
    );
  }

  /** The other endpoints. Connected ones come first, and those that failed recently last. */
  #others(first: Endpoint, nowMs: number): Endpoint[] {
    const rank = ({ connection, restUntilMs }: Endpoint): number => {
      if (restUntilMs > nowMs) return restUntilMs;
      return connection.ready === undefined ? 0 : -1;
    };
    return [...this.#known.values()]
      .filter((endpoint) => endpoint !== first && isMember(endpoint))
      .sort((a, b) => rank(a) - rank(b));
  }

  /** Learns the leader from a response. A response with a lower term is ignored, because it names a former leader. */
  observe(header: ResponseHeader | undefined): void {
    if (header !== undefined && header.leaderClientUrl !== "") this.#observeLeader(header);
    // The listener may close the client, which must also close the endpoint of a new leader.
    this.onHeader?.(header);
  }

  #observeLeader(header: ResponseHeader): void {
    const { leaderClientUrl, clusterId, term } = header;
    if (this.#leader?.clusterId === clusterId) {
      if (term < this.#leader.term) return;
      if (this.#leader.advertised === leaderClientUrl && this.#leader.term === term) return;
    }
    this.#lead(leaderClientUrl, { clusterId, term });
  }

  /** Learns the leader from an error. An error has no term, so it is assumed to be from the present one. */
  observeError(facts: ErrorFacts): void {
    const { clusterId = 0n, term = 0n } = this.#leader ?? {};
    if (facts.leaderClientUrl !== undefined) this.#lead(facts.leaderClientUrl, { clusterId, term });
  }

  succeeded(endpoint: Endpoint): void {
    endpoint.hasAnswered = true;
    endpoint.failures = 0;
    endpoint.restUntilMs = 0;
  }

  failed(endpoint: Endpoint, nowMs: number, error?: AttemptError): void {
    // A server can refuse a connection after it has opened, such as for the certificate of the client.
    if (error?.reason === "unavailable") endpoint.failure = error.notApplied();
    if (endpoint.failures === 0) this.losses++;
    endpoint.failures++;
    endpoint.restUntilMs = nowMs + Math.min(restMaxMs, restFirstMs * 2 ** Math.min(endpoint.failures - 1, 8));
  }

  /** Records that an endpoint does not answer. It gets the longest rest at once, because each attempt there has to wait. */
  unreachable(endpoint: Endpoint, nowMs: number): void {
    if (endpoint.failures === 0) this.losses++;
    endpoint.failures = Math.max(endpoint.failures, failuresForRestMax);
    endpoint.restUntilMs = nowMs + restMaxMs;
  }

  /** Records that a stream has waited at this endpoint and then failed, so that new streams avoid the endpoint. */
  delayedStream(endpoint: Endpoint, nowMs: number): void {
    endpoint.streamRestUntilMs = nowMs + streamRestMs;
  }

  /**
   * Updates the endpoints to the client URLs of the members. Learned endpoints that are no longer members are removed. A
   * list that is older than the last one is ignored: it comes from a replica that lags, and lacks the newest members.
   */
  learn({ clusterId, configurationIndex, urls }: MemberUrls): void {
    const last = this.#members;
    if (last?.clusterId === clusterId && configurationIndex < last.configurationIndex) return;
    const members = new Set(urls.map((url) => this.#memberUrl(url)).filter((url) => url !== ""));
    if (members.size === 0) return;
    this.#members = { clusterId, configurationIndex };
    for (const endpoint of this.#known.values()) {
      if (!endpoint.configured && !members.has(endpoint.url)) this.#forget(endpoint);
    }
    for (const url of members) {
      const known = this.#known.get(url);
      if (known !== undefined) known.clusterId = clusterId;
      else if (this.#known.size < learnedMax) this.#add(url, false, clusterId);
    }
  }

  /** Sends the last requests to the leader, or to another connected replica, and closes all connections. */
  async close(last: readonly LastRequest[] = []): Promise<void> {
    const all = [...this.#known.values()];
    const ready = all.filter(({ connection }) => connection.ready !== undefined);
    const taker = ready.find(({ url }) => url === this.leaderUrl) ?? ready[0];
    await Promise.all(all.map((endpoint) => endpoint.connection.close(endpoint === taker ? last : [])));
  }

  #lead(leaderUrl: string, at: Pick<KnownLeader, "clusterId" | "term">): void {
    const url = this.#memberUrl(leaderUrl);
    if (url === "" || !(this.learnsLeader || this.#known.has(url))) return;
    const known = this.#known.get(url) ?? this.#makeRoom().#add(url, false);
    known.clusterId = at.clusterId;
    this.#leader = { url, advertised: leaderUrl, ...at };
  }

  #memberUrl(url: string): string {
    return memberUrl(url, this.#configured);
  }

  #add(url: string, configured: boolean, clusterId?: bigint): Endpoint {
    const normal = normalUrl(url);
    const clusterOf = configured ? undefined : () => endpoint.clusterId;
    const endpoint: Endpoint = {
      url: normal,
      connection: this.#connect(normal, () => this.#onSilent(endpoint), clusterOf),
      configured,
      clusterId,
      hasAnswered: false,
      failures: 0,
      failure: undefined,
      restUntilMs: 0,
      streamRestUntilMs: 0,
    };
    this.#known.set(normal, endpoint);
    return endpoint;
  }

  #makeRoom(): this {
    const learned = [...this.#known.values()].filter(({ configured }) => !configured);
    if (learned.length >= learnedMax) this.#forget(learned[0]!);
    return this;
  }

  #forget(endpoint: Endpoint): void {
    if (endpoint.connection.inflight > 0) return;
    void endpoint.connection.close([], endpointRemoved);
    this.#known.delete(endpoint.url);
  }
}

/** False for a learned address that has delayed a stream and has never answered, as behind a firewall. */
function mayBeInReach({ configured, hasAnswered, streamRestUntilMs }: Endpoint): boolean {
  return configured || hasAnswered || streamRestUntilMs === 0;
}

function isMember({ configured, clusterId }: Endpoint): boolean {
  return configured || clusterId !== undefined;
}
