import { type Duplex, duplexPair } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { noiseOf, RandomCaller, type RandomRequest } from "../../testing/random-caller.ts";
import { SeededRandom } from "../../testing/seeded-random.ts";
import { frameTypes } from "./frames.ts";
import { encodeHeaders } from "./header-encoder.ts";
import { ServerConnection } from "./server-connection.ts";
import type { ServerStream } from "./server-stream.ts";
import type { HeaderFields, StreamHandler } from "./types.ts";

/** Set this variable to search longer or to repeat a failure. */
const firstSeed = Number(process.env.RSTORE_HTTP2_SEED ?? 1);
const runs = Number(process.env.RSTORE_HTTP2_RUNS ?? 20);
const timeoutMs = Math.max(runs, 20) * 6000;
/** A conversation holds about 10 MB until it ends. */
const runsAtOnce = 10;
const ok = encodeHeaders({ ":status": 200 });
const lastPing = Buffer.from("the end.");
const trailers = encodeHeaders({ "grpc-status": "0" });

/** What a handler received on its stream. */
interface Heard {
  readonly chunks: Buffer[];
  readonly closes: number[];
  ends: number;
  /** The response ended before the request. */
  isEarly: boolean;
}

/** Answers each call in a random way. */
class RandomHandler implements StreamHandler {
  readonly heard: Heard = { chunks: [], closes: [], ends: 0, isEarly: false };
  readonly #stream: ServerStream;
  readonly #random: SeededRandom;
  readonly #answer: Buffer;
  /** Does everything as early as possible. */
  readonly #isPrompt: boolean;
  #writtenBytes = 0;

  constructor(stream: ServerStream, fields: HeaderFields, random: SeededRandom, isPrompt: boolean) {
    this.#stream = stream;
    this.#random = random;
    this.#answer = noiseOf(stream.id, Number(fields["answer-bytes"]));
    this.#isPrompt = isPrompt;
    if (isPrompt || !random.chance(0.1)) return;
    this.heard.isEarly = true;
    this.#start();
  }

