import { FatalError } from "../errors.ts";
import { measureSpace } from "./disk-space.ts";
import { FatalGate } from "./fatal-gate.ts";
import { raiseDiskFailure } from "./guard-write.ts";
import { diskReason, FULL_DISK_ADVICE } from "./io-error.ts";
import { durableRename, unusable } from "./layout.ts";
import { LogCopy } from "./log-copy.ts";
import type { LogMedium } from "./log-medium.types.ts";
import { type BaseConfiguration, encodeBounds, encodeIdentity } from "./log-state.ts";
import type { LogState, OpenContext } from "./open-raft.ts";
import type { RaftLog } from "./raft-log.ts";
import { createSegments, openSegments } from "./segments/open-segments.ts";
import { StorageError } from "./types.ts";

/**
 * Space that stays free beside the copy, because the store and both logs grow meanwhile. At most 1/marginPart of the
 * disk.
 */
const marginBytes = 64 * 1024 * 1024;
const marginPart = 16;

export interface MoveLogParts {
  readonly context: OpenContext;
  readonly log: RaftLog;
  readonly baseConfiguration: () => BaseConfiguration | undefined;
  /** Writes one slot of the superblock, which then names `log/` as the place of the log. A failure ends the process. */
  readonly writeSuperblock: () => Promise<void>;
  /** Whether the directory is being closed. The copy is then stopped and removed. */
  readonly isClosing: () => boolean;
}

/**
 * Moves the log of an open directory from `raft/` to `log/`. It is copied while appends continue; the rest is copied
 * between two appends. Until the superblock is written, `raft/` is valid; afterwards `log/` is. A start after a crash
 * discards or finishes the move. Throws StorageError noSpace, without any change, if there is no room for both. Returns
 * false if the directory is closed before the end.
 */
export async function moveLog(parts: MoveLogParts): Promise<boolean> {
  const { layout, machine } = parts.context;
  await checkRoom(parts);
  try {
    const isMoved = await copyAndSwitch(parts);
    if (!isMoved) await machine.files.remove(layout.log);
    return isMoved;
  } catch (error) {
    throw await giveUp(parts.context, error);
  }
}

async function copyAndSwitch(parts: MoveLogParts): Promise<boolean> {
  const { context, log, baseConfiguration, isClosing } = parts;
  // A failure before the superblock is written does not affect the log in use, so it gets a gate of its own.
  const gate = new FatalGate(() => {});
  const state = {
    identity: log.identity,
    bounds: log.emptyBounds,
    baseConfiguration: baseConfiguration(),
  };
  const medium = await createSegments({ ...context, gate }, state);
  try {
    const copy = new LogCopy(log, medium, baseConfiguration);
    // If appends are faster than the copy, the rest is copied while appends wait.
    for (let left = 2 * copy.stepsLeft; left > 0 && copy.stepsLeft > 1; left--) {
      if (isClosing()) return false;
      await copy.step();
    }
    await log.replaceMedium(async () => {
      while (!copy.isWhole) await copy.step();
      await medium.close();
      return switchOver(parts);
    });
    return true;
  } finally {
    await medium.close();
  }
}

async function checkRoom({ context, log }: MoveLogParts): Promise<void> {
  const { layout, machine, options } = context;
  const { freeBytes, totalBytes } = await measureSpace(machine.files, layout.directory, options.faults);
  const neededBytes = log.bytesAfter(0n) + Math.min(marginBytes, Math.floor(totalBytes / marginPart));
  if (freeBytes >= neededBytes) return;
  const message = `the log is not moved: the copy needs ${neededBytes} bytes, and ${freeBytes} are free`;
  throw new StorageError("noSpace", message);
}

async function switchOver(parts: MoveLogParts): Promise<LogMedium> {
  const { context, log, writeSuperblock } = parts;
  const step = context.options.faults?.atStep ?? (() => {});
  step("move: copied");
  const found = await openSegments(context);
  if (!found || !isSame(found.state, log)) {
    await found?.log.close();
    throw context.gate.raise("diskFailed", "the contents of log/ differ from the log that was copied");
  }
  step("move: verified");
  // If the store has failed meanwhile, nothing may be written any more (B5).
  if (context.gate.failure) {
    await found.log.close();
    throw context.gate.failure;
  }
  await writeSuperblock();
  step("move: switched");
  try {
    await setRaftAside(context);
  } catch (error) {
    // Ends the process before the log accepts appends again: a start would not read entries that are written to raft/
    // now.
    const { reason, message } = unusable(context.layout.directory, error);
    throw context.gate.raise(reason, message, error);
  }
  step("move: set aside");
  // The other slot still names raft/. If the first slot were damaged, a start would read the old log.
  await writeSuperblock();
  return found.log;
}

function isSame(found: LogState, { bounds, identity }: RaftLog): boolean {
  return (
    encodeBounds(found.bounds).equals(encodeBounds(bounds)) &&
    encodeIdentity(found.identity).equals(encodeIdentity(identity))
  );
}

/** Returns the error to throw. Removes the copy unless the directory relies on it. */
async function giveUp({ gate, layout, machine }: OpenContext, error: unknown): Promise<unknown> {
  if (gate.failure) return gate.failure;
  const reason = error instanceof FatalError ? error.reason : diskReason(error);
  // A failing disk must not be trusted with the next append (B5).
  if (reason && reason !== "diskFull") {
    const problem = "the log could not be moved";
    if (error instanceof FatalError) return gate.raise(reason, `${problem}: ${error.message}`, error);
    return raiseDiskFailure(gate, problem, error);
  }
  await machine.files.remove(layout.log);
  if (!reason) return error;
  return new StorageError("noSpace", `the log is not moved: the disk is full; ${FULL_DISK_ADVICE}`, {
    cause: error,
  });
}

/**
 * Renames `raft/`, which must never be opened again: it will lack entries that this member acknowledges from now on. It
 * is kept until the next start has read `log/` successfully.
 */
export async function setRaftAside({ layout, machine }: OpenContext): Promise<void> {
  const { files } = machine;
  await files.remove(layout.replacedRaft);
  if (await files.stat(layout.raft)) await durableRename(files, layout.raft, layout.replacedRaft);
}
