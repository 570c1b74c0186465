import type { Client } from "../../client.ts";
import { refuseSeveralClusters } from "../ask-replicas.ts";
import { takeSignals } from "../child-command.ts";
import type { CommandContext } from "../context.ts";
import { ImportCluster } from "../copy/import-cluster.ts";
import { numberText, ProgressBar } from "../copy/progress-bar.ts";
import { printable } from "../encoding.ts";
import { CliError, exitCodes } from "../exit-codes.ts";
import { LeaseCalls } from "../lease/lease-calls.ts";
import { plural } from "../plural.ts";
import { AdvisedError } from "./advised-error.ts";
import { AnswerTooLargeError, CompactedError, EtcdClient, type EtcdOptions } from "./etcd-client.ts";
import { EtcdRange } from "./etcd-range.ts";
import { Follower } from "./follow.ts";
import { followReporter } from "./follow-reporter.ts";
import { KeyList, keysText } from "./key-list.ts";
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
const stoppedAdvice =
  "the import has stopped, and the keys that it has written stay in rstore. Fix the error below. Then, if no program writes to rstore yet, run the import again with --overwrite. It writes only what differs";
const lostLeaseHint =
  "a lease expired in rstore but not in etcd, and rstore deleted its keys. If this happens again, rstore writes too slowly for the TTL of the lease: look for flush.slow in the logs of the replicas";
const largeMessageNote =
  "etcd has sent too many changes in one message: comparing all keys again. If this repeats behind etcd's gRPC proxy, which does not split messages, import from the members directly";
