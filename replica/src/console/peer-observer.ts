import type { MemberReport } from "./console-state.ts";

export interface PeerToAsk {
  /** 16 hexadecimal digits. */
  readonly id: string;
  readonly peerUrl: string;
}

export interface Observation {
  /** The peer's last answer; undefined if it never answered. */
  readonly report: MemberReport | undefined;
  /** The time since which the peer has not answered; undefined if it answers. */
  readonly silentSinceMs: number | undefined;
  /** Whether a replica with another id answers at the peer's address. That is no answer of the peer. */
  readonly displaced: boolean;
}

export interface PeerObserverParts {
  /** Rejects if the peer does not answer within `timeoutMs`. */
  readonly ask: (peerUrl: string, timeoutMs: number) => Promise<MemberReport>;
  readonly wallMs: () => number;
}

/** The shortest time between two rounds. */
const ROUND_MS = 900;
const ASK_TIMEOUT_MS = 1_500;
const PEERS_MAX = 64;

interface Peer {
  peerUrl: string;
  report: MemberReport | undefined;
  silentSinceMs: number | undefined;
  displaced: boolean;
  asking: boolean;
}

/**
 * Asks the other members for their state, but only while the console is requested, and once for all simultaneous
 * requests. It asks only members of the configuration.
 */
export class PeerObserver {
  readonly #parts: PeerObserverParts;
  readonly #peers = new Map<string, Peer>();
  #round: Promise<unknown> = Promise.resolve();
  #roundMs = Number.NEGATIVE_INFINITY;

  constructor(parts: PeerObserverParts) {
    this.#parts = parts;
  }

  /** Called for each request of the console. Resolves when all peers have answered or failed. */
  askAll(peers: readonly PeerToAsk[]): Promise<unknown> {
    this.#keepOnly(peers);
    const nowMs = this.#parts.wallMs();
    // A clock that was set back must not stop the rounds.
    if (nowMs >= this.#roundMs && nowMs - this.#roundMs < ROUND_MS) return this.#round;
    this.#roundMs = nowMs;
    this.#round = Promise.all([...this.#peers].map(([id, peer]) => this.#ask(id, peer)));
    return this.#round;
  }

  observation(id: string): Observation | undefined {
    const peer = this.#peers.get(id);
    if (peer === undefined || (peer.report === undefined && peer.silentSinceMs === undefined))
      return undefined;
    return { report: peer.report, silentSinceMs: peer.silentSinceMs, displaced: peer.displaced };
  }

  #keepOnly(peers: readonly PeerToAsk[]): void {
    const wanted = new Map(peers.slice(0, PEERS_MAX).map(({ id, peerUrl }) => [id, peerUrl]));
    for (const [id, peer] of this.#peers) if (wanted.get(id) !== peer.peerUrl) this.#peers.delete(id);
    for (const [id, peerUrl] of wanted) {
      if (this.#peers.has(id)) continue;
      this.#peers.set(id, {
        peerUrl,
        report: undefined,
        silentSinceMs: undefined,
        displaced: false,
        asking: false,
      });
    }
  }

  async #ask(id: string, peer: Peer): Promise<void> {
    if (peer.asking) return;
    peer.asking = true;
    const report = await this.#parts.ask(peer.peerUrl, ASK_TIMEOUT_MS).catch(() => undefined);
    peer.asking = false;
    peer.displaced = (report?.memberId ?? id) !== id;
    if (report === undefined || peer.displaced) {
      peer.silentSinceMs ??= this.#parts.wallMs();
    } else {
      peer.report = report;
      peer.silentSinceMs = undefined;
    }
  }
}
