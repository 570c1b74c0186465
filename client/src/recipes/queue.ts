import { anySignal } from "../any-signal.ts";
import { bytesFrom, concatBytes, idText, mapKeyFrom, textFrom } from "../bytes.ts";
import { nameField, storeField, taskField } from "../call-fields.ts";
import { refuseOptions } from "../call-options.ts";
import { RstoreError } from "../errors.ts";
import { ownBytes } from "../key-scope.ts";
import type { Keyspace } from "../keyspace.ts";
import { checkNames } from "../known-names.ts";
import type { Lease } from "../leases.ts";
import type { BytesLike, Txn, TxnGet, TxnOperationResult, TxnRun } from "../types.ts";
import { Gate } from "./gate.ts";
import type { TurnOptions } from "./line.ts";
import { readAgainIfCompacted } from "./read-again.ts";
import { untilChange } from "./until-change.ts";
import { Wait } from "./wait.ts";
import { whileHeld } from "./while-held.ts";

/** The digits of the number of a push. With a fixed width, keys are sorted by number. */
const digits = 16;
const pushedKey = new RegExp(`^job/(\\d{${digits}})(-|$)`);
/** All jobs of a call are put in one transaction, which has a limit. */
const pushMax = 100;
/**
 * How many jobs a worker tries in one transaction after another worker has claimed its first choice. If all workers tried
 * only the first job, just one of them would succeed per attempt.
 */
const candidatesMax = 16;

export interface Job {
  readonly value: Uint8Array;
  /**
   * Greater than the tokens of earlier attempts at this job. Other systems can use it to refuse an outdated attempt.
   */
  readonly token: bigint;
  /**
   * Aborted when another worker may get the job, or by the signal in the options. A task that stops early must throw,
   * for example by `signal.throwIfAborted()`: if it returns, the job counts as done.
   */
  readonly signal: AbortSignal;
}

interface ClaimedJob extends Pick<Job, "value" | "token"> {
  readonly id: Uint8Array;
}

/**
 * A first-in, first-out queue of jobs. Each job is processed at least once, by one worker at a time. Another worker
 * takes the job if its worker fails, or if the cluster has not heard from that worker for `ttlMs`.
 *
 *     const queue = new Queue(client, "queues/mail");
 *     await queue.push(JSON.stringify({ to: "a@example.com" }));
 *     for (;;) await queue.take(async ({ value }) => send(jsonFrom(value)), { signal });
 */
export class Queue {
  readonly #store: Keyspace;
  /** Reduced to 1 if the store has a low limit for the operations or the bytes of a transaction. */
  #candidates = candidatesMax;
  /** A claim tries `candidatesMax` jobs. If more workers claimed at once, the rest would fail and slow down the others. */
  readonly #claiming = new Gate(candidatesMax);

  constructor(store: Keyspace, name: string, options?: never) {
    storeField(store);
    nameField(name);
    refuseOptions(options, "Queue", "give ttlMs and signal to take");
    this.#store = store.prefix(`${name}/`);
  }

  /** Appends all of the jobs or none. After an error with the outcome "unknown" they may have been appended. */
  async push(...values: readonly BytesLike[]): Promise<void> {
    if (values.length > pushMax) {
      throw new RstoreError(
        "invalid-argument",
        `push takes at most ${pushMax} jobs at once; nothing was sent`,
      );
    }
    const jobs = values.map((value) => ownBytes(value, "value"));
    // Pushes at the same time get the same number, and differ in the random part. A counter would make them conflict.
    const number = (await readAgainIfCompacted(() => this.#lastNumber())) + 1;
    const [random] = crypto.getRandomValues(new BigUint64Array(1));
    const start = `job/${String(number).padStart(digits, "0")}-${idText(random!)}`;
    await this.#store.txn({
      success: jobs.map((value, at) => ({
        type: "put" as const,
        key: `${start}-${String(at).padStart(2, "0")}`,
        value,
      })),
    });
  }

