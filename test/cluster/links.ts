import { readdirSync, readlinkSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { connect, createServer, type Server, type Socket } from "node:net";
import { Writable } from "node:stream";
import { freePort } from "@rstore/proto/testing/ports";

/** Passes the bytes and the end of a connection on to `socket` after a delay. */
function delayed(socket: Socket, delayMs: number): Writable {
  if (delayMs === 0) return socket;
  const later = (act: () => void, done: () => void) => {
    setTimeout(act, delayMs);
    done();
  };
  return new Writable({
    write: (chunk, _encoding, done) => later(() => socket.write(chunk), done),
    destroy: (_error, done) => later(() => socket.destroy(), done),
  });
}

/** One direction of a connection. While it is held, its bytes and its end are delayed. */
class Flow {
  readonly from: string;
  readonly to: string;
  readonly #source: Socket;
  readonly #sink: Writable;
  #held = false;

  constructor(from: string, to: string, source: Socket, sink: Writable) {
    this.from = from;
    this.to = to;
    this.#source = source;
    this.#sink = sink;
    source.pipe(sink);
    source.on("error", () => {});
    source.on("close", () => {
      if (!this.#held) this.#sink.destroy();
    });
  }

  hold(held: boolean): void {
    if (held === this.#held) return;
    this.#held = held;
    if (held) {
      this.#source.unpipe(this.#sink);
      this.#source.pause();
    } else if (this.#source.destroyed) {
      this.#sink.destroy();
    } else {
      this.#source.pipe(this.#sink);
    }
  }

  destroy(): void {
    this.#source.destroy();
    this.#sink.destroy();
  }

  get closed(): boolean {
    return this.#source.destroyed && this.#sink.destroyed;
  }
}

export interface LinkEnd {
  readonly name: string;
  readonly peerPort: number;
  readonly pid: number | undefined;
}

/**
 * Proxies in front of the peer ports, one per replica. They can cut single directions of single links without root
 * privileges. Peers connect to the proxies, and the calling replica is identified by its socket in /proc. A cut link
 * keeps its connections open but passes no data, like a network that drops packets. After it is healed, the delayed
 * data is delivered, unless the connection was closed.
 */
export class Links {
  readonly #ends = new Map<
    string,
    { readonly end: LinkEnd; readonly server: Server; readonly port: number }
  >();
  readonly #cut = new Set<string>();
  readonly #refused = new Set<string>();
  readonly #flows = new Set<Flow>();
  #delayMs = 0;

  /** Adds a proxy for a replica. Returns the URL to advertise. */
  async add(end: LinkEnd): Promise<string> {
    const port = await freePort();
    const server = createServer((socket) => void this.#accept(socket, end));
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      server.listen(port, "127.0.0.1", resolve);
    });
    this.#ends.set(end.name, { end, server, port });
    return `http://127.0.0.1:${port}`;
  }

  /** Drops everything that `from` sends to `to`. */
  cut(from: string, to: string): void {
    this.#cut.add(linkName(from, to));
    this.#update();
  }

  /** Resets the open connections between two replicas. From then on, only `to` can connect to `from`, as through a firewall. */
  refuse(from: string, to: string): void {
    this.#refused.add(linkName(from, to));
    for (const flow of this.#flows) if (flow.from === from && flow.to === to) flow.destroy();
  }

  /** Delays both directions of all connections that are made from now on. */
  delay(oneWayMs: number): void {
    this.#delayMs = oneWayMs;
  }

  /** Cuts all links between the two groups, in both directions. */
  partition(group: readonly string[], others: readonly string[]): void {
    for (const a of group) {
      for (const b of others) {
        this.cut(a, b);
        this.cut(b, a);
      }
    }
  }

  isolate(name: string): void {
    this.partition(
      [name],
      [...this.#ends.keys()].filter((other) => other !== name),
    );
  }

  healLink(from: string, to: string): void {
    this.#cut.delete(linkName(from, to));
    this.#update();
  }

  heal(): void {
    this.#cut.clear();
    this.#refused.clear();
    this.#update();
  }

  /** Resets all connections between peers. */
  reset(): void {
    for (const flow of this.#flows) flow.destroy();
  }

  close(): void {
    for (const { server } of this.#ends.values()) server.close();
    this.reset();
  }

  #update(): void {
    for (const flow of this.#flows) flow.hold(this.#cut.has(linkName(flow.from, flow.to)));
  }

  async #accept(inbound: Socket, target: LinkEnd): Promise<void> {
    inbound.on("error", () => {});
    const from = await this.#dialler(inbound);
    const isClosed = inbound.destroyed || !this.#ends.get(target.name)!.server.listening;
    if (from === undefined || isClosed || this.#refused.has(linkName(from, target.name))) {
      inbound.destroy();
      return;
    }
    const outbound = connect({ host: "127.0.0.1", port: target.peerPort, noDelay: true });
    inbound.setNoDelay(true);
    for (const flow of [
      new Flow(from, target.name, inbound, delayed(outbound, this.#delayMs)),
      new Flow(target.name, from, outbound, delayed(inbound, this.#delayMs)),
    ]) {
      this.#flows.add(flow);
      flow.hold(this.#cut.has(linkName(flow.from, flow.to)));
    }
    const sweep = () => {
      for (const flow of this.#flows) if (flow.closed) this.#flows.delete(flow);
    };
    inbound.on("close", sweep);
    outbound.on("close", sweep);
  }

  /** The name of the replica that opened a connection; "outside" for other callers. Undefined if the caller has closed it. */
  async #dialler({ remotePort, localPort }: Socket): Promise<string | undefined> {
    // A read of /proc/net/tcp can miss a socket while others open or close, so a miss is checked again.
    const inode =
      (await inodeOfConnection(remotePort, localPort)) ?? (await inodeOfConnection(remotePort, localPort));
    if (inode === undefined || inode === "0") return undefined;
    for (const { end } of this.#ends.values()) {
      if (end.pid !== undefined && holdsSocket(end.pid, inode)) return end.name;
    }
    return "outside";
  }
}

function linkName(from: string, to: string): string {
  return `${from}>${to}`;
}

/**
 * The inode of the loopback socket with these ports. Beside other tests, /proc/net/tcp lists thousands of sockets.
 * A synchronous read for each new connection would stop all links for seconds.
 */
async function inodeOfConnection(
  localPort: number | undefined,
  remotePort: number | undefined,
): Promise<string | undefined> {
  if (localPort === undefined || remotePort === undefined) return undefined;
  const hex = (port: number) => port.toString(16).toUpperCase().padStart(4, "0");
  const wanted = ` 0100007F:${hex(localPort)} 0100007F:${hex(remotePort)} `;
  const line = (await readFile("/proc/net/tcp", "latin1")).split("\n").find((text) => text.includes(wanted));
  return line?.trim().split(/\s+/)[9];
}

function holdsSocket(pid: number, inode: string): boolean {
  const folder = `/proc/${pid}/fd`;
  try {
    return readdirSync(folder).some((fd) => linkTarget(`${folder}/${fd}`) === `socket:[${inode}]`);
  } catch {
    return false;
  }
}

function linkTarget(path: string): string {
  try {
    return readlinkSync(path);
  } catch {
    return "";
  }
}
