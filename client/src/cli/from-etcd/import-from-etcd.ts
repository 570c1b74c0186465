import type { Client } from "../../client.ts";
import { refuseSeveralClusters } from "../ask-replicas.ts";
import { takeSignals } from "../child-command.ts";
import type { CommandContext } from "../context.ts";
import { ImportCluster } from "../copy/import-cluster.ts";
import { ProgressBar } from "../copy/progress-bar.ts";
import { CliError, exitCodes } from "../exit-codes.ts";
import { LeaseCalls } from "../lease/lease-calls.ts";
import { AdvisedError } from "./advised-error.ts";
import { AnswerTooLargeError, CompactedError, EtcdClient, type EtcdOptions } from "./etcd-client.ts";
import { EtcdRange } from "./etcd-range.ts";
import { Follower } from "./follow.ts";
import { followReporter } from "./follow-reporter.ts";
import * as texts from "./import-texts.ts";
import { KeyList } from "./key-list.ts";
import { LeaseCopies } from "./lease-copies.ts";
import { type Counts, Mirror } from "./mirror.ts";
import type { QueueOrder } from "./queue-order.ts";

export interface FromEtcdOptions extends Omit<EtcdOptions, "timeoutMs"> {
  /** Replaces `prefix` in rstore. */
  readonly destination: Uint8Array;
  readonly follow: boolean;
  /** Ends when rstore has this revision of etcd. */
  readonly untilRevision: bigint | undefined;
  readonly deleteExtra: boolean;
  /** Writes although rstore has keys already, which programs may have changed. */
  readonly overwrite: boolean;
  readonly dryRun: boolean;
}

/** Deadline of each call to rstore, with its retries. */
const patienceMs = 60_000;
/** A pass is repeated if etcd compacts its revision meanwhile. */
const passesMax = 10;

/** Copies the keys of an etcd to rstore, optionally follows its changes, and compares both sides. */
export async function importFromEtcd(context: CommandContext, options: FromEtcdOptions): Promise<void> {
  await refuseSeveralClusters(context);
  const etcd = new EtcdClient({ ...options, timeoutMs: context.options.timeout });
  const run = async (client: Client, cluster: ImportCluster): Promise<void> => {
    // A scan waits for the replicas without a deadline.
    const { header } = await client.listMembers();
    const range = new EtcdRange(etcd, options.prefix);
    await checkSidesDiffer(range, header.clusterId, options);
    await LeaseCalls.with(
      context,
      async (calls) => {
        const leases = new LeaseCopies(etcd, calls, { isSameStore: etcd.clusterId === header.clusterId });
        const mirror = new Mirror({
          range,
          client,
          leases,
          patienceMs,
          destination: options.destination,
          deleteExtra: options.deleteExtra,
          onSilence: () => context.progress(texts.silenceNote),
        });
        await new EtcdImport({ context, options, range, leases, mirror, cluster }).run();
      },
      { timeoutMs: patienceMs, checkHeader: (header) => cluster.expect(header) },
    );
  };
  try {
    await context.withClient((client) => ImportCluster.with(client, (cluster) => run(client, cluster)), {
      isLong: true,
    });
  } finally {
    etcd.close();
  }
}

/** rstore serves the etcd API, too. An import that follows its own writes replaces new values by old ones without end. */
async function checkSidesDiffer(
  range: EtcdRange,
  clusterId: bigint,
  options: FromEtcdOptions,
): Promise<void> {
  const { prefix, destination, endpoints } = options;
  await range.revision();
  const shared = Math.min(prefix.length, destination.length);
  const overlap = Buffer.compare(prefix.subarray(0, shared), destination.subarray(0, shared)) === 0;
  if (range.client.clusterId !== clusterId || !overlap) return;
  throw new CliError(exitCodes.usage, texts.sameStoreRefusal(endpoints));
}

interface ImportParts {
  readonly context: CommandContext;
  readonly options: FromEtcdOptions;
  readonly range: EtcdRange;
  readonly leases: LeaseCopies;
  readonly mirror: Mirror;
  readonly cluster: ImportCluster;
}

class EtcdImport {
  readonly #parts: ImportParts;
  readonly #total: Counts & { followed: number } = { keys: 0, written: 0, deleted: 0, followed: 0 };
  /** The revision of etcd at which the import ends; undefined: not known yet. */
  #until: bigint | undefined;
  /** The signal that ends the import. */
  #endingSignal: NodeJS.Signals | undefined;
  #hasWarnedOfCorruption = false;
  /** The leases of the keys that the last comparison found on both sides. */
  #comparedLeases: ReadonlySet<bigint> = new Set();
  /** Error of a background task. */
  #failure: unknown;

  constructor(parts: ImportParts) {
    this.#parts = parts;
    this.#until = parts.options.untilRevision;
  }

