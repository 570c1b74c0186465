import type { Server } from "node:http";

/**
 * Stops the server when its requests are answered, and cuts off those that take longer than `graceMs`. `close` alone
 * would wait for ever for a client that keeps using its connection, or whose upload has stalled.
 */
export async function stopServer(server: Server, graceMs: number): Promise<void> {
  server.prependListener("request", (_, response) => response.setHeader("connection", "close"));
  const timer = setTimeout(() => server.closeAllConnections(), graceMs);
  await new Promise((resolve) => server.close(resolve));
  clearTimeout(timer);
}
