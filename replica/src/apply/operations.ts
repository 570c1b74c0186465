import {
  DELETE_MAX_KEYS,
  DELETE_STEP_MAX_KEYS,
  ENTRY_RESULT_MAX_BYTES,
  TURN_CHANGE_BYTES,
  TURN_MAX_RECORDS,
  TURN_RESULT_BYTES,
  TURN_SCAN_KEYS,
  TXN_RESULT_MAX_BYTES,
} from "../mvcc/limits.ts";
import type { StepTimer } from "../mvcc/step-budget.ts";
import type { Store } from "../mvcc/store.ts";
import { AccessState } from "./access-state.ts";
import type { ClusterState } from "./cluster-state.ts";
import { DueTimes } from "./due-times.ts";
import { Leases } from "./leases.ts";
import { LongDelete } from "./long-delete.ts";
import type {
  DeleteOperation,
  ExpireOperation,
  PutOperation,
  TxnOperation,
  WriteOperation,
  WriteResult,
} from "./operation.ts";
import { Samples } from "./samples.ts";
import { Sessions } from "./sessions.ts";
import { applyTxn, returnedBytes } from "./txn.ts";
import { TxnMeter } from "./txn-meter.ts";

/** Applies operations from cluster version 3 on. */
export class Operations {
  readonly access: AccessState;
  readonly due: DueTimes;
  readonly leases: Leases;
  readonly sessions: Sessions;
  readonly samples: Samples;
  readonly #store: Store;
  readonly #deleteStepMaxKeys: number;
  /** The unfinished delete of the current operation. */
  #delete: LongDelete | undefined;
  /** Bytes that the transactions of the current entry have returned. */
  #returnedBytes = 0;
  /** Keys that transactions have read in this turn. */
  #scannedKeys = 0;
  /** Bytes of keys and values in the results of this turn. */
  #turnBytes = 0;
  /** The records of the next batch when this turn began. */
  #recordsBefore = 0;
  /** The bytes of the next batch when this turn or this entry began. */
  #bytesBefore = 0;

  constructor(store: Store, state: ClusterState, deleteStepMaxKeys = DELETE_STEP_MAX_KEYS) {
    this.#store = store;
    this.#deleteStepMaxKeys = deleteStepMaxKeys;
    this.access = new AccessState(store);
    this.due = new DueTimes(store.overlay);
    this.leases = new Leases({ store, state, due: this.due });
    this.sessions = new Sessions({ store, state, due: this.due });
    this.samples = new Samples(store, state);
  }

  /** Keys that the current operation has deleted so far. */
  get deletedSoFar(): number {
    return this.#delete?.deleted ?? 0;
  }

  /** Whether the next operation should wait for another turn. No result depends on it. */
  endsTurn(next: WriteOperation): boolean {
    const { activeRecords, activeBytes } = this.#store.overlay;
    // A new batch has begun if there are fewer.
    this.#recordsBefore = Math.min(this.#recordsBefore, activeRecords);
    this.#bytesBefore = Math.min(this.#bytesBefore, activeBytes);
    const isLong =
      this.#endsBatchBefore(next) ||
      this.#scannedKeys >= TURN_SCAN_KEYS ||
      this.#turnBytes >= TURN_RESULT_BYTES ||
      activeBytes - this.#bytesBefore >= TURN_CHANGE_BYTES ||
      activeRecords - this.#recordsBefore >= TURN_MAX_RECORDS;
    if (!isLong) return false;
    this.#scannedKeys = 0;
    this.#turnBytes = 0;
    this.#recordsBefore = activeRecords;
    this.#bytesBefore = activeBytes;
    return true;
  }

