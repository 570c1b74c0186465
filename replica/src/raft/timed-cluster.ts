import type { SeededRandom } from "@rstore/proto/testing/seeded-random";
import { MemoryStorage } from "./memory-storage.ts";
import { RawNode } from "./raw-node.ts";
import { configuration } from "./solo-member.ts";
import { TRANSCRIPT_OPTIONS } from "./transcript-cluster.ts";
import type { MemberId, Message, Ready } from "./types.ts";

export interface TimedOptions {
  readonly voters: number;
  readonly random: SeededRandom;
  /** The longest delay of a message or disk write. All times here are in ticks. */
  readonly delayMax: number;
  readonly flushMax: number;
}

export const timedLimits = { ...TRANSCRIPT_OPTIONS, electionTimeoutTicks: 100, heartbeatTicks: 10 };

interface Event {
  readonly at: number;
  readonly run: () => void;
}

/** Voters that tick at different moments, with delayed messages and disk writes, to measure how long elections take. */
export class TimedCluster {
  now = 0;
  readonly nodes = new Map<MemberId, RawNode>();
  #isolated: MemberId | undefined;
  readonly #options: TimedOptions;
  readonly #storages = new Map<MemberId, MemoryStorage>();
  readonly #diskFree = new Map<MemberId, number>();
  /** Messages between two members keep their order. */
  readonly #linkFree = new Map<string, number>();
  #events: Event[] = [];

  constructor(options: TimedOptions) {
    this.#options = options;
    const { voters, random } = options;
    const ids = Array.from({ length: voters }, (_, at) => BigInt(at + 1));
    for (const id of ids) {
      const storage = MemoryStorage.bootstrapped(configuration(ids));
      this.#storages.set(id, storage);
      this.nodes.set(id, new RawNode({ ...timedLimits, id, random: () => random.next() }, storage));
      this.#tickAt(id, random.next());
    }
  }

  get leader(): MemberId | undefined {
    const leaders = [...this.nodes].filter(([, node]) => node.role === "leader");
    leaders.sort(([, a], [, b]) => Number(b.term - a.term));
    return leaders[0]?.[0];
  }

  /** Returns whether the condition held before the tick `until`. */
  runUntil(until: number, isDone: () => boolean = () => false): boolean {
    while (!isDone()) {
      const next = this.#events.reduce((a, b) => (b.at < a.at ? b : a));
      if (next.at > until) {
        this.now = until;
        return false;
      }
      this.#events.splice(this.#events.indexOf(next), 1);
      this.now = next.at;
      next.run();
    }
    return true;
  }

  /** Kills the process of a member. The others notice the reset of their connections at different moments. */
  kill(killed: MemberId): void {
    const { random, delayMax } = this.#options;
    this.isolate(killed);
    for (const [id, node] of this.nodes) {
      if (id === killed) continue;
      this.#at(this.now + random.next() * delayMax, () => {
        node.peerDisconnected(killed);
        this.#drain(id);
      });
    }
  }

  isolate(member: MemberId): void {
    this.#isolated = member;
  }

  #at(at: number, run: () => void): void {
    this.#events.push({ at, run });
  }

  #tickAt(id: MemberId, at: number): void {
    this.#at(at, () => {
      this.nodes.get(id)!.tick();
      this.#drain(id);
      this.#tickAt(id, at + 1);
    });
  }

  #drain(id: MemberId): void {
    const node = this.nodes.get(id)!;
    while (node.hasReady()) {
      const ready = node.ready();
      this.#send(ready.messages);
      this.#write(id, ready);
      const last = ready.committedEntries.at(-1);
      if (last !== undefined) node.applied(last.index);
    }
  }

  #write(id: MemberId, ready: Ready): void {
    if (ready.appendToken === undefined) return;
    const { random, flushMax } = this.#options;
    const storage = this.#storages.get(id)!;
    storage.write(ready);
    // A Ready that has only messages waits for the earlier writes, and needs no flush of its own.
    const needsFlush = ready.hardState !== undefined || ready.entries.length > 0;
    const at = Math.max(this.now, this.#diskFree.get(id) ?? 0) + (needsFlush ? random.next() * flushMax : 0);
    this.#diskFree.set(id, at);
    this.#at(at, () => {
      this.#send(ready.messagesAfterAppend);
      this.nodes.get(id)!.appended(ready.appendToken!);
      this.#drain(id);
    });
  }

  #send(messages: readonly Message[]): void {
    const { random, delayMax } = this.#options;
    for (const message of messages) {
      const { from, to } = message;
      const link = `${from}>${to}`;
      const at = Math.max(this.#linkFree.get(link) ?? 0, this.now + random.next() * delayMax);
      this.#linkFree.set(link, at);
      this.#at(at, () => {
        if (from === this.#isolated || to === this.#isolated) return;
        this.nodes.get(to)!.step(message);
        this.#drain(to);
      });
    }
  }
}
