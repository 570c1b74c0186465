import { once } from "node:events";
import { createServer, get, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { type PlainStreamMethod, type PlainStreamOptions, streamPlain } from "./plain-stream.ts";

/** Serves one call of a method. An error of the method becomes the answer `{}`. */
async function call(run: PlainStreamMethod["run"]) {
  const method: PlainStreamMethod = {
    name: "parts",
    metrics: { finished() {} } as unknown as PlainStreamMethod["metrics"],
    run,
    refuse: () => ({ answer: { status: 503, body: "{}" }, code: "unavailable" }),
  };
  const options = {
    admission: { enter: () => ({ leave() {} }) },
    streams: { isFull: false, open: 0 },
    requests: { begin: () => ({ id: "1" }), finished() {} },
    shutdown: new AbortController().signal,
  } as unknown as PlainStreamOptions;
  const server = createServer((request, response) => streamPlain(method, request, response, options));
  onTestFinished(() => void server.close());
  server.listen(0, "127.0.0.1");
  await once(server, "listening");

  const { port } = server.address() as AddressInfo;
  const [answer] = (await once(get({ port, host: "127.0.0.1", agent: false }), "response")) as [
    IncomingMessage,
  ];
  const chunks: string[] = [];
  answer.on("data", (chunk) => chunks.push(String(chunk)));
  await once(answer, "end");
  return { answer, chunks };
}

it("sends each part at once as an HTTP chunk of its own, because some callers parse chunk by chunk", async () => {
  const parts = ["a\n", "b\n", "c\n"];
  const { answer, chunks } = await call(async function* () {
    yield* parts;
  });
  expect(chunks).toEqual(parts);
  expect(answer.headers).toMatchObject({
    "x-accel-buffering": "no",
    "cache-control": "no-store, no-transform",
  });
});

it("ends the error of a started stream with a newline, because some callers read line by line", async () => {
  const { chunks } = await call(async function* () {
    yield "a\n";
    throw new Error("stopped");
  });
  expect(chunks).toEqual(["a\n", "{}\n"]);
});