  async run(): Promise<void> {
    const { follow, dryRun } = this.#parts.options;
    // Before anything is copied: a signal must not leave a part of the keys in rstore.
    const releaseSignals = follow && !dryRun ? this.#takeSignals() : undefined;
    try {
      await this.#import();
    } finally {
      releaseSignals?.();
    }
  }

  async #import(): Promise<void> {
    const { context, options, range, leases, cluster } = this.#parts;
    await this.#maybeWarnOfCorruption();
    const keys = await this.#atRevision((revision) => this.#check(revision));
    if (keys === 0) context.progress(texts.noKeysNote(options.prefix));
    if (options.dryRun) {
      await this.#tellTooLarge();
      await context.print({ imported: 0, checked: keys }, () => texts.dryRunResult(keys));
      return;
    }
    const ending = new AbortController();
    const tending = leases.tend(ending.signal).catch((error: unknown) => {
      this.#failure = error;
    });
    try {
      const revision = await this.#write();
      await this.#maybeWarnOfCorruption();
      cluster.throwIfChanged();
      await this.#tellEnd(revision);
    } finally {
      ending.abort();
      // A renewal would wait another minute for an etcd that does not answer.
      range.client.close();
      await tending;
    }
  }

  /** This is not a refusal, because the alarm is also set at the intact members, and their data must be able to move. */
  async #maybeWarnOfCorruption(): Promise<void> {
    const { context, range } = this.#parts;
    if (this.#hasWarnedOfCorruption || !(await range.client.hasCorruptAlarm())) return;
    this.#hasWarnedOfCorruption = true;
    context.progress(texts.corruptWarning);
  }

  /** All steps that may leave keys in rstore. Resolves to the revision of etcd that rstore has. */
  async #write(): Promise<bigint> {
    const { context, leases } = this.#parts;
    try {
      const revision = await this.#transfer();
      await leases.renewAll();
      if (leases.takeLost()) {
        throw new AdvisedError(exitCodes.error, texts.lostLeaseError);
      }
      await leases.revokeEnded();
      const ended = leases.countEnded(this.#comparedLeases);
      if (ended > 0) context.progress(texts.endedLeasesWarning(revision, ended));
      return revision;
    } catch (error) {
      if (!(error instanceof AdvisedError)) context.progress(texts.stoppedAdvice);
      throw error;
    }
  }

  /** The newest revision of etcd that may be imported. */
  async #newest(): Promise<bigint> {
    const { options, range } = this.#parts;
    const revision = await range.revision();
    const { untilRevision = revision } = options;
    return untilRevision < revision ? untilRevision : revision;
  }

  /** Runs a pass at a revision, and repeats it at the newest one if etcd compacts the revision meanwhile. */
  async #atRevision<T>(pass: (revision: bigint) => Promise<T>, first?: bigint): Promise<T> {
    const { context, options } = this.#parts;
    for (let count = 1, revision = first ?? (await this.#newest()); ; count++) {
      try {
        return await pass(revision);
      } catch (error) {
        if (!(error instanceof CompactedError)) throw error;
        if (revision === options.untilRevision) {
          throw new AdvisedError(exitCodes.error, texts.untilCompactedError(revision), { cause: error });
        }
        if (count === passesMax) {
          throw new AdvisedError(exitCodes.error, texts.alwaysCompactedError(revision), { cause: error });
        }
        const compacted = revision;
        revision = await this.#newest();
        context.progress(texts.compactedNote(compacted, revision));
      }
    }
  }

  /** Throws if there are keys that can't be imported. Writes nothing. */
  async #check(revision: bigint): Promise<number> {
    const { options, mirror } = this.#parts;
    const { keys, tooLong, hasEmpty, extra, isUsed } = await mirror.check(revision);
    if (tooLong.count > 0) {
      throw new CliError(exitCodes.usage, texts.tooLongRefusal(tooLong));
    }
    if (hasEmpty) {
      throw new CliError(exitCodes.usage, texts.emptyKeyRefusal(options.prefix));
    }
    const conflicts = isUsed && !options.overwrite ? await mirror.conflicts(revision) : new KeyList();
    const refusals = [
      ...(conflicts.count > 0 ? [texts.conflictsRefusal(conflicts, options)] : []),
      ...(extra.count > 0 && !options.deleteExtra ? [texts.extraRefusal(extra, options)] : []),
    ];
    if (refusals.length > 0) throw new CliError(exitCodes.usage, refusals.join("\n"));
    return keys;
  }

  /** Only a warning, because the limit of the store is unknown here. */
  async #tellTooLarge(): Promise<void> {
    const { context, mirror } = this.#parts;
    const tooLarge = await this.#atRevision((revision) => mirror.tooLarge(revision));
    if (tooLarge.count === 0) return;
    context.progress(texts.tooLargeWarning(tooLarge));
  }

  /** Copies, follows and compares. Resolves to the revision of etcd that rstore has. */
  async #transfer(): Promise<bigint> {
    if (!this.#parts.options.follow) {
      return this.#atRevision(async (revision) => this.#compare(await this.#copy(revision)));
    }
    const reached = await this.#copyAndFollow();
    // Programs may have begun to write to rstore, so nothing is copied again.
    return this.#atRevision((revision) => this.#compare(revision), reached);
  }

  /** Copies all keys again each time the follower can't continue. Resolves to the revision of etcd that rstore has. */
  async #copyAndFollow(): Promise<bigint> {
    for (;;) {
      const copied = await this.#atRevision((revision) => this.#copy(revision));
      if (this.#until !== undefined && this.#until <= copied) return copied;
      const followed = await this.#follow(copied);
      if (followed !== undefined) return followed;
    }
  }

  /** Resolves to the revision. */
  async #copy(revision: bigint): Promise<bigint> {
    const { context, mirror } = this.#parts;
    const bar = new ProgressBar(context.io, "copying");
    const counts = await mirror
      .copy(revision, (done, total) => bar.show(done, total))
      .finally(() => bar.clear());
    this.#total.written += counts.written;
    this.#total.deleted += counts.deleted;
    context.progress(texts.copiedNote(revision, counts));
    return revision;
  }

  /** Resolves to the revision that rstore has, or to undefined if all keys must be copied again. */
  async #follow(from: bigint): Promise<bigint | undefined> {
    const { context, range, leases, mirror } = this.#parts;
    const follower = new Follower(range, mirror.window(), from);
    context.progress(texts.followingNote(this.#until));
    const report = followReporter(follower, (text) => context.progress(text));
    let isLost = false;
    const isOver = (): boolean => {
      report();
      isLost ||= leases.takeLost();
      return isLost || this.#failure !== undefined;
    };
    try {
      await follower.run(() => this.#until, isOver);
      if (this.#failure !== undefined) throw this.#failure;
      if (!isLost) return this.#until;
      context.progress(texts.lostLeaseNote);
    } catch (error) {
      if (error instanceof AnswerTooLargeError) context.progress(texts.largeMessageNote);
      else if (error instanceof CompactedError) {
        context.progress(texts.changesCompactedNote(follower.received + 1n));
      } else throw error;
    } finally {
      this.#total.followed += follower.changes;
      mirror.reach(follower.received);
    }
    return undefined;
  }

  /** The first signal ends the import at the current revision of etcd. The second one ends the process at once. */
  #takeSignals(): () => void {
    const { context, range } = this.#parts;
    const release = takeSignals(
      (signal) => {
        release();
        context.progress(texts.signalNote(signal));
        range.revision().then(
          (revision) => {
            // Changes after --until-revision are unwanted, such as a deletion by mistake.
            if (this.#until !== undefined && this.#until < revision) return;
            this.#endingSignal = signal;
            this.#until = revision;
          },
          (error: unknown) => {
            this.#failure = error;
          },
        );
      },
      // Not SIGHUP: a terminal that closes does not mean that the programs are stopped.
      ["SIGINT", "SIGTERM"],
    );
    return release;
  }

  async #compare(revision: bigint): Promise<bigint> {
    const { context, options, leases, mirror } = this.#parts;
    // The comparison finds the keys of leases that were lost before it.
    const hadLost = leases.takeLost();
    const bar = new ProgressBar(context.io, "comparing");
    const { keys, different, kept, expired, queues, leaseIds } = await mirror
      .compare(revision, (done, total) => bar.show(done, total))
      .finally(() => bar.clear());
    this.#total.keys = keys;
    this.#comparedLeases = leaseIds;
    if (different.count > 0) {
      if (hadLost || leases.takeLost()) context.progress(texts.lostLeaseHint);
      throw new AdvisedError(exitCodes.error, texts.differenceError(revision, different));
    }
    if (this.#endingSignal !== undefined) await this.#checkProgramsStopped(revision);
    await this.#reorder(queues);
    if (expired.count > 0) context.progress(texts.expiredNote(expired));
    if (kept.count > 0) context.progress(texts.keptNote(kept, options));
    return revision;
  }

  async #reorder(queues: QueueOrder): Promise<void> {
    const { context, mirror } = this.#parts;
    const bar = new ProgressBar(context.io, "restoring the order");
    await mirror.reorder(queues, (done, total) => bar.show(done, total)).finally(() => bar.clear());
  }

  async #checkProgramsStopped(revision: bigint): Promise<void> {
    const changed = await this.#parts.mirror.changedAfter(revision);
    if (changed.count === 0) return;
    throw new AdvisedError(exitCodes.error, texts.stillWritingError(revision, changed));
  }

  async #tellEnd(revision: bigint): Promise<void> {
    const { context, options, leases } = this.#parts;
    const outcome = {
      revision,
      keys: this.#total.keys,
      // A drain or a shutdown sends SIGTERM even if programs still write to etcd.
      areProgramsStopped: this.#endingSignal === "SIGINT",
      leaseMs: leases.ttlLeastMs,
    };
    await context.print({ revision, ...this.#total }, () =>
      texts.result(outcome, options, context.endpoints),
    );
  }
}
