import net from "node:net";
import { crc32 } from "node:zlib";
import type { ConnectRouter } from "@connectrpc/connect";
import type { Logger } from "../log.ts";
import type { MemberId, Message } from "../raft/types.ts";
import type { PeerTls } from "../tls/peer-tls.ts";
import type { TransportClock } from "./clock.ts";
import { dialPeers } from "./http2/dial-peers.ts";
import { dialOverHttp2 } from "./http2/dialled-connection.ts";
import { createPeerServer, type PeerServer } from "./http2/peer-server.ts";
import type { DialSocket } from "./http2/session.ts";
import type { PeerLimits } from "./limits.ts";
import { createPeerTransport, type LinkedPeerTransport } from "./peer-transport.ts";
import type {
  PeerHandler,
  PeerHello,
  PeerRefusal,
  SnapshotChunk,
  SnapshotOffer,
  SnapshotRequest,
  VersionSupport,
} from "./types.ts";

/** Members with real sockets on the loopback interface, for the tests of this folder. */
export const TEST_CLUSTER = 0xc1n;

const STEP_MS = 10;

/**
 * Waits in steps, so that a pause of this process counts as one step. Both ends of a connection run in this process, and
 * a plain timer would fire after the pause before the other end could answer.
 */
export const testClock = {
  nowMs: () => performance.now(),
  after(delayMs: number, callback: () => void): () => void {
    let timer: NodeJS.Timeout;
    const wait = (leftMs: number): void => {
      timer = leftMs > STEP_MS ? setTimeout(wait, STEP_MS, leftMs - STEP_MS) : setTimeout(callback, leftMs);
    };
    wait(delayMs);
    return () => clearTimeout(timer);
  },
};

/** A clock that counts pending timers. */
export function countingClock(): TransportClock & { pending(): number } {
  const pending = new Set<object>();
  return {
    ...testClock,
    pending: () => pending.size,
    after(delayMs, callback) {
      const timer = {};
      pending.add(timer);
      const cancel = testClock.after(delayMs, () => {
        pending.delete(timer);
        callback();
      });
      return () => {
        pending.delete(timer);
        cancel();
      };
    },
  };
}

