import { createHash } from "node:crypto";
import { decodeLeases, encodeLeases, OPTIONAL_KINDS_FROM, sectionKinds } from "@rstore/proto/backup/sections";
import { certificateRefused } from "@rstore/proto/words/connection-failure";
import type { Client } from "../../client.ts";
import { LongTimer } from "../../long-timer.ts";
import type { BackupPart } from "../../read-backup.ts";
import { messageFrom } from "../exit-codes.ts";
import { BackupError, MissingKeyError, WrongKeyError } from "./backup-error.ts";
import { type CreateOptions, createBackup, needsFullCopy, readParts, writeBackup } from "./create-backup.ts";
import type { FollowState } from "./follow-state.ts";
import type { MarkedEntry } from "./history-mark.ts";
import { expectOpens } from "./open-backup.ts";
import { backupsOf, isFurther, newestChains } from "./plan-restore.ts";
import { notDeleted, Pruner } from "./pruner.ts";
import { StallTimer } from "./stall-timer.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import type { BackupTarget } from "./targets/target.types.ts";

export interface FollowOptions extends Omit<CreateOptions, "after" | "earlier" | "answered"> {
  readonly everyMs: number;
  readonly fullEveryMs: number;
  /** How often the target is checked for missing backups. A failed deletion is retried at the same interval. */
  readonly checkEveryMs: number;
  /** An attempt that makes no progress for this long is reported as a problem. */
  readonly stallMs: number;
  /** Undefined: nothing is deleted. */
  readonly keepMs: number | undefined;
  readonly created: (entry: BackupEntry) => Promise<void>;
  readonly state: FollowState;
}

/** While nothing changes, an increment still shows this often that backups work. */
const QUIET_MAX_MS = 600_000;

/** A failure that lasts is reported this often. */
const REPORT_EVERY_MS = 60_000;

/** After a failure, the next attempt does not wait for a long interval. The pause doubles between these limits. */
const RETRY_MIN_MS = 1_000;
const RETRY_MAX_MS = 300_000;

type Task = "backup" | "full copy";

/** One increment or full copy. Both may run at once, at different members. */
interface Attempt {
  readonly options: CreateOptions;
  /** Records the result. A member without a leader may lack later changes, so its answer counts as a failure. */
  readonly reached: FollowState["reached"];
}

/**
 * Writes increments until the signal is aborted, and full copies beside them, so that a long copy delays no increment.
 * Failures are reported and tried again.
 */
export class Follower {
  readonly #client: Client;
  readonly #target: BackupTarget;
  readonly #options: FollowOptions;
  /** The backup that the next increment continues. */
  #last: MarkedEntry | undefined;
  /** When the next full copy is due, as a value of `performance.now()`. */
  #copyDueMs = 0;
  /** When the next check for deleted backups is due, as a value of `performance.now()`. */
  #checkDueMs = 0;
  /** Set while a full copy is written. */
  #copying: Promise<void> | undefined;
  /** Whether a backup before the last one is missing. The next full copy resets this. */
  #hasGap = false;
  /** The digest of the last increment's users, roles and leases, and how many full copies were complete when it began. */
  #saved: { readonly digest: string; readonly copies: number } | undefined;
  /** How many full copies this process has completed. */
  #copies = 0;
  /** When each kind of failure was reported. Increments and full copies may fail in turn for different reasons. */
  readonly #reportedMs = new Map<string, number>();
  readonly #stall: StallTimer;
  readonly #pruner: Pruner;
  #isWaitingForCopy = false;

