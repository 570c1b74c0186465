import type { Duplex } from "node:stream";
import {
  defaultWindowBytes,
  frameFlags,
  frameMaxBytes,
  frameTypes,
  preface,
  settingIds,
} from "../src/http2/frames.ts";
import { encodeHeaders } from "../src/http2/header-encoder.ts";
import { errorCodes } from "../src/http2/types.ts";
import type { SeededRandom } from "../testing/seeded-random.ts";
import { type Frame, RawCaller } from "./raw-caller.ts";

/** Bodies are parts of this text, so a lost, repeated or reordered byte is detected. */
const noise: Buffer = Buffer.from(
  Array.from({ length: 400_000 }, (_, at) => Math.imul(at + 1, 0x9e3779b1) >>> 24),
);

export function noiseOf(streamId: number, bytes: number): Buffer {
  return noise.subarray(streamId, streamId + bytes);
}

/** A request of a random caller. */
export interface RandomRequest {
  readonly id: number;
  readonly body: Buffer;
  readonly answerBytes: number;
  sentBytes: number;
  isSent: boolean;
  isReset: boolean;
  /** The number of bytes that the caller may send. */
  sendWindowBytes: number;
  /** The number of bytes that the server may send. */
  takeWindowBytes: number;
  /** The number of SETTINGS frames that the caller had sent before. */
  readonly settingsSent: number;
}

/** Sends random frames that RFC 9113 allows, and records every violation by the server. */
export class RandomCaller {
  readonly caller: RawCaller;
  readonly requests = new Map<number, RandomRequest>();
  readonly problems: string[] = [];
  /** All sent data, in order. */
  readonly sent: Buffer[] = [];
  readonly #random: SeededRandom;
  readonly #bodyMaxBytes: number;
  #sendWindowBytes = defaultWindowBytes;
  #sendInitialBytes = defaultWindowBytes;
  #takeWindowBytes = defaultWindowBytes;
  /** The initial stream window in each SETTINGS frame of the caller. The server has applied some of them. */
  readonly #takeInitialBytes: number[] = [defaultWindowBytes];
  #settingsObeyed = 0;
  #streamsMax = 1;
  #nextId = 1;

  constructor(socket: Duplex, random: SeededRandom, bodyMaxBytes: number) {
    this.caller = new RawCaller(socket);
    this.caller.heard = (frame) => this.#heard(frame);
    this.#random = random;
    this.#bodyMaxBytes = bodyMaxBytes;
  }

  begin(): void {
    this.sent.push(preface);
    this.caller.socket.write(preface);
    this.#resizeWindows(defaultWindowBytes);
  }

