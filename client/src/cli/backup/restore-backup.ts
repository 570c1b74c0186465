import { sliceChanges } from "@rstore/proto/backup/changes";
import {
  frameHead,
  frameTypes,
  type RestoreEnd,
  type RestoreResult,
} from "@rstore/proto/backup/restore-stream";
import { OPTIONAL_KINDS_FROM } from "@rstore/proto/backup/sections";
import type { CliIo } from "../context.ts";
import { WrongKeyError } from "./backup-error.ts";
import { HistoryCheck } from "./history-mark.ts";
import { openBackup } from "./open-backup.ts";
import type { RestorePlan } from "./plan-restore.ts";
import { ReplicaTool } from "./replica-tool.ts";
import type { BackupTarget } from "./targets/target.types.ts";
import { withAdvice, withKeyAdvice } from "./with-advice.ts";

/** Parts of a store, in the order in which the replica's program takes them. */
export type RestorePart =
  | { readonly type: "section"; readonly kind: number; readonly data: Uint8Array }
  | { readonly type: "changes"; readonly data: Uint8Array };

/** Reads the backups of a plan. Each byte is verified before it is passed on. */
export async function* readPlan(
  target: BackupTarget,
  { files, revision: through }: RestorePlan,
  key: Uint8Array | undefined,
): AsyncGenerator<RestorePart> {
  const check = new HistoryCheck();
  let reached = 0;
  for (const entry of files) {
    const history = check.historyFor(entry);
    try {
      const reader = await openBackup(target, entry, key);
      for await (const block of reader.blocks()) {
        if (block.type === "changes") {
          history.overlap?.add(block.data);
          yield { ...block, data: sliceChanges(block.data, reached, through) };
        } else if (block.kind >= OPTIONAL_KINDS_FROM) history.add(block);
        // Each backup has these sections whole, so only those of the last one count.
        else if (entry === files.at(-1)) yield block;
      }
    } catch (cause) {
      if (cause instanceof WrongKeyError)
        throw await withKeyAdvice(cause, target, { files, failed: entry }, key);
      throw await withAdvice(cause, target, entry.name);
    }
    check.add(entry, history);
    reached = entry.revision;
  }
}

interface RestoreOptions {
  /** Settings of the replica that will use the directory, as command-line flags. */
  readonly flags: readonly string[];
  /** The revision of the restored store. */
  readonly revision: bigint;
  readonly progress: (bytes: number) => void;
}

/** Makes a data directory from the parts of a store. The replica's program writes it. */
export async function restoreParts(
  io: CliIo,
  parts: AsyncIterable<RestorePart>,
  { flags, revision, progress }: RestoreOptions,
): Promise<RestoreResult> {
  const tool = new ReplicaTool(io, "restore", flags);
  try {
    let bytes = 0;
    for await (const [head, data] of framesOf(parts, revision)) {
      if (tool.isOver) break;
      bytes += data.length;
      await tool.write(head, data);
      progress(bytes);
    }
  } catch (error) {
    // Without the last frame the program leaves the directory unusable.
    await tool.end().catch(() => {});
    throw error;
  }
  return tool.end<RestoreResult>();
}

/** The input of the replica's program: heads and data. */
export async function* framesOf(
  parts: AsyncIterable<RestorePart>,
  revision: bigint,
): AsyncGenerator<readonly [Uint8Array, Uint8Array]> {
  for await (const { data, ...part } of parts) {
    const [type, kind] = part.type === "changes" ? [frameTypes.changes, 0] : [frameTypes.section, part.kind];
    yield [frameHead(type, kind, data.length), data];
  }
  const end: RestoreEnd = { revision: String(revision) };
  const data = Buffer.from(JSON.stringify(end));
  yield [frameHead(frameTypes.end, 0, data.length), data];
}