  /**
   * Deleting a role rewrites each of its users, and ACCESS_MAX_BYTES allows up to 190,000. So many records fit only into
   * a nearly empty batch. Returns true only once for a batch, so that a caller that never flushes does not wait forever.
   */
  #endsBatchBefore(next: WriteOperation): boolean {
    if (next.type !== "access" || next.change.action !== "delete-role") return false;
    const { overlay } = this.#store;
    return overlay.activeRecords >= TURN_MAX_RECORDS && overlay.endBatch();
  }

  /**
   * Called before the first operation of an entry, and with earlier results when an entry continues after a restart.
   */
  begin(results: readonly WriteResult[]): void {
    this.#returnedBytes = 0;
    this.#bytesBefore = this.#store.overlay.activeBytes;
    for (const result of results) this.#count(result);
  }

  /** Repeated results count too, because after a restart they cannot be told from new ones. */
  #count(result: WriteResult): void {
    if (result.type !== "txn" && !("previous" in result)) return;
    const bytes = returnedBytes({ steps: [result] });
    this.#turnBytes += bytes;
    // The replicated limit is for transactions only. The proposer limits the previous values of other writes.
    if (result.type === "txn") this.#returnedBytes += bytes;
  }

  /** The next operation had already deleted this many keys before the restart. */
  resume(deleted: number): void {
    this.#delete = this.#beginDelete(deleted);
  }

  /** Returns undefined if the operation needs another step. */
  apply(operation: WriteOperation, isLate: StepTimer): WriteResult | undefined {
    const { request, digest = 0, caller } = operation;
    // A later step of an operation is part of what was permitted.
    const refusal = this.#delete === undefined ? this.access.refusal(caller, operation) : undefined;
    if (refusal !== undefined) return { type: "refused", refusal };
    const answer = request === undefined ? undefined : this.sessions.answer(request, digest);
    if (answer !== undefined) {
      this.#count(answer);
      return answer;
    }
    const result = this.#apply(operation, isLate);
    if (result === undefined) return undefined;
    this.#delete = undefined;
    this.#count(result);
    if (request !== undefined) this.sessions.remember(request, digest, result);
    return result;
  }

  #apply(operation: WriteOperation, isLate: StepTimer): WriteResult | undefined {
    switch (operation.type) {
      case "put":
        return this.#put(operation);
      case "delete":
        return this.#deleteKeys(operation, isLate);
      case "compact": {
        const result = this.#store.compact(operation.revision, true);
        if (result.type === "compact") this.samples.dropBelow(operation.revision);
        return result;
      }
      case "raise-revision":
        this.#store.raiseRevision(operation.revision);
        return { type: "raise-revision", revision: this.#store.revision };
      case "txn":
        return this.#txn(operation);
      case "lease-grant":
        return this.leases.grant(operation.lease, operation.ttlMs);
      case "lease-renew":
        return this.leases.renew(operation.lease);
      case "lease-revoke":
        return this.#revoke(operation.lease, isLate);
      case "session-open":
        return this.sessions.open(operation.session, operation.ttlMs);
      case "session-close":
        this.sessions.close(operation.session);
        return { type: "session-close" };
      case "expire":
        return this.#expire(operation, isLate);
      case "access":
        return this.access.apply(operation.change);
    }
  }

  #txn(txn: TxnOperation): WriteResult {
    const meter = new TxnMeter({
      returnMaxBytes: Math.min(
        TXN_RESULT_MAX_BYTES,
        Math.max(0, ENTRY_RESULT_MAX_BYTES - this.#returnedBytes),
      ),
    });
    const result = applyTxn({ store: this.#store, leases: this.leases, meter }, txn);
    this.#scannedKeys += meter.scannedKeys;
    // A refused transaction returns nothing, but has read its values.
    if (result.type === "refused") this.#turnBytes += meter.returnedBytes;
    return result;
  }

  #put(put: PutOperation): WriteResult {
    const { lease } = put;
    if (lease === 0n || this.leases.get(lease) !== undefined) return this.#store.put(put);
    return { type: "refused", refusal: { reason: "lease-not-found", lease } };
  }

  /** Deletes any number of keys, unless the caller wants their previous values. */
  #deleteKeys(operation: DeleteOperation, isLate: StepTimer): WriteResult | undefined {
    if (operation.end === undefined || operation.previous)
      return this.#store.delete(operation, DELETE_MAX_KEYS);
    const deletion = this.#longDelete();
    const revision = deletion.ofRange(operation, isLate);
    if (revision === undefined) return undefined;
    return { type: "delete", revision, deleted: deletion.deleted, previous: [] };
  }

  #revoke(lease: bigint, isLate: StepTimer): WriteResult | undefined {
    if (this.leases.get(lease) === undefined) {
      return { type: "refused", refusal: { reason: "lease-not-found", lease } };
    }
    const end = this.#end(lease, isLate);
    return end === undefined ? undefined : { type: "lease-revoke", ...end };
  }

  /** Checks again whether the lease or session has ended: an earlier entry may have renewed it. */
  #expire({ kind, id }: ExpireOperation, isLate: StepTimer): WriteResult | undefined {
    const none = { revision: this.#store.revision, deleted: 0 };
    if (kind === "session") {
      if (this.sessions.isOver(id)) this.sessions.close(id);
      return { type: "expire", ...none };
    }
    if (this.#delete === undefined && !this.leases.isOver(id)) return { type: "expire", ...none };
    const end = this.#end(id, isLate);
    return end === undefined ? undefined : { type: "expire", ...end };
  }

  #end(lease: bigint, isLate: StepTimer): { revision: bigint; deleted: number } | undefined {
    const deletion = this.#longDelete();
    const revision = deletion.ofLease(lease, isLate);
    if (revision === undefined) return undefined;
    this.leases.remove(lease);
    return { revision, deleted: deletion.deleted };
  }

  #longDelete(): LongDelete {
    this.#delete ??= this.#beginDelete(0);
    return this.#delete;
  }

  #beginDelete(deleted: number): LongDelete {
    return new LongDelete(this.#store, { deleted, stepMaxKeys: this.#deleteStepMaxKeys });
  }
}
