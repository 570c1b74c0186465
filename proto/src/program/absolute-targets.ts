import type { Server } from "node:http";

/**
 * Makes an HTTP/1.1 server take `GET http://host/path` for `GET /path` (RFC 9112 §3.2.2). A client sends this form to
 * a proxy, and HAProxy forwards it unchanged.
 */
export function acceptAbsoluteTargets(server: Server): void {
  server.prependListener("request", (request) => {
    const { url } = request;
    // `new URL` would remove segments such as `..`, which may be a part of a key.
    if (url !== undefined && !url.startsWith("/")) request.url = url.replace(/^https?:\/\/[^/?]*\/?/i, "/");
  });
}
