import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { text } from "node:stream/consumers";
import { expect, it, onTestFinished } from "vitest";
import { type PlainStreamMethod, type PlainStreamOptions, streamPlain } from "./plain-stream.ts";

/** Serves one call of a method. An error of the method becomes the answer `{}`. */
async function call(run: (response: ServerResponse) => AsyncIterable<() => string>) {
  const method: Omit<PlainStreamMethod, "run"> = {
    name: "parts",
    metrics: { finished() {} } as unknown as PlainStreamMethod["metrics"],
    refuse: () => ({ answer: { status: 503, body: "{}" }, code: "unavailable" }),
  };
  const options = {
    admission: { enter: () => ({ leave() {} }) },
    streams: { isFull: false, open: 0 },
    requests: { begin: () => ({ id: "1" }), finished() {} },
    shutdown: new AbortController().signal,
  } as unknown as PlainStreamOptions;
  const server = createServer((request, response) =>
    streamPlain({ ...method, run: () => run(response) }, request, response, options),
  );
  onTestFinished(() => void server.close());
  server.listen(0, "127.0.0.1");
  await once(server, "listening");

  const { port } = server.address() as AddressInfo;
  // The client of node:http may join chunks.
  const socket = connect(port, "127.0.0.1");
  socket.write("GET / HTTP/1.1\r\nhost: replica\r\nconnection: close\r\n\r\n");
  const [headers = "", body = ""] = (await text(socket)).split("\r\n\r\n");
  const chunks = body.split("\r\n").filter((_, line) => line % 2 === 1);
  return { headers, chunks };
}

it("sends each part at once as an HTTP chunk of its own, because some callers parse chunk by chunk", async () => {
  const parts = ["a\n", "b\n", "c\n"];
  const { headers, chunks } = await call(async function* () {
    yield* parts.map((part) => () => part);
  });
  expect(chunks).toEqual(parts);
  expect(headers).toContain("x-accel-buffering: no");
  expect(headers).toContain("cache-control: no-store, no-transform");
});

it("ends the error of a started stream with a newline, because some callers read line by line", async () => {
  const { chunks } = await call(async function* () {
    yield () => "a\n";
    throw new Error("stopped");
  });
  expect(chunks).toEqual(["a\n", "{}\n"]);
});

it("does not leak listeners when large parts fill the write buffer", async () => {
  const counts = new Set<number>();
  const { chunks } = await call(async function* (response) {
    for (let part = 0; part < 5; part++) {
      counts.add(response.listenerCount("close"));
      yield () => "a".repeat(2 * response.writableHighWaterMark);
    }
  });
  expect([chunks.length, counts.size]).toEqual([5, 1]);
});
