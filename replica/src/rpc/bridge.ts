import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  type Http2Server,
  type IncomingHttpHeaders,
} from "node:http2";
import { encodeHeaders } from "@rstore/proto/http2/header-encoder";
import type { ServerStream } from "@rstore/proto/http2/server-stream";
import { errorCodes, type HeaderFields, type StreamHandler } from "@rstore/proto/http2/types";
import { assert } from "../assert.ts";
import { type CallerSocket, copyCaller } from "./caller-credentials.ts";
import { createSocketPair } from "./socket-pair.ts";
import { isTrailersOnly } from "./trailers-only.ts";

/** Node.js keeps the options of HTTP/2 in 32 bits, so a larger one may become 0. */
export const http2OptionMax = 2 ** 32 - 1;
const endStreamFlag = 0x1;
/**
 * No limit. Node.js 26.15 counts unread responses, and above 10 MB it would reset the other calls of the connection. The
 * number of streams and their windows limit this memory.
 */
const maxSessionMemory = http2OptionMax;
/** gRPC, but not gRPC-Web, whose trailers are a part of the body. */
const grpcTypePattern = /^application\/grpc($|\+)/;

/**
 * Passes requests that the fast path doesn't serve to the server of node:http2, over a connection in memory. These
 * requests are rare, and get all features of Node's server.
 */
export class Bridge {
  readonly #server: Http2Server;
  readonly #caller: CallerSocket;
  #session: ClientHttp2Session | undefined;

  constructor(server: Http2Server, caller: CallerSocket) {
    this.#server = server;
    this.#caller = caller;
  }

  accept(stream: ServerStream, fields: HeaderFields): StreamHandler {
    let request: ClientHttp2Stream;
    const cut = new AbortController();
    try {
      request = this.#open().request(withValidAuthority(fields), { endStream: false, signal: cut.signal });
    } catch {
      // A header field is invalid in requests.
      stream.reset("protocol");
      return ignoredStream;
    }
    return new BridgedRequest(stream, request, cut);
  }

  close(): void {
    this.#session?.destroy();
  }

  #open(): ClientHttp2Session {
    const present = this.#session;
    if (present !== undefined && !present.closed && !present.destroyed) return present;
    const [near, far] = createSocketPair();
    let isNamed = false;
    this.#server.once("session", (opened) => {
      copyCaller(this.#caller, opened);
      isNamed = true;
    });
    this.#server.emit("connection", far);
    assert(isNamed, "a session opens at once, so that it can't get the name of another caller");
    const session = connect("http://bridge", { createConnection: () => near, maxSessionMemory });
    session.on("error", () => {});
    this.#session = session;
    return session;
  }
}

/** The characters of an authority (RFC 3986 §3.2). */
const authorityPattern = /^[\w!$%&'()*+,.:;=@[\]~-]*$/;

/**
 * node:http2 resets a request whose authority has other characters. etcd serves such requests, and its clients for Go send
 * them: 3.4 sends a whole URL, and 3.5.0 sends `#initially=[…]`.
 */
function withValidAuthority(fields: HeaderFields): HeaderFields {
  return authorityPattern.test(fields[":authority"] ?? "")
    ? { ...fields }
    : { ...fields, ":authority": "invalid" };
}

const ignoredStream: StreamHandler = { data() {}, end() {}, closed() {} };

class BridgedRequest implements StreamHandler {
  readonly #stream: ServerStream;
  readonly #request: ClientHttp2Stream;
  readonly #cut: AbortController;
  /** The caller has sent its whole request. */
  #isWhole = false;
  /** The headers of a gRPC response wait for its first message, because an error before it may be sent with them. */
  #heldHeaders: IncomingHttpHeaders | undefined;
  #trailers: IncomingHttpHeaders | undefined;
  #started = false;
  #ended = false;

  constructor(stream: ServerStream, request: ClientHttp2Stream, cut: AbortController) {
    this.#stream = stream;
    this.#request = request;
    this.#cut = cut;
    request.on("response", (headers, flags) => {
      this.#ended = (flags & endStreamFlag) !== 0;
      this.#started = true;
      const isGrpc = grpcTypePattern.test(headers["content-type"] ?? "");
      if (isGrpc && !this.#ended) this.#heldHeaders = headers;
      else stream.start(encodeHeaders(headers), this.#ended);
      // Data that arrives with the headers is emitted before "response", so this listener must not exist earlier.
      request.on("data", (chunk: Buffer) => {
        this.#sendHeldHeaders();
        if (!stream.write(chunk)) request.pause();
      });
    });
    request.on("trailers", (trailers) => {
      this.#trailers = trailers;
    });
    // Trailers that arrive with the end are emitted after it.
    request.on("end", () => process.nextTick(() => this.#end()));
    request.on("error", () => {});
    request.on("close", () => {
      if (!this.#ended) stream.reset(request.rstCode || "internal");
      else if (request.rstCode) stream.reset(request.rstCode);
      // The server needs no more of the request. The rest of the response may still wait for the caller.
      else if (stream.isSent) stream.reset("none");
    });
  }

  /** A response may also end before it has begun. The stream is then reset when the request is closed. */
  #end(): void {
    if (!this.#started || this.#ended || this.#request.rstCode !== errorCodes.none) return;
    this.#ended = true;
    const trailers = this.#trailers;
    if (this.#heldHeaders !== undefined && trailers !== undefined && isTrailersOnly(trailers)) {
      this.#stream.start(encodeHeaders({ ...this.#heldHeaders, ...trailers }), true);
      return;
    }
    this.#sendHeldHeaders();
    this.#stream.end(undefined, trailers && encodeHeaders(trailers));
  }

  #sendHeldHeaders(): void {
    if (this.#heldHeaders !== undefined) this.#stream.start(encodeHeaders(this.#heldHeaders));
    this.#heldHeaders = undefined;
  }

  data(chunk: Buffer): void {
    const { length } = chunk;
    this.#request.write(chunk, () => this.#stream.consumed(length));
  }

  end(): void {
    this.#isWhole = true;
    this.#request.end();
  }

  drain(): void {
    this.#request.resume();
  }

  closed(code: number): void {
    // `close` and `destroy` would end the request first, so half of a body would look like a whole one.
    if (!this.#isWhole) this.#cut.abort();
    else if (code === errorCodes.none) this.#request.destroy();
    else this.#request.close(code);
  }
}
