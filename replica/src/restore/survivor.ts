import { randomBytes } from "node:crypto";
import { readdirSync } from "node:fs";
import type { LogHistory, SurvivorReport } from "@rstore/proto/backup/restore-stream";
import { formatId } from "@rstore/proto/words/ids";
import { isRemovedName } from "@rstore/proto/words/removed-prefix";
import { Applier } from "../apply/applier.ts";
import { decodeCommandBatch } from "../apply/command.ts";
import { loadUnfinished } from "../apply/unfinished-entry.ts";
import { FatalError } from "../errors.ts";
import { decodeConfiguration } from "../raft/confchange/codec.ts";
import type { Entry } from "../raft/types.ts";
import { layoutOf } from "../storage/layout.ts";
import { openDataDirectory } from "../storage/open-data-directory.ts";
import { hasSegments } from "../storage/segments/open-segments.ts";
import { systemMachine } from "../storage/system/system-machine.ts";
import type { DataDirectory } from "../storage/types.ts";

const LAST_DISK_ADVICE = "If no other is left, restore a backup or salvage its keys (docs/guide/salvage.md)";

const READ_MAX_BYTES = 4 * 1024 * 1024;

/**
 * The disk of a member whose cluster has lost its majority for good. All entries of its log count, also those whose
 * commit it has not heard of: the lost members may have acknowledged them. They are applied in memory only.
 */
export class Survivor {
  readonly applier: Applier;
  readonly #directory: DataDirectory;
  readonly #commitIndex: bigint;
  #timeMs: number | undefined;

  private constructor(directory: DataDirectory, applier: Applier) {
    this.#directory = directory;
    this.applier = applier;
    // The log and the store are flushed separately, so the applied index can be above the log's commit index.
    const { commit } = directory.log.durablePosition();
    this.#commitIndex = commit > applier.appliedIndex ? commit : applier.appliedIndex;
  }

  /** Throws a FatalError if the directory is in use, is damaged, or has no data of a member. */
  static async open(dataDir: string, failed: (error: FatalError) => void): Promise<Survivor> {
    if (!(await hasData(dataDir))) {
      throw new FatalError(
        "wrongDirectory",
        `${dataDir} has no data of a replica: check the path. After a repair of the file system, look in its lost+found (docs/guide/salvage.md)`,
      );
    }
    const onFatal = (error: FatalError): void => failed(recoveryError(dataDir, error));
    const options = { randomBytes, decodeConfiguration, onFatal, keepsDamaged: true };
    const directory = await openDataDirectory(dataDir, options).catch((cause: unknown) => {
      throw cause instanceof FatalError ? recoveryError(dataDir, cause) : cause;
    });
    try {
      const { clusterId, removedIndex } = directory.identity;
      const problem =
        clusterId === undefined
          ? blankProblem(dataDir)
          : removedIndex !== undefined
            ? `belongs to a member that was removed from its cluster: leave this folder out. ${LAST_DISK_ADVICE}`
            : directory.start.kind === "needsSnapshot"
              ? `has lost its store (${directory.start.reason}): leave this folder out. ${LAST_DISK_ADVICE}`
              : undefined;
      if (problem !== undefined) throw new FatalError("wrongDirectory", `${dataDir} ${problem}`);
      const applier = new Applier({
        backend: directory.store,
        clusterId: clusterId!,
        decodeConfiguration,
        // The only disk that is left must be readable, even if it differs from that of a lost leader.
        comparedAfter: directory.log.lastIndex(),
      });
      const survivor = new Survivor(directory, applier);
      survivor.#verifyStore();
      survivor.#applyLog();
      return survivor;
    } catch (error) {
      await directory.close();
      throw error;
    }
  }

