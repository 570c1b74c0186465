import { createServer as createHttpServer } from "node:http";
import {
  constants,
  createServer,
  type Http2Server,
  type IncomingHttpHeaders,
  type ServerHttp2Session,
  type ServerHttp2Stream,
  type Settings,
} from "node:http2";
import { type AddressInfo, connect, createServer as createSocketServer, type Server } from "node:net";
import * as fc from "fast-check";
import { afterEach, describe, expect, test, vi } from "vitest";
import { ClientConnection } from "./client-connection.ts";
import type { AnswerEnd } from "./client-stream.ts";
import { FrameWriter, frameFlags, frameTypes } from "./frames.ts";
import { encodeHeaders } from "./header-encoder.ts";
import type { HeaderFields } from "./types.ts";

const ends: (() => void)[] = [];
afterEach(() => {
  for (const end of ends.splice(0)) end();
});

interface Outcome extends AnswerEnd {
  readonly fields: HeaderFields | undefined;
  readonly body: Buffer;
}

interface Caller {
  readonly connection: ClientConnection;
  readonly opened: Promise<void>;
  /** Why the connection closed. */
  readonly closed: Promise<Error | undefined>;
  call(body: Buffer, path?: string, fields?: Record<string, string>): Promise<Outcome>;
}

async function listen(server: Server | Http2Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  ends.push(() => server.close());
  return (server.address() as AddressInfo).port;
}

function callerOf(port: number, fields: Record<string, string> = {}): Caller {
  const opened = Promise.withResolvers<void>();
  const closed = Promise.withResolvers<Error | undefined>();
  const connection = new ClientConnection(connect(port, "127.0.0.1"), {
    fields: { ":method": "POST", ":scheme": "http", ":authority": "store.example", ...fields },
    streamWindowBytes: 100_000,
    connectionWindowBytes: 300_000,
    headersMaxBytes: 16_384,
    opened: opened.resolve,
    heard: () => {},
    closed: closed.resolve,
  });
  ends.push(() => connection.close());
  const call: Caller["call"] = (body, path = "/", own = {}) =>
    new Promise((resolve) => {
      const chunks: Buffer[] = [];
      let answered: HeaderFields | undefined;
      connection.send({
        path,
        fields: own,
        body,
        handler: {
          headers: (fields) => {
            answered = fields;
          },
          data: (chunk) => chunks.push(chunk),
          closed: (end) => resolve({ ...end, fields: answered, body: Buffer.concat(chunks) }),
        },
      });
    });
  return { connection, opened: opened.promise, closed: closed.promise, call };
}

function echo(stream: ServerHttp2Stream): void {
  stream.on("error", () => {});
  stream.respond({ ":status": 200 });
  stream.pipe(stream);
}