/** Waits for a condition. On failure, the error names it. */
export async function until(what: string, condition: () => boolean, deadlineMs = 60_000): Promise<void> {
  const end = performance.now() + deadlineMs;
  while (!condition()) {
    if (performance.now() > end) throw new Error(`waited ${deadlineMs} ms in vain for: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 2));
  }
}

/** A handler that records its calls. */
export class RecordingHandler implements PeerHandler {
  readonly id: MemberId;
  incarnation = 1n;
  startedMs = 1n;
  peerUrl = "";
  /** The address in the configuration, if the member has moved. */
  formerUrl: string | undefined;
  clusterId = TEST_CLUSTER;
  readonly received: Message[] = [];
  readonly hellos: PeerHello[] = [];
  readonly admitted: PeerHello[] = [];
  readonly offers: SnapshotOffer[] = [];
  readonly requests: SnapshotRequest[] = [];
  readonly disconnects: MemberId[] = [];
  readonly blocks: MemberId[] = [];
  readonly unreachables: MemberId[] = [];
  readonly refusals: { peer: MemberId; refusal: PeerRefusal }[] = [];
  readonly reachedAt: string[] = [];
  readonly welcomes: VersionSupport[] = [];
  support: VersionSupport = { clusterVersionSupported: 1, clusterVersionMax: 0 };
  /** The reason for rejecting peers that welcome a stream. */
  unfit: string | undefined;
  readonly fetched: { peer: MemberId; ok: boolean }[] = [];
  refuse: (hello: PeerHello) => PeerRefusal | undefined = () => undefined;
  onReceive: (messages: readonly Message[]) => void = () => {};
  onForwarded: (payload: Uint8Array, deadlineMs: number) => Promise<Uint8Array> = async (payload) => payload;
  onReadSnapshot: (snapshotId: string, offset: number) => AsyncIterable<SnapshotChunk> | undefined = () =>
    undefined;

  constructor(id: MemberId) {
    this.id = id;
  }

  async admit(hello: PeerHello): Promise<PeerRefusal | undefined> {
    const wrongMember = { reason: "wrong-member", memberId: this.id } as const;
    const refusal = hello.to === this.id ? this.refuse(hello) : wrongMember;
    if (refusal === undefined) this.admitted.push(hello);
    return refusal;
  }

  hello(to: MemberId): PeerHello {
    const { id: from, clusterId, incarnation, startedMs } = this;
    const protocolVersion = 1;
    return {
      clusterId,
      from,
      to,
      incarnation,
      durableTerm: 3n,
      durableLastIndex: 9n,
      protocolVersion,
      peerUrl: this.peerUrl,
      startedMs,
      clientUrl: "",
      name: "",
      ...this.support,
    };
  }

  receive(messages: readonly Message[], hello: PeerHello): void {
    this.received.push(...messages);
    this.hellos.push(hello);
    this.onReceive(messages);
  }

  receiveSnapshotRequest(request: SnapshotRequest): void {
    this.requests.push(request);
  }

  receiveSnapshotOffer(offer: SnapshotOffer): void {
    this.offers.push(offer);
  }

  welcomed(_peer: MemberId, support: VersionSupport): string | undefined {
    this.welcomes.push(support);
    return this.unfit;
  }

  disconnected(peer: MemberId): void {
    this.disconnects.push(peer);
  }

  blocked(peer: MemberId): void {
    this.blocks.push(peer);
  }

  stalled(_peer: MemberId): void {}

  unreachable(peer: MemberId): void {
    this.unreachables.push(peer);
  }

  reached(_peer: MemberId, peerUrl: string): void {
    this.reachedAt.push(peerUrl);
  }

  refused({ to: peer }: PeerHello, refusal: PeerRefusal): void {
    this.refusals.push({ peer, refusal });
  }

  configuredUrl(): string | undefined {
    return this.formerUrl ?? this.peerUrl;
  }

  callerRefused(): void {}

  snapshotFetched(peer: MemberId, ok: boolean): void {
    this.fetched.push({ peer, ok });
  }

  forwarded(payload: Uint8Array, deadlineMs: number): Promise<Uint8Array> {
    return this.onForwarded(payload, deadlineMs);
  }

  readSnapshot(snapshotId: string, offset: number): AsyncIterable<SnapshotChunk> | undefined {
    return this.onReadSnapshot(snapshotId, offset);
  }
}

export interface TestMember {
  readonly handler: RecordingHandler;
  readonly transport: LinkedPeerTransport;
  readonly server: PeerServer;
  readonly url: string;
  close(): Promise<void>;
}

interface TestMemberOptions {
  readonly limits?: Partial<PeerLimits>;
  readonly port?: number;
  readonly incarnation?: bigint;
  readonly startedMs?: bigint;
  readonly dial?: DialSocket;
  /** The clock of outgoing connections. */
  readonly clock?: TransportClock;
  readonly services?: (router: ConnectRouter) => void;
  readonly tls?: PeerTls | undefined;
  readonly log?: Logger;
}

export async function startMember(id: MemberId, options: TestMemberOptions = {}): Promise<TestMember> {
  const { limits = {}, port = 0, incarnation = 1n, startedMs = 1n } = options;
  const { dial, services = () => {}, tls, log } = options;
  const clock = options.clock ?? testClock;
  const handler = new RecordingHandler(id);
  handler.incarnation = incarnation;
  handler.startedMs = startedMs;
  const transport = createPeerTransport({
    handler,
    clock,
    random: () => 0.5,
    limits,
    ...(log && { logger: log }),
    dial: dial === undefined ? dialPeers(tls, clock, log) : dialOverHttp2(dial, clock),
  });
  const server = await createPeerServer({
    handler,
    links: transport.links,
    clock: testClock,
    listen: { host: "127.0.0.1", port },
    limits,
    services,
    tls: tls?.acceptor,
    ...(log && { logger: log }),
  });
  const close = async (): Promise<void> => {
    await transport.close();
    await server.close(0);
  };
  return { handler, transport, server, url: `http://127.0.0.1:${server.port}`, close };
}

/** Members and proxies of one test, which are closed together. */
export class TestNetwork {
  #running: { close(): Promise<void> }[] = [];

  async member(id: MemberId, options?: TestMemberOptions): Promise<TestMember> {
    const member = await startMember(id, options);
    this.#running.push(member);
    return member;
  }

  /** Starts a proxy in front of a member. */
  async proxy(member: TestMember): Promise<Proxy> {
    const proxy = await startProxy(member.server.port);
    this.#running.push(proxy);
    return proxy;
  }

  async close(): Promise<void> {
    for (const one of this.#running.splice(0).reverse()) await one.close();
  }
}

/** Makes all members peers of each other, and waits until all streams are open. */
export async function join(...members: readonly TestMember[]): Promise<void> {
  for (const member of members) {
    const others = members.filter((other) => other !== member);
    member.transport.setPeers(others.map(({ handler, url }) => ({ memberId: handler.id, peerUrl: url })));
  }
  for (const one of members) for (const other of members) if (one !== other) await linked(one, other);
}

/** Connects one member to another, and waits until both streams are open. */
export async function connect(from: TestMember, to: TestMember, url = to.url): Promise<void> {
  from.transport.setPeers([{ memberId: to.handler.id, peerUrl: url }]);
  await linked(from, to);
}

/** Waits until both streams carry messages, and drops the recorded test messages. */
export async function linked(from: TestMember, to: TestMember): Promise<void> {
  const { handler } = to;
  const ids = [from.handler.id, handler.id] as const;
  const isShown = (type: Message["type"]) =>
    handler.received.some((message) => message.type === type && message.from === ids[0]);
  await until(`streams from ${ids[0]} to ${ids[1]}`, () => {
    if (isShown("AppendEntries") && isShown("Heartbeat")) return true;
    from.transport.send([heartbeat(...ids), appendEntries(...ids, [])]);
    return false;
  });
  // Test messages that arrive later would be mistaken for those of the test itself.
  from.transport.send([heartbeat(...ids, MARK), { ...appendEntries(...ids, []), commit: MARK } as Message]);
  await until("the last of them", () => handler.received.filter(isMark).length === 2);
  handler.received.length = 0;
  handler.hellos.length = 0;
  from.handler.unreachables.length = 0;
}

const MARK = 77_777n;

function isMark(message: Message): boolean {
  return "commit" in message && message.commit === MARK;
}

/** A proxy between members that can inject faults. */
export interface Proxy {
  readonly url: string;
  readonly connections: number;
  /** Bytes per second to the target for each connection; undefined for no limit. */
  bytesPerSecond: number | undefined;
  /** Changes bytes on their way to the target. */
  corrupt: ((chunk: Buffer) => Buffer) | undefined;
  /** Reads everything and forwards nothing in either direction, not even the end of a connection. */
  swallow: boolean;
  target: number;
  /** Closes every connection: "reset" with RST, "close" with FIN. */
  cut(how: "reset" | "close"): void;
  close(): Promise<void>;
}

async function startProxy(targetPort: number): Promise<Proxy> {
  const pairs = new Set<readonly [net.Socket, net.Socket]>();
  const server = net.createServer({ noDelay: true }, (from) => {
    const to = net.connect({ host: "127.0.0.1", port: proxy.target, noDelay: true });
    const pair = [from, to] as const;
    pairs.add(pair);
    for (const [socket, other] of [pair, [to, from] as const]) {
      socket.on("error", () => {});
      socket.on("close", () => {
        if (!proxy.swallow) other.destroy();
        if (other.destroyed) pairs.delete(pair);
      });
    }
    from.on("data", (chunk) => {
      if (proxy.swallow) return;
      to.write(proxy.corrupt?.(Buffer.from(chunk)) ?? chunk);
      if (proxy.bytesPerSecond === undefined) return;
      from.pause();
      setTimeout(() => from.resume(), (chunk.length * 1_000) / proxy.bytesPerSecond);
    });
    to.on("data", (chunk) => {
      if (!proxy.swallow) from.write(chunk);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const proxy: Proxy = {
    url: `http://127.0.0.1:${(server.address() as net.AddressInfo).port}`,
    get connections() {
      return pairs.size;
    },
    bytesPerSecond: undefined,
    corrupt: undefined,
    swallow: false,
    target: targetPort,
    cut(how) {
      for (const pair of pairs)
        for (const socket of pair) how === "reset" ? socket.resetAndDestroy() : socket.end();
    },
    async close() {
      for (const pair of pairs) for (const socket of pair) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
  return proxy;
}

export function heartbeat(from: MemberId, to: MemberId, commit = 1n): Message {
  return { type: "Heartbeat", from, to, term: 3n, commit, readSequence: 0n };
}

export function appendEntries(from: MemberId, to: MemberId, sizes: readonly number[], first = 1n): Message {
  const entries = sizes.map((size, index) => ({
    term: 3n,
    index: first + BigInt(index),
    type: "normal" as const,
    data: new Uint8Array(size).fill(index + 1),
  }));
  return {
    type: "AppendEntries",
    from,
    to,
    term: 3n,
    previousIndex: first - 1n,
    previousTerm: 2n,
    entries,
    commit: 0n,
  };
}

/** Chunks of a file from an offset, as storage returns them. */
export async function* chunksOf(
  file: Uint8Array,
  offset: number,
  chunkBytes: number,
): AsyncGenerator<SnapshotChunk> {
  for (let start = offset; start < file.length; start += chunkBytes) {
    const data = file.subarray(start, start + chunkBytes);
    yield { offset: start, data, checksum: crc32(data) };
  }
}
