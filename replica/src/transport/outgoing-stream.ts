import { formatId } from "@rstore/proto/words/ids";
import type { Logger } from "../log.ts";
import type { MemberId, Message } from "../raft/types.ts";
import { Backoff } from "./backoff.ts";
import type { TransportClock } from "./clock.ts";
import type { Frame } from "./frame-codec.ts";
import type { KeepAlive } from "./keep-alive.ts";
import type { PeerLimits } from "./limits.ts";
import type { Channel, ConnectionReports, DialledConnection, DialPeer } from "./network.types.ts";
import { OutboundQueue } from "./outbound-queue.ts";
import { PeerError } from "./peer-error.ts";
import { isAnswered, type LinkToken, type PeerLinks } from "./peer-links.ts";
import { type StreamOpening, type StreamPurpose, streamMethod } from "./peer-methods.ts";
import type {
  PeerHandler,
  PeerHello,
  PeerRefusal,
  PeerWelcome,
  SnapshotOffer,
  SnapshotRequest,
} from "./types.ts";

/** Shared by all outgoing streams of a transport. */
export interface OutgoingParts {
  readonly handler: PeerHandler;
  readonly links: PeerLinks;
  readonly limits: PeerLimits;
  readonly clock: TransportClock;
  readonly random: () => number;
  readonly dial: DialPeer;
  readonly keepAlive: KeepAlive;
  readonly log: Logger | undefined;
}

export interface OutgoingStreamOptions {
  readonly peer: MemberId;
  /** The configured address of the peer. */
  readonly peerUrl: string;
  /** The next address to dial. */
  readonly address: () => string;
  /** The hosts for which the peer's certificate may be valid. */
  readonly hosts: () => readonly string[];
  readonly kind: StreamPurpose;
  /** Called when the peer has welcomed the stream. */
  readonly opened: () => void;
  /** Called when the stream has ended. It is dialled again. */
  readonly ended: (wasOpen: boolean, error: PeerError) => void;
  /** Whether forwarded calls on the same connection wait for their responses. */
  readonly hasCalls: () => boolean;
  /** Whether to log `peer.unreachable` after many failed attempts to connect. */
  readonly warnsOfOutage: () => boolean;
}

/** A response on a stream is never larger. */
const ANSWER_MAX_BYTES = 64 * 1024;

/** A stream counts as failing after this many failed attempts in a row, which take some seconds. */
const FAILURES_UNTIL_FAILING = 10;
/** A warning follows this many failed attempts in a row. With the default backoff they take about 10 s. */
const FAILURES_UNTIL_WARNING = 20;
/** With the default backoff this many attempts take at least 40 s. The log would drop an earlier warning as a repetition. */
const FAILURES_BETWEEN_WARNINGS = 80;
const WARNINGS_PER_OUTAGE_MAX = 8;

/** A silent control stream stops the bulk stream. So if the bulk stream times out, small messages still arrive. */
const silenceReasons: Readonly<Record<StreamPurpose, string>> = {
  control: "the peer does not answer pings",
  bulk: "small messages arrive, but writes are stuck: the network drops large packets (MTU), or is too slow for them",
};

/** The reason why an attempt ended. Only "lost" means that the peer's process may have ended. */
type End = { readonly cause: "lost" | "ended" | "own" | "stopped"; readonly error: PeerError };

/** One dialled connection, from its first packet to its end. */
interface Attempt {
  readonly address: string;
  readonly hello: PeerHello;
  readonly connection: DialledConnection;
  readonly channel: Channel<StreamOpening | Frame>;
  token: LinkToken | undefined;
  openedMs: number;
  stopTimers: () => void;
  ended: boolean;
}

/**
 * A stream to a peer on its own connection. It dials forever with backoff, sends a hello, and writes the messages from
 * its queue. While no stream is open or being dialled, messages are dropped.
 */
