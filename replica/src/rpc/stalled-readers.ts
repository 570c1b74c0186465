import type { Socket } from "node:net";
import type { Logger } from "../log.ts";
import { MIB } from "../runtime/setting-types.ts";
import { isMemoryShort, type MemoryUse } from "./memory-use.ts";

/** The share of the memory that stalled connections may keep when it is short. */
const KEPT_SHARE = 1 / 8;
/** A connection with fewer unsent bytes is never closed. */
const UNSENT_MIN_BYTES = 64 * 1024;
/** A connection is stalled if it has sent fewer bytes since the last sweep. Pings and renewals are no progress. */
const PROGRESS_MIN_BYTES = 16 * 1024;
/** A connection that has stalled for this many sweeps counts as stopped, and is closed first. */
export const STOPPED_SWEEPS = 30;

interface Backlog {
  readonly socket: Socket;
  readonly sentBytes: number;
  readonly unsentBytes: number;
  readonly stalledSweeps: number;
}

/**
 * Closes connections that don't take their data, when the memory of the replica is short. A stream may pause
 * for any time and keeps a message meanwhile, so one large value can take a megabyte for each watcher.
 */
export class StalledReaders {
  readonly #memory: () => MemoryUse;
  readonly #log: Logger | undefined;
  readonly #sockets = new Set<Socket>();
  #backlogs = new Map<Socket, Backlog>();

  constructor(memory: () => MemoryUse, log: Logger | undefined) {
    this.#memory = memory;
    this.#log = log;
  }

  /** With TLS, this must be the TLS socket. */
  add(socket: Socket): void {
    this.#sockets.add(socket);
    socket.once("close", () => this.#sockets.delete(socket));
  }

  /**
   * `waitingBytes` are those that are not written to a socket yet. `unaryBytes` may stay in addition, because admission.ts
   * limits the size and time of such responses.
   */
  sweep(waitingBytes: (socket: Socket) => number, unaryBytes: number): void {
    const earlier = this.#backlogs;
    this.#backlogs = new Map();
    for (const socket of this.#sockets) {
      const unsentBytes = socket.writableLength + waitingBytes(socket);
      if (unsentBytes < UNSENT_MIN_BYTES) continue;
      const sentBytes = socket.bytesWritten - socket.writableLength;
      const before = earlier.get(socket);
      const isStalled = before && sentBytes - before.sentBytes < PROGRESS_MIN_BYTES;
      const stalledSweeps = isStalled ? before.stalledSweeps + 1 : 0;
      this.#backlogs.set(socket, { socket, sentBytes, unsentBytes, stalledSweeps });
    }
    const stalled = [...this.#backlogs.values()].filter(({ stalledSweeps }) => stalledSweeps > 0);
    if (stalled.length > 0) this.#makeRoom(stalled, unaryBytes);
  }

  #makeRoom(stalled: readonly Backlog[], unaryBytes: number): void {
    const memory = this.#memory();
    if (!isMemoryShort(memory)) return;
    const totalBytes = stalled.reduce((sum, { unsentBytes }) => sum + unsentBytes, 0);
    let keptBytes = totalBytes;
    let connections = 0;
    for (const { socket, unsentBytes } of stalled.toSorted((a, b) => rankOf(a) - rankOf(b))) {
      if (keptBytes <= memory.memoryBytes * KEPT_SHARE + unaryBytes) break;
      socket.destroy();
      keptBytes -= unsentBytes;
      connections++;
    }
    if (connections === 0) return;
    this.#log?.record("connection.stalled", {
      connections,
      unsentMiB: Math.ceil((totalBytes - keptBytes) / MIB),
    });
  }
}

/** Stopped connections are closed first, and then the newest. On a slow link, the older ones can finish. */
function rankOf({ stalledSweeps }: Backlog): number {
  return stalledSweeps >= STOPPED_SWEEPS ? 0 : stalledSweeps;
}
