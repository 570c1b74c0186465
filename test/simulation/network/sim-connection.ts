import type { TransportClock } from "@rstore/replica/internal/transport/clock";
import type {
  ChannelReader,
  Connection,
  ConnectionReports,
  DialledConnection,
  PeerMethod,
} from "@rstore/replica/internal/transport/network.types";
import { closedError } from "./closed-error.ts";
import type { NetworkParts } from "./network-parts.ts";
import type { AnyMethod, Body, CallBegun, Carried, Parcel } from "./parcel.ts";
import { SimChannel } from "./sim-channel.ts";
import type { SimSocket } from "./sim-socket.ts";
import type { Wire } from "./wire.ts";

/** One end of a simulated connection with its calls. */
export class SimConnection implements Connection {
  readonly remoteAddress = undefined;
  protected readonly parts: NetworkParts;
  protected readonly clock: TransportClock;
  protected socket: SimSocket | undefined;
  protected readonly channels = new Map<number, SimChannel>();

  constructor(parts: NetworkParts, clock: TransportClock) {
    this.parts = parts;
    this.clock = clock;
  }

  get bytesRead(): number {
    return this.socket?.bytesRead ?? 0;
  }

  get pendingBytes(): number {
    return this.socket?.pendingBytes ?? 0;
  }

  get isOpen(): boolean {
    return this.socket?.closed === false;
  }

  get out(): Wire {
    return this.socket!.out;
  }

  ping(answered: (roundTripMs: number | undefined) => void): void {
    if (this.socket === undefined) answered(undefined);
    else this.socket.ping(answered);
  }

  /** Runs the callback in the process of this end. */
  enter(callback: () => void): void {
    this.socket?.life.enter(callback);
  }

  write(body: Body, sizeBytes: number): void {
    this.socket?.write(body, sizeBytes);
  }

  pause(): void {
    this.socket?.pause();
  }

  resume(): void {
    this.socket?.resume();
  }

  /** Breaks the connection. Both ends are informed. */
  break(): void {
    this.socket?.break();
    this.socket?.other.break();
  }

  /** Delivers data out of order. Returns false if the other end is closed. */
  deliverNow(body: Body, sizeBytes: number): boolean {
    const { socket } = this;
    if (socket === undefined || socket.other.closed) return false;
    socket.out.unreadBytes += sizeBytes;
    socket.other.arrived([{ body, sizeBytes, sequence: 0, dueUs: 0 }]);
    return true;
  }

  /** Called when a call has ended. */
  left({ call }: SimChannel): void {
    this.channels.delete(call);
  }

  protected attach(socket: SimSocket): void {
    this.socket = socket;
    socket.received = (parcels) => this.#received(parcels);
    socket.drained = () => {
      for (const channel of this.channels.values()) channel.drained();
    };
    socket.lost = () => this.lost();
  }

  protected lost(): void {
    for (const channel of [...this.channels.values()]) channel.over(closedError());
  }

  /** Called when the other end starts a call. */
  protected begun(_body: CallBegun): void {}

  #received(parcels: readonly Parcel[]): void {
    let at = 0;
    while (at < parcels.length) {
      if (this.socket?.closed !== false) return;
      const { body } = parcels[at]!;
      if (body.type === "call") {
        this.begun(body);
        this.channels.get(body.call)?.received([{ ...parcels[at]!, body: body.first }]);
      } else if (body.type === "message") {
        const end = endOfRun(parcels, at, body.call);
        this.channels
          .get(body.call)
          ?.received(at === 0 && end === parcels.length ? parcels : parcels.slice(at, end));
        at = end;
        continue;
      } else if (body.type !== "end") this.channels.get(body.call)?.told(body);
      at += 1;
    }
  }
}

/** The end of the consecutive messages that belong to one call. */
function endOfRun(parcels: readonly Parcel[], from: number, call: number): number {
  let end = from + 1;
  while (end < parcels.length) {
    const { body } = parcels[end]!;
    if (body.type !== "message" || (body as Carried).call !== call) break;
    end += 1;
  }
  return end;
}

/** The end that opened the connection. */
export class SimDialledConnection extends SimConnection implements DialledConnection {
  readonly #reports: ConnectionReports;
  /** Calls that wait until the connection is open. */
  #waiting: (() => void)[] = [];
  #calls = 0;
  #isLeaving = false;
  #cancelGrace: () => void = () => {};

  constructor(parts: NetworkParts, clock: TransportClock, reports: ConnectionReports) {
    super(parts, clock);
    this.#reports = reports;
  }

  connected(socket: SimSocket): void {
    if (this.#isLeaving) {
      socket.close();
      return;
    }
    this.attach(socket);
    this.#reports.connected();
    for (const begin of this.#waiting.splice(0)) begin();
  }

  call<Out, In>(method: PeerMethod<Out, In>, first: Out, reader: ChannelReader<In>): SimChannel {
    if (this.#isLeaving || this.socket?.closed === true) throw closedError();
    const call = ++this.#calls;
    const { parts, clock } = this;
    const channel = new SimChannel(parts, this, {
      call,
      method: method as AnyMethod,
      isCaller: true,
      clock,
    });
    channel.read(reader as ChannelReader<unknown>);
    this.channels.set(call, channel);
    if (this.socket === undefined) this.#waiting.push(() => channel.write(first));
    else channel.write(first);
    return channel;
  }

  close(graceMs: number): void {
    this.#isLeaving = true;
    if (graceMs === 0 || this.channels.size === 0) this.#end();
    else this.#cancelGrace = this.clock.after(graceMs, () => this.#end());
  }

  override left(channel: SimChannel): void {
    super.left(channel);
    if (this.#isLeaving && this.channels.size === 0) this.#end();
  }

  override lost(): void {
    this.#cancelGrace();
    this.#reports.lost(closedError());
    super.lost();
  }

  #end(): void {
    this.#cancelGrace();
    this.socket?.close();
    queueMicrotask(() => super.lost());
  }
}

/** Accepts a call of the other end. */
export type AcceptCall = (channel: SimChannel, timeoutMs: number | undefined) => ChannelReader<unknown>;

/** The end that accepted the connection. */
export class SimAcceptedConnection extends SimConnection {
  readonly #accept: AcceptCall;

  constructor(parts: NetworkParts, clock: TransportClock, socket: SimSocket, accept: AcceptCall) {
    super(parts, clock);
    this.#accept = accept;
    this.attach(socket);
  }

  close(): void {
    this.socket?.close();
    super.lost();
  }

  protected override begun({ call, method, timeoutMs }: CallBegun): void {
    const { parts, clock } = this;
    const channel = new SimChannel(parts, this, { call, method, isCaller: false, clock });
    this.channels.set(call, channel);
    channel.read(this.#accept(channel, timeoutMs));
  }
}