  /** The number of jobs that wait or are being processed. */
  async length(options: { readonly signal?: AbortSignal } = {}): Promise<number> {
    return Number((await this.#store.range({ prefix: "job/", countOnly: true, ...options })).count);
  }

  /**
   * Waits for a job and runs the task with it. The job is removed when the task returns. If the task throws, another
   * worker can take the job immediately. An outage does not end the wait; `signal` does.
   */
  async take<T>(task: (job: Job) => Promise<T> | T, given: TurnOptions = {}): Promise<T> {
    taskField(task);
    checkNames(given, "the options of take");
    const options = { ...given };
    const wait = new Wait(this.#store.calls);
    let hasJob = false;
    const run = (job: Job) => {
      hasJob = true;
      return task(job);
    };
    const mayRetry = (): boolean => !hasJob && options.signal?.aborted !== true;
    return wait.run(() => this.#takeOne(run, wait, options), mayRetry, options.signal);
  }

  /** The number of the newest push that still has a job; 0 if there is none. */
  async #lastNumber(): Promise<number> {
    // Somebody may have put jobs under names of their own. The leading zero leaves out most of them.
    const pages = this.#store.rangePages({ prefix: "job/0", reverse: true, pageSize: 10, keysOnly: true });
    for await (const { keyValues } of pages) {
      for (const { key } of keyValues) {
        const number = pushedKey.exec(textFrom(key))?.[1];
        if (number !== undefined) return Number(number);
      }
    }
    return 0;
  }

  async #takeOne<T>(
    task: (job: Job) => Promise<T> | T,
    wait: Wait,
    { ttlMs, signal }: TurnOptions,
  ): Promise<T> {
    const lease = await this.#store.lease({
      ...(ttlMs !== undefined && { ttlMs }),
      ...(signal !== undefined && { signal }),
    });
    try {
      const either = signal === undefined ? lease.signal : anySignal([lease.signal, signal]);
      const { id, value, token } = await this.#claim(lease, wait, either).catch((error: unknown) => {
        // The loss of the lease cancels the call in progress. The caller has not canceled anything.
        throw lease.signal.aborted && signal?.aborted !== true ? lease.signal.reason : error;
      });
      const result = await whileHeld(this.#store, { key: claimKey(id), token, lease }, () =>
        task({
          value,
          token,
          get signal() {
            lease.loseIfLate();
            return either;
          },
        }),
      );
      if (await this.#remove(id, token)) return result;
      const message = `the claim of job ${textFrom(id)} ended before the task did, so another worker repeats the job`;
      throw new RstoreError("lease-not-found", message);
    } finally {
      // This also deletes the claim.
      await lease.revoke().catch(() => {});
    }
  }

  /** Removes a job whose task has returned. Returns false if the claim has ended. */
  async #remove(id: Uint8Array, token: bigint): Promise<boolean> {
    try {
      const { succeeded } = await this.#store.txn({
        compares: [{ key: claimKey(id), createRevision: token }],
        success: [
          { type: "delete", key: jobKey(id) },
          { type: "delete", key: claimKey(id) },
        ],
      });
      return succeeded;
    } catch (error) {
      if (!(error instanceof RstoreError)) throw error;
      const { reason, outcome, facts } = error;
      const message = `the task of job ${textFrom(id)} is done, but the call to remove the job failed, so the job may be repeated: ${error.message}`;
      throw new RstoreError(reason, message, { outcome, facts, cause: error });
    }
  }

  async #claim(lease: Lease, wait: Wait, signal: AbortSignal): Promise<ClaimedJob> {
    for (;;) {
      const result = await this.#claiming.run(() => this.#claimIfFree(lease, signal), signal);
      wait.served();
      if ("token" in result) return result;
      await this.#untilFreeJob(result.revision, signal);
    }
  }

  /** Claims the first free job, or returns the revision at which there was none. */
  async #claimIfFree(lease: Lease, signal: AbortSignal): Promise<ClaimedJob | { readonly revision: bigint }> {
    for (let count = 1; ;) {
      const { ids, revision } = await readAgainIfCompacted(() => this.#firstFree(count, signal), signal);
      if (ids.length === 0) return { revision };
      try {
        const result = await this.#store.txn(claimOfFirstFree(ids, lease), { signal });
        const job = claimedJob(ids, result);
        if (job !== undefined) return { ...job, token: result.revision };
      } catch (error) {
        if (!isRefusedForSize(error) || ids.length === 1) throw error;
        this.#candidates = 1;
      }
      count = this.#candidates;
    }
  }

  /** Waits for a change after the revision that may free a job: a push, or the end of a claim whose job is not done. */
  async #untilFreeJob(revision: bigint, signal: AbortSignal): Promise<void> {
    const changes = this.#store.watch({ prefix: "" }, { startRevision: revision + 1n, signal });
    // A worker that is done deletes the job, and directly after it the claim.
    let doneClaim: string | undefined;
    await untilChange(changes, signal, ({ type, key: bytes }) => {
      const key = mapKeyFrom(bytes);
      if (type === "put") return key.startsWith("job/");
      if (key.startsWith("job/")) doneClaim = `claim/${key.slice("job/".length)}`;
      return key.startsWith("claim/") && key !== doneClaim;
    });
  }

  /** The first `count` jobs without a claim. Each worker has one claim, so at most that many more jobs have to be read. */
  async #firstFree(
    count: number,
    signal: AbortSignal,
  ): Promise<{ readonly ids: readonly Uint8Array[]; readonly revision: bigint }> {
    const claims = await this.#store.range({ prefix: "claim/", keysOnly: true, signal });
    const { revision } = claims;
    const claimed = new Set(claims.keyValues.map(({ key }) => mapKeyFrom(key).slice("claim/".length)));
    const jobs = await this.#store.range({
      prefix: "job/",
      keysOnly: true,
      limit: claimed.size + count,
      revision,
      signal,
    });
    const ids = jobs.keyValues.map(({ key }) => key.subarray("job/".length));
    return { ids: ids.filter((id) => !claimed.has(mapKeyFrom(id))).slice(0, count), revision };
  }
}

