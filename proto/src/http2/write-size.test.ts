import { connect } from "node:http2";
import { duplexPair } from "node:stream";
import { expect, it, onTestFinished, vi } from "vitest";
import { encodeHeaders } from "./header-encoder.ts";
import { ServerConnection } from "./server-connection.ts";

it("a server writes a large response in small parts, although the caller's windows have room for all of it", async () => {
  const body = Buffer.alloc(1_000_000);
  const windowBytes = 4 * body.length;
  const [near, far] = duplexPair();
  const write = vi.spyOn(far, "write");
  new ServerConnection(far, {
    limits: {
      headersMaxBytes: 4096,
      streamsMax: 1,
      resetsMax: 1,
      streamWindowBytes: windowBytes,
      connectionWindowBytes: windowBytes,
    },
    accept: (stream) => ({
      data() {},
      closed() {},
      end: () => stream.respond(encodeHeaders({ ":status": 200 }), body),
    }),
    failed: (error) => expect.unreachable(String(error)),
  });
  const session = connect("http://localhost", {
    createConnection: () => near,
    settings: { initialWindowSize: windowBytes },
  });
  onTestFinished(() => session.destroy());
  session.setLocalWindowSize(windowBytes);
  expect(Buffer.concat(await session.request().toArray()).length).toBe(body.length);
  expect(Math.max(...write.mock.calls.map(([bytes]) => bytes.length))).toBeLessThan(100_000);
});
