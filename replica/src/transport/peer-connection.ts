import type { Message } from "../raft/types.ts";
import { hostOf } from "../tls/port-caller.ts";
import { DialAddresses } from "./dial-addresses.ts";
import { callForward } from "./forward-call.ts";
import { type OutgoingParts, OutgoingStream } from "./outgoing-stream.ts";
import {
  ForwardError,
  type PeerAddress,
  type PeerStats,
  type RequestOrigin,
  type SnapshotOffer,
  type SnapshotRequest,
} from "./types.ts";

/**
 * This member's connections to one peer.
 *
 * `control` carries all messages except AppendEntries. So a response to an append may overtake this member's appends,
 * and a heartbeat may overtake earlier ones. Raft permits this: a response contains the index that it acknowledges, and
 * the commit index of a heartbeat never exceeds what the follower is known to have. All AppendEntries use `bulk`,
 * including empty ones: an empty one that overtook the entries before it would be rejected, and the leader would return
 * to probing.
 */
export class PeerConnection {
  /** See {@link PeerAddress}. */
  isRemoved: boolean;
  readonly #parts: OutgoingParts;
  readonly #address: PeerAddress;
  readonly #dialled: () => void;
  readonly #control: OutgoingStream;
  readonly #bulk: OutgoingStream;
  #forwards = 0;

  constructor(parts: OutgoingParts, address: PeerAddress) {
    const { handler, links } = parts;
    const peer = address.memberId;
    this.#parts = parts;
    this.#address = address;
    this.isRemoved = address.isRemoved ?? false;
    const addresses = new DialAddresses(address.peerUrl, () => links.heardAt(peer));
    const dialled = links.dials(peer, address.peerUrl);
    this.#dialled = dialled;
    this.#bulk = new OutgoingStream(parts, {
      peer,
      peerUrl: address.peerUrl,
      kind: "bulk",
      address: () => this.currentUrl,
      hosts: () => this.hosts,
      opened: () => {},
      ended: (wasOpen, { code }) => {
        if (wasOpen ? code === "timeout" : this.#bulk.isFailing) handler.blocked(peer);
      },
      hasCalls: () => this.#forwards > 0,
      warnsOfOutage: () => false,
    });
    this.#control = new OutgoingStream(parts, {
      peer,
      peerUrl: address.peerUrl,
      kind: "control",
      address: () => addresses.next(),
      hosts: () => this.hosts,
      opened: () => {
        dialled();
        handler.reached(peer, this.currentUrl);
        this.#bulk.dial();
      },
      ended: (wasOpen) => {
        dialled();
        if (!wasOpen) addresses.failed();
        // Both streams belong to the same process. If the control stream is lost, the bulk stream is useless.
        this.#bulk.stop();
      },
      hasCalls: () => false,
      warnsOfOutage: () => !this.isRemoved,
    });
    this.#control.dial();
  }

  /** The configured address. */
  get peerUrl(): string {
    return this.#address.peerUrl;
  }

  /** The address at which the peer is connected now. It may differ from the configured one. */
  get currentUrl(): string {
    return this.#control.address ?? this.peerUrl;
  }

  get isOpen(): boolean {
    return this.#control.isOpen && !this.#bulk.isFailing;
  }

  /** The hosts of all addresses at which the peer is known. */
  get hosts(): readonly string[] {
    const urls = [this.peerUrl, ...this.#parts.links.heardAt(this.#address.memberId)];
    return urls.flatMap((url) => hostOf(url) ?? []);
  }

  /** Ends the backoff. Messages are dropped during it, and a lost vote costs an election timeout. */
  dial(): void {
    this.#control.dial();
  }

  push(message: Message): void {
    const stream = message.type === "AppendEntries" ? this.#bulk : this.#control;
    stream.push(message);
  }

  pushRequest(request: SnapshotRequest): void {
    this.#control.pushRequest(request);
  }

  pushOffer(offer: SnapshotOffer): void {
    this.#control.pushOffer(offer);
  }

  flush(): void {
    const controlDropped = this.#control.flush();
    const bulkDropped = this.#bulk.flush();
    if (controlDropped || bulkDropped) this.#parts.handler.unreachable(this.#address.memberId);
  }

  /** Uses the bulk connection: forwarded writes may be large, and a follower sends no appends there. */
  async forward(
    payload: Uint8Array,
    deadlineMs: number,
    requests: readonly RequestOrigin[],
  ): Promise<Uint8Array> {
    const { handler, limits, clock, links } = this.#parts;
    const peer = this.#address.memberId;
    const connection = this.#bulk.connection;
    if (connection === undefined) throw new ForwardError(`there is no connection to member ${peer}`, false);
    if (this.#forwards >= limits.forwardMaxInflight) {
      throw new ForwardError(
        `${this.#forwards} calls are waiting for member ${peer} (forwardMaxInflight)`,
        false,
      );
    }
    if (payload.length > limits.forwardMaxBytes) {
      throw new ForwardError(
        `${payload.length} bytes to forward; the limit is ${limits.forwardMaxBytes}`,
        false,
      );
    }
    this.#forwards += 1;
    const ended = () => {
      this.#forwards -= 1;
    };
    const timeoutMs = deadlineMs - clock.nowMs();
    const hello = handler.hello(peer);
    const answer = await callForward(connection, {
      hello,
      payload,
      requests,
      timeoutMs,
      answerMaxBytes: limits.forwardResultMaxBytes,
      clock,
      ended,
    });
    if (answer instanceof Uint8Array) {
      const { sentBytes, receivedBytes } = links.traffic(peer);
      sentBytes.forward += payload.length;
      receivedBytes.forward += answer.length;
      return answer;
    }
    handler.refused(hello, answer);
    throw new ForwardError(`member ${peer} refused: ${answer.reason}`, false);
  }

  stats(): PeerStats {
    const { links } = this.#parts;
    const { memberId } = this.#address;
    return {
      memberId,
      connected: this.isOpen,
      roundTripMs: this.#control.roundTripMs,
      disconnects: links.losses(memberId),
      ...links.traffic(memberId),
      queuedBytes: { control: this.#control.queuedBytes, bulk: this.#bulk.queuedBytes },
      queuedMessages: { control: this.#control.queuedMessages, bulk: this.#bulk.queuedMessages },
    };
  }

  close(): void {
    this.#dialled();
    this.#control.stop();
    this.#bulk.stop();
  }
}
