import * as net from "node:net";

/** A TCP proxy that makes a replica seem far away. It delays only what the replica sends. */
export class DistantProxy {
  readonly #server: net.Server;
  readonly #sockets = new Set<net.Socket>();
  connections = 0;

  constructor(targetUrl: string, roundTripMs: number) {
    const { hostname, port } = new URL(targetUrl);
    this.#server = net.createServer((inner) => {
      this.connections++;
      const outer = net.connect(Number(port), hostname);
      inner.pipe(outer);
      outer.on("data", (chunk) => setTimeout(() => inner.write(chunk), roundTripMs).unref());
      outer.on("end", () => setTimeout(() => inner.end(), roundTripMs).unref());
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

  async stop(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}