/** A server that uses node:http2. */
async function serve(
  answer: (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => void,
  settings: Settings = {},
): Promise<{ port: number; sessions: ServerHttp2Session[] }> {
  const server = createServer({ settings });
  const sessions: ServerHttp2Session[] = [];
  server.on("session", (session) => {
    sessions.push(session);
    session.on("error", () => {});
  });
  server.on("stream", answer);
  return { port: await listen(server), sessions };
}

const whole = { isWhole: true, mayBeSeen: true };
const unseen = { isWhole: false, mayBeSeen: false };

describe("a client of node:http2's server", () => {
  test("receives each response completely, whatever windows, streams and tables the server offers", async () => {
    const settings = fc.record({
      initialWindowSize: fc.constantFrom(1, 1_000, 65_535, 1_000_000),
      maxConcurrentStreams: fc.constantFrom(1, 3, 1_000),
      headerTableSize: fc.constantFrom(0, 100, 4_096, 65_536),
    });
    const bodies = fc.array(fc.constantFrom(0, 1, 500, 16_384, 70_000), { minLength: 1, maxLength: 12 });
    const isWhole = fc.property(settings, bodies, async (offered, sizes) => {
      // With a window of one byte, each byte needs a frame.
      const most = offered.initialWindowSize === 1 ? 500 : Number.POSITIVE_INFINITY;
      const { port } = await serve(echo, offered);
      const { call, connection } = callerOf(port);
      const sent = sizes.map((size, at) => Buffer.alloc(Math.min(size, most), at + 1));
      const outcomes = await Promise.all(sent.map((body) => call(body)));
      connection.close();
      expect(outcomes).toEqual(
        sent.map((body) => ({ ...whole, fields: { ":status": "200", date: expect.any(String) }, body })),
      );
    });
    await fc.assert(isWhole, { numRuns: 25 });
  });

  test("sends every header field correctly, even if the dynamic table is full", async () => {
    const seen: IncomingHttpHeaders[] = [];
    const { port } = await serve((stream, headers) => {
      // Removes the symbol that Node.js adds.
      seen.push(Object.fromEntries(Object.entries(headers)));
      stream.respond({ ":status": 204 }, { endStream: true });
    });
    const { call } = callerOf(port, { "content-type": "application/proto", long: "x".repeat(3_000) });
    const paths = Array.from({ length: 40 }, (_, at) => `/service/${at % 20}/${"y".repeat(at % 20)}`);
    for (const [at, path] of paths.entries()) await call(Buffer.alloc(0), path, { "x-request-id": `${at}` });
    expect(seen).toEqual(
      paths.map((path, at) => ({
        ":method": "POST",
        ":scheme": "http",
        ":authority": "store.example",
        ":path": path,
        "content-type": "application/proto",
        long: "x".repeat(3_000),
        "x-request-id": `${at}`,
      })),
    );
  });

  test("does not treat an interim response or trailers as the response", async () => {
    const { port } = await serve((stream) => {
      stream.additionalHeaders({ ":status": 103 });
      stream.respond({ ":status": 200 }, { waitForTrailers: true });
      stream.on("wantTrailers", () => stream.sendTrailers({ ":status": undefined, late: "1" }));
      stream.end("a");
    });
    const { fields, body, isWhole } = await callerOf(port).call(Buffer.from("b"));
    expect([fields?.[":status"], fields?.late, body.toString(), isWhole]).toEqual([
      "200",
      undefined,
      "a",
      true,
    ]);
  });

  test.each([constants.NGHTTP2_REFUSED_STREAM, constants.NGHTTP2_CANCEL, constants.NGHTTP2_INTERNAL_ERROR])(
    "assumes that the server may have processed a request that it reset with code %i",
    async (code) => {
      const { port } = await serve((stream) => {
        stream.on("error", () => {});
        stream.close(code);
      });
      const { call, connection } = callerOf(port);
      expect(await call(Buffer.from("a"))).toMatchObject({ isWhole: false, mayBeSeen: true });
      expect(connection.isUsable).toBe(true);
    },
  );

  test("can cancel a request and continue", async () => {
    const codes: number[] = [];
    const arrived = Promise.withResolvers<void>();
    const { port } = await serve((stream, headers) => {
      if (headers[":path"] !== "/slow") return echo(stream);
      stream.on("close", () => codes.push(stream.rstCode!)).on("error", () => {});
      arrived.resolve();
    });
    const { connection, call } = callerOf(port);
    const closed = Promise.withResolvers<AnswerEnd>();
    const handler = { headers() {}, data() {}, closed: closed.resolve };
    const stream = connection.send({ path: "/slow", fields: {}, body: Buffer.from("a"), handler });
    await arrived.promise;
    connection.giveUp(stream);
    expect(await closed.promise).toEqual({ isWhole: false, mayBeSeen: true });
    expect(await call(Buffer.from("b"))).toMatchObject({ ...whole, body: Buffer.from("b") });
    expect(codes).toEqual([constants.NGHTTP2_CANCEL]);
  });

  test("closes the connection after a GOAWAY when all responses have arrived", async () => {
    const arrived = Promise.withResolvers<ServerHttp2Stream>();
    const { port, sessions } = await serve(arrived.resolve, { maxConcurrentStreams: 1 });
    const { connection, call, closed, opened } = callerOf(port);
    await opened;
    const [answered, waiting] = [call(Buffer.from("a")), call(Buffer.from("b"))];
    const stream = await arrived.promise;
    sessions[0]!.close();
    expect(await waiting).toMatchObject(unseen);
    expect(connection.isUsable).toBe(false);
    expect(await call(Buffer.from("c"))).toMatchObject(unseen);
    echo(stream);
    expect(await answered).toMatchObject({ ...whole, body: Buffer.from("a") });
    expect(await closed).toBeUndefined();
  });

  test("answers pings, and receives the answers to its own", async () => {
    const { port, sessions } = await serve(echo);
    const { connection, opened } = callerOf(port);
    await opened;
    await new Promise<void>((resolve) => connection.ping(resolve));
    await new Promise<void>((resolve, reject) =>
      sessions[0]!.ping((error) => (error === null ? resolve() : reject(error))),
    );
  });
});

describe("a client of an invalid server", () => {
  test("reports the error", async () => {
    const { call, closed } = callerOf(await listen(createHttpServer()));
    expect(await call(Buffer.from("a"))).toMatchObject(unseen);
    expect((await closed)?.message).toBe("the server does not use HTTP/2");
  });

  test.each([0, 3, 5])(
    "does not take %i bytes for a whole response with the content-length 4 (RFC 9113 §8.1.1)",
    async (bytes) => {
      const { port } = await serve((stream, { ":path": path }) => {
        stream.on("error", () => {});
        stream.respond({ ":status": 200, "content-length": 4 });
        stream.end(Buffer.alloc(path === "/whole" ? 4 : bytes));
      });
      const { call } = callerOf(port);
      expect(await call(Buffer.alloc(0))).toMatchObject({ isWhole: false, mayBeSeen: true });
      expect(await call(Buffer.alloc(0), "/whole")).toMatchObject(whole);
    },
  );

  const ok = encodeHeaders({ ":status": 200 });
  const { data, headers, goAway, pushPromise, windowUpdate, continuation, settings } = frameTypes;
  const { endHeaders, endStream } = frameFlags;
  test.each<[string, (frames: FrameWriter) => void]>([
    ["the server does not use HTTP/2", (frames) => frames.frame(data, 0, 1)],
    [
      "the header fields of a response are malformed",
      (frames) => frames.headers(0, 1, encodeHeaders({ ":path": "/" })),
    ],
    ["a frame for stream 3", (frames) => frames.headers(0, 3, ok)],
    ["a frame for stream 2", (frames) => frames.headers(0, 2, ok)],
    ["DATA before the header fields", (frames) => frames.frame(data, endStream, 1, Buffer.from("a"))],
    ["unrequested PUSH_PROMISE", (frames) => frames.frame(pushPromise, endHeaders, 1, Buffer.alloc(4))],
    [
      "a header block was interrupted",
      (frames) => {
        frames.frame(headers, 0, 1, ok);
        frames.frame(data, 0, 1);
      },
    ],
    ["CONTINUATION without a header block", (frames) => frames.frame(continuation, endHeaders, 1, ok)],
    ["WINDOW_UPDATE with an increment of 0", (frames) => frames.windowUpdate(0, 0)],
    ["the window of a stream is too large", (frames) => frames.windowUpdate(1, 2 ** 31 - 1)],
    ["is too large", (frames) => frames.frame(windowUpdate, 0, 0, Buffer.from([127, 255, 255, 255]))],
    ["an incomplete SETTINGS frame", (frames) => frames.frame(settings, 0, 0, Buffer.alloc(5))],
    ["an incomplete GOAWAY frame", (frames) => frames.frame(goAway, 0, 0, Buffer.alloc(4))],
    ["a frame of type 4 on stream 1", (frames) => frames.frame(settings, 0, 1)],
    ["the server closed the connection with code 11", (frames) => frames.goAway(1, 11)],
  ])("closes the connection and reports: %s", async (message, write) => {
    const server = createSocketServer((socket) => {
      const frames = new FrameWriter();
      if (!message.startsWith("the server does not")) frames.settings([]);
      socket.on("error", () => {}).write(frames.take());
      // The first chunk contains the preface and the settings. The request follows after the server's settings.
      let received = 0;
      socket.on("data", (chunk: Buffer) => {
        received += chunk.length;
        if (received < 150 && !message.startsWith("the server does not")) return;
        write(frames);
        socket.write(frames.take());
        if (message.endsWith("code 11")) socket.end();
      });
    });
    const { call, closed } = callerOf(await listen(server));
    expect(await call(Buffer.alloc(200, 1))).toMatchObject({ isWhole: false });
    expect((await closed)?.message).toContain(message);
  });
});

test("paced responses wait for their readers and do not delay others", async () => {
  const { port } = await serve((stream) => {
    stream.on("error", () => {});
    stream.respond({ ":status": 200 });
    stream.end(Buffer.alloc(1_000_000));
  });
  const { connection } = callerOf(port);
  // Together they hold more data than the connection's window.
  const readers = Array.from({ length: 5 }, () => {
    const reader = { received: 0, taken: 0, ended: Promise.withResolvers<AnswerEnd>() };
    const stream = connection.send({
      path: "/",
      fields: {},
      body: Buffer.alloc(0),
      isPaced: true,
      handler: {
        headers: () => {},
        data: (chunk) => {
          reader.received += chunk.length;
        },
        closed: reader.ended.resolve,
      },
    });
    return { reader, stream };
  });
  await expect.poll(() => readers.map(({ reader }) => reader.received)).toEqual(Array(5).fill(100_000));
  const [{ reader, stream } = expect.fail()] = readers;
  const taking = setInterval(() => {
    connection.consumed(stream, reader.received - reader.taken);
    reader.taken = reader.received;
  });
  expect(await reader.ended.promise).toEqual(whole);
  clearInterval(taking);
  expect(readers.map(({ reader }) => reader.received)).toEqual([1_000_000, ...Array(4).fill(100_000)]);
});

describe("pings within request bodies", () => {
  const mebibyte = 1024 * 1024;

  /** Returns a function that sends a body, and resolves to the number of pings that the server got with it. */
  async function uploader(initialWindowSize: number) {
    vi.useFakeTimers({ toFake: ["performance"] });
    ends.push(() => vi.useRealTimers());
    const { port, sessions } = await serve(
      (stream) => stream.resume().on("end", () => stream.respond({ ":status": 200 }, { endStream: true })),
      { initialWindowSize },
    );
    const { call, opened } = callerOf(port);
    await opened;
    const pinged = vi.fn();
    sessions[0]!.on("ping", pinged);
    return async (bytes: number) => {
      pinged.mockClear();
      await call(Buffer.alloc(bytes));
      return pinged.mock.calls.length;
    };
  }

  test("make a server with a large window show its progress, up to 64 times a second", async () => {
    const upload = await uploader(2 ** 31 - 1);
    expect(await upload(50_000)).toBe(1);
    expect(await upload(4 * mebibyte)).toBe(63);
    vi.advanceTimersByTime(1_000);
    expect(await upload(4 * mebibyte)).toBe(64);
  });

  test.each([1, 4])("are also sent to a server with a window of %i MiB", async (mebibytes) => {
    const upload = await uploader(mebibytes * mebibyte);
    expect(await upload(50_000)).toBe(1);
  });

  test("are not sent with small requests", async () => {
    const upload = await uploader(mebibyte);
    for (let i = 0; i < 4; i++) expect(await upload(10_000)).toBe(0);
  });
});