/** An id is bytes, because another program may have put a job under a name that is not UTF-8. */
function jobKey(id: Uint8Array): Uint8Array {
  return concatBytes([bytesFrom("job/"), id]);
}

function claimKey(id: Uint8Array): Uint8Array {
  return concatBytes([bytesFrom("claim/"), id]);
}

function isRefusedForSize(error: unknown): boolean {
  if (!(error instanceof RstoreError) || error.outcome !== "not-applied") return false;
  return error.reason === "too-large" || error.facts.subject === "txn_max_operations";
}

/** A transaction that claims and reads the first of these jobs that is still free. */
function claimOfFirstFree([id, ...later]: readonly Uint8Array[], lease: Lease): Txn {
  const job = jobKey(id!);
  const claim = claimKey(id!);
  return {
    compares: [
      { key: job, exists: true },
      { key: claim, exists: false },
    ],
    success: [
      { type: "put", key: claim, value: "", lease },
      { type: "get", key: job },
    ],
    failure: later.length === 0 ? [] : [{ type: "txn", ...claimOfFirstFree(later, lease) }],
  };
}

/** The job that {@link claimOfFirstFree} has claimed; undefined if none was free. */
function claimedJob(
  [id, ...later]: readonly Uint8Array[],
  { succeeded, results }: TxnRun,
): Omit<ClaimedJob, "token"> | undefined {
  if (succeeded) return { id: id!, value: (results[1] as TxnOperationResult<TxnGet>).keyValue!.value };
  return later.length === 0 ? undefined : claimedJob(later, results[0] as TxnRun);
}
