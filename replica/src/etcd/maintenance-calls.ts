import { setTimeout as pause } from "node:timers/promises";
import {
  AlarmRequest_AlarmAction as AlarmAction,
  type AlarmMember,
  type AlarmRequest,
  type AlarmResponse,
  AlarmType,
  type DefragmentResponse,
  type HashKVRequest,
  type HashKVResponse,
  type HashResponse,
  type SnapshotResponse,
  type StatusResponse,
} from "@rstore/proto/etcd/rpc";
import type { CallOptions } from "../runtime/replica-api.ts";
import type { LongContext } from "./call-table.ts";
import { headerFrom, revisionFromWire } from "./convert.ts";
import type { EtcdParts } from "./etcd-parts.ts";
import { Snapshots } from "./snapshot/snapshots.ts";
import { ETCD_STORAGE_VERSION, ETCD_VERSION } from "./version.ts";

/** Longer than the replica needs to write a removal of history and to measure its space again. */
const SPACE_WAIT_MAX_MS = 3_000;
const SPACE_CHECK_MS = 50;

/** The calls of etcd's Maintenance service. */
export class MaintenanceCalls {
  readonly #parts: EtcdParts;
  readonly #snapshots: Snapshots;

  constructor(parts: EtcdParts) {
    this.#parts = parts;
    this.#snapshots = new Snapshots(parts.api, parts.config);
  }

  status(): StatusResponse {
    const { api } = this.#parts;
    const state = api.answerState();
    const { commitIndex, appliedIndex, storeBytesUsed, storeBytesQuota, role } = api.status();
    const alarms = this.#alarms().map(() => `memberID:${state.memberId} alarm:NOSPACE `);
    return {
      $typeName: "etcdserverpb.StatusResponse",
      header: headerFrom(state),
      version: ETCD_VERSION,
      dbSize: BigInt(storeBytesUsed),
      leader: state.leaderId,
      raftIndex: commitIndex,
      raftTerm: state.term,
      raftAppliedIndex: appliedIndex,
      errors: state.leaderId === 0n ? ["etcdserver: no leader", ...alarms] : alarms,
      dbSizeInUse: BigInt(storeBytesUsed),
      isLearner: role === "learner",
      storageVersion: ETCD_STORAGE_VERSION,
      dbSizeQuota: BigInt(storeBytesQuota),
      downgradeInfo: { $typeName: "etcdserverpb.DowngradeInfo", enabled: false, targetVersion: "" },
    };
  }

  /** An alarm ends with its cause, so clients can't deactivate it. */
  alarm({ action, alarm }: AlarmRequest): AlarmResponse {
    const isIncluded =
      action === AlarmAction.GET && (alarm === AlarmType.NONE || alarm === AlarmType.NOSPACE);
    const header = headerFrom(this.#parts.api.answerState());
    return { $typeName: "etcdserverpb.AlarmResponse", header, alarms: isIncluded ? this.#alarms() : [] };
  }

  #alarms(): AlarmMember[] {
    const { api, isFull } = this.#parts;
    if (!isFull()) return [];
    const { memberId: memberID } = api.answerState();
    return [{ $typeName: "etcdserverpb.AlarmMember", memberID, alarm: AlarmType.NOSPACE }];
  }

  /**
   * The store needs no defragmentation. But scripts expect that the space of a compaction is free after one, so a full
   * member waits for it.
   */
  async defragment(call: CallOptions): Promise<DefragmentResponse> {
    const { api, isFull } = this.#parts;
    await api.permit({ type: "administer" }, call);
    if (isFull()) await api.historyRemoved(call);
    const nowMs = performance.now();
    const endMs = nowMs + Math.min(SPACE_WAIT_MAX_MS, (call.deadlineMs - nowMs) / 2);
    while (isFull() && performance.now() < endMs) await pause(SPACE_CHECK_MS);
    return { $typeName: "etcdserverpb.DefragmentResponse", header: headerFrom(api.answerState()) };
  }

  /** The hash is equal on all members at the same revision, but differs from the hash of etcd. */
  async hashKV({ revision }: HashKVRequest, call: CallOptions): Promise<HashKVResponse> {
    const { api } = this.#parts;
    const asked = revisionFromWire(revision);
    const answer = await api.hash(asked, call);
    return {
      $typeName: "etcdserverpb.HashKVResponse",
      // Writes may raise the revision during the hashing. Older clients read the hashed revision from the header.
      header: headerFrom(api.answerState(), asked === undefined ? answer.revision : undefined),
      hash: Number(BigInt.asUintN(32, answer.hash ^ (answer.hash >> 32n))),
      // Before the first compaction, etcd answers -1.
      compactRevision: answer.compactedRevision === 0n ? -1n : answer.compactedRevision,
      hashRevision: answer.revision,
    };
  }

  async hash(call: CallOptions): Promise<HashResponse> {
    const { header, hash } = await this.hashKV(
      { $typeName: "etcdserverpb.HashKVRequest", revision: 0n },
      call,
    );
    return { $typeName: "etcdserverpb.HashResponse", header: header!, hash };
  }

  async *snapshot({ signal, callOptions }: LongContext): AsyncGenerator<SnapshotResponse> {
    const { api } = this.#parts;
    const options = callOptions();
    await api.permit({ type: "back-up" }, options);
    const header = headerFrom(api.answerState());
    for await (const { remainingBytes, blob } of this.#snapshots.stream(signal, options.requests)) {
      yield {
        $typeName: "etcdserverpb.SnapshotResponse",
        header,
        remainingBytes,
        blob,
        version: ETCD_STORAGE_VERSION,
      };
    }
  }
}
