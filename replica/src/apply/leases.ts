import {
  ByteReader,
  ByteWriter,
  bytesFromText,
  keyAfter,
  numberedKey,
  VARINT_MAX_BYTES,
} from "../mvcc/bytes.ts";
import { LEASES_MAX } from "../mvcc/limits.ts";
import { UnknownFormatError } from "../mvcc/records.ts";
import type { Store } from "../mvcc/store.ts";
import type { ClusterState } from "./cluster-state.ts";
import type { DueTimes } from "./due-times.ts";
import type { WriteResult } from "./operation.ts";

/** Records in table `meta`: "lease/", id (8 bytes) → format (1 byte), TTL, deadline, time in due-times.ts. */
const PREFIX = bytesFromText("lease/");
const END = bytesFromText("lease0");
const FORMAT = 1;

export interface Lease {
  readonly ttlMs: number;
  /** Cluster time. */
  readonly deadlineMs: number;
  /** The lease's time in due-times.ts, which is never after the deadline. */
  readonly filedMs: number;
}

interface LeasesParts {
  readonly store: Store;
  readonly state: ClusterState;
  readonly due: DueTimes;
}

/**
 * The replicated leases. A renewal is committed before it is answered, so a new leader neither ends a lease early nor
 * extends it (C6, C7). `store.leaseKeys` has the attached keys.
 */
export class Leases {
  readonly #parts: LeasesParts;
  readonly #writer = new ByteWriter();

  constructor(parts: LeasesParts) {
    this.#parts = parts;
  }

  get(lease: bigint): Lease | undefined {
    const record = this.#parts.store.overlay.get("meta", numberedKey(PREFIX, lease));
    return record === undefined ? undefined : decodeLease(record);
  }

  /** At most `limit` ids after `after`, ascending. */
  list(after: bigint, limit: number): bigint[] {
    const ids: bigint[] = [];
    const range = { start: keyAfter(numberedKey(PREFIX, after)), end: END };
    for (const [key] of this.#parts.store.overlay.scan("meta", range)) {
      if (ids.length >= limit) break;
      ids.push(new ByteReader(key.subarray(PREFIX.length)).big64());
    }
    return ids;
  }

  grant(lease: bigint, ttlMs: number): WriteResult {
    if (this.get(lease) !== undefined) return { type: "refused", refusal: { reason: "lease-exists", lease } };
    if (this.#parts.state.leases >= LEASES_MAX) {
      return { type: "refused", refusal: { reason: "limit", subject: "leases_max", limit: LEASES_MAX } };
    }
    this.#add(lease, ttlMs);
    return { type: "lease-grant", lease, ttlMs };
  }

  /**
   * Adds a lease during a restore, unless it exists. The limit on leases does not apply, because the keys of a refused lease
   * would never expire.
   */
  adopt(lease: bigint, ttlMs: number): void {
    if (this.get(lease) === undefined) this.#add(lease, ttlMs);
  }

  renew(lease: bigint): WriteResult {
    const held = this.get(lease);
    if (held === undefined) return { type: "refused", refusal: { reason: "lease-not-found", lease } };
    this.#set(lease, { ...held, deadlineMs: this.#parts.state.timeMs + held.ttlMs });
    return { type: "lease-renew", lease, ttlMs: held.ttlMs };
  }

  /** Whether the lease has ended. A renewed one gets its new time in due-times.ts. */
  isOver(lease: bigint): boolean {
    const { state, due } = this.#parts;
    const held = this.get(lease);
    if (held === undefined) return false;
    const { deadlineMs, filedMs } = held;
    if (deadlineMs <= state.timeMs) return true;
    if (filedMs <= state.timeMs) {
      due.remove({ atMs: filedMs, kind: "lease", id: lease });
      due.add({ atMs: deadlineMs, kind: "lease", id: lease });
      this.#set(lease, { ...held, filedMs: deadlineMs });
    }
    return false;
  }

  /** Called when all keys of the lease are deleted. */
  remove(lease: bigint): void {
    const { store, state, due } = this.#parts;
    const held = this.get(lease);
    if (held === undefined) return;
    state.countLeases(-1);
    due.remove({ atMs: held.filedMs, kind: "lease", id: lease });
    const key = numberedKey(PREFIX, lease);
    store.overlay.delete("meta", key);
    store.mixData(key);
  }

  #add(lease: bigint, ttlMs: number): void {
    const { state, due } = this.#parts;
    const deadlineMs = state.timeMs + ttlMs;
    state.countLeases(1);
    due.add({ atMs: deadlineMs, kind: "lease", id: lease });
    this.#set(lease, { ttlMs, deadlineMs, filedMs: deadlineMs });
  }

  #set(lease: bigint, { ttlMs, deadlineMs, filedMs }: Lease): void {
    const writer = this.#writer;
    writer.begin(1 + 3 * VARINT_MAX_BYTES);
    writer.u8(FORMAT);
    writer.varint(ttlMs);
    writer.varint(deadlineMs);
    writer.varint(filedMs);
    const record = writer.end();
    const { store } = this.#parts;
    store.mixData(record);
    store.overlay.set("meta", numberedKey(PREFIX, lease), record);
  }
}

function decodeLease(record: Uint8Array): Lease {
  const reader = new ByteReader(record);
  const format = reader.u8();
  if (format !== FORMAT) throw new UnknownFormatError("lease", format);
  return { ttlMs: reader.varint(), deadlineMs: reader.varint(), filedMs: reader.varint() };
}
