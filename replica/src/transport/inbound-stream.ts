import { formatId } from "@rstore/proto/words/ids";
import type { Logger } from "../log.ts";
import type { MemberId, Message } from "../raft/types.ts";
import { watchBulkSilence } from "./bulk-silence.ts";
import type { TransportClock } from "./clock.ts";
import type { Frame } from "./frame-codec.ts";
import { welcomeOf } from "./hello-codec.ts";
import type { PeerLimits } from "./limits.ts";
import type { AcceptedChannel, ChannelReader, Connection } from "./network.types.ts";
import { refuseSecondProcess } from "./other-process.ts";
import { PeerError, peerErrorFrom } from "./peer-error.ts";
import { type InboundLink, isAnswered, type LinkToken, type PeerLinks } from "./peer-links.ts";
import type { StreamOpening, StreamPurpose } from "./peer-methods.ts";
import { refusalDetail } from "./refusal-detail.ts";
import type { PeerHandler, PeerHello, PeerRefusal, PeerWelcome } from "./types.ts";

/** Shared by the handlers of the peer service. */
export interface InboundParts {
  readonly handler: PeerHandler;
  readonly links: PeerLinks;
  readonly limits: PeerLimits;
  readonly clock: TransportClock;
  readonly log: Logger | undefined;
}

/** A stream may send no more than its hello before it is admitted. */
export const HELLO_MAX_BYTES = 16 * 1024;

/** Throws PeerError "refused" if the caller's certificate is not that of the member in the hello. */
export function assertCertified(
  { log }: InboundParts,
  { caller, remoteAddress }: Connection,
  { from, peerUrl }: PeerHello,
): void {
  if (caller === undefined || caller.isAt(peerUrl)) return;
  const why = `its certificate is not valid for ${peerUrl}, the address of member ${formatId(from)}`;
  log?.record("tls.refused", { port: "members", from: remoteAddress ?? "", why });
  throw new PeerError("refused", `the caller's certificate is not valid for ${peerUrl}`);
}

/** Checks a hello, first by the rules of the transport and then by the handler. */
export async function judge(parts: InboundParts, hello: PeerHello): Promise<PeerRefusal | undefined> {
  const refusal = await findRefusal(parts, hello);
  if (refusal !== undefined) parts.handler.callerRefused(refusal);
  return refusal;
}

async function findRefusal(parts: InboundParts, hello: PeerHello): Promise<PeerRefusal | undefined> {
  const { handler, links } = parts;
  const maybeSecond = links.firstDial(hello) !== undefined || links.otherProcesses(hello).length > 0;
  const second = maybeSecond ? await refuseSecondProcess(parts, hello) : undefined;
  if (second !== undefined) return second;
  const refusal = await handler.admit(hello);
  if (refusal !== undefined) return refusal;
  // Checked after the wait, because a newer incarnation may have connected meanwhile.
  if (links.isCurrent(hello)) return undefined;
  return { reason: "stale-disk", message: `incarnation ${hello.incarnation} was replaced by a newer one` };
}

/** Serves one stream of a peer: hello, response, then frames until the connection ends. */
export class InboundStream implements ChannelReader<StreamOpening | Frame> {
  readonly #parts: InboundParts;
  readonly #channel: AcceptedChannel<PeerWelcome | PeerRefusal>;
  readonly #left: () => void;
  #opening = false;
  #link: InboundLink | undefined;
  #token: LinkToken | undefined;
  #ended = false;
  #cancelTimer: () => void;