  data(chunk: Buffer): void {
    this.heard.chunks.push(chunk);
    const consumed = () => this.#stream.consumed(chunk.length);
    if (this.#isPrompt || this.#random.chance(0.5)) consumed();
    else setImmediate(consumed);
  }

  end(): void {
    this.heard.ends += 1;
    if (this.heard.isEarly) return;
    if (this.#isPrompt || this.#random.chance(0.5)) this.#start();
    else setImmediate(() => this.#start());
  }

  #start(): void {
    this.#stream.start(ok);
    this.drain();
  }

  drain(): void {
    while (this.#writtenBytes < this.#answer.length) {
      const start = this.#writtenBytes;
      this.#writtenBytes = Math.min(this.#answer.length, start + 1 + this.#random.below(50_000));
      if (!this.#stream.write(this.#answer.subarray(start, this.#writtenBytes))) return;
    }
    this.#stream.end(undefined, this.#random.chance(0.5) ? trailers : undefined);
  }

  closed(code: number): void {
    this.heard.closes.push(code);
  }
}

function serve(
  socket: Duplex,
  random: SeededRandom,
  errors: unknown[],
  isPrompt = false,
): Map<number, Heard> {
  const heard = new Map<number, Heard>();
  const limits = {
    headersMaxBytes: 16_384,
    streamsMax: 1 + random.below(50),
    streamWindowBytes: 1000 + random.below(200_000),
    connectionWindowBytes: 65_535 + random.below(1_000_000),
    resetsMax: 10_000,
  };
  const accept = (stream: ServerStream, fields: HeaderFields) => {
    const handler = new RandomHandler(stream, fields, random, isPrompt);
    heard.set(stream.id, handler.heard);
    return handler;
  };
  new ServerConnection(socket, { limits, accept, failed: (error) => errors.push(error) });
  return heard;
}

const turn = () => new Promise((resolve) => setImmediate(resolve));

/** If a request was reset or answered early, the received data must be a prefix of the sent data. */
function expectWhole({ id, body, answerBytes, isReset }: RandomRequest, heard: Heard, answer: Buffer): void {
  const received = Buffer.concat(heard.chunks);
  const isCut = isReset || heard.isEarly;
  expect([id, heard.closes.length]).toEqual([id, 1]);
  expect([id, received.equals(isCut ? body.subarray(0, received.length) : body)]).toEqual([id, true]);
  expect([id, answer.equals(noiseOf(id, isReset ? answer.length : answerBytes))]).toEqual([id, true]);
  if (!isReset) expect([id, heard.closes]).toEqual([id, [0]]);
  if (!isCut) expect([id, heard.ends]).toEqual([id, 1]);
}

async function converse(seed: number): Promise<void> {
  const random = new SeededRandom(seed);
  const [near, far] = duplexPair();
  const errors: unknown[] = [];
  const heard = serve(far, random, errors);
  const caller = new RandomCaller(near, random, 150_000);
  caller.begin();
  for (let step = 0; step < 600; step++) {
    caller.step();
    if (random.chance(0.2)) await turn();
  }
  const isOver = () =>
    caller.isFinished &&
    heard.size === caller.requests.size &&
    [...heard.values()].every(({ closes }) => closes.length > 0);
  // After an early response, the request may wait for the reset of the server.
  const goOn = () => {
    caller.finish();
    return [caller.problems, errors, isOver()];
  };
  // expect.poll would keep the conversation in memory until the test ends.
  await vi.waitFor(() => expect(goOn()).toEqual([[], [], true]), { interval: 1, timeout: timeoutMs });
  expect([...heard.keys()]).toEqual([...caller.requests.keys()]);
  for (const request of caller.requests.values()) {
    expectWhole(request, heard.get(request.id)!, caller.caller.body(request.id));
  }
  near.destroy();
}

test(
  "every request of a random valid caller is answered completely, within its windows, and closed once",
  async () => {
    const seeds = Array.from({ length: runs }, (_, run) => firstSeed + run);
    const converseInTurn = async () => {
      for (let seed = seeds.shift(); seed !== undefined; seed = seeds.shift()) {
        await converse(seed).catch((error: Error) => {
          seeds.length = 0;
          error.message = `RSTORE_HTTP2_SEED=${seed} RSTORE_HTTP2_RUNS=1: ${error.message}`;
          throw error;
        });
      }
    };
    await Promise.all(Array.from({ length: runsAtOnce }, converseInTurn));
  },
  timeoutMs,
);

/** Returns what the server sends until it has answered the last ping. */
async function replay(sent: readonly Buffer[], random: SeededRandom): Promise<Buffer> {
  const [near, far] = duplexPair();
  const chunks: Buffer[] = [];
  near.on("data", (chunk: Buffer) => chunks.push(chunk));
  serve(far, random, [], true);
  for (const chunk of sent) near.write(chunk);
  const answered = () => Buffer.concat(chunks);
  await expect.poll(() => answered().includes(lastPing)).toBe(true);
  near.destroy();
  return answered();
}

test("the responses are the same if the same data arrives byte by byte", async () => {
  // The server confirms the progress of bodies at intervals.
  const clock = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const random = new SeededRandom(firstSeed);
  const [near, far] = duplexPair();
  serve(far, new SeededRandom(0), [], true);
  const caller = new RandomCaller(near, random, 10_000);
  caller.begin();
  for (let step = 0; step < 400; step++) {
    caller.step();
    await turn();
  }
  caller.caller.frames.frame(frameTypes.ping, 0, 0, lastPing);
  caller.flush();
  near.destroy();
  const sent = Buffer.concat(caller.sent);
  const atOnce = await replay([sent], new SeededRandom(0));
  const byteByByte = await replay(
    Array.from(sent, (_, at) => sent.subarray(at, at + 1)),
    new SeededRandom(0),
  );
  expect(atOnce.length).toBeGreaterThan(50_000);
  expect(byteByByte.equals(atOnce)).toBe(true);
});
