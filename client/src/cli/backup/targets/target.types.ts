import type { BackupEntry } from "./backup-name.ts";

/** A place for backups. */
export interface BackupTarget {
  /** For messages. */
  readonly name: string;
  /** Complete backups, by cluster and revision. `leaveOut` gets the names of backups that were renamed. */
  list(leaveOut?: (name: string) => void): Promise<readonly BackupEntry[]>;
  /** The backup appears in the target only when it is committed. */
  create(entry: Omit<BackupEntry, "name" | "bytes">): Promise<BackupSink>;
  /** A target that can't tell a cut answer from the end of a backup compares with `listedBytes`. */
  read(name: string, listedBytes: number): AsyncIterable<Uint8Array>;
  delete(name: string): Promise<void>;
  /** Whether a backup is still there. */
  has?(entry: Omit<BackupEntry, "name" | "bytes">): boolean | Promise<boolean>;
  /** A target that collects large parts calls this while it sends them. */
  onSent?: () => void;
}

export interface BackupSink {
  /** The name of the backup in messages. */
  readonly name: string;
  write(bytes: Uint8Array): Promise<void>;
  /** Makes the backup durable and visible. */
  commit(): Promise<void>;
  /** Removes what was written. */
  abort(): Promise<void>;
}
