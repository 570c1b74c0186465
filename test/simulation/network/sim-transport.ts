import type { Logger } from "@rstore/replica/internal/events";
import type { MemberId, Message } from "@rstore/replica/internal/raft/types";
import { type InboundParts, judge } from "@rstore/replica/internal/transport/inbound-stream";
import { peerLimits } from "@rstore/replica/internal/transport/limits";
import type { ChannelReader, DialPeer } from "@rstore/replica/internal/transport/network.types";
import { forwardMethod, snapshotMethod } from "@rstore/replica/internal/transport/peer-methods";
import { PeerService } from "@rstore/replica/internal/transport/peer-service";
import { createPeerTransport } from "@rstore/replica/internal/transport/peer-transport";
import type {
  PeerAddress,
  PeerHandler,
  PeerStats,
  PeerTransport,
  RequestOrigin,
  SnapshotChunk,
  SnapshotOffer,
  SnapshotRequest,
} from "@rstore/replica/internal/transport/types";
import type { Life } from "../cluster/types.ts";
import type { World } from "../world/world.ts";
import { type NetworkParts, networkNotes, type Replay } from "./network-parts.ts";
import type { SimChannel } from "./sim-channel.ts";
import { SimAcceptedConnection } from "./sim-connection.ts";
import type { SimSocket } from "./sim-socket.ts";
import type { TransportParts } from "./types.ts";

export interface SimTransportHooks {
  /** Called at the start of each call. The process may have ended when it returns. */
  readonly called: () => void;
  readonly sent: (message: Message) => void;
  readonly dial: DialPeer;
}

/** The production transport and peer port for one process, over the simulated network. */
export class SimTransport implements PeerTransport {
  readonly life: Life;
  isClosed = false;
  readonly #network: NetworkParts;
  readonly #hooks: SimTransportHooks;
  readonly #transport: PeerTransport;
  readonly #inbound: InboundParts;
  readonly #service: PeerService;

  constructor(network: NetworkParts, parts: TransportParts, hooks: SimTransportHooks) {
    const { slot, life, clock } = parts;
    const handler = whileAlive(parts.handler, life, network.world);
    const limits = peerLimits(parts.limits);
    const log = transcribe(network.world, `r${slot}`);
    const transport = createPeerTransport({
      handler,
      clock,
      limits,
      random: () => network.random.fraction(),
      dial: hooks.dial,
      ...(log === undefined ? {} : { logger: log }),
    });
    this.life = life;
    this.#network = network;
    this.#hooks = hooks;
    this.#transport = transport;
    this.#inbound = { handler, links: transport.links, limits, clock, log };
    this.#service = new PeerService(this.#inbound);
  }

