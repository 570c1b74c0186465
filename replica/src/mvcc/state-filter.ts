import { missingKeysText } from "./damage-texts.ts";
import { type KeyState, lastChangeAt, type Revision } from "./history.ts";
import type { HistoryRecords } from "./history-records.ts";
import { decodeEventState, eventKey, eventKeyText } from "./records.ts";

/** If more keys change during one read, some count twice. Missing keys may then go unnoticed. */
const CHANGED_MAX_KEYS = 100_000;

/** The memory for the last changes of keys, and the estimate for an entry without its key. */
const CACHE_MAX_BYTES = 8 * 1024 * 1024;
const CACHE_ENTRY_BYTES = 80;

/**
 * Selects the changes that lead to the state at a revision, and counts the keys of that state. It must see all changes up
 * to the revision in order. The store may change meanwhile, but must not remove history.
 */
export class StateFilter {
  readonly #records: HistoryRecords;
  readonly #revision: number;
  readonly #expectedKeys: number;
  /** Positions of changes that were counted as a key. The next change of the same key takes that count back. */
  readonly #counted = new Set<string>();
  /** Results of `lastChangeAt` by key. They save a lookup in the store for each replaced change. */
  readonly #lastChanges = new Map<string, number>();
  #cacheBytes = 0;
  #keys = 0;
  #isOutdated = false;

  /** @param expectedKeys at least this many keys exist at the revision */
  constructor(records: HistoryRecords, revision: number, expectedKeys: number) {
    this.#records = records;
    this.#revision = revision;
    this.#expectedKeys = expectedKeys;
  }

  /**
   * Selects the last change of each key up to the revision. If a key was created again after a compaction, its chain does
   * not lead to that change, and all of its remaining changes are selected.
   */
  selects({ main, sub }: Revision, record: Uint8Array): boolean {
    const text = eventKeyText(record);
    const cached = this.#lastChanges.get(text);
    if (cached !== undefined && main < cached) return false;
    // A long scan must not replace the cached states of the keys in use.
    const newest = this.#records.newestState(eventKey(record));
    if (newest === undefined) return false;
    if (cached === undefined) {
      const last = this.#findLastChange(newest);
      if (last !== main) this.#remember(text, last);
      if (main < last) return false;
    }
    if (newest.main > this.#revision) {
      this.#countChanged(main, sub, record);
      return true;
    }
    if (newest.main < main) this.#isOutdated = true;
    const isLive = newest.main === main && newest.sub === sub && !newest.deleted;
    if (isLive) this.#keys++;
    return isLive;
  }

  /** After the last change: why the selected ones are not the whole state. Only a damaged store has a reason (B7). */
  get damage(): string | undefined {
    if (this.#isOutdated) return "a key is older than one of its changes";
    return missingKeysText(this.#keys, this.#expectedKeys);
  }

  #findLastChange(newest: KeyState): number {
    return lastChangeAt(newest, this.#revision, (main, sub) => {
      const record = this.#records.overlay.event(main, sub);
      return record === undefined ? undefined : decodeEventState(main, sub, record);
    });
  }

  #remember(text: string, last: number): void {
    if (this.#cacheBytes >= CACHE_MAX_BYTES) {
      this.#lastChanges.clear();
      this.#cacheBytes = 0;
    }
    this.#lastChanges.set(text, last);
    this.#cacheBytes += CACHE_ENTRY_BYTES + text.length;
  }

  #countChanged(main: number, sub: number, record: Uint8Array): void {
    const { previousMain, previousSub, deleted } = decodeEventState(main, sub, record);
    if (this.#counted.delete(`${previousMain}.${previousSub}`)) this.#keys--;
    if (deleted) return;
    this.#keys++;
    if (this.#counted.size < CHANGED_MAX_KEYS) this.#counted.add(`${main}.${sub}`);
  }
}
