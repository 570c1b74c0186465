import type { Entry } from "@rstore/replica/internal/raft/types";
import type { Life } from "../cluster/types.ts";
import type { SimMachine } from "./sim-machine.ts";

export type DiskPart = "raft" | "store" | "superblock" | "snapshot";

/** The location of a directory's log: in `raft/`, in `log/`, or moved from the first to the second. */
export type LogKind = "tables" | "segments" | "moved";

/** The speed and reliability of a disk. Times are in microseconds. */
export interface DiskWeather {
  readonly flushMinUs: number;
  readonly flushMaxUs: number;
  /** The probability and mean duration of a very slow flush. */
  readonly stallChance: number;
  readonly stallMeanUs: number;
}

/** The durable content of a disk at one moment. */
export interface DiskImage {
  readonly takenAtUs: number;
}

/** The durable state of a log after a commit, flush or rename, for the checks. */
export interface DurableLogState {
  readonly memberId: bigint;
  /** Undefined if the member belongs to no cluster yet. */
  readonly clusterId: bigint | undefined;
  readonly incarnation: bigint;
  /** If present, the member knows that it was removed. */
  readonly removedIndex: bigint | undefined;
  readonly term: bigint;
  readonly vote: bigint;
  readonly commit: bigint;
  /** `lastIndex + 1n` if the log is empty. */
  readonly firstIndex: bigint;
  readonly lastIndex: bigint;
  readonly lastTerm: bigint;
}

/**
 * The disk of a slot. Its flushed data exists at the next start of a process. A crash decides whether other data is
 * lost, kept or torn.
 */
export interface SimDisk {
  /** The path of the data directory. Parts of the disk are identified by names below it. */
  readonly directory: string;
  /** The Machine that storage uses, for one process. Its calls have no effect after the process has ended. */
  machine(life: Life): SimMachine;
  /** Called when the process has ended. Decides what happens to unflushed data. */
  crash(): void;
  /** Called before each call of `machine` takes effect, for crashes within a turn of the event loop. */
  onCall: (() => void) | undefined;
  /** Called with the new state when the durable log has changed. */
  onDurableLog: ((state: DurableLogState) => void) | undefined;
  /** The durable state of the log. Undefined if it was never written or is damaged. */
  durableLog(): DurableLogState | undefined;
  /** The term of a durable entry. Undefined if the log does not contain it. */
  durableTerm(index: bigint): bigint | undefined;
  /**
   * A durable entry. Like the other `durable…` functions, this reads the disk directly: it is not a call, triggers no
   * fault and takes no time.
   */
  durableEntry(index: bigint): Entry | undefined;
  /** The durable applied index of the store; 0n while the store is lost. */
  durableApplied(): bigint;
  /** The newest cluster version in the log or store that the next start may find. */
  durableClusterVersion(): number;
  /** The store's file is missing, empty, damaged or marked as damaged, so the next start sets it aside. */
  isStoreLost(): boolean;
  /**
   * Counts the changes of the plan to durable data: a wiped disk, a restored copy or a flipped bit. Values that must
   * not decrease may do so only if this number has changed.
   */
  readonly tampered: number;

  setWeather(weather: DiskWeather): void;
  /** Flushes that begin from now on do not complete until `thaw`. */
  freeze(): void;
  thaw(): void;
  /** The next flush or read of this part fails with EIO. */
  failNextFlush(part: DiskPart): void;
  failNextRead(part: DiskPart): void;
  /** Flips a bit in the durable data of this part. Returns false if there is none. */
  flipBit(part: DiskPart): boolean;
  /** Sets the free space. Larger writes fail with ENOSPC. Undefined: unlimited. */
  setFreeBytes(bytes: number | undefined): void;
  /** Replaces the disk by an empty one. No process may be running. */
  wipe(): void;
  /** Removes the log. No process may be running. */
  loseLog(): void;
  copy(): DiskImage;
  /** Replaces the disk by an old copy. No process may be running. */
  restore(image: DiskImage): void;
  /** Whether an injected fault since the last start explains an exit for this reason. */
  explains(reason: string): boolean;
}
