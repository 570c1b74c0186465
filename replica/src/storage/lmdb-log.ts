import type { FatalError } from "../errors.ts";
import type { Entry } from "../raft/types.ts";
import type { Environment } from "./environment.ts";
import type { LogChange, LogMark, LogMedium } from "./log-medium.types.ts";
import { decodeLogRecord, encodeLogRecord, entryBytes, entryKey, type LogRecord } from "./log-record.ts";
import {
  baseConfigurationKey,
  boundsKey,
  encodeBaseConfiguration,
  encodeBounds,
  encodeIdentity,
  identityKey,
} from "./log-state.ts";
import type { EngineTable, EngineView } from "./machine.types.ts";
import type { StorageUsage } from "./types.ts";

/** The log as LMDB tables in `raft/`. Each commit is one transaction. */
export class LmdbLog implements LogMedium {
  readonly compactionStepEntries = 512;
  readonly #environment: Environment;
  readonly #entries: EngineTable;
  readonly #meta: EngineTable;
  /** After a commit that removes entries, reads use this older view until the commit is adopted. */
  #held: { readonly view: EngineView; readonly release: () => void } | undefined;

  constructor(environment: Environment) {
    this.#environment = environment;
    this.#entries = environment.table("log");
    this.#meta = environment.table("meta");
  }

  get failure(): FatalError | undefined {
    return this.#environment.options.gate.failure;
  }

  read(first: bigint): readonly Entry[] {
    return [this.#read(first).entry];
  }

  mark(index: bigint): LogMark {
    const { entry, position } = this.#read(index);
    return { term: entry.term, position };
  }

  #read(index: bigint): LogRecord {
    const environment = this.#environment;
    const key = entryKey(index);
    let record: Buffer | undefined;
    try {
      record = this.#entries.get(key, this.#held?.view);
    } catch (cause) {
      throw environment.damaged(`entry ${index} cannot be read`, cause);
    }
    if (!record) throw environment.damaged(`entry ${index} is missing`);
    const decoded = decodeLogRecord(key, record);
    if (decoded === "format") {
      throw environment.options.gate.raise("unknownFormat", `raft/: entry ${index} has an unknown format`);
    }
    if (decoded === "checksum") throw environment.damaged(`entry ${index} does not match its checksum`);
    return decoded;
  }

  commit(change: LogChange): Promise<void> {
    if (!forgetsEntries(change)) return this.#environment.commit(() => this.#queue(change));
    // LMDB shows a transaction as soon as it is durable, before the log has adopted it.
    const release = this.#environment.use();
    this.#held = { view: this.#environment.view(), release };
    return this.#environment
      .commit(() => this.#queue(change))
      .catch((error: unknown) => {
        this.adopt();
        throw error;
      });
  }

  adopt(): void {
    this.#held?.view.close();
    this.#held?.release();
    this.#held = undefined;
  }

  /** Runs within a batch, which becomes one transaction. */
  #queue({ pending, before, next }: LogChange): void {
    if (pending.resetTo) {
      this.#entries.clear();
    } else {
      for (let i = before.baseIndex + 1n; i <= next.baseIndex; i++) this.#entries.remove(entryKey(i));
      for (let i = next.lastIndex + 1n; i <= before.lastIndex; i++) this.#entries.remove(entryKey(i));
    }
    let position = next.lastPosition;
    for (const entry of pending.entries) position -= BigInt(entryBytes(entry));
    for (const entry of pending.entries) {
      position += BigInt(entryBytes(entry));
      const key = entryKey(entry.index);
      this.#entries.put(key, encodeLogRecord(key, entry, position));
    }
    if (pending.identity) this.#meta.put(identityKey, encodeIdentity(pending.identity));
    if (pending.baseConfiguration) {
      this.#meta.put(baseConfigurationKey, encodeBaseConfiguration(pending.baseConfiguration));
    }
    this.#meta.put(boundsKey, encodeBounds(next));
  }

  usage(): StorageUsage {
    return this.#environment.usage();
  }

  close(): Promise<void> {
    return this.#environment.close();
  }
}

function forgetsEntries({ pending, before, next }: LogChange): boolean {
  const first = pending.entries[0]?.index;
  const replaces = first !== undefined && first <= before.lastIndex;
  return pending.resetTo !== undefined || next.baseIndex > before.baseIndex || replaces;
}
