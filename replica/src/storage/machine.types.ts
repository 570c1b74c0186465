/**
 * The system below storage: files, tables in files, locks. The simulator provides its own, whose disks lose unflushed
 * data.
 */
export interface Machine {
  readonly files: FileSystem;
  /**
   * Opens the tables of a data file, and creates the file if it is missing. The file may be renamed while it is open.
   * Opening, reading and committing throw errors of LMDB: `code` is an errno, or one of LMDB's own negative codes
   * (-30796: damaged).
   */
  openTables(file: string, tables: readonly string[]): TableEngine;
  /** Flushes a data file after a crash, and checks whether it can be mapped safely. */
  checkDataFile(file: string, options: FileCheckOptions): FileCheck | Promise<FileCheck>;
  /**
   * Locks the directory until the returned function is called or the process ends. Throws FatalError directoryLocked.
   */
  lockDirectory(paths: LockedPaths): () => void;
  /** Whether the file system of this locked directory can't map files into memory, as `openTables` must. */
  refusesMappings(directory: string): boolean;
  /** Fills a block so that it takes its whole size on the disk, also on a file system that compresses, such as ZFS. */
  makeIncompressible(block: Uint8Array): void;
}

export interface LockedPaths {
  readonly directory: string;
  readonly lock: string;
  readonly superblock: string;
}

export type FileCheck =
  | { readonly kind: "missing" }
  /** The file was created, and nothing was committed to it. */
  | { readonly kind: "empty" }
  | { readonly kind: "good" }
  | { readonly kind: "damaged"; readonly what: string };

/**
 * The functions of node:fs that storage needs, with the same error codes. Paths are absolute. Only synced data is
 * durable: the contents of a file by its own `sync`, names by that of their folder.
 */
export interface FileSystem {
  /** Creates the folder and its missing parents. Returns the first folder that was created. */
  makeFolder(path: string): Promise<string | undefined>;
  list(path: string): Promise<string[]>;
  /** Undefined if it does not exist. */
  stat(path: string): Promise<{ readonly sizeBytes: number; readonly isFolder: boolean } | undefined>;
  /** Undefined if it does not exist. */
  readFile(path: string): Promise<Buffer | undefined>;
  /** Does not flush. */
  writeFile(path: string, data: string | Uint8Array): Promise<void>;
  /** `r` reads, `r+` reads and writes an existing file, `w` creates or empties a file. */
  open(path: string, mode: "r" | "r+" | "w"): Promise<OpenFile>;
  /** Opens an existing file for reads and writes. A write is durable when it resolves (O_DSYNC). */
  openLogFile(path: string): Promise<LogFile>;
  rename(from: string, to: string): Promise<void>;
  /** Removes a file, or a folder with its contents, if it exists. */
  remove(path: string): Promise<void>;
  syncFolder(path: string): Promise<void>;
  space(path: string): Promise<Space>;
  /**
   * Writes a short text and flushes the file with its folder synchronously, for a process that is about to end. An existing
   * file is never empty in between.
   */
  writeFileDurably(path: string, data: string): void;
}

export interface Space {
  readonly freeBytes: number;
  readonly totalBytes: number;
  /** No file can be created, however many bytes are free. */
  readonly isOutOfInodes?: boolean;
}

export interface OpenFile {
  /** Returns the number of bytes read, which is lower at the end of the file. */
  read(into: Uint8Array, length: number, position: number): Promise<number>;
  write(data: Uint8Array, position: number): Promise<void>;
  /** Flushes the contents and the size of the file. */
  sync(): Promise<void>;
  close(): Promise<void>;
}

export interface LogFile extends OpenFile {
  /** Reads synchronously. For data that is probably in the page cache. */
  readNow(into: Uint8Array, position: number): number;
}

/** Tables of raw bytes in one file, in bytewise order, changed by atomic and durable transactions. */
export interface TableEngine {
  table(name: string): EngineTable;
  /**
   * Commits the changes that `write` makes, in order, as one transaction. Settles when it is durable or has failed.
   * `write` is called at once, reads the state before the transaction, and must not throw. Only one batch may be in
   * progress. It should not change a key that it has put: with a large value, lmdb-js may then save a wrong free list (ADR 2).
   */
  batch(write: () => void): Promise<void>;
  /**
   * Whether all reads fail because a batch has failed. The file is intact then. Reads can begin to fail before the promise
   * of that batch is rejected.
   */
  refusesReads(): boolean;
  /** A view at the newest commit, which does not change while it is open. */
  view(): EngineView;
  usage(): { readonly usedBytes: number; readonly fileBytes: number };
  /** Writes a compacted copy of the newest commit to a new file, without flushing it. */
  copyTo(file: string): Promise<void>;
  /** No commit may be in progress and no view may be open. */
  close(): Promise<void>;
}

export interface EngineView {
  close(): void;
}

export interface EngineRange {
  /** Inclusive lower bound, also with `reverse`. Undefined for the first key. */
  readonly start?: Uint8Array;
  /** Exclusive upper bound. Undefined for the end of the table. */
  readonly end?: Uint8Array;
  readonly reverse?: boolean;
  readonly limit?: number;
}

/** Reads without a view see the newest commit. Returned bytes belong to the caller. */
export interface EngineTable {
  readonly entryCount: number;
  get(key: Uint8Array, view?: EngineView): Buffer | undefined;
  range(range: EngineRange, view?: EngineView): IterableIterator<readonly [Buffer, Buffer]>;
  /** `put`, `remove` and `clear` may only be called within `batch`. */
  put(key: Uint8Array, value: Uint8Array): void;
  remove(key: Uint8Array): void;
  /** Removes all records. Later changes of the same batch are kept. */
  clear(): void;
}

export interface FileCheckOptions {
  /** Whether all pages are read. */
  readonly walk: boolean;
  /** The file need not survive a crash, so it is not flushed. */
  readonly isTemporary?: boolean;
  /** Damage that only harms writes is ignored. */
  readonly isOnlyRead?: boolean;
  /** Called between the steps of a walk. May throw to end it. */
  readonly proceed?: () => void;
}
