import { type ClientHttp2Session, connect, type SessionOptions } from "node:http2";
import { type AddressInfo, createServer, type Server } from "node:net";
import * as fc from "fast-check";
import { afterEach, expect, test } from "vitest";
import { encodeHeaders } from "./header-encoder.ts";
import { ServerConnection } from "./server-connection.ts";
import type { ServerStream } from "./server-stream.ts";
import type { HeaderFields, StreamHandler } from "./types.ts";

const limits = {
  headersMaxBytes: 16_384,
  streamsMax: 100,
  streamWindowBytes: 65_535,
  connectionWindowBytes: 1024 * 1024,
  resetsMax: 200,
};
const ok = encodeHeaders({ ":status": 200 });
const servers: Server[] = [];
const sessions: ClientHttp2Session[] = [];

afterEach(() => {
  for (const session of sessions.splice(0)) session.destroy();
  for (const server of servers.splice(0)) server.close();
});

async function open(
  accept: (stream: ServerStream, fields: HeaderFields) => StreamHandler,
  options: SessionOptions = {},
) {
  const errors: unknown[] = [];
  const server = createServer((socket) => {
    new ServerConnection(socket, { limits, accept, failed: (error) => errors.push(error) });
  });
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const session = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, options);
  session.on("error", () => {});
  sessions.push(session);
  return { session, errors };
}

/** The body of the response, or the error that ended the stream. */
function call(session: ClientHttp2Session, body: Buffer): Promise<Buffer | string> {
  return new Promise((resolve) => {
    const stream = session.request({ ":method": "POST" });
    const chunks: Buffer[] = [];
    stream.on("data", (chunk: Buffer) => chunks.push(chunk));
    stream.on("end", () => resolve(Buffer.concat(chunks)));
    stream.on("error", (error) => resolve(error.message));
    stream.end(body);
  });
}

function echo(stream: ServerStream, closed: (code: number) => void = () => {}): StreamHandler {
  const chunks: Buffer[] = [];
  return {
    data(chunk) {
      chunks.push(chunk);
      stream.consumed(chunk.length);
    },
    end: () => stream.respond(ok, Buffer.concat(chunks)),
    closed,
  };
}

test("bodies larger than every window arrive completely in both directions, and each stream closes once", async () => {
  const closes: number[] = [];
  const { session, errors } = await open((stream) => echo(stream, (code) => closes.push(code)));
  const bodies = Array.from({ length: 40 }, (_, at) => Buffer.alloc(300_000 + at, at));
  const answers = await Promise.all(bodies.map((body) => call(session, body)));
  expect(answers.every((answer, at) => bodies[at]!.equals(answer as Buffer))).toBe(true);
  await expect.poll(() => closes).toEqual(bodies.map(() => 0));
  expect(errors).toEqual([]);
});

test("a caller without a dynamic table can read the responses (RFC 7541 §4.2)", async () => {
  const { session } = await open((stream) => echo(stream), { settings: { headerTableSize: 0 } });
  expect(await call(session, Buffer.from("one"))).toEqual(Buffer.from("one"));
  expect(await call(session, Buffer.from("two"))).toEqual(Buffer.from("two"));
});

test("a caller that waits for 100 Continue before it sends its body receives it (RFC 9110 §10.1.1)", async () => {
  const { session } = await open((stream) => echo(stream));
  const stream = session.request({ ":method": "POST", expect: "100-continue" });
  const answer = new Promise((resolve) => stream.once("data", (chunk: Buffer) => resolve(chunk.toString())));
  stream.once("continue", () => stream.end("body"));
  expect(await answer).toBe("body");
});

test("an error in a handler ends only its own stream", async () => {
  const closes: number[] = [];
  let calls = 0;
  const { session, errors } = await open((stream) => {
    calls += 1;
    if (calls > 1) return echo(stream);
    return { ...echo(stream, (code) => closes.push(code)), end: () => expect.fail("broken") };
  });
  expect(await call(session, Buffer.from("one"))).toContain("INTERNAL_ERROR");
  expect(await call(session, Buffer.from("two"))).toEqual(Buffer.from("two"));
  expect([closes, errors.length]).toEqual([[2], 1]);
});

test("a stream that `accept` resets is closed once, after its handler is known", async () => {
  const closes: number[] = [];
  const { session } = await open((stream) => {
    stream.reset("refusedStream");
    stream.respond(ok, Buffer.from("late"));
    return echo(stream, (code) => closes.push(code));
  });
  expect(await call(session, Buffer.from("one"))).toContain("REFUSED_STREAM");
  expect(closes).toEqual([7]);
});

/** Some names are in the static table, some are repeated, and some occur only once. */
const fieldLists = fc.array(
  fc.dictionary(
    fc.oneof(
      fc.constantFrom("accept", "authorization", "etag", "user-agent", "grpc-timeout", "traceparent"),
      fc.stringMatching(/^x-[!#$%&'*+.^_`|~0-9a-z-]{1,20}$/),
    ),
    fc.oneof(
      fc.constantFrom("", "gzip", "a value that comes again", "y".repeat(700)),
      fc.stringMatching(/^[!-~]([ -~]{0,300}[!-~])?$/),
    ),
    { maxKeys: 12 },
  ),
  { minLength: 1, maxLength: 20 },
);

test.each([0, 100, 4096])("reads what node:http2 encodes with a table of %i bytes", async (tableBytes) => {
  await fc.assert(
    fc.property(fieldLists, async (lists) => {
      const heard: object[] = [];
      const { session, errors } = await open(
        (stream, fields) => {
          const {
            ":method": _method,
            ":scheme": _scheme,
            ":path": _path,
            ":authority": _at,
            ...rest
          } = fields;
          heard.push(rest);
          return echo(stream);
        },
        { maxDeflateDynamicTableSize: tableBytes },
      );
      const answers = lists.map(
        (fields) =>
          new Promise((resolve) => {
            session
              .request({ ":method": "POST", ...fields })
              .on("close", resolve)
              .resume()
              .end();
          }),
      );
      await Promise.all(answers);
      session.destroy();
      expect([heard, errors]).toEqual([lists.map((fields) => ({ ...fields })), []]);
    }),
    { numRuns: 30 },
  );
});