export class OutgoingStream {
  readonly #parts: OutgoingParts;
  readonly #options: OutgoingStreamOptions;
  readonly #queue: OutboundQueue;
  readonly #backoff: Backoff;
  #attempt: Attempt | undefined;
  #cancelRetry: (() => void) | undefined;
  #roundTripMs: number | undefined;
  #dropped = false;
  /** Attempts in a row that did not open the stream. */
  #failures = 0;
  /** The reasons in the warnings about the present outage. */
  readonly #warnedOf = new Set<string>();
  /** Why the last attempt at each address failed. Cleared each time that a warning is due. */
  readonly #reasons = new Map<string, string>();

  constructor(parts: OutgoingParts, options: OutgoingStreamOptions) {
    const { limits, random } = parts;
    const control = options.kind === "control";
    this.#parts = parts;
    this.#options = options;
    this.#queue = new OutboundQueue({
      maxMessages: control ? limits.controlQueueMaxMessages : limits.bulkQueueMaxMessages,
      maxBytes: control ? limits.controlQueueMaxBytes : limits.bulkQueueMaxBytes,
      frameTargetBytes: limits.frameTargetBytes,
    });
    this.#backoff = new Backoff({ minMs: limits.backoffMinMs, maxMs: limits.backoffMaxMs, random });
  }

  get isOpen(): boolean {
    return this.#attempt?.token !== undefined;
  }

  get isFailing(): boolean {
    return this.#failures >= FAILURES_UNTIL_FAILING;
  }

  get roundTripMs(): number | undefined {
    return this.isOpen ? this.#roundTripMs : undefined;
  }

  /** Bytes in the queue, and bytes that were written but not sent yet. */
  get queuedBytes(): number {
    return this.#queue.sizeBytes + (this.#attempt?.channel.pendingBytes ?? 0);
  }

  get queuedMessages(): number {
    return this.#queue.length;
  }

  /** The address at which the peer welcomed the stream; undefined while it is not open. */
  get address(): string | undefined {
    return this.isOpen ? this.#attempt?.address : undefined;
  }

  /** The connection, for forwarded calls; undefined while the stream is not open. */
  get connection(): DialledConnection | undefined {
    return this.isOpen ? this.#attempt?.connection : undefined;
  }

  /** Dials at once, unless an attempt is in progress. */
  dial(): void {
    if (this.#attempt !== undefined) return;
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
    this.#begin();
  }

  /** Ends the stream and stops dialling, without a report. */
  stop(): void {
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
    const attempt = this.#attempt;
    if (attempt === undefined) return;
    this.#finish(attempt, { cause: "stopped", error: new PeerError("unreachable", "stopped") });
  }

  push(message: Message): void {
    if (this.#attempt === undefined) this.#drop(1);
    else if (!this.#queue.push(message)) this.#refuse();
  }

  pushOffer(offer: SnapshotOffer): void {
    if (this.#attempt === undefined) this.#drop(1);
    else if (!this.#queue.pushOffer(offer)) this.#refuse();
  }

  pushRequest(request: SnapshotRequest): void {
    if (this.#attempt === undefined) this.#drop(1);
    else if (!this.#queue.pushRequest(request)) this.#refuse();
  }

  /** Writes messages as fast as the connection sends them. Returns whether any was dropped since the last call. */
  flush(): boolean {
    const attempt = this.#attempt;
    if (attempt?.token !== undefined) this.#write(attempt);
    const dropped = this.#dropped;
    this.#dropped = false;
    return dropped;
  }

  #refuse(): void {
    const { peer, kind } = this.#options;
    this.#parts.log?.record("peer.queue.full", { peer: formatId(peer), stream: kind });
    this.#drop(1);
  }

  #drop(count: number): void {
    if (count === 0) return;
    this.#parts.links.traffic(this.#options.peer).messagesDropped += count;
    this.#dropped = true;
  }

  #write({ channel }: Attempt): void {
    const { limits, links } = this.#parts;
    while (channel.pendingBytes < limits.writeAheadMaxBytes) {
      const frame = this.#queue.take();
      if (frame === undefined) return;
      const traffic = links.traffic(this.#options.peer);
      traffic.sentBytes[this.#options.kind] += channel.write(frame);
      traffic.sentMessages.snapshot += frame.snapshotOffers.length + frame.snapshotRequests.length;
      traffic.sent(frame.messages);
    }
  }

  #begin(): void {
    const { handler, dial, clock, limits } = this.#parts;
    const { peer, kind } = this.#options;
    const address = this.#options.address();
    const hello = handler.hello(peer);
    const late = (): void => {
      const error = new PeerError("timeout", "no answer to the hello in time");
      this.#finish(attempt, { cause: "own", error });
    };
    const lost = (error: PeerError): void => this.#finish(attempt, { cause: "lost", error });
    const ended = (error: PeerError): void => this.#finish(attempt, { cause: "ended", error });
    const reports: ConnectionReports = {
      connected: () => {
        if (attempt.ended) return;
        attempt.stopTimers();
        attempt.stopTimers = clock.after(limits.helloTimeoutMs, late);
      },
      leaving: () => lost(new PeerError("unreachable", "the connection was closed")),
      lost,
    };
    const connection = dial(address, reports, this.#options.hosts());
    const channel = connection.call(
      streamMethod,
      { hello, kind },
      {
        maxBytes: ANSWER_MAX_BYTES,
        received: (answers) => {
          for (const answer of answers) this.#answered(attempt, answer);
        },
        drained: () => {
          const isOpen = attempt.token !== undefined && !attempt.ended;
          if (isOpen && this.#queue.length > 0) this.#write(attempt);
        },
        unreadable: ended,
        ended: (reason) => ended(reason ?? new PeerError("unreachable", "the peer ended the stream")),
        closed: (reason) => lost(reason ?? new PeerError("unreachable", "the connection was closed")),
      },
    );
    const attempt: Attempt = {
      address,
      hello,
      connection,
      channel,
      token: undefined,
      openedMs: 0,
      stopTimers: clock.after(limits.connectTimeoutMs, late),
      ended: false,
    };
    this.#attempt = attempt;
  }

  /** Handles the response to the hello. */
  #answered(attempt: Attempt, answer: PeerWelcome | PeerRefusal): void {
    if (attempt.ended) return;
    const end = (error: PeerError): void => this.#finish(attempt, { cause: "ended", error });
    const refused = (refusal: PeerRefusal, message: string): void =>
      end(new PeerError("refused", message, { refusal }));
    if (attempt.token !== undefined) {
      end(new PeerError("malformed", "the peer answered the hello twice"));
    } else if ("reason" in answer) {
      refused(answer, `refused: ${answer.reason}`);
    } else if (answer.memberId !== this.#options.peer) {
      const { memberId } = answer;
      refused({ reason: "wrong-member", memberId }, `the address belongs to member ${memberId}`);
    } else {
      const unfit = this.#parts.handler.welcomed(this.#options.peer, answer);
      if (unfit === undefined) this.#opened(attempt, answer);
      else end(new PeerError("refused", unfit));
    }
  }

  #opened(attempt: Attempt, { incarnation, startedMs }: PeerWelcome): void {
    const { links, clock, limits, keepAlive } = this.#parts;
    const { peer, kind } = this.#options;
    const { connection, address: peerUrl } = attempt;
    attempt.token = links.established(peer);
    attempt.openedMs = clock.nowMs();
    this.#failures = 0;
    attempt.stopTimers();
    const process = { incarnation, startedMs };
    const ended = links.reached(peer, { process, peerUrl, ping: () => isAnswered(connection) });
    const stopPings = keepAlive.watch(connection, {
      limitMs: kind === "control" ? limits.deadPeerMs : limits.stallTimeoutMs,
      answered: (roundTripMs) => {
        this.#roundTripMs = roundTripMs;
      },
      dead: () => {
        const error = new PeerError("timeout", silenceReasons[kind]);
        this.#finish(attempt, { cause: "own", error });
      },
    });
    attempt.stopTimers = () => {
      stopPings();
      ended();
    };
    this.#parts.log?.record("peer.connected", { peer: formatId(peer), stream: kind });
    this.#options.opened();
    this.#write(attempt);
  }

  #finish(attempt: Attempt, { cause, error }: End): void {
    if (attempt.ended) return;
    attempt.ended = true;
    attempt.stopTimers();
    this.#leave(attempt);
    this.#attempt = undefined;
    const dropped = this.#queue.clear();
    this.#drop(dropped);
    if (cause === "stopped") return;
    const { handler, links, log } = this.#parts;
    const { peer, kind } = this.#options;
    this.#retryLater(attempt);
    const fields = { peer: formatId(peer), stream: kind, reason: error.message };
    log?.record("peer.disconnected", fields);
    if (attempt.token !== undefined) log?.record("peer.lost", { peer: fields.peer, reason: fields.reason });
    this.#countFailure(attempt, error);
    if (attempt.token !== undefined && cause === "lost") links.lost(attempt.token);
    if (error.refusal?.reason === "wrong-member") this.#metOther(attempt, error.refusal.memberId);
    if (error.refusal !== undefined) handler.refused(attempt.hello, error.refusal);
    // Messages that were written to an open stream may also be lost.
    if (attempt.token !== undefined || dropped > 0) handler.unreachable(peer);
    this.#dropped = false;
    this.#options.ended(attempt.token !== undefined, error);
  }

  /**
   * Another member, or this one, answered at the address of the peer. If this member has moved, the peer may not know
   * where to send its hello, so this member has to find the peer.
   */
  #metOther({ hello, address }: Attempt, other: MemberId): void {
    const { handler, links } = this.#parts;
    if (other !== hello.from) links.foundAt(other, address);
    const formerUrl = handler.configuredUrl();
    if (formerUrl !== undefined && formerUrl !== hello.peerUrl) links.searchFor(hello.to, formerUrl);
  }

  /**
   * Logs that the peer is unreachable, and logs it again if the reason changes. For example, a member that was down may
   * come back behind a firewall. A peer that answers with a refusal is logged elsewhere.
   */
  #countFailure({ token, address }: Attempt, { refusal, message }: PeerError): void {
    const { peer, peerUrl, warnsOfOutage } = this.#options;
    this.#failures = token === undefined && refusal === undefined ? this.#failures + 1 : 0;
    if (this.#failures === 0) {
      this.#warnedOf.clear();
      this.#reasons.clear();
      return;
    }
    this.#reasons.set(address, message);
    if (this.#failures % FAILURES_BETWEEN_WARNINGS !== FAILURES_UNTIL_WARNING) return;
    const reason = describeOutage(this.#reasons.get(peerUrl) ?? message, this.#reasons);
    this.#reasons.clear();
    if (!warnsOfOutage() || this.#warnedOf.has(reason) || this.#warnedOf.size >= WARNINGS_PER_OUTAGE_MAX)
      return;
    this.#warnedOf.add(reason);
    this.#parts.log?.record("peer.unreachable", { peer: formatId(peer), address: peerUrl, reason });
  }

  /** A peer that shuts down ends its streams first and still answers calls for a while. */
  #leave({ connection, channel }: Attempt): void {
    const hasCalls = this.#options.hasCalls();
    if (hasCalls) channel.destroy();
    connection.close(hasCalls ? this.#parts.limits.forwardGraceMs : 0);
  }

  /**
   * A stream that stayed open for a while resets the backoff. One that ended at once does not, to avoid a busy loop.
   */
  #retryLater(attempt: Attempt): void {
    const { clock, limits } = this.#parts;
    const lived = attempt.token !== undefined && clock.nowMs() - attempt.openedMs >= limits.backoffMaxMs;
    if (lived) this.#backoff.succeeded();
    this.#cancelRetry = clock.after(this.#backoff.nextDelayMs(), () => {
      this.#cancelRetry = undefined;
      this.#begin();
    });
  }
}

/** Appends each address whose failure differs from `reason`. The order is fixed, so that a repeated warning is recognized. */
function describeOutage(reason: string, byAddress: ReadonlyMap<string, string>): string {
  const others = [...byAddress].filter(([, other]) => other !== reason);
  return [reason, ...others.map(([address, other]) => `at ${address}: ${other}`).sort()].join("; ");
}
