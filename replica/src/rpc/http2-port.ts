import type { Http2Server } from "node:http2";
import type { Socket } from "node:net";
import { ServerConnection } from "@rstore/proto/http2/server-connection";
import type { ServerStream } from "@rstore/proto/http2/server-stream";
import type { ConnectionLimits, HeaderFields, StreamHandler } from "@rstore/proto/http2/types";
import { Bridge } from "./bridge.ts";
import type { CallerSocket } from "./caller-credentials.ts";
import type { InputPacer } from "./input-pacer.ts";
import type { ServerTimeouts } from "./timeouts.ts";

/** Returns a handler for the streams that it serves. */
export interface FastHandler {
  accept(stream: ServerStream, fields: HeaderFields, socket: CallerSocket): StreamHandler | undefined;
}

export interface Http2PortOptions {
  readonly fast: readonly FastHandler[];
  /** Serves the streams that no fast handler accepts. */
  readonly general: Http2Server;
  readonly input: InputPacer;
  readonly limits: ConnectionLimits;
  readonly timeouts: ServerTimeouts;
  readonly failed: (error: unknown) => void;
}

/** The HTTP/2 connections of the client port. */
export class Http2Port {
  readonly #options: Http2PortOptions;
  readonly #connections = new Map<Socket, ServerConnection>();

  constructor(options: Http2PortOptions) {
    this.#options = options;
  }

  accept(socket: Socket): void {
    const { fast, general, input, limits, failed } = this.#options;
    const bridge = new Bridge(general, socket);
    const connection = new ServerConnection(socket, {
      limits,
      read: (receive) => input.read(socket, receive),
      accept: (stream, fields) => {
        input.requestBegins(socket);
        for (const candidate of fast) {
          const handler = candidate.accept(stream, fields, socket);
          if (handler !== undefined) return handler;
        }
        return bridge.accept(stream, fields);
      },
      failed,
    });
    this.#connections.set(socket, connection);
    socket.once("close", () => {
      this.#connections.delete(socket);
      bridge.close();
    });
  }

  /** Bytes of responses that are not written to this socket yet. */
  waitingBytes(socket: Socket): number {
    return this.#connections.get(socket)?.waitingBytes ?? 0;
  }

  sweep(nowMs: number): void {
    for (const [socket, connection] of this.#connections) {
      // Its input waits for a turn. The client library would close the connection after two silent seconds.
      if (socket.isPaused()) connection.showAlive();
      connection.sweep(nowMs, this.#options.timeouts);
    }
  }

  /**
   * Accepts no new calls on the present connections, and lets those in progress finish. Resolves when all callers have been
   * informed.
   */
  async close(): Promise<void> {
    await Promise.all([...this.#connections.values()].map((connection) => connection.leave()));
  }
}
