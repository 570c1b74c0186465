import { Http2Error } from "./types.ts";

/** The maximum number of frames between two sweeps that cause work but carry no data. */
const controlFramesMax = 10_000;

/** Closes the connection of a caller that causes work without making requests. Each sweep resets the counters. */
export class FloodGuard {
  readonly #resetsMax: number;
  #controlFrames = 0;
  #resets = 0;
  #hasSentSincePing = false;

  constructor(resetsMax: number) {
    this.#resetsMax = resetsMax;
  }

  /** Called when the server sends a response, or a message of a stream. */
  sent(): void {
    this.#hasSentSincePing = true;
  }

  /** The first PING after a response is not counted. gRPC for Go sends one each time, to measure the bandwidth. */
  ping(): void {
    if (!this.#hasSentSincePing) this.controlFrame();
    this.#hasSentSincePing = false;
  }

  /** Counts SETTINGS, PRIORITY, empty DATA, and refused streams. */
  controlFrame(): void {
    this.#controlFrames += 1;
    if (this.#controlFrames > controlFramesMax)
      throw new Http2Error("enhanceYourCalm", "too many control frames");
  }

  /**
   * Counts streams that the caller canceled or that an error of the caller ended, because their handlers may still be
   * working.
   */
  reset(): void {
    this.#resets += 1;
    if (this.#resets > this.#resetsMax)
      throw new Http2Error("enhanceYourCalm", "too many streams were canceled");
  }

  renew(): void {
    this.#controlFrames = 0;
    this.#resets = 0;
  }
}
