import type { Message } from "@rstore/replica/internal/raft/types";
import type { ForwardedCall } from "@rstore/replica/internal/transport/forward-codec";
import type { Frame } from "@rstore/replica/internal/transport/frame-codec";
import type { PeerHello, PeerRefusal } from "@rstore/replica/internal/transport/types";
import type { PeerMessage } from "./carry-message.ts";
import { closedError } from "./closed-error.ts";
import { countLost } from "./count-lost.ts";
import type { NetworkParts } from "./network-parts.ts";
import type { SimChannel } from "./sim-channel.ts";

/** The mean additional delay of a duplicate or of a reordered message. */
const LATE_MEAN_US = 20_000;
/** Some messages arrive so late that their connection, and often the process of their sender, no longer exists. */
const VERY_LATE_CHANCE = 0.1;
const VERY_LATE_MAX_US = 4_000_000;
/** The chance that the connection of a snapshot breaks within its first chunks, if messages can be lost at all. */
const BREAK_CHANCE = 0.4;
const BREAK_MAX_CHUNKS = 30;
/** Earlier data has arrived by then, so each attempt makes progress. */
const BREAK_AFTER_US = 50_000;

/** Applies the loss, duplication and delay of a link to the messages of one side of a call. */
export class ChannelWeather {
  /** The connection is about to break and accepts no more messages. */
  isBreaking = false;
  readonly #parts: NetworkParts;
  readonly #channel: SimChannel;
  /** The number of chunks until the connection of a snapshot breaks. It is chosen at the first chunk. */
  #chunksLeft: number | undefined;
  /** The first message of the caller. */
  #hello: PeerHello | undefined;
  /** The time at which the caller of a forwarded write stops waiting. */
  #deadlineUs = 0;

  constructor(parts: NetworkParts, channel: SimChannel) {
    this.#parts = parts;
    this.#channel = channel;
  }

  /** Returns the size of the sent data. */
  send(message: PeerMessage): number {
    const channel = this.#channel;
    if (message instanceof Uint8Array) return this.#sendAnswer(message);
    if ("messages" in message) return this.#sendFrame(message);
    if ("reason" in message) this.#countRefusal(message);
    if ("data" in message && this.#breaks()) return this.#break();
    if ("hello" in message) this.#hello = message.hello;
    if ("payload" in message) return this.#sendCall(message);
    return channel.send(message);
  }

  /** The caller waits until its deadline. Then the call ends. */
  answerLost(): void {
    const { world } = this.#parts;
    const { connection } = this.#channel;
    world.at(this.#deadlineUs - world.nowUs, () => connection.enter(() => this.#channel.over(closedError())));
  }

  #sendCall(call: ForwardedCall): number {
    const { world } = this.#parts;
    const channel = this.#channel;
    this.#deadlineUs = world.nowUs + Math.ceil(channel.timeoutMs * 1000);
    if (this.#isLost()) {
      this.answerLost();
      return 0;
    }
    // A copy, because the receiver must not keep a view of the caller's bytes.
    return channel.send({ ...call, payload: call.payload.slice() });
  }

  #sendAnswer(answer: Uint8Array): number {
    const channel = this.#channel;
    if (!this.#isLost()) return channel.send(answer);
    channel.loseAnswer();
    return 0;
  }

  #sendFrame(frame: Frame): number {
    const { link } = this.#channel.connection.out;
    const honest = link.isHonest ? frame : this.#weathered(frame);
    const count = honest.messages.length + honest.snapshotOffers.length + honest.snapshotRequests.length;
    return count === 0 ? 0 : this.#channel.send(honest);
  }

  /** Returns the part of a frame that is sent now. The rest is lost or arrives separately. */
  #weathered(frame: Frame): Frame {
    const { random } = this.#parts;
    const { duplicateChance, reorderChance } = this.#channel.connection.out.link.weather;
    const messages: Message[] = [];
    for (const message of frame.messages) {
      if (this.#isLost()) continue;
      if (random.chance(duplicateChance)) this.#sendLate(message, true);
      if (random.chance(reorderChance)) this.#sendLate(message, false);
      else messages.push(message);
    }
    return {
      messages,
      snapshotOffers: frame.snapshotOffers.filter(() => !this.#isLost()),
      snapshotRequests: frame.snapshotRequests.filter(() => !this.#isLost()),
    };
  }

  #sendLate(message: Message, isCopy: boolean): void {
    const { random, world, replay } = this.#parts;
    const channel = this.#channel;
    const { out } = channel.connection;
    const { link, nextSequence } = out;
    const hello = this.#hello!;
    const frame: Frame = { messages: [message], snapshotOffers: [], snapshotRequests: [] };
    const { body, sizeBytes } = channel.pack(frame);
    const lateUs = random.chance(VERY_LATE_CHANCE)
      ? random.between(0, VERY_LATE_MAX_US)
      : random.exponential(LATE_MEAN_US);
    const delivered = (): void => {
      if (isCopy) world.coverage.count("network.duplicated");
      else if (out.arrivedSequence >= nextSequence) world.coverage.count("network.reordered");
    };
    world.at(link.latencyUs() + lateUs, () => {
      if (link.isCut) countLost(world, link, 1);
      else if (!channel.connection.deliverNow(body, sizeBytes)) replay(link, { hello, message, delivered });
      else delivered();
    });
  }

  /** Decides whether data that is written at once is lost, and counts it. */
  #isLost(): boolean {
    const { random, world } = this.#parts;
    const { link } = this.#channel.connection.out;
    const { lossChance } = link.weather;
    if (lossChance === 0 || !random.chance(lossChance)) return false;
    countLost(world, link, 1);
    return true;
  }

  /** A stream can't have gaps, so the connection of a snapshot breaks instead of losing messages. */
  #breaks(): boolean {
    const { random } = this.#parts;
    const { lossChance } = this.#channel.connection.out.link.weather;
    if (lossChance === 0) return false;
    this.#chunksLeft ??= random.chance(BREAK_CHANCE)
      ? random.between(1, BREAK_MAX_CHUNKS)
      : Number.POSITIVE_INFINITY;
    this.#chunksLeft -= 1;
    return this.#chunksLeft === 0 || random.chance(lossChance);
  }

  #break(): number {
    const { world } = this.#parts;
    const { connection } = this.#channel;
    this.isBreaking = true;
    world.at(BREAK_AFTER_US, () => {
      countLost(world, connection.out.link, 1);
      connection.break();
    });
    return 0;
  }

  #countRefusal({ reason }: PeerRefusal): void {
    const { coverage } = this.#parts.world;
    switch (reason) {
      case "wrong-member":
      case "removed":
      case "stale-disk":
      case "unsupported-version":
        coverage.count(`peer.refused-${reason}`);
    }
  }
}
