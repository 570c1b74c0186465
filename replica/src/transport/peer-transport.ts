import { formatId } from "@rstore/proto/words/ids";
import type { Logger } from "../log.ts";
import type { MemberId, Message } from "../raft/types.ts";
import type { TransportClock } from "./clock.ts";
import { KeepAlive } from "./keep-alive.ts";
import { type PeerLimits, peerLimits } from "./limits.ts";
import type { DialPeer } from "./network.types.ts";
import type { OutgoingParts } from "./outgoing-stream.ts";
import { PeerConnection } from "./peer-connection.ts";
import { PeerError } from "./peer-error.ts";
import { PeerLinks } from "./peer-links.ts";
import { fetchSnapshot } from "./snapshot-fetch.ts";
import {
  ForwardError,
  type PeerAddress,
  type PeerHandler,
  type PeerStats,
  type PeerTransport,
  type RequestOrigin,
  type SnapshotChunk,
  type SnapshotOffer,
  type SnapshotRequest,
} from "./types.ts";

export interface PeerTransportOptions {
  readonly handler: PeerHandler;
  readonly clock: TransportClock;
  /** A number in [0, 1). */
  readonly random: () => number;
  readonly limits?: Partial<PeerLimits>;
  readonly logger?: Logger;
  readonly dial: DialPeer;
}

/** The transport, and the state that it shares with the peer port of the same member. */
export interface LinkedPeerTransport extends PeerTransport {
  readonly links: PeerLinks;
}

/**
 * Creates the transport from this member to its peers. Deadlines use the given clock. Messages that are passed to
 * `send` in one turn of the loop are sent together at the end of the current task. A microtask is late enough to
 * collect them, and early enough for http2 to write them in the same turn.
 */
export function createPeerTransport(options: PeerTransportOptions): LinkedPeerTransport {
  return new Transport(options);
}

class Transport implements LinkedPeerTransport {
  readonly links: PeerLinks;
  readonly #parts: OutgoingParts;
  readonly #logger: Logger | undefined;
  readonly #connections = new Map<MemberId, PeerConnection>();
  readonly #closing = new AbortController();
  readonly #dirty = new Set<PeerConnection>();
  readonly #unknown = new Set<MemberId>();
  #flushScheduled = false;

  constructor({ handler, clock, random, limits, logger, dial }: PeerTransportOptions) {
    this.links = new PeerLinks({
      disconnected: (peer) => handler.disconnected(peer),
      started: (peer) => this.#connections.get(peer)?.dial(),
    });
    this.#logger = logger;
    const bounds = peerLimits(limits);
    this.#parts = {
      handler,
      links: this.links,
      limits: bounds,
      clock,
      random,
      dial,
      keepAlive: new KeepAlive(clock, bounds.deadPeerMs),
      log: logger,
    };
  }

  setPeers(peers: readonly PeerAddress[]): void {
    if (this.#closing.signal.aborted) return;
    const wanted = new Map(peers.map((peer) => [peer.memberId, peer]));
    for (const [memberId, connection] of this.#connections) {
      const peerUrl = wanted.get(memberId)?.peerUrl;
      if (connection.peerUrl === peerUrl) continue;
      connection.close();
      this.#dirty.delete(connection);
      this.#connections.delete(memberId);
      if (peerUrl === undefined) this.links.forget(memberId);
    }
    for (const peer of wanted.values()) {
      const connection = this.#connections.get(peer.memberId);
      if (connection === undefined) this.#connect(peer);
      else connection.isRemoved = peer.isRemoved ?? false;
    }
  }

  /** An invalid address is in the log forever. It must not end the process, so the peer is only unreachable. */
  #connect(peer: PeerAddress): void {
    const url = URL.parse(peer.peerUrl);
    if (url === null || url.protocol !== "http:") {
      const fields = { peer: formatId(peer.memberId), peerUrl: peer.peerUrl };
      this.#logger?.record("peer.address.invalid", fields);
      return;
    }
    this.#connections.set(peer.memberId, new PeerConnection(this.#parts, peer));
  }

  send(messages: readonly Message[]): void {
    for (const message of messages) this.#connection(message.to)?.push(message);
  }

  offerSnapshot(offer: SnapshotOffer): void {
    this.#connection(offer.to)?.pushOffer(offer);
  }

  requestSnapshot(request: SnapshotRequest): void {
    this.#connection(request.to)?.pushRequest(request);
  }

  /** Returns the connection for a message, which is flushed at the end of the current task. */
  #connection(to: MemberId): PeerConnection | undefined {
    const connection = this.#connections.get(to);
    if (connection === undefined) this.#unknown.add(to);
    else this.#dirty.add(connection);
    if (!this.#flushScheduled) {
      this.#flushScheduled = true;
      queueMicrotask(() => this.#flush());
    }
    return connection;
  }

  #flush(): void {
    this.#flushScheduled = false;
    const dirty = [...this.#dirty];
    const unknown = [...this.#unknown];
    this.#dirty.clear();
    this.#unknown.clear();
    for (const connection of dirty) connection.flush();
    for (const memberId of unknown) this.#parts.handler.unreachable(memberId);
  }

  async *fetchSnapshot(
    from: MemberId,
    snapshotId: string,
    offset: number,
    ended = this.#closing.signal,
  ): AsyncGenerator<SnapshotChunk> {
    const { handler, limits, clock, dial } = this.#parts;
    const connection = this.#connections.get(from);
    if (connection === undefined)
      throw new PeerError("unreachable", `the address of member ${from} is unknown`);
    const hello = handler.hello(from);
    const signal = AbortSignal.any([this.#closing.signal, ended]);
    try {
      for await (const chunk of fetchSnapshot({
        peerUrl: connection.currentUrl,
        hosts: connection.hosts,
        hello,
        snapshotId,
        offset,
        limits,
        clock,
        dial,
        signal,
      })) {
        this.links.traffic(from).receivedBytes.snapshot += chunk.data.length;
        yield chunk;
      }
    } catch (error) {
      if (error instanceof PeerError && error.refusal !== undefined) handler.refused(hello, error.refusal);
      throw error;
    }
  }

  async forward(
    to: MemberId,
    payload: Uint8Array,
    deadlineMs: number,
    requests: readonly RequestOrigin[] = [],
  ): Promise<Uint8Array> {
    const connection = this.#connections.get(to);
    if (connection === undefined) throw new ForwardError(`the address of member ${to} is unknown`, false);
    return connection.forward(payload, deadlineMs, requests);
  }

  isDisconnected(peer: MemberId): boolean {
    return this.#connections.get(peer)?.isOpen === false;
  }

  stats(): readonly PeerStats[] {
    return [...this.#connections.values()].map((connection) => connection.stats());
  }

  async close(): Promise<void> {
    this.#closing.abort();
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
    this.#dirty.clear();
  }
}