  constructor(client: Client, target: BackupTarget, options: FollowOptions) {
    this.#client = client;
    this.#target = target;
    const { state, stallMs, keepMs, say, progress } = options;
    const problem = `the backup has made no progress for ${stallMs / 1000} s: check that ${target.name} answers`;
    this.#stall = new StallTimer(stallMs, (isStalled) => {
      state.stallProblem = isStalled ? problem : undefined;
      if (isStalled) say(problem);
    });
    this.#pruner = new Pruner(target, {
      keepMs,
      state,
      say: (line) => this.#sayRarely(line),
      progress: () => this.#stall.progressed(),
    });
    target.onSent = () => this.#stall.progressed();
    this.#options = {
      ...options,
      progress: (bytes) => {
        this.#stall.progressed();
        progress?.(bytes);
      },
      onKeepAlive: () => {
        // A copy that writes nothing must not hide an increment that hangs beside it.
        if (this.#isWaitingForCopy) this.#stall.progressed();
      },
    };
  }

  /** `last` is the newest backup in the target, and `fullMs` the time of the newest full copy. */
  async run(last: MarkedEntry | undefined, fullMs: number): Promise<void> {
    const { fullEveryMs, checkEveryMs } = this.#options;
    this.#last = last;
    // The time of a copy may be in the future if a clock was wrong.
    this.#copyDueMs = performance.now() + fullEveryMs - Math.max(0, Date.now() - fullMs);
    this.#checkDueMs = performance.now() + checkEveryMs;
    await Promise.all([
      this.#repeat("backup", async (nextMs) => {
        await this.#stall.during(() => this.#step());
        return nextMs;
      }),
      this.#repeat("full copy", () => this.#copyIfNeeded()),
    ]);
  }

  /** Repeats a task, which returns when it is due again. The task gets the end of the interval that begins with it. */
  async #repeat(what: Task, task: (nextMs: number) => Promise<number>): Promise<void> {
    const { signal, everyMs } = this.#options;
    let retryMs = RETRY_MIN_MS;
    while (!signal.aborted) {
      let dueMs = performance.now() + everyMs;
      try {
        dueMs = await task(dueMs);
        retryMs = RETRY_MIN_MS;
      } catch (error) {
        this.#report(error, what);
        dueMs = Math.min(dueMs, performance.now() + retryMs);
        retryMs = Math.min(2 * retryMs, RETRY_MAX_MS);
      }
      await waitUntil(dueMs, signal);
    }
  }

  /** Runs beside the increments, because a long list or copy would delay them. Returns when it is due again. */
  async #copyIfNeeded(): Promise<number> {
    const { checkEveryMs, say } = this.#options;
    if (performance.now() >= this.#checkDueMs) {
      await this.#check().catch((error: unknown) =>
        say(`the backups were not checked: ${messageFrom(error)}`),
      );
      if (await this.#pruner.isDue()) await this.#prune();
      this.#checkDueMs = performance.now() + checkEveryMs;
    }
    if (this.#hasGap || performance.now() >= this.#copyDueMs) await this.#copy();
    return Math.min(this.#copyDueMs, this.#checkDueMs);
  }

  /** Increments are useless without the backups before them, which a lifecycle rule of a bucket may delete. */
  async #check(): Promise<void> {
    const [last, { name }] = [this.#last, this.#target];
    if (last === undefined || this.#hasGap || this.#copying !== undefined) return;
    const entries = await this.#target.list();
    this.#options.state.listed(entries);
    const [files] = newestChains(backupsOf(entries, last.clusterId), name);
    if (files !== undefined && files.at(-1)!.revision >= last.revision) return this.#checkKey(files[0]!);
    this.#hasGap = true;
    this.#options.say(
      `a backup that the restore of revision ${last.revision} needs is gone from ${name}: making a full copy`,
    );
  }

  /** A restore begins with the newest full copy, which another command may have written, and takes only one key. */
  async #checkKey(copy: BackupEntry): Promise<void> {
    const { key, state } = this.#options;
    try {
      await expectOpens(this.#target, copy, key);
      state.keyProblem = undefined;
    } catch (error) {
      if (error instanceof WrongKeyError) {
        state.keyProblem = `${error.message} than the increments after it, so a restore fails: restart this process with the right key`;
        this.#sayRarely(state.keyProblem);
      } else if (error instanceof MissingKeyError) {
        this.#sayRarely(
          `${copy.name} is encrypted, but the increments after it are not: restart this process with --encryption-key-file`,
        );
      } else {
        this.#sayRarely(
          `the newest full copy, ${copy.name}, can't be opened: ${messageFrom(error)}. A restore needs it: run "rstore backup verify ${this.#target.name}"`,
        );
      }
    }
  }

  async #step(): Promise<void> {
    if (this.#last === undefined || this.#hasGap) return this.#waitForCopy();
    const begunMs = Date.now();
    const { options, reached } = this.#attempt(this.#last);
    const entry = await this.#increment(this.#last, options);
    if (entry === undefined) return this.#waitForCopy();
    if (entry === "quiet") return reached(this.#last, begunMs);
    this.#last = entry;
    reached(entry, entry.timeMs);
    await this.#options.created(entry);
  }

  #waitForCopy(): Promise<void> {
    this.#isWaitingForCopy = true;
    return this.#copy().finally(() => {
      this.#isWaitingForCopy = false;
    });
  }

  #attempt(after: MarkedEntry | undefined): Attempt {
    const { state } = this.#options;
    let staleNote: string | undefined;
    const answered = (note: string | undefined): void => {
      staleNote = note;
      if (note !== undefined) this.#sayRarely(note);
    };
    return {
      options: { ...this.#options, after, earlier: this.#last ? [this.#last] : [], answered },
      reached: (entry, timeMs) =>
        staleNote === undefined ? state.reached(entry, timeMs) : state.failed(staleNote),
    };
  }

  /** Writes a full copy, or waits for the one that is being written. */
  #copy(): Promise<void> {
    this.#copying ??= this.#writeCopy().finally(() => {
      this.#copying = undefined;
    });
    return this.#copying;
  }

  async #writeCopy(): Promise<void> {
    const { fullEveryMs, state } = this.#options;
    const dueMs = performance.now() + fullEveryMs;
    const { options, reached } = this.#attempt(undefined);
    const copy = await createBackup(this.#client, this.#target, options).catch(async (error: unknown) => {
      // The target may be full of backups that are no longer kept. Only the first error is reported.
      await this.#pruner.prune(this.#last?.clusterId).catch(() => {});
      throw error;
    });
    state.copied();
    this.#hasGap = false;
    this.#copyDueMs = dueMs;
    this.#copies++;
    // Increments that were written meanwhile may lead further, also at the same revision.
    const last = this.#last;
    const leadsFurther = last?.clusterId === copy.clusterId && isFurther(last, copy, {});
    if (!leadsFurther) {
      this.#last = copy;
      reached(copy, copy.timeMs);
    }
    await this.#options.created(copy);
    await this.#prune();
  }

  /** Undefined if only a full copy can follow. */
  async #increment(after: BackupEntry, options: CreateOptions): Promise<MarkedEntry | "quiet" | undefined> {
    // Somebody has removed it, or the volume is not mounted any more.
    if ((await this.#target.has?.(after)) === false) {
      this.#sayRarely(
        `the backup of revision ${after.revision} is gone from ${this.#target.name}: making a full copy`,
      );
      return undefined;
    }
    const isOld = Date.now() - after.timeMs >= QUIET_MAX_MS;
    const copies = this.#copies;
    // A full copy may have other leases than the increment before it, so an increment follows each full copy.
    const savedDigest = this.#saved?.copies === copies ? this.#saved.digest : undefined;
    let digest = "";
    let isQuiet = false;
    const news = unlessQuiet(readParts(this.#client, options), (found, hasChanges) => {
      digest = found;
      isQuiet = !hasChanges && found === savedDigest && !isOld;
      return !isQuiet;
    });
    try {
      const entry = await writeBackup(news, this.#target, options);
      if (isQuiet) return "quiet";
      if (entry === undefined) throw new BackupError("the replica ended the backup before it was complete");
      this.#saved = { digest, copies };
      return entry;
    } catch (error) {
      if (!needsFullCopy(error)) throw error;
      this.#sayRarely(
        `no changes can follow revision ${after.revision} (${error.message}): making a full copy`,
      );
      return undefined;
    }
  }

  async #prune(): Promise<void> {
    await this.#pruner.prune(this.#last?.clusterId).catch((error: unknown) => {
      if (!this.#options.signal.aborted) this.#options.say(notDeleted(error));
    });
  }

  #report(error: unknown, what: Task): void {
    if (this.#options.signal.aborted) return;
    const text = messageFrom(error);
    // A full copy in place of an increment counts as a backup, so the next increment clears its failure.
    if (what === "backup") this.#options.state.failed(text);
    else this.#options.state.copyFailed(text);
    const last =
      this.#last === undefined
        ? "there is none yet"
        : `the last ${what === "backup" ? "one" : "backup"} has revision ${this.#last.revision}`;
    const advice = text.includes(certificateRefused)
      ? " with the same certificate: restart this command to use a new one"
      : "";
    this.#sayRarely(`no ${what} (${last}): ${text}. Trying again${advice}`, text);
  }

  /** Omits the line if a line with the same cause was printed within REPORT_EVERY_MS. */
  #sayRarely(line: string, cause: string = line): void {
    const nowMs = performance.now();
    for (const [kind, atMs] of this.#reportedMs) {
      if (nowMs - atMs >= REPORT_EVERY_MS) this.#reportedMs.delete(kind);
    }
    // The names of files have decimal and hexadecimal numbers that differ in each attempt.
    const kind = cause.replace(/\w*\d\w*/g, "");
    if (this.#reportedMs.has(kind)) return;
    this.#reportedMs.set(kind, nowMs);
    this.#options.say(line);
  }
}

