import { ChangePacker } from "@rstore/proto/backup/changes";
import {
  type BackupLease,
  encodeFingerprints,
  encodeLeases,
  encodeTimes,
  sectionKinds,
} from "@rstore/proto/backup/sections";
import { encodeAccessCopy } from "../apply/access-copy.ts";
import { contentOffsetOf } from "../mvcc/records.ts";
import type {
  AccessReads,
  AnswerState,
  HistoryCursor,
  ReadOptions,
  ReplicaApi,
  StateReads,
} from "../runtime/replica-api.ts";
import { Pace } from "./pace.ts";

export type BackupApi = Pick<ReplicaApi, "answerState" | "read" | "status">;

/** Records of a section in one message. */
const SECTION_MAX_RECORDS = 1000;

/** Changes are sent when there are this many bytes. */
const PART_BYTES = 256 * 1024;

/** A full copy may skip replaced changes for minutes. Callers and proxies would take that silence for a failure. */
const SILENCE_MAX_MS = 5000;

export type BackupPart =
  | {
      readonly type: "begin";
      readonly state: AnswerState;
      readonly revision: bigint;
      readonly timeMs: number;
      readonly clusterVersion: number;
    }
  | { readonly type: "section"; readonly kind: number; readonly data: Uint8Array }
  | { readonly type: "changes"; readonly data: Uint8Array }
  | { readonly type: "keep-alive" }
  | { readonly type: "end"; readonly changes: number };

interface BackupRequest {
  /** 0n for the whole state. */
  readonly after: bigint;
  readonly options: ReadOptions;
  readonly withoutRests: boolean;
}

/**
 * Reads the state of this member at one revision, or the changes since a revision, with little memory and in small steps
 * between other work.
 */
export async function* readBackup(
  api: BackupApi,
  { after, options, withoutRests }: BackupRequest,
  signal: AbortSignal,
): AsyncGenerator<BackupPart> {
  const { cursor, reads, access, ...begin } = await api.read(options, (reads) => ({
    reads,
    cursor: reads.openHistory(after),
    state: api.answerState(),
    access: copyAccess(reads.access),
    timeMs: Date.now(),
    clusterVersion: api.status().clusterVersion,
  }));
  // A caller that has disconnected may never ask for the next part.
  const close = (): void => cursor.close();
  signal.addEventListener("abort", close);
  try {
    yield { type: "begin", revision: cursor.revision, ...begin };
    yield* times(reads, after, cursor.revision);
    yield* fingerprints(cursor, after);
    if (access !== undefined) yield { type: "section", kind: sectionKinds.access, data: access };
    // A lease that has ended since the revision is missing. A restore deletes its keys.
    yield* leases(reads);
    yield* changes(cursor, new Pace({ withoutRests }), signal);
  } finally {
    signal.removeEventListener("abort", close);
    close();
  }
}

/** Undefined if there never were users or roles. */
function copyAccess(access: AccessReads): Uint8Array | undefined {
  const { isEnabled, revision } = access;
  const copy = {
    isEnabled,
    revision,
    users: access.users(),
    roles: access.roles(),
    issuers: access.issuers(),
  };
  const isEmpty = !isEnabled && [copy.users, copy.roles, copy.issuers].every(({ length }) => length === 0);
  return isEmpty ? undefined : encodeAccessCopy(copy);
}

/**
 * The noted times of revisions, beginning with the last one before revision `after`. Readers use that time to date the
 * first changes, and to check that the earlier backup has the same history.
 */
function* times(reads: StateReads, after: bigint, through: bigint): Generator<BackupPart> {
  const first = after > 0n ? after - 1n : 0n;
  for (let last = -1n; last < through;) {
    const found = reads
      .revisionTimes(last < 0n ? first : last, SECTION_MAX_RECORDS)
      .filter(({ revision }) => revision > last && revision <= through);
    if (found.length === 0) return;
    last = found.at(-1)!.revision;
    const data = encodeTimes(
      found.map(({ revision, timeMs }) => ({ revision: Number(revision), timeMs: Math.floor(timeMs) })),
    );
    yield { type: "section", kind: sectionKinds.times, data };
  }
}

/** Readers compare the fingerprints of `after` with those of the earlier backup. */
function* fingerprints(cursor: HistoryCursor, after: bigint): Generator<BackupPart> {
  const found = [...new Set([after, cursor.revision])].flatMap((revision) => cursor.fingerprints(revision));
  if (found.length === 0) return;
  yield { type: "section", kind: sectionKinds.fingerprints, data: encodeFingerprints(found) };
}

function* leases({ leases: held }: StateReads): Generator<BackupPart> {
  for (let last = 0n; ;) {
    const ids = held.list(last, SECTION_MAX_RECORDS);
    if (ids.length === 0) return;
    last = ids.at(-1)!;
    const found = ids.map((id): BackupLease => {
      const { ttlMs, remainingMs } = held.get(id)!;
      return { id, ttlMs: Math.ceil(ttlMs), remainingMs: Math.ceil(remainingMs) };
    });
    yield { type: "section", kind: sectionKinds.leases, data: encodeLeases(found) };
  }
}

async function* changes(cursor: HistoryCursor, pace: Pace, signal: AbortSignal): AsyncGenerator<BackupPart> {
  const packer = new ChangePacker(2 * PART_BYTES);
  let sentMs = performance.now();
  for (let isMore = true; isMore;) {
    // An abort closes the cursor.
    signal.throwIfAborted();
    const countBefore = packer.count;
    isMore = pace.work(
      () =>
        cursor.step((main, sub, record) => packer.add(main, sub, record.subarray(contentOffsetOf(record)))),
      () => packer.count > countBefore,
    );
    const data = packer.length >= PART_BYTES || (!isMore && packer.length > 0) ? packer.take() : undefined;
    await pace.rest(signal);
    if (data === undefined && performance.now() - sentMs < SILENCE_MAX_MS) continue;
    yield data === undefined ? { type: "keep-alive" } : { type: "changes", data };
    sentMs = performance.now();
  }
  yield { type: "end", changes: packer.count };
}
