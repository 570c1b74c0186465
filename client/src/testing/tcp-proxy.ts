import * as net from "node:net";

/** A TCP proxy that can make a replica seem far away, or drop idle connections without notice, as load balancers do. */
export class TcpProxy {
  readonly #server: net.Server;
  readonly #sockets = new Set<net.Socket>();
  connections = 0;

  /** `handshakeMs` delays only the first bytes of the replica, as the round trips of TCP and TLS do. */
  constructor(targetUrl: string, { roundTripMs = 0, handshakeMs = 0 } = {}) {
    const { hostname, port } = new URL(targetUrl);
    this.#server = net.createServer((inner) => {
      this.connections++;
      const outer = net.connect(Number(port), hostname);
      inner.pipe(outer);
      if (handshakeMs > 0) setTimeout(() => outer.pipe(inner), handshakeMs).unref();
      else if (roundTripMs > 0) pipeLate(outer, inner, roundTripMs);
      else outer.pipe(inner);
      for (const socket of [inner, outer]) {
        this.#sockets.add(socket);
        socket.on("error", () => {});
      }
    });
  }

  async start(): Promise<this> {
    await new Promise<void>((resolve) => this.#server.listen(0, "127.0.0.1", resolve));
    return this;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as net.AddressInfo).port}`;
  }

  /** Discards all further bytes on the present connections, without closing them. */
  forget(): void {
    for (const socket of this.#sockets) {
      socket.unpipe();
      socket.resume();
    }
  }

  async stop(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}

function pipeLate(source: net.Socket, sink: net.Socket, delayMs: number): void {
  source.on("data", (chunk) => setTimeout(() => sink.write(chunk), delayMs).unref());
  source.on("end", () => setTimeout(() => sink.end(), delayMs).unref());
}
