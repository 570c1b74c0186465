import { connect } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { FrameWriter, frameFlags, frameTypes, preface } from "@rstore/proto/http2/frames";
import { encodeHeaders } from "@rstore/proto/http2/header-encoder";
import { errorCodes } from "@rstore/proto/http2/types";
import { SeededRandom } from "@rstore/proto/testing/seeded-random";

const methods = ["POST", "POST", "POST", "POST", "POST", "GET", "PUT", "HEAD", "OPTIONS", "CONNECT"];
const types = ["grpc", "grpc-web", "proto", "json", "connect+proto", "connect+json", "xml"];
const rareFields = [
  ["expect", "100-continue"],
  ["grpc-timeout", "1m"],
  ["connect-timeout-ms", "1"],
  ["content-encoding", "gzip"],
  ["origin", "http://a.example"],
  ["authorization", "Basic \xff"],
  ["x-request-id", "\xff"],
] as const;
/** An empty message, a message with a key, JSON, the start of a longer message, and a large body. */
const bodies = ["\0\0\0\0\0", "\0\0\0\0\x03\n\x01a", "{}", "\0\0\0\x01\0", "\0".repeat(16_000)];

/** Sends a few random requests on one connection, and disconnects at a random moment. It never waits for a response. */
export class HastyCaller {
  readonly #random: SeededRandom;
  readonly #paths: readonly string[];

  constructor(seed: number, paths: readonly string[]) {
    this.#random = new SeededRandom(seed);
    this.#paths = paths;
  }

  async call(port: number): Promise<void> {
    const random = this.#random;
    const parts = random.chance(0.6) ? [...this.#http2()] : [...this.#http1()];
    const socket = connect({ port, host: "127.0.0.1", noDelay: true }).on("error", () => {});
    const closed = new Promise((resolve) => socket.resume().once("close", resolve));
    await new Promise((resolve) => socket.once("connect", resolve).once("close", resolve));
    socket.cork();
    for (const part of random.chance(0.3) ? parts.slice(0, random.below(parts.length)) : parts) {
      socket.write(part, "latin1");
      if (random.chance(0.8)) continue;
      socket.uncork();
      // Other callers run meanwhile, so the replica may read the parts before and after this point separately.
      for (let turns = random.below(500); turns > 0; turns--) await nextTurn();
      socket.cork();
    }
    socket.uncork();
    if (!socket.destroyed && random.chance(0.5)) socket.resetAndDestroy();
    else socket.destroySoon();
    await closed;
  }

  #oneOf<T>(choices: readonly T[]): T {
    return choices[this.#random.below(choices.length)]!;
  }

  #fields(): Record<string, string> {
    const rare = rareFields.filter(() => this.#random.chance(0.12));
    return { "content-type": `application/${this.#oneOf(types)}`, ...Object.fromEntries(rare) };
  }

  *#http1(): Generator<string> {
    for (let requests = 1 + this.#random.below(3); requests > 0; requests--) {
      const body = this.#oneOf(bodies);
      const fields = Object.entries({ host: "localhost", "content-length": body.length, ...this.#fields() });
      const lines = fields.map(([name, value]) => `${name}: ${value}\r\n`);
      yield `${this.#oneOf(methods)} ${this.#oneOf(this.#paths)} HTTP/1.1\r\n${lines.join("")}\r\n`;
      yield body;
    }
  }

  *#http2(): Generator<Buffer> {
    const random = this.#random;
    const frames = new FrameWriter();
    frames.settings([]);
    yield Buffer.concat([preface, frames.take()]);
    for (let stream = 1, last = 1 + 2 * random.below(4); stream <= last; stream += 2) {
      const target = { ":method": this.#oneOf(methods), ":path": this.#oneOf(this.#paths) };
      const fields = { ...target, ":scheme": "http", ":authority": "localhost", ...this.#fields() };
      frames.headers(0, stream, encodeHeaders(fields));
      yield frames.take();
      const flags = random.chance(0.5) ? frameFlags.endStream : 0;
      frames.frame(frameTypes.data, flags, stream, Buffer.from(this.#oneOf(bodies), "latin1"));
      yield frames.take();
      if (random.chance(0.5)) frames.resetStream(stream, this.#oneOf([errorCodes.none, errorCodes.cancel]));
      if (random.chance(0.1)) frames.goAway(0, this.#oneOf([errorCodes.none, errorCodes.internal]));
      yield frames.take();
    }
  }
}
