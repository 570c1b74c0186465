import type { Life } from "../cluster/types.ts";
import { type NetworkParts, networkNotes } from "./network-parts.ts";
import type { Body, Parcel } from "./parcel.ts";
import { Wire } from "./wire.ts";

/** How the machine of a stopped process treats its connections. */
export type Ending =
  /** The kernel closes the connections, so the other end is informed. */
  | "told"
  /** The other end is informed only if it writes. */
  | "answers-writes"
  /** The whole machine is lost. The other end is informed only after another process listens at the address. */
  | "silent";

const END_BYTES = 40;
const PING_BYTES = 17;

/** One end of a simulated TCP connection. It belongs to a process. */
export class SimSocket {
  readonly place: number;
  readonly life: Life;
  /** This end is closed, by its process or because it has read the end of the connection. */
  closed = false;
  /** All received bytes, including answers to pings. */
  bytesRead = 0;
  received: (parcels: readonly Parcel[]) => void = () => {};
  /** Called when the other end has closed or reset the connection. */
  lost: () => void = () => {};
  /** Called when the other end has read some of the pending data. */
  drained: () => void = () => {};
  readonly #parts: NetworkParts;
  #other: SimSocket | undefined;
  #out: Wire | undefined;
  /** Data that has arrived and was not read by the process yet. */
  #buffer: Parcel[] = [];
  #reading = false;
  #draining = false;
  #isPaused = false;
  readonly #pings = new Set<(roundTripMs: number | undefined) => void>();
  #ending: Ending | undefined;
  readonly #read = () => this.#deliver();

  constructor(parts: NetworkParts, place: number, life: Life) {
    this.#parts = parts;
    this.place = place;
    this.life = life;
    const open = parts.sockets.get(place);
    if (open === undefined) parts.sockets.set(place, new Set([this]));
    else open.add(this);
  }

  static connect(parts: NetworkParts, one: SimSocket, two: SimSocket): void {
    one.#begin(parts, two);
    two.#begin(parts, one);
  }

  get other(): SimSocket {
    return this.#other!;
  }

  get out(): Wire {
    return this.#out!;
  }

