import type { Message } from "@rstore/replica/internal/raft/types";
import type { Clock } from "@rstore/replica/internal/runtime/clock";
import type { PeerLimits } from "@rstore/replica/internal/transport/limits";
import type { PeerHandler, PeerTransport } from "@rstore/replica/internal/transport/types";
import type { Life } from "../cluster/types.ts";

/** The behavior of one direction between two places. Times are in microseconds, probabilities from 0 to 1. */
export interface LinkWeather {
  readonly latencyMinUs: number;
  /** The mean of the additional, exponential latency. */
  readonly latencyMeanUs: number;
  /**
   * The probability that a message between members, a call or its answer is lost. The connection of a snapshot breaks
   * instead, with a higher probability.
   */
  readonly lossChance: number;
  /**
   * The probability that a message between members is duplicated. The copy arrives later, sometimes after the
   * connection has ended.
   */
  readonly duplicateChance: number;
  /** The probability that a message is delivered after later ones. */
  readonly reorderChance: number;
  /** Larger data never arrives and blocks its connection, as with a wrong MTU. */
  readonly packetMaxBytes?: number;
  /**
   * The probability that a bit of a frame is flipped, which the receiver's checksum must detect. This needs encoded
   * frames.
   */
  readonly corruptChance: number;
  /** The rate of each connection. Undefined: unlimited. */
  readonly bytesPerSecond: number | undefined;
}

export interface TransportParts {
  readonly slot: number;
  readonly life: Life;
  readonly clock: Clock;
  readonly handler: PeerHandler;
  /** The limits of the production transport. */
  readonly limits?: Partial<PeerLimits>;
}

/** Places are slots by their index, and clients by `clientPlace(n)`. */
export interface SimNetwork {
  /** Creates the transport of a process with its peer port. From now on it can be reached at the slot's address. */
  createTransport(parts: TransportParts): PeerTransport;
  /** Called when the process in a slot has ended. Its connections are reset immediately or at the next write. */
  processEnded(slot: number): void;

  setWeather(weather: LinkWeather): void;
  /** Sets the behavior of one direction. Undefined: the general behavior. */
  setLinkWeather(from: number, to: number, weather: LinkWeather | undefined): void;
  /**
   * Cuts one direction. Data in transit and later data is lost or arrives after the cut. Connections end after missed
   * pings, or in some cases never.
   */
  cut(from: number, to: number): void;
  heal(from: number, to: number): void;
  isCut(from: number, to: number): boolean;
  healAll(): void;
  /** Closes the connections between two slots. */
  reset(a: number, b: number): void;

  /**
   * A call between places that does not use the transport, such as a request of a client or an administrator. `serve`
   * runs in the process that the slot has when the call arrives. The caller gets the answer later. If the request or
   * the answer is lost, the callback is never called.
   */
  call<T>(
    from: number,
    slot: number,
    serve: () => Promise<T>,
    answered: (answer: PromiseSettledResult<T>) => void,
  ): void;
  /** Called before each call of a slot's transport takes effect. */
  onCall: ((slot: number) => void) | undefined;
  /** Called for every message that a member sends. */
  onSend: ((slot: number, message: Message) => void) | undefined;
}

/** Clients have their own machines, so their links can be cut too. */
export function clientPlace(client: number): number {
  return 1000 + client;
}