const corruptWarning =
  'warning: etcd has the alarm CORRUPT: its members have different data, and the import copies and compares the data of the member that answers. Run "etcdctl endpoint hashkv --cluster", and import only from the members that have the hash of the majority';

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
          onSilence: () =>
            context.progress("waiting for rstore: is it down, without a leader, or behind a slow link?"),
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
  const message = `--from-etcd: ${endpoints} is the store that the keys would be imported into: give the address of the etcd`;
  throw new CliError(exitCodes.usage, message);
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
  /** A signal has declared that the programs of etcd are stopped. */
  #isSignalled = false;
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
    if (keys === 0) {
      const which =
        options.prefix.length === 0 ? "" : ` that begin with "${printable(options.prefix, "utf8")}"`;
      context.progress(`etcd has no keys${which}. Keys of its v2 API are separate, and can't be imported`);
    }
    if (options.dryRun) {
      await this.#tellTooLarge();
      await context.print(
        { imported: 0, checked: keys },
        () => `can import ${numberText(keys)} ${plural(keys, "key")}`,
      );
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
    context.progress(corruptWarning);
  }

  /** All steps that may leave keys in rstore. Resolves to the revision of etcd that rstore has. */
  async #write(): Promise<bigint> {
    const { context, leases } = this.#parts;
    try {
      const revision = await this.#transfer();
      await leases.renewAll();
      if (leases.takeLost()) {
        const message =
          "a lease expired in rstore but not in etcd, and its keys are missing: if no program writes to rstore yet, run the import again with --overwrite";
        throw new AdvisedError(exitCodes.error, message);
      }
      await leases.revokeEnded();
      const ended = leases.countEnded(this.#comparedLeases);
      if (ended > 0) {
        context.progress(
          `warning: ${numberText(ended)} ${plural(ended, "lease")} ended in etcd after revision ${revision}. The result counts the attached keys, but both stores delete them: programs must write them again`,
        );
      }
      return revision;
    } catch (error) {
      if (!(error instanceof AdvisedError)) context.progress(stoppedAdvice);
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
        const message = `etcd has compacted revision ${revision}`;
        if (revision === options.untilRevision) {
          throw new AdvisedError(exitCodes.error, `${message}: give a newer --until-revision`, {
            cause: error,
          });
        }
        if (count === passesMax) {
          const advice =
            "stop the programs that write to etcd or let it keep a longer history, and run the import again with the flags that it asks for";
          throw new AdvisedError(exitCodes.error, `${message} before it was read: ${advice}`, {
            cause: error,
          });
        }
        revision = await this.#newest();
        context.progress(`${message}: continuing with revision ${revision}`);
      }
    }
  }

  /** Throws if there are keys that can't be imported. Writes nothing. */
  async #check(revision: bigint): Promise<number> {
    const { options, mirror } = this.#parts;
    const { keys, tooLong, hasEmpty, extra, isUsed } = await mirror.check(revision);
    if (tooLong.count > 0) {
      const message = `etcd has ${keysText(tooLong)}, longer than 1,024 bytes, the limit of rstore. Nothing was written: delete them, or select other keys with --prefix`;
      throw new CliError(exitCodes.usage, message);
    }
    if (hasEmpty) {
      const message = `etcd has the key "${printable(options.prefix, "utf8")}", which is empty without its prefix. Nothing was written: delete it, or give a --dest-prefix that is not empty`;
      throw new CliError(exitCodes.usage, message);
    }
    const conflicts = isUsed && !options.overwrite ? await mirror.conflicts(revision) : new KeyList();
    const refusals = [
      ...(conflicts.count > 0 ? [conflictsRefusal(conflicts, options)] : []),
      ...(extra.count > 0 && !options.deleteExtra ? [extraRefusal(extra, options)] : []),
    ];
    if (refusals.length > 0) throw new CliError(exitCodes.usage, refusals.join("\n"));
    return keys;
  }

  /** Only a warning, because the limit of the store is unknown here. */
  async #tellTooLarge(): Promise<void> {
    const { context, mirror } = this.#parts;
    const tooLarge = await this.#atRevision((revision) => mirror.tooLarge(revision));
    if (tooLarge.count === 0) return;
    context.progress(
      `etcd has ${keysText(tooLarge)}, too large for the default limit of rstore, 1.5 MiB: raise --request-max-bytes of the replicas before the import`,
    );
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
    const { keys, written, deleted } = await mirror
      .copy(revision, (done, total) => bar.show(done, total))
      .finally(() => bar.clear());
    this.#total.written += written;
    this.#total.deleted += deleted;
    context.progress(
      `copied revision ${revision} of etcd: ${numberText(keys)} ${plural(keys, "key")}, ${numberText(written)} of them written, ${numberText(deleted)} ${plural(deleted, "other")} deleted`,
    );
    return revision;
  }

  /** Resolves to the revision that rstore has, or to undefined if all keys must be copied again. */
  async #follow(from: bigint): Promise<bigint | undefined> {
    const { context, range, leases, mirror } = this.#parts;
    const follower = new Follower(range, mirror.window(), from);
    if (this.#until === undefined)
      context.progress("following etcd. Stop the programs that write to it, then press Ctrl-C");
    else context.progress(`following etcd until revision ${this.#until}`);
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
      context.progress("a lease expired in rstore but not in etcd: comparing all keys again");
    } catch (error) {
      if (error instanceof AnswerTooLargeError) context.progress(largeMessageNote);
      else if (error instanceof CompactedError) {
        context.progress(`etcd has compacted revision ${follower.received + 1n}: comparing all keys again`);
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
        context.progress(`${signal}: copying the last changes, then comparing both sides`);
        range.revision().then(
          (revision) => {
            // Changes after --until-revision are unwanted, such as a deletion by mistake.
            if (this.#until !== undefined && this.#until < revision) return;
            this.#isSignalled = true;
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
      if (hadLost || leases.takeLost()) context.progress(lostLeaseHint);
      const message = `etcd at revision ${revision} and rstore differ in ${keysText(different)}: if no program writes to rstore yet, run the import again with --overwrite`;
      throw new AdvisedError(exitCodes.error, message);
    }
    if (this.#isSignalled) await this.#checkProgramsStopped(revision);
    await this.#reorder(queues);
    if (expired.count > 0) {
      context.progress(`left out ${keysText(expired)}: the attached lease has expired in etcd`);
    }
    if (kept.count > 0) {
      context.progress(
        `${missingText(kept, options)}, nor the attached lease: written to rstore by other programs, or ended in etcd after it was copied. Such a key stays until its lease expires in rstore; if no program writes to rstore yet, an import with --delete-extra deletes it`,
      );
    }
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
    const message = `a program still writes to etcd: rstore lacks the changes of ${keysText(changed)} after revision ${revision}. Stop the program, and run the import again with --overwrite before any program writes to rstore`;
    throw new AdvisedError(exitCodes.error, message);
  }

  async #tellEnd(revision: bigint): Promise<void> {
    const { context, options, leases } = this.#parts;
    const leaseMs = leases.ttlLeastMs;
    const { keys } = this.#total;
    const switchAdvice = `start the programs with ${addressText(context.endpoints)} instead of etcd. Do not import again after that: etcd lacks what they write.`;
    await context.print({ revision, ...this.#total }, () =>
      [
        `etcd and rstore have the same ${keys === 1 ? "key" : `${numberText(keys)} keys`} at revision ${revision} of etcd`,
        this.#isSignalled
          ? `Next: ${switchAdvice}`
          : `Next: ${followAdvice(options)} Otherwise ${switchAdvice}`,
        ...(leaseMs === undefined
          ? []
          : [
              `Leases were copied. The first expires in ${leaseMs / 1_000} s unless a program renews it in rstore.`,
            ]),
      ].join("\n"),
    );
  }
}

function isRenaming({ prefix, destination }: FromEtcdOptions): boolean {
  return Buffer.compare(prefix, destination) !== 0;
}

/** Advice after an import that no signal has ended. Such an import does not check whether programs still write to etcd. */
function followAdvice({ untilRevision }: FromEtcdOptions): string {
  const flag = untilRevision === undefined ? "--follow" : "--follow instead of --until-revision";
  return `if programs have written to etcd after this revision, or still do, run the import again with ${flag}, and add the flags that it asks for.`;
}

function conflictsRefusal(keys: KeyList, options: FromEtcdOptions): string {
  return `etcd and rstore differ in ${keysText(keys)}. Nothing was written, because rstore may have the newer data. If programs write to rstore already, ${selectionText(options)} that they don't use. If none does, as after an interrupted import, add --overwrite for this run`;
}

function extraRefusal(keys: KeyList, options: FromEtcdOptions): string {
  return `${missingText(keys, options)}, which rstore has: deleted in etcd after an earlier import, or written by other programs. Nothing was written. Other programs keep their keys if you ${selectionText(options)} that they don't use; --delete-extra deletes what etcd does not have`;
}

function selectionText(options: FromEtcdOptions): string {
  return isRenaming(options) ? "give a --dest-prefix" : "import only a --prefix";
}

/** The keys have their names in rstore. If the import renames keys, etcd may have unrelated keys of these names. */
function missingText(keys: KeyList, options: FromEtcdOptions): string {
  return `etcd does not have ${isRenaming(options) ? "the source of " : ""}${keysText(keys)}`;
}

/** A loopback address, such as that in a pod, leads to rstore only on this machine. */
function addressText(endpoints: readonly string[]): string {
  const isLoopback = (url: string): boolean =>
    /^(localhost|127(\.\d+){3}|\[::1\])$/.test(new URL(url).hostname);
  return endpoints.some(isLoopback) ? "the address of rstore" : endpoints.join(",");
}
