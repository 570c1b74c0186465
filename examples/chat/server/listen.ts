import { createServer as createHttp1Server, type RequestListener } from "node:http";
import { createServer as createHttp2Server } from "node:http2";
import { createServer, type Server } from "node:net";

const connectionsMax = 10_000;
const silentMaxMs = 10_000;

/** Browsers speak HTTP/1.1 without TLS, and gRPC speaks HTTP/2. Both are served on one port. */
export async function listen(
  handle: RequestListener,
  host: string,
  ports: readonly number[],
): Promise<Server> {
  const http1 = createHttp1Server(handle);
  const http2 = createHttp2Server(handle as unknown as Parameters<typeof createHttp2Server>[1]);
  // Node.js would also answer `expect: 100-continue` for a call that has already ended, and throw.
  http2.on("checkContinue", (request, response) => {
    if (request.stream.closed) return;
    response.writeContinue();
    http2.emit("request", request, response);
  });
  const server = createServer((socket) => {
    socket.on("error", () => socket.destroy());
    socket.setTimeout(silentMaxMs, () => socket.destroy());
    socket.once("readable", () => {
      const start: Buffer | null = socket.read();
      if (start === null) return;
      socket.setTimeout(0);
      socket.unshift(start);
      // HTTP/2 begins with "PRI * HTTP/2.0".
      (start.toString("latin1", 0, 3) === "PRI" ? http2 : http1).emit("connection", socket);
    });
  });
  server.maxConnections = connectionsMax;
  for (const [at, port] of ports.entries()) {
    const error = await new Promise<NodeJS.ErrnoException | undefined>((resolve) => {
      server.once("error", resolve).listen(port, host, () => resolve(undefined));
    });
    if (error === undefined) return server;
    if (error.code !== "EADDRINUSE" || at === ports.length - 1) throw error;
  }
  throw new Error("no port was given");
}