  /** `left` is called once, when the stream has ended. */
  constructor(parts: InboundParts, channel: AcceptedChannel<PeerWelcome | PeerRefusal>, left: () => void) {
    const { clock, limits } = parts;
    this.#parts = parts;
    this.#channel = channel;
    this.#left = left;
    this.#cancelTimer = clock.after(limits.helloTimeoutMs, () => {
      this.unreadable(new PeerError("timeout", "no hello in time"));
    });
  }

  get maxBytes(): number {
    return this.#link === undefined ? HELLO_MAX_BYTES : this.#parts.limits.frameMaxBytes;
  }

  get messageMaxMs(): number | undefined {
    return this.#link === undefined ? undefined : messageMaxMs(this.#link.kind, this.#parts.limits);
  }

  /** Ends the stream without a report when this member stops. The peer notices the loss of its connection. */
  breakOff(): void {
    this.#leave();
    this.#channel.destroy();
  }

  received(requests: readonly (StreamOpening | Frame)[], sizeBytes: number): void {
    if (this.#ended) return;
    const messages: Message[] = [];
    try {
      for (const request of requests) {
        if ("hello" in request) this.#open(request);
        else this.#take(request, messages);
      }
    } catch (error) {
      if (!(error instanceof PeerError)) throw error;
      this.unreadable(error);
      return;
    }
    const link = this.#link;
    if (link === undefined) return;
    const traffic = this.#parts.links.traffic(link.hello.from);
    traffic.receivedBytes[link.kind] += sizeBytes;
    traffic.received(messages);
    if (messages.length > 0) this.#parts.handler.receive(messages, link.hello);
  }

  /** Ends the stream from this side. The peer receives the reason and dials again. */
  unreadable(error: PeerError): void {
    if (this.#ended) return;
    const from = this.#link?.hello.from;
    const peer = from === undefined ? "unknown" : formatId(from);
    this.#parts.log?.record("peer.stream.closed", { peer, code: error.code, reason: error.message });
    this.#leave();
    this.#channel.close(error);
  }

  ended(reason: PeerError | undefined): void {
    if (reason === undefined) this.closed();
    else this.unreadable(reason);
  }

  /** The peer or the network ended the stream. */
  closed(): void {
    const token = this.#token;
    if (!this.#leave()) return;
    // The caller may have ended only its own direction.
    this.#channel.end();
    if (token !== undefined) this.#parts.links.lost(token);
  }

  #take(frame: Frame, messages: Message[]): void {
    const hello = this.#link?.hello;
    if (hello === undefined) throw new PeerError("malformed", "a frame arrived before the welcome");
    const { snapshotOffers, snapshotRequests } = frame;
    assertBound(frame, hello);
    for (const message of frame.messages) messages.push(message);
    const { handler, links } = this.#parts;
    const { receivedMessages } = links.traffic(hello.from);
    receivedMessages.snapshot += snapshotOffers.length + snapshotRequests.length;
    for (const offer of snapshotOffers) handler.receiveSnapshotOffer(offer, hello);
    for (const asked of snapshotRequests) handler.receiveSnapshotRequest(asked);
  }

  #open({ hello, kind }: StreamOpening): void {
    if (this.#opening) throw new PeerError("malformed", "a stream can only be opened once");
    this.#opening = true;
    assertCertified(this.#parts, this.#channel.connection, hello);
    judge(this.#parts, hello).then(
      (refusal) => this.#answer(hello, kind, refusal),
      (error: unknown) => this.unreadable(peerErrorFrom(error)),
    );
  }

  #answer(hello: PeerHello, kind: StreamPurpose, refusal: PeerRefusal | undefined): void {
    if (this.#ended) return;
    const { handler, links } = this.#parts;
    const channel = this.#channel;
    this.#cancelTimer();
    if (refusal !== undefined) {
      const { reason } = refusal;
      const detail = refusalDetail(refusal, hello.from);
      this.#parts.log?.record("peer.refused", { peer: formatId(hello.from), reason, detail });
      this.#leave();
      channel.write(refusal);
      channel.close();
      return;
    }
    // Another process of the same member may have been admitted in this turn.
    if (!links.isCurrent(hello)) {
      this.unreadable(new PeerError("unreachable", "a newer incarnation arrived"));
      return;
    }
    const { connection } = channel;
    this.#link = {
      hello,
      kind,
      remoteAddress: connection.remoteAddress,
      bytesRead: () => connection.bytesRead,
      ping: () => isAnswered(connection),
      close: (reason) => this.unreadable(new PeerError("unreachable", reason)),
    };
    this.#token = links.opened(this.#link);
    if (kind === "control") this.#cancelTimer = this.#watchBulkOf(hello.from);
    channel.write(welcomeOf(handler.hello(hello.from)));
  }

  #watchBulkOf(peer: MemberId): () => void {
    const { clock, handler, links, limits } = this.#parts;
    return watchBulkSilence({
      clock,
      stallTimeoutMs: limits.stallTimeoutMs,
      bytesRead: () => links.inboundBulk(peer)?.bytesRead(),
      stalled: () => handler.stalled(peer),
    });
  }

  /** Returns true on the first call. */
  #leave(): boolean {
    if (this.#ended) return false;
    this.#ended = true;
    this.#cancelTimer();
    this.#left();
    if (this.#link !== undefined) this.#parts.links.closed(this.#link);
    return true;
  }
}

/** A stream carries only messages from the member that opened it to this member (A14). */
export function assertBound(frame: Frame, { from, to }: Pick<PeerHello, "from" | "to">): void {
  const assert = (message: { readonly from: MemberId; readonly to: MemberId }): void => {
    if (message.from === from && message.to === to) return;
    throw new PeerError(
      "misdirected",
      `a message from ${message.from} to ${message.to} on a stream from ${from} to ${to}`,
    );
  };
  frame.messages.forEach(assert);
  frame.snapshotOffers.forEach(assert);
  frame.snapshotRequests.forEach(assert);
}

/** Messages on the control stream are small. The largest message on the bulk stream needs more time. */
export function messageMaxMs(kind: InboundLink["kind"], limits: PeerLimits): number {
  return kind === "control" ? limits.deadPeerMs : limits.stallTimeoutMs;
}
