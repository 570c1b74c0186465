import type { ServerResponse } from "node:http";
import { isIP } from "node:net";
import { bodyLengthHeader } from "@rstore/proto/words/body-length";
import { type NodeRequest, type NodeResponse, refuseBody } from "./node-request.ts";
import { jsonAnswer, sendAnswer } from "./plain-answer.ts";

/** The time for which browsers cache the permission. Chromium limits it to this value. */
const rememberSeconds = 7200;
/** The response headers that pages can read in addition to those that are always readable. */
const shownHeaders = `grpc-status, grpc-message, grpc-status-details-bin, x-request-id, content-encoding, ${bodyLengthHeader}`;

/**
 * The content types of forms. Browsers send a POST with one of them, or with none, without a preflight request
 * (https://fetch.spec.whatwg.org/#cors-safelisted-request-header).
 */
const formTypes = /^(text\/plain|application\/x-www-form-urlencoded|multipart\/form-data)\s*(;|$)/i;

/**
 * Tells browsers which pages can call the replica (https://fetch.spec.whatwg.org/#http-cors-protocol). Without these
 * headers, a browser hides responses from pages of other origins. It also sends no request that can change data, except
 * those that a form could send: the replica refuses them.
 */
export class AllowedOrigins {
  readonly #origins: ReadonlySet<string>;

  /** `origins` is the setting: origins separated by commas, or `*`. */
  constructor(origins: string) {
    this.#origins = new Set(splitOrigins(origins));
  }

  /**
   * Adds the CORS headers to the response. Returns true if the request is answered: a preflight request, or one that a page
   * may not send.
   */
  answer(request: NodeRequest, response: NodeResponse): boolean {
    const stranger = this.#isForged(request) ? request.headers.origin : this.strangeHost(request);
    if (stranger !== undefined) {
      refuseBody(request, response);
      const message = refusalOf(stranger);
      sendAnswer(response, jsonAnswer(403, { error: message, code: "permission_denied", message }), false);
      return true;
    }
    const { origin, "access-control-request-method": method } = request.headers;
    if (this.#origins.size === 0 || origin === undefined) return false;
    const isPreflight = request.method === "OPTIONS" && method !== undefined;
    // Caches must store a separate response for each origin.
    response.setHeader("vary", "origin");
    if (this.#origins.has("*") || this.#origins.has(origin)) {
      response.setHeader("access-control-allow-origin", origin);
      if (isPreflight) allowCall(request, response);
      else response.setHeader("access-control-expose-headers", shownHeaders);
    }
    if (isPreflight) (response as ServerResponse).writeHead(204).end();
    return isPreflight;
  }

  /**
   * The host of a request from a browser on this machine, if it is not local; undefined: the request is harmless. The
   * owner of a DNS name can point it at 127.0.0.1, and browsers then treat his pages as those of the replica (DNS
   * rebinding). Behind a proxy on this machine, an allowed origin permits its name, and its pages may use any name.
   */
  strangeHost({ headers, socket }: NodeRequest): string | undefined {
    const { host, origin = "", "user-agent": program } = headers;
    if (host === undefined || program?.startsWith("Mozilla/") !== true) return undefined;
    if (!isLoopback(socket.localAddress) || this.#origins.has("*") || this.#origins.has(origin))
      return undefined;
    const name = nameIn(`http://${host}`);
    const isLocal = isIP(name) > 0 || name.startsWith("[") || /(^|\.)localhost$/.test(name);
    return isLocal || [...this.#origins].some((allowed) => nameIn(allowed) === name) ? undefined : host;
  }

  /** Whether any page could have sent the request in the name of the browser's user. */
  #isForged({ method, headers }: NodeRequest): boolean {
    const { origin, "content-type": type } = headers;
    if (method !== "POST" || origin === undefined) return false;
    if (type !== undefined && !formTypes.test(type)) return false;
    const isOwn = URL.parse(origin)?.host === (headers[":authority"] ?? headers.host);
    return !isOwn && !this.#origins.has("*") && !this.#origins.has(origin);
  }
}

/** The entries of the setting that look like patterns. Origins are compared exactly, so these match no page. */
export function wildcardOrigins(origins: string): string[] {
  return splitOrigins(origins).filter((origin) => origin !== "*" && origin.includes("*"));
}

export function refusalOf(stranger: string): string {
  return `pages of ${stranger} may not call this replica: see its setting --allowed-origins`;
}

function isLoopback(address = ""): boolean {
  return /^(::ffff:)?127\.|^::1$/.test(address);
}

function nameIn(url: string): string {
  return URL.parse(url)?.hostname ?? "";
}

function allowCall({ headers }: NodeRequest, response: NodeResponse): void {
  response.setHeader("access-control-allow-methods", "GET, POST, PUT, DELETE");
  const requested = headers["access-control-request-headers"];
  if (requested !== undefined) response.setHeader("access-control-allow-headers", requested);
  response.setHeader("access-control-max-age", String(rememberSeconds));
}

function splitOrigins(origins: string): string[] {
  return origins
    .split(",")
    .map((origin) => origin.trim())
    .filter((origin) => origin !== "");
}
