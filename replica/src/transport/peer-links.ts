import { assert } from "../assert.ts";
import type { MemberId } from "../raft/types.ts";
import { addressesHeard } from "./dial-addresses.ts";
import type { Connection } from "./network.types.ts";
import { PeerTraffic } from "./peer-traffic.ts";
import { isSameProcess, type PeerHandler, type PeerHello, type PeerProcess } from "./types.ts";

/** An established connection to or from a peer's process, which can be pinged. */
export interface ProcessLink {
  readonly process: PeerProcess;
  /** The address of that process. */
  readonly peerUrl: string;
  /** Whether the process answers a ping. May never settle. */
  ping(): Promise<boolean>;
}

/** Whether the process at the other end answers a ping. May never settle. */
export function isAnswered(connection: Connection): Promise<boolean> {
  return new Promise((resolve) => connection.ping((roundTripMs) => resolve(roundTripMs !== undefined)));
}

/** An admitted stream from a peer. */
export interface InboundLink {
  readonly hello: PeerHello;
  readonly kind: "control" | "bulk";
  /** The remote address of the stream, if the connection knows it. */
  readonly remoteAddress: string | undefined;
  /** All bytes received on its connection. */
  bytesRead(): number;
  /** See {@link ProcessLink}. */
  ping(): Promise<boolean>;
  /** Ends the stream without reporting a loss. */
  close(reason: string): void;
}

/** Identifies one established connection to or from a peer. */
export interface LinkToken {
  readonly peer: MemberId;
  readonly lossesBefore: number;
}

interface PeerRecord {
  readonly traffic: PeerTraffic;
  /** Reported losses. The loss of a connection from before the last report is not reported again. */
  losses: number;
  /** The highest admitted incarnation. */
  incarnation: bigint;
  readonly inbound: Map<InboundLink["kind"], InboundLink>;
  readonly outgoing: Set<ProcessLink>;
  heardAt: readonly string[];
  /** Where to look for a peer that has sent no hello. */
  soughtAt: readonly string[];
  /** The peer's address in the configuration; undefined until it is dialled. */
  configuredUrl: string | undefined;
  /** The first attempt at the configured address; undefined when it has ended. */
  firstDial: { readonly peerUrl: string; readonly ended: Promise<void> } | undefined;
  /** The last process that was refused because another one answered, and the time of the refusal. */
  refused: { readonly process: PeerProcess; readonly atMs: number } | undefined;
}

interface LinkReports extends Pick<PeerHandler, "disconnected"> {
  /** A newer incarnation of the peer has opened its first stream. */
  started(peer: MemberId): void;
}

/**
 * The shared state of outgoing connections and the peer port for each peer. Up to four connections join two members and
 * break together when a process is killed. The handler receives one report, for the first of them.
 */
export class PeerLinks {
  readonly #handler: LinkReports;
  readonly #records = new Map<MemberId, PeerRecord>();

  constructor(handler: LinkReports) {
    this.#handler = handler;
  }

  traffic(peer: MemberId): PeerTraffic {
    return this.#record(peer).traffic;
  }

  /** Lost connections with the peer, as reported to the handler. */
  losses(peer: MemberId): number {
    return this.#records.get(peer)?.losses ?? 0;
  }

  inboundBulk(peer: MemberId): InboundLink | undefined {
    return this.#records.get(peer)?.inbound.get("bulk");
  }