  step(): void {
    const actions: [weight: number, act: () => void][] = [
      [4, () => this.#open()],
      [12, () => this.#sendData()],
      [5, () => this.#growWindows(1 + this.#random.below(40_000))],
      [1, () => this.#resizeWindows(this.#random.below(100_000))],
      [1, () => this.#reset()],
      [1, () => this.#sendNoise()],
      [1, () => this.caller.socket.pause()],
      [2, () => this.caller.socket.resume()],
      [6, () => this.flush()],
    ];
    let choice = this.#random.below(actions.reduce((sum, [weight]) => sum + weight, 0));
    for (const [weight, act] of actions) {
      choice -= weight;
      if (choice < 0) {
        act();
        return;
      }
    }
  }

  /** Sends the rest of the requests as the server allows it, and reads all responses. */
  finish(): void {
    this.caller.socket.resume();
    for (const request of this.requests.values()) this.#sendPart(request, request.body.length);
    this.#growWindows(500_000);
    this.flush();
  }

  get isFinished(): boolean {
    return [...this.requests.values()].every(
      ({ id, isSent, isReset }) => isReset || (isSent && this.caller.answer(id).isEnded),
    );
  }

  /** Returns the data written since the last call, split into random chunks. */
  flush(): void {
    const bytes = this.caller.frames.take();
    this.sent.push(bytes);
    for (let at = 0; at < bytes.length;) {
      const size = 1 + this.#random.below(this.#random.chance(0.5) ? 20 : 20_000);
      this.caller.socket.write(bytes.subarray(at, at + size));
      at += size;
    }
  }

  #open(): void {
    const isOpen = ({ isSent, isReset, id }: RandomRequest) =>
      !isReset && !(isSent && this.caller.answer(id).isEnded);
    if ([...this.requests.values()].filter(isOpen).length >= this.#streamsMax) return;
    const id = this.#nextId;
    this.#nextId += 2 * (1 + this.#random.below(3));
    const body = noiseOf(id, this.#random.chance(0.3) ? 0 : this.#random.below(this.#bodyMaxBytes));
    const request: RandomRequest = {
      id,
      body,
      answerBytes: this.#random.chance(0.3) ? 0 : this.#random.below(this.#bodyMaxBytes),
      sentBytes: 0,
      isSent: body.length === 0 && this.#random.chance(0.5),
      isReset: false,
      sendWindowBytes: this.#sendInitialBytes,
      takeWindowBytes: this.#takeInitialBytes.at(-1)!,
      settingsSent: this.#takeInitialBytes.length - 1,
    };
    this.requests.set(id, request);
    const block = encodeHeaders({
      ":method": "POST",
      ":scheme": "http",
      ":path": "/",
      "answer-bytes": request.answerBytes,
      "content-length": this.#random.chance(0.5) ? body.length : undefined,
      filler: "x".repeat(this.#random.below(200)),
    });
    this.#sendBlock(id, block, request.isSent);
  }

  /** Sends a header block, randomly with padding, a priority or CONTINUATION frames. */
  #sendBlock(id: number, block: Buffer, isEnd: boolean): void {
    const { frames } = this.caller;
    const cuts = Array.from({ length: this.#random.below(4) }, () => this.#random.below(block.length));
    const ends = [...cuts.sort((one, other) => one - other), block.length];
    let payload = block.subarray(0, ends[0]);
    let flags = isEnd ? frameFlags.endStream : 0;
    if (this.#random.chance(0.3)) {
      payload = Buffer.concat([Buffer.from([0, 0, 0, 0, 15]), payload]);
      flags |= frameFlags.priority;
    }
    if (this.#random.chance(0.3)) {
      payload = this.#padded(payload);
      flags |= frameFlags.padded;
    }
    const isWhole = (part: number) => (part === ends.length - 1 ? frameFlags.endHeaders : 0);
    frames.frame(frameTypes.headers, flags | isWhole(0), id, payload);
    for (let part = 1; part < ends.length; part++) {
      frames.frame(frameTypes.continuation, isWhole(part), id, block.subarray(ends[part - 1], ends[part]));
    }
  }

  #padded(payload: Buffer): Buffer {
    const paddingBytes = this.#random.below(256);
    return Buffer.concat([Buffer.from([paddingBytes]), payload, Buffer.alloc(paddingBytes)]);
  }

  #sendData(): void {
    const waiting = [...this.requests.values()].filter(({ isSent, isReset }) => !isSent && !isReset);
    const request = waiting[this.#random.below(waiting.length)];
    if (request !== undefined) this.#sendPart(request, this.#random.below(frameMaxBytes));
  }

  #sendPart(request: RandomRequest, mostBytes: number): void {
    if (request.isSent || request.isReset) return;
    const { frames } = this.caller;
    for (let leftBytes = mostBytes; ;) {
      const room = Math.min(this.#sendWindowBytes, request.sendWindowBytes);
      const restBytes = request.body.length - request.sentBytes;
      const size = Math.min(leftBytes, restBytes, frameMaxBytes - 256, Math.max(room, 0));
      if (size === 0 && restBytes > 0) return;
      const part = request.body.subarray(request.sentBytes, request.sentBytes + size);
      const isPadded = room >= size + 256 && this.#random.chance(0.2);
      const payload = isPadded ? this.#padded(part) : part;
      request.sentBytes += size;
      leftBytes -= size;
      this.#sendWindowBytes -= payload.length;
      request.sendWindowBytes -= payload.length;
      // The stream ends with the last byte, with a separate frame, or with trailers.
      const isEnd = request.sentBytes === request.body.length && this.#random.chance(0.7);
      const flags = (isPadded ? frameFlags.padded : 0) | (isEnd ? frameFlags.endStream : 0);
      frames.frame(frameTypes.data, flags, request.id, payload);
      request.isSent = isEnd;
      if (!isEnd && request.sentBytes === request.body.length && this.#random.chance(0.5)) {
        this.#sendBlock(request.id, encodeHeaders({ trailer: "1" }), true);
        request.isSent = true;
      }
      if (request.isSent || leftBytes === 0) return;
    }
  }

  #growWindows(bytes: number): void {
    const { frames } = this.caller;
    if (this.#takeWindowBytes < 2 ** 30) {
      frames.windowUpdate(0, bytes);
      this.#takeWindowBytes += bytes;
    }
    for (const request of this.requests.values()) {
      if (request.isReset || this.caller.answer(request.id).isEnded) continue;
      if (request.takeWindowBytes > 2 ** 30) continue;
      frames.windowUpdate(request.id, bytes);
      request.takeWindowBytes += bytes;
    }
  }

  /** The new size applies to open streams when the server has confirmed it (RFC 9113 §6.9.2). */
  #resizeWindows(bytes: number): void {
    this.#takeInitialBytes.push(bytes);
    this.caller.frames.settings([[settingIds.initialWindowSize, bytes]]);
  }

  #reset(): void {
    const open = [...this.requests.values()].filter(
      ({ id, isReset }) => !isReset && !this.caller.answer(id).isEnded,
    );
    const request = open[this.#random.below(open.length)];
    if (request === undefined) return;
    request.isReset = true;
    this.caller.frames.resetStream(
      request.id,
      this.#random.chance(0.5) ? errorCodes.cancel : errorCodes.none,
    );
  }

  /** Sends frames without an effect. */
  #sendNoise(): void {
    const { frames } = this.caller;
    frames.frame(frameTypes.ping, 0, 0, Buffer.alloc(8, this.#random.below(256)));
    frames.frame(frameTypes.priority, 0, 2 * this.#random.below(1000) + 1, Buffer.from([0, 0, 0, 0, 1]));
    frames.frame(0xbe, 0xff, this.#random.below(1000), Buffer.alloc(this.#random.below(50)));
  }

  #heard(frame: Frame): void {
    const { type, flags, streamId, payload } = frame;
    if (type === frameTypes.settings && (flags & frameFlags.ack) !== 0) this.#settingsAnswered();
    else if (type === frameTypes.settings) this.#readSettings(payload);
    else if (type === frameTypes.windowUpdate) {
      const bytes = payload.readUInt32BE(0);
      const request = this.requests.get(streamId);
      if (streamId === 0) this.#sendWindowBytes += bytes;
      else if (request !== undefined) request.sendWindowBytes += bytes;
    } else if (type === frameTypes.data) this.#takeData(streamId, payload.length);
    else if (type === frameTypes.resetStream && this.#isEarlyAnswer(streamId)) {
      this.requests.get(streamId)!.isSent = true;
    } else if (type === frameTypes.resetStream || type === frameTypes.goAway) {
      this.problems.push(`frame of type ${type} on stream ${streamId}: ${payload.toString("hex")}`);
    }
  }

  /** Whether the server needs no more of a request that it has answered (RFC 9113 §8.1). */
  #isEarlyAnswer(streamId: number): boolean {
    const { isEnded, resetCode } = this.caller.answer(streamId);
    return isEnded && resetCode === errorCodes.none;
  }

  #readSettings(payload: Buffer): void {
    for (let at = 0; at < payload.length; at += 6) {
      const value = payload.readUInt32BE(at + 2);
      const id = payload.readUInt16BE(at);
      if (id === settingIds.maxConcurrentStreams) this.#streamsMax = value;
      if (id !== settingIds.initialWindowSize) continue;
      for (const request of this.requests.values()) request.sendWindowBytes += value - this.#sendInitialBytes;
      this.#sendInitialBytes = value;
    }
    this.caller.frames.frame(frameTypes.settings, frameFlags.ack, 0);
  }

  #settingsAnswered(): void {
    const before = this.#takeInitialBytes[this.#settingsObeyed]!;
    this.#settingsObeyed += 1;
    const grownBytes = this.#takeInitialBytes[this.#settingsObeyed]! - before;
    for (const request of this.requests.values()) {
      if (request.settingsSent < this.#settingsObeyed) request.takeWindowBytes += grownBytes;
    }
  }

  #takeData(streamId: number, bytes: number): void {
    const request = this.requests.get(streamId)!;
    if (bytes > 0 && (bytes > request.takeWindowBytes || bytes > this.#takeWindowBytes)) {
      this.problems.push(
        `${bytes} bytes on stream ${streamId} for ${request.takeWindowBytes}, ${this.#takeWindowBytes}`,
      );
    }
    request.takeWindowBytes -= bytes;
    this.#takeWindowBytes -= bytes;
  }
}