  /** Damage must show before a person chooses this disk and gives up the others (B7). */
  #verifyStore(): void {
    const { store } = this.#directory;
    // The table `meta` was checked when the store opened. This reads the others, which verifies their checksums.
    const check = this.applier.store.crossCheck.step(() => false);
    if (check.kind === "damaged") throw store.damaged(check.what);
  }

  #applyLog(): void {
    const { log } = this.#directory;
    // The time of the last write may be in an entry that was applied before.
    const first = log.firstIndex();
    for (let next = first; next <= log.lastIndex();) {
      const entries = log.entries(next, log.lastIndex() + 1n, READ_MAX_BYTES);
      for (const entry of entries) {
        if (!this.applier.canContinueWith(entry)) return;
        this.#timeMs = timeOf(entry) ?? this.#timeMs;
        if (entry.index > this.applier.appliedIndex) this.applier.apply([entry]);
      }
      next = entries.at(-1)!.index + 1n;
    }
  }

  report(): SurvivorReport {
    const { identity, log, path } = this.#directory;
    const { store, members } = this.applier;
    const { voters = [], outgoing = [] } = members.configuration?.configuration ?? {};
    const unfinished = loadUnfinished(store.overlay);
    return {
      dataDir: path,
      clusterId: formatId(identity.clusterId!),
      memberId: formatId(identity.memberId),
      voters: voters.map(formatId),
      ...(outgoing.length > 0 && { outgoing: outgoing.map(formatId) }),
      ...(!members.wasAdded(identity.memberId) && { isCatchingUp: true }),
      lastTerm: Number(log.term(log.lastIndex()) ?? 0n),
      lastIndex: Number(log.lastIndex()),
      revision: Number(store.revision),
      // The keys of an unfinished delete still exist at the revision.
      keys: store.totalKeys + (unfinished?.deleted ?? 0),
      ...(unfinished && { unfinishedIndex: Number(unfinished.index) }),
      ...(this.#timeMs !== undefined && { time: new Date(this.#timeMs).toISOString() }),
      history: this.#history(),
    };
  }

  #history(): LogHistory {
    const { log } = this.#directory;
    const terms: LogHistory["terms"][number][] = [];
    for (let index = log.firstIndex() - 1n; index <= log.lastIndex(); index++) {
      const term = Number(log.term(index) ?? 0n);
      if (term !== terms.at(-1)?.term) terms.push({ index: Number(index), term });
    }
    const isAhead = this.#directory.aheadIndex(this.#commitIndex) !== undefined;
    const landmarks = this.applier.landmarks
      .filter(({ index }) => index <= this.#commitIndex)
      .map(({ index, term, timeMs }) => ({ index: Number(index), term: Number(term), timeMs }));
    return { commitIndex: Number(this.#commitIndex), terms, landmarks, isAhead };
  }

  close(): Promise<void> {
    return this.#directory.close();
  }
}

function recoveryError(dataDir: string, cause: FatalError): FatalError {
  if (cause.reason === "directoryLocked")
    return new FatalError(cause.reason, `${dataDir} is in use: stop its replica first`, { cause });
  const isDamage = cause.reason === "corruptLog" || cause.reason === "corruptStore";
  const text = isDamage ? `${cause.problem}. Leave this folder out. ${LAST_DISK_ADVICE}` : cause.message;
  // A recovery may read several disks, and an error about damage names only a part, such as log/.
  const message = text.includes(dataDir) ? text : `${dataDir}: ${text}`;
  return new FatalError(cause.reason, message, { cause });
}

/** Opening a directory creates what is missing in it, so a folder with anything else must not be opened. */
export async function hasData(dataDir: string): Promise<boolean> {
  const { superblock, raftFile, storeFile, log } = layoutOf(dataDir);
  const files = [superblock, raftFile, storeFile];
  const found = await Promise.all(files.map((path) => systemMachine.files.stat(path)));
  return found.some((one) => one !== undefined) || hasSegments(systemMachine.files, log);
}

/** The time at which the leader proposed the entry. */
function timeOf({ type, data }: Entry): number | undefined {
  return type === "normal" && data.length > 0 ? decodeCommandBatch(data).originTimeMs : undefined;
}

/** After members have left one by one, the data that a reset has set aside may be the last copy. */
function blankProblem(dataDir: string): string {
  const former = readdirSync(dataDir).find(isRemovedName);
  if (former === undefined) return "belongs to no cluster: leave this folder out";
  return `belongs to no cluster, and has only the data of a removed member, in ${former}/: leave this folder out. ${LAST_DISK_ADVICE}`;
}