  setPeers(peers: readonly PeerAddress[]): void {
    if (this.#called()) this.#transport.setPeers(peers);
  }

  send(messages: readonly Message[]): void {
    if (!this.#called()) return;
    for (const message of messages) this.#hooks.sent(message);
    this.#transport.send(messages);
  }

  offerSnapshot(offer: SnapshotOffer): void {
    if (this.#called()) this.#transport.offerSnapshot(offer);
  }

  requestSnapshot(request: SnapshotRequest): void {
    if (this.#called()) this.#transport.requestSnapshot(request);
  }

  fetchSnapshot(...wish: Parameters<PeerTransport["fetchSnapshot"]>): AsyncIterable<SnapshotChunk> {
    return this.#called() ? this.#fetch(...wish) : never();
  }

  forward(
    to: MemberId,
    payload: Uint8Array,
    deadlineMs: number,
    requests?: readonly RequestOrigin[],
  ): Promise<Uint8Array> {
    if (!this.#called()) return new Promise(() => {});
    return this.#transport.forward(to, payload, deadlineMs, requests);
  }

  isDisconnected(peer: MemberId): boolean {
    return this.#transport.isDisconnected(peer);
  }

  stats(): readonly PeerStats[] {
    return this.#transport.stats();
  }

  /** Closes the transport and the peer port, like a replica that stops. */
  async close(): Promise<void> {
    if (!this.#called()) return new Promise(() => {});
    this.isClosed = true;
    await this.#transport.close();
    this.#service.close();
  }

  /** Accepts a connection at the peer port. */
  accept(socket: SimSocket): void {
    const connection = new SimAcceptedConnection(this.#network, this.#inbound.clock, socket, (...call) =>
      this.#serve(...call),
    );
    this.#service.watch(
      connection,
      () => false,
      () => connection.close(),
    );
  }

  /** A message of an old connection. It must pass the same checks as a message of a new one. */
  async replay({ hello, message, delivered }: Replay): Promise<void> {
    try {
      if ((await judge(this.#inbound, hello)) !== undefined) return;
    } catch (error) {
      // The checks read the store, and a failed read ends the process. Any other error is a bug.
      if (!this.life.isOver) throw error;
    }
    if (this.life.isOver) return;
    delivered();
    this.#inbound.handler.receive([message], hello);
  }

  #serve(channel: SimChannel, timeoutMs: number | undefined): ChannelReader<unknown> {
    const { path } = channel.method;
    if (path === forwardMethod.path)
      return this.#service.forward(channel, timeoutMs) as ChannelReader<unknown>;
    if (path === snapshotMethod.path) return this.#service.snapshot(channel) as ChannelReader<unknown>;
    return this.#service.stream(channel) as ChannelReader<unknown>;
  }

  async *#fetch(...wish: Parameters<PeerTransport["fetchSnapshot"]>): AsyncGenerator<SnapshotChunk> {
    let isResumed = wish[2] > 0;
    for await (const chunk of this.#transport.fetchSnapshot(...wish)) {
      if (isResumed) this.#network.world.coverage.count("snapshot.resumed");
      isResumed = false;
      yield chunk;
    }
  }

  /** Returns false if the process has ended at this call, which then has no effect. */
  #called(): boolean {
    if (this.life.isOver) return false;
    this.#hooks.called();
    return !this.life.isOver;
  }
}

/** Ignores calls for a process that has ended. */
function whileAlive(handler: PeerHandler, life: Life, world: World): PeerHandler {
  const alive = (call: () => void): void => {
    if (!life.isOver) call();
  };
  return {
    admit: (hello) => (life.isOver ? new Promise(() => {}) : handler.admit(hello)),
    callerRefused: (refusal) => alive(() => handler.callerRefused(refusal)),
    hello: (to) => handler.hello(to),
    configuredUrl: () => handler.configuredUrl(),
    receive(messages, hello) {
      if (life.isOver) return;
      world.note(networkNotes.delivered, Number(hello.from & 0xffffn), messages.length);
      handler.receive(messages, hello);
    },
    receiveSnapshotOffer: (offer, hello) => alive(() => handler.receiveSnapshotOffer(offer, hello)),
    receiveSnapshotRequest: (request) => alive(() => handler.receiveSnapshotRequest(request)),
    welcomed: (peer, support) => (life.isOver ? undefined : handler.welcomed(peer, support)),
    disconnected: (peer) => alive(() => handler.disconnected(peer)),
    blocked: (peer) => alive(() => handler.blocked(peer)),
    stalled: (peer) => alive(() => handler.stalled(peer)),
    unreachable: (peer) => alive(() => handler.unreachable(peer)),
    reached: (peer, peerUrl) => alive(() => handler.reached(peer, peerUrl)),
    refused: (hello, refusal) => alive(() => handler.refused(hello, refusal)),
    snapshotFetched(peer, ok) {
      if (life.isOver) return;
      if (ok) world.coverage.count("snapshot.sent");
      handler.snapshotFetched(peer, ok);
    },
    forwarded: (payload, deadlineMs, origin) =>
      life.isOver ? new Promise(() => {}) : handler.forwarded(payload, deadlineMs, origin),
    readSnapshot: (snapshotId, offset) =>
      life.isOver ? undefined : handler.readSnapshot(snapshotId, offset),
  };
}

async function* never(): AsyncGenerator<SnapshotChunk> {
  await new Promise(() => {});
}

/** Adds all log messages of the transport to the transcript, including debug messages. */
function transcribe(world: World, who: string): Logger | undefined {
  if (!world.isTranscribed) return undefined;
  return { isDebug: true, record: (event, fields) => world.say(who, () => `${event} ${describe(fields)}`) };
}

function describe(fields: object): string {
  return Object.entries(fields)
    .map(([name, value]) => `${name}=${String(value)}`)
    .join(" ");
}