  /** Data that the kernel has not accepted yet. */
  get pendingBytes(): number {
    return Math.max(0, this.out.unreadBytes - this.#parts.socketBufferBytes);
  }

  write(body: Body, sizeBytes: number): void {
    if (this.closed) return;
    this.out.send(body, sizeBytes);
  }

  /** Closes this end normally. Earlier data still arrives. */
  close(): void {
    if (this.closed) return;
    this.out.send({ type: "end", reset: false }, END_BYTES);
    this.#leave();
  }

  /** Called when the process has ended. */
  abandon(ending: Ending): void {
    if (this.closed) return;
    this.#ending = ending;
    if (ending === "told") this.out.send({ type: "end", reset: true }, END_BYTES);
    this.#leave();
  }

  /** Breaks the connection. Data that has already arrived can still be read. */
  break(): void {
    if (!this.closed)
      this.arrived([{ body: { type: "end", reset: true }, sizeBytes: 0, sequence: 0, dueUs: 0 }]);
  }

  arrived(parcels: Parcel[]): void {
    if (this.closed) {
      this.#refuse();
      return;
    }
    if (this.#buffer.length === 0) this.#buffer = parcels;
    else this.#buffer.push(...parcels);
    this.#readSoon();
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    // Called asynchronously, because the reader may be calling this object.
    queueMicrotask(() => this.#readSoon());
  }

  /** Reports the round-trip time. Undefined if the connection has ended. */
  ping(answered: (roundTripMs: number | undefined) => void): void {
    if (this.closed) {
      answered(undefined);
      return;
    }
    if (this.out.isBlocked || this.other.out.isBlocked) {
      this.#pings.add(answered);
      return;
    }
    const roundTripUs = this.#roundTripUs();
    if (roundTripUs !== undefined) {
      // Added immediately, because a separate event for each ping would be a sixth of all events.
      this.bytesRead += PING_BYTES;
      this.other.bytesRead += PING_BYTES;
      answered(roundTripUs / 1000);
      return;
    }
    this.#pings.add(answered);
    const { world } = this.#parts;
    const sentUs = world.nowUs;
    this.#sendPing(() =>
      this.life.enter(() => {
        this.bytesRead += PING_BYTES;
        if (this.#pings.delete(answered)) answered((world.nowUs - sentUs) / 1000);
      }),
    );
  }

  /** The duration of a ping if nothing delays it. */
  #roundTripUs(): number | undefined {
    const { out, other } = this;
    const back = other.out.link;
    if (other.closed || other.life.isPaused || !out.link.carriesPings || !back.carriesPings) return undefined;
    return out.link.meanLatencyUs + back.meanLatencyUs + out.backlogUs + other.out.backlogUs;
  }

  /** A ping is part of the connection, so it is repeated until it arrives or the connection ends. */
  #sendPing(back: () => void): void {
    const { out, other } = this;
    if (this.closed) return;
    out.link.carry(() => {
      if (!other.closed) {
        other.life.enter(() => {
          other.bytesRead += PING_BYTES;
          other.out.link.carry(back);
        });
        return;
      }
      other.#refuse();
      const { world } = this.#parts;
      if (other.#ending === "silent") world.at(out.link.retransmitUs(), () => this.#sendPing(back));
    });
  }

  #begin(parts: NetworkParts, other: SimSocket): void {
    this.#other = other;
    this.#out = new Wire(parts, parts.link(this.place, other.place), {
      arrived: (parcels) => other.arrived(parcels),
      broke: () => {
        this.break();
        other.break();
      },
    });
  }

  #readSoon(): void {
    if (this.#reading || this.#isPaused || this.#buffer.length === 0) return;
    this.#reading = true;
    this.life.enter(this.#read);
  }

  /** Data that was read makes room for new data from the other end. */
  #credit(sizeBytes: number): void {
    const { other } = this;
    const wasPending = other.pendingBytes > 0;
    other.out.unreadBytes -= sizeBytes;
    if (!wasPending || other.closed || other.#draining) return;
    other.#draining = true;
    other.life.enter(() => {
      other.#draining = false;
      if (!other.closed) other.drained();
    });
  }

  #deliver(): void {
    this.#reading = false;
    if (this.closed || this.#isPaused) return;
    let parcels = this.#buffer;
    this.#buffer = [];
    const endAt = parcels.findIndex(({ body }) => body.type === "end");
    const end = parcels[endAt]?.body;
    if (end !== undefined) parcels = parcels.slice(0, endAt);
    if (parcels.length > 0) {
      let sizeBytes = 0;
      for (const parcel of parcels) sizeBytes += parcel.sizeBytes;
      this.bytesRead += sizeBytes;
      this.#credit(sizeBytes);
      this.received(parcels);
    }
    if (end?.type !== "end" || this.closed) return;
    const { world } = this.#parts;
    if (end.reset) world.coverage.count("network.connection-reset");
    world.note(networkNotes.ended, this.place, this.other.place);
    this.#leave();
    this.lost();
  }

  #leave(): void {
    this.closed = true;
    this.#buffer = [];
    this.#parts.sockets.get(this.place)?.delete(this);
    this.other.out.close();
    const pings = [...this.#pings];
    this.#pings.clear();
    if (!this.life.isOver) for (const answered of pings) answered(undefined);
  }

  /** The other end has written to a closed connection. It is informed now, unless it was before. */
  #refuse(): void {
    const { other } = this;
    if (other.closed || this.#ending === undefined || this.#ending === "told") return;
    if (this.#ending === "silent" && !this.#parts.isUp(this.place)) return;
    this.out.link.carry(() => other.break());
  }
}