  established(peer: MemberId): LinkToken {
    return { peer, lossesBefore: this.#record(peer).losses };
  }

  /** Further addresses of the peer, from its last admitted stream, or else from {@link foundAt} and {@link searchFor}. */
  heardAt(peer: MemberId): readonly string[] {
    const { heardAt = [], soughtAt = [] } = this.#records.get(peer) ?? {};
    return heardAt.length > 0 ? heardAt : soughtAt;
  }

  /**
   * The peer answered at the address of another member. If all members have exchanged their addresses, no hello is
   * admitted, and only these refusals tell where the peers are.
   */
  foundAt(peer: MemberId, peerUrl: string): void {
    const record = this.#records.get(peer);
    // A repeated refusal must not change the list, because each change makes the dialling begin at its start.
    if (record !== undefined && record.soughtAt[0] !== peerUrl) record.soughtAt = [peerUrl];
  }

  /** Adds the addresses of all members to those at which the peer is sought, since it may have taken any of them. */
  searchFor(peer: MemberId, ownFormerUrl: string): void {
    const record = this.#record(peer);
    const configured = [...this.#records.values()].flatMap(({ configuredUrl }) => configuredUrl ?? []);
    record.soughtAt = [...new Set([...record.soughtAt, ownFormerUrl, ...configured])];
  }

  /**
   * Called when the peer is first dialled at its configured address. Call the returned function when that attempt has
   * ended.
   */
  dials(peer: MemberId, peerUrl: string): () => void {
    const record = this.#record(peer);
    const { promise: ended, resolve } = Promise.withResolvers<void>();
    record.configuredUrl = peerUrl;
    record.firstDial = { peerUrl, ended };
    return () => {
      record.firstDial = undefined;
      resolve();
    };
  }

  /**
   * For a process that is not at the configured address: settles when the first attempt there has ended, so that
   * another process there is known.
   */
  firstDial(hello: PeerHello): Promise<void> | undefined {
    const dial = this.#records.get(hello.from)?.firstDial;
    const isElsewhere = hello.peerUrl !== "" && hello.peerUrl !== dial?.peerUrl;
    return isElsewhere ? dial?.ended : undefined;
  }

  /** An outgoing connection was welcomed. Call the returned function when it ends. */
  reached(peer: MemberId, link: ProcessLink): () => void {
    const { outgoing } = this.#record(peer);
    outgoing.add(link);
    return () => outgoing.delete(link);
  }

  /** Connections with other processes of the member that sent the hello. */
  otherProcesses(hello: PeerHello): readonly ProcessLink[] {
    const record = this.#records.get(hello.from);
    if (record === undefined) return [];
    const inbound = [...record.inbound.values()].map((link) => ({
      process: link.hello,
      peerUrl: link.hello.peerUrl,
      ping: () => link.ping(),
    }));
    return [...inbound, ...record.outgoing].filter(({ process }) => !isSameProcess(process, hello));
  }

  /** Another process of the member answered, so this one was started while that one was running. */
  noteRefused(hello: PeerHello, atMs: number): void {
    this.#record(hello.from).refused = { process: hello, atMs };
  }

  /** The time of the last refusal of this process because another one answered. */
  refusedAtMs(hello: PeerHello): number | undefined {
    const refused = this.#records.get(hello.from)?.refused;
    return refused !== undefined && isSameProcess(refused.process, hello) ? refused.atMs : undefined;
  }

  /** The peer reset or closed an established connection. */
  lost(token: LinkToken): void {
    const record = this.#records.get(token.peer);
    if (record === undefined || record.losses !== token.lossesBefore) return;
    record.losses += 1;
    this.#handler.disconnected(token.peer);
  }

  /** Whether no newer incarnation of the peer was seen. Otherwise the hello is outdated (A14). */
  isCurrent(hello: PeerHello): boolean {
    return hello.incarnation >= (this.#records.get(hello.from)?.incarnation ?? 0n);
  }

  /** Whether a stream with the same identity is admitted and open. */
  isAdmitted(hello: PeerHello): boolean {
    const inbound = this.#records.get(hello.from)?.inbound.values() ?? [];
    for (const link of inbound) if (sameIdentity(link.hello, hello)) return true;
    return false;
  }

  /**
   * Registers an admitted stream. It replaces the peer's last stream of this kind. If it belongs to another process,
   * all streams of the former process are ended, because that one no longer answers.
   */
  opened(link: InboundLink): LinkToken {
    const { from, incarnation } = link.hello;
    const record = this.#record(from);
    assert(incarnation >= record.incarnation, "a stream of an older incarnation must be refused");
    const former = [...record.inbound.values()].filter((other) => !isSameProcess(other.hello, link.hello));
    if (former.length > 0) {
      const token = this.established(from);
      for (const other of former) this.#end(record, other, "another process of the member arrived");
      this.lost(token);
    }
    const same = record.inbound.get(link.kind);
    if (same !== undefined) this.#end(record, same, "the peer opened another");
    const hasStarted = incarnation > record.incarnation;
    record.incarnation = incarnation;
    record.heardAt = addressesHeard(link.hello, link.remoteAddress);
    record.inbound.set(link.kind, link);
    if (hasStarted) this.#handler.started(from);
    return this.established(from);
  }

  closed(link: InboundLink): void {
    const inbound = this.#records.get(link.hello.from)?.inbound;
    if (inbound?.get(link.kind) === link) inbound.delete(link.kind);
  }

  /** The member is no longer a peer. Its next hello must pass `admit` again. */
  forget(peer: MemberId): void {
    const record = this.#records.get(peer);
    if (record === undefined) return;
    for (const link of record.inbound.values()) this.#end(record, link, "not a peer any more");
    this.#records.delete(peer);
  }

  #end(record: PeerRecord, link: InboundLink, reason: string): void {
    record.inbound.delete(link.kind);
    link.close(reason);
  }

  #record(peer: MemberId): PeerRecord {
    let record = this.#records.get(peer);
    if (record === undefined) {
      record = {
        traffic: new PeerTraffic(),
        losses: 0,
        incarnation: 0n,
        inbound: new Map(),
        outgoing: new Set(),
        heardAt: [],
        soughtAt: [],
        configuredUrl: undefined,
        firstDial: undefined,
        refused: undefined,
      };
      this.#records.set(peer, record);
    }
    return record;
  }
}

function sameIdentity(one: PeerHello, other: PeerHello): boolean {
  return (
    one.clusterId === other.clusterId &&
    one.from === other.from &&
    one.to === other.to &&
    isSameProcess(one, other) &&
    one.protocolVersion === other.protocolVersion
  );
}