/** Waits for a time of `performance.now()`, or until the signal is aborted. */
async function waitUntil(dueMs: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return;
  await new Promise<void>((resolve) => {
    const end = () => {
      timer.clear();
      signal.removeEventListener("abort", end);
      resolve();
    };
    const timer = new LongTimer(end);
    timer.set(dueMs - performance.now());
    signal.addEventListener("abort", end);
  });
}

/**
 * Yields the parts of an increment, or no parts if the increment is not needed. The sections with users, roles and leases
 * come first, and are held back until the first change of a key or the end arrives. `isNeeded` then gets the digest of
 * these sections, and whether any key has changed.
 */
async function* unlessQuiet(
  parts: AsyncIterable<BackupPart>,
  isNeeded: (digest: string, hasChanges: boolean) => boolean,
): AsyncGenerator<BackupPart> {
  let held: BackupPart[] | undefined = [];
  for await (const part of parts) {
    if (part.case === "begin") held = [];
    if (held === undefined) {
      yield part;
      continue;
    }
    held.push(part);
    const hasChanges = part.case === "changes";
    if (!hasChanges && part.case !== "end") continue;
    if (!isNeeded(digestOf(held), hasChanges)) return;
    yield* held;
    held = undefined;
  }
}

/** The remaining time of a lease is left out: it changes all the time, and a restore does not use it. */
function digestOf(parts: readonly BackupPart[]): string {
  const hash = createHash("sha256");
  for (const part of parts) {
    if (part.case !== "section") continue;
    const { kind, data } = part.value;
    if (kind === sectionKinds.leases) {
      hash.update(encodeLeases(decodeLeases(data).map(({ id, ttlMs }) => ({ id, ttlMs, remainingMs: 0 }))));
    } else if (kind < OPTIONAL_KINDS_FROM) {
      hash.update(data);
    }
  }
  return hash.digest("hex");
}
