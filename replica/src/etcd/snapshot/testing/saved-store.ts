import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import type { PutOperation, TxnStep, WriteOperation, WriteResult } from "../../../apply/operation.ts";
import { replicaOf } from "../../../rpc/member-harness.ts";
import { until } from "../../../rpc/rpc-harness.ts";
import { openLoneMember, soon } from "../../../runtime/lone-member-harness.ts";
import type { Replica } from "../../../runtime/replica.ts";
import type { StateReads } from "../../../runtime/replica-api.ts";
import type { SnapshotApi } from "../read-state.ts";
import { type SnapshotPart, Snapshots } from "../snapshots.ts";

/** The answers of a member that a test can replace. */
type Answers = SnapshotApi & StateReads;

/** A real store, for tests that take snapshots. */
export interface SavedStore {
  readonly api: Replica;
  readonly dataDir: string;
  /** `changed` replaces some of the member's answers. */
  snapshots(changed?: Partial<Answers>): Snapshots;
  write(...operations: readonly WriteOperation[]): Promise<readonly WriteResult[]>;
  /** Returns the file that `etcdctl snapshot save` would write. */
  save(changed?: Partial<Answers>): Promise<Buffer>;
  close(): Promise<void>;
}

export async function openSavedStore(): Promise<SavedStore> {
  const dataDir = mkdtempSync(join(tmpdir(), "rstore-snapshot-"));
  const lone = await openLoneMember({ path: dataDir, support: { clusterVersionSupported: 3 } });
  await until(() => lone.member.clusterVersion.applied === 3, "cluster version 3");
  const api = replicaOf(lone);
  const snapshots = (changed: Partial<Answers> = {}): Snapshots => {
    const state: StateReads = {
      whenRoom: (options, read) => api.whenRoom(options, read),
      takeRangePlace: (heldBytes, call) => api.takeRangePlace(heldBytes, call),
      openScan: (call) => api.openScan(call),
      get: (key, revision) => api.get(key, revision),
      range: (request, options) => api.range(request, options),
      rangeStep: (query) => api.rangeStep(query),
      planTxn: (txn) => api.planTxn(txn),
      leases: api.leases,
      openHistory: (after) => api.openHistory(after),
      revisionTimes: (since, limit) => api.revisionTimes(since, limit),
      access: api.access,
      ...changed,
    };
    const answers: SnapshotApi = {
      answerState: () => api.answerState(),
      status: () => api.status(),
      read: (options, now) => api.read(options, () => now(state)),
      ...changed,
    };
    return new Snapshots(answers, { dataDir, reserveBytes: 0 });
  };
  return {
    api,
    dataDir,
    snapshots,
    async write(...operations) {
      const outcomes = await api.write(operations, { deadlineMs: soon(), forward: false });
      return outcomes.map((outcome) => {
        expect(outcome.type).not.toMatch(/failed|refused/);
        return outcome as WriteResult;
      });
    },
    save: (changed) => joined(snapshots(changed).stream(new AbortController().signal)),
    async close() {
      await lone.close();
      rmSync(dataDir, { recursive: true, force: true });
    },
  };
}

async function joined(parts: AsyncIterable<SnapshotPart>): Promise<Buffer> {
  const blobs: Uint8Array[] = [];
  const left: bigint[] = [];
  for await (const { blob, remainingBytes } of parts) {
    blobs.push(blob);
    left.push(remainingBytes);
  }
  // Every part must name the exact number of bytes that follow.
  let remaining = 0n;
  for (let part = blobs.length - 2; part >= 0; part--) {
    expect(left[part]).toBe(remaining);
    remaining += BigInt(blobs[part]!.length);
  }
  return Buffer.concat(blobs);
}

export function put(key: string, value: string | Uint8Array, lease = 0n): PutOperation {
  return {
    type: "put",
    key: Buffer.from(key),
    value: Buffer.from(value),
    lease,
    previous: false,
    expectedModRevision: undefined,
  };
}

export function remove(start: string, end?: string): WriteOperation & TxnStep {
  return {
    type: "delete",
    start: Buffer.from(start),
    end: end === undefined ? undefined : Buffer.from(end),
    previous: false,
    expectedModRevision: undefined,
  };
}

/** Changes everything at one revision. */
export function together(...success: readonly TxnStep[]): WriteOperation {
  return { type: "txn", compares: [], success, failure: [] };
}
