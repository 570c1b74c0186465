import type { Fingerprint } from "@rstore/proto/backup/sections";
import { DAMAGED_STORE } from "@rstore/proto/words/subjects";
import type { Logger } from "../log.ts";
import { damagedStoreText } from "../mvcc/damage-texts.ts";
import type { Revision } from "../mvcc/history.ts";
import type { StateFilter } from "../mvcc/state-filter.ts";
import { StepMeter, type StepTime } from "../mvcc/step-budget.ts";
import type { Store } from "../mvcc/store.ts";
import { historyFingerprints } from "./history-fingerprints.ts";
import type { HistoryRemoval } from "./history-removal.ts";
import { storageRefusal } from "./lifecycle-errors.ts";
import type { RuntimeLimits } from "./limits.ts";
import { revisionRefusalError } from "./long-reads.ts";
import { type HistoryCursor, ReplicaError } from "./replica-api.ts";
import type { StateMachine } from "./state-machine.ts";

type Visit = Parameters<HistoryCursor["step"]>[0];

interface HistoryReaderParts {
  readonly machine: Pick<StateMachine, "store"> & { readonly history: Pick<HistoryRemoval, "hold"> };
  /** Whether the disk is so full that compacted history must be removed. */
  readonly isFull: () => boolean;
  readonly time?: StepTime;
  readonly log?: Logger | undefined;
  readonly limits: Pick<RuntimeLimits, "backupStepMaxKeys" | "backupStepMaxBytes">;
}

/** Later readers are refused at once. A caller retries for ever as long as each attempt makes progress. */
const damagedStores = new WeakMap<Store, string>();

function damageRefusal(damage: string): ReplicaError {
  return new ReplicaError("not-ready", damagedStoreText(damage), { detail: { subject: DAMAGED_STORE } });
}

/**
 * Reads the changes after a revision. For the whole state it reads all changes that the store has, without those that a
 * later one has replaced.
 */
export class HistoryReader implements HistoryCursor {
  readonly revision: bigint;
  readonly #parts: HistoryReaderParts;
  readonly #store: Store;
  /** Only for the whole state. */
  readonly #filter: StateFilter | undefined;
  readonly #release: () => void;
  #next: Revision;
  /** Whether the member may have removed history that this reader needs. */
  #isEnded = false;

  /** Throws ReplicaError compacted, future-revision or not-ready. */
  constructor(parts: HistoryReaderParts, after: bigint) {
    const { store } = parts.machine;
    const damage = damagedStores.get(store);
    if (damage !== undefined) throw damageRefusal(damage);
    this.#parts = parts;
    this.#store = store;
    const isWhole = after === 0n;
    this.#filter = isWhole ? store.stateFilter() : undefined;
    this.revision = store.revision;
    if (after > store.revision) throw revisionRefusalError({ reason: "future", revision: store.revision });
    this.#next = isWhole ? { main: 0, sub: 0 } : { main: Number(after) + 1, sub: 0 };
    const { main, sub } = store.changesLeftFrom;
    if (!isWhole && (main > this.#next.main || (main === this.#next.main && sub > 0))) {
      throw revisionRefusalError({ reason: "compacted", compactedRevision: store.compactedRevision });
    }
    this.#release = parts.machine.history.hold(() => {
      this.#isEnded = true;
    });
  }

  step(visit: Visit): boolean {
    this.#refuse();
    try {
      return this.#visitStep(visit);
    } catch (error) {
      throw storageRefusal(error);
    }
  }

  fingerprints(revision: bigint): readonly Fingerprint[] {
    this.#refuse();
    try {
      return historyFingerprints(this.#store, Number(revision));
    } catch (error) {
      throw storageRefusal(error);
    }
  }

  #visitStep(visit: Visit): boolean {
    const { backupStepMaxKeys: maxRecords, backupStepMaxBytes: maxBytes } = this.#parts.limits;
    const meter = new StepMeter({ maxRecords, maxBytes, time: this.#parts.time });
    const through = Number(this.revision);
    let isMore = false;
    this.#store.visitChanges(this.#next, (main, sub, record) => {
      if (main > through) return false;
      if (meter.spent) {
        this.#next = { main, sub };
        isMore = true;
        return false;
      }
      const counts = this.#filter?.selects({ main, sub }, record) ?? true;
      meter.spend(counts ? record.length : 0);
      if (counts) visit(main, sub, record);
      return true;
    });
    if (isMore) return true;
    this.#next = { main: through + 1, sub: 0 };
    const damage = this.#filter?.damage;
    if (damage === undefined) return false;
    damagedStores.set(this.#store, damage);
    // The caller turns to another member and succeeds, so the damage is easily overlooked.
    this.#parts.log?.record("store.incomplete", { damage });
    throw damageRefusal(damage);
  }

  close(): void {
    this.#isEnded = true;
    this.#release();
  }

  #refuse(): void {
    const { machine, isFull } = this.#parts;
    if (machine.store !== this.#store) {
      throw new ReplicaError("not-ready", "this member has received a snapshot meanwhile: start again");
    }
    // A full store is no reason to refuse a copy of it, as long as there is no history to remove.
    if (this.#isEnded || (isFull() && this.#store.compactionPending)) {
      const message =
        "this member has too little space on its disk or in its quota to keep history for a backup: wait for its compaction, or use another member";
      throw new ReplicaError("not-ready", message);
    }
  }
}
