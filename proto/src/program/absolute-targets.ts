import type { Server } from "node:http";

/**
 * Rewrites the target `http://host/path` of an HTTP/1.1 request to `/path` (RFC 9112 §3.2.2). Clients send the whole URL
 * to a proxy, and HAProxy forwards it unchanged.
 */
export function acceptAbsoluteTargets(server: Server): void {
  server.prependListener("request", (request) => {
    const { url } = request;
    // `new URL` would remove segments such as `..`, which may be a part of a key.
    if (url !== undefined && !url.startsWith("/")) request.url = url.replace(/^https?:\/\/[^/?]*\/?/i, "/");
  });
}
