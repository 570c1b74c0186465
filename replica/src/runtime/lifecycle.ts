import { formatId } from "@rstore/proto/words/ids";
import { FIRST_CLUSTER_VERSION } from "../apply/cluster-version.ts";
import { encodeMemberRecords } from "../apply/member-records.ts";
import type { FatalError } from "../errors.ts";
import type { Logger } from "../log.ts";
import { encodeConfiguration } from "../raft/confchange/codec.ts";
import { AheadOfLeaderError } from "../raft/log.ts";
import type { MemberId } from "../raft/types.ts";
import type { DataDirectory, StartState, StorageUsage } from "../storage/types.ts";
import type { PeerAddress, PeerTransport } from "../transport/types.ts";
import type { Clock } from "./clock.ts";
import type { ReplicaConfig } from "./config.ts";
import type { DiskWatch } from "./disk-watch.ts";
import { asFatal, storageRefusal } from "./lifecycle-errors.ts";
import type { RuntimeLimits } from "./limits.ts";
import { Member } from "./member.ts";
import type { PeerVersions } from "./peer-versions.ts";
import { type Identity, ReplicaError } from "./replica-api.ts";
import type { RuntimeMetrics } from "./runtime-metrics.ts";
import { StoreRecovery } from "./store-recovery.ts";

export interface LifecycleParts {
  readonly directory: DataDirectory;
  readonly config: ReplicaConfig;
  readonly clock: Clock;
  readonly random: () => number;
  readonly log: Logger;
  readonly metrics: RuntimeMetrics;
  readonly disk: DiskWatch;
  readonly limits: RuntimeLimits;
  readonly versions: PeerVersions;
  readonly failed: (error: FatalError) => void;
}

/**
 * The state of a replica: blank until a cluster is bootstrapped on it or a leader adds it, then a member, and inactive
 * once it is removed. {@link Member} does the work of a member.
 */
export class Lifecycle {
  readonly #parts: LifecycleParts;
  #directory: DataDirectory;
  #transport: PeerTransport | undefined;
  #member: Member | undefined;
  #recovery: StoreRecovery | undefined;
  /** Set while a cluster id is being written to the disk, by a bootstrap or by joining a cluster. Never rejects. */
  #joining: Promise<void> | undefined;
  /** Set as soon as the member knows that it was removed, before the disk records it. `done` never rejects. */
  #removing: { readonly index: bigint; readonly done: Promise<void> } | undefined;
  #leaving = false;
  #stopping = false;
  /** Whether the old directory is closed and the new one is not open yet. */
  #resetting = false;

  constructor(parts: LifecycleParts) {
    this.#parts = parts;
    this.#directory = parts.directory;
  }

  /** Starts the member if the disk belongs to one. */
  start(transport: PeerTransport): void {
    this.#transport = transport;
    const { log } = this.#parts;
    const { memberId, clusterId, removedIndex, incarnation } = this.#directory.identity;
    for (const note of this.#directory.notes) log.record("storage.repaired", { note });
    log.record("replica.identity", {
      member: formatId(memberId),
      cluster: formatId(clusterId ?? 0n),
      incarnation,
      state: describeState(this.#directory),
    });
    if (removedIndex !== undefined) log.record("replica.removed", { index: removedIndex });
    else if (this.#directory.start.kind === "needsSnapshot") this.#recover(this.#directory.start);
    else if (clusterId !== undefined) this.#startMember();
  }

  #recover({ minIndex, configuration, reason }: Extract<StartState, { kind: "needsSnapshot" }>): void {
    const { clock, log, limits, metrics } = this.#parts;
    log.record("store.lost", { minIndex, why: reason });
    const recovery = new StoreRecovery({
      directory: this.#directory,
      transport: this.#transport!,
      clock,
      log,
      limits,
      metrics,
      minIndex,
      configuration,
      failed: (error) => this.#failed(error),
      recovered: () => {
        // The member may have been removed or reset during the installation.
        if (this.#recovery !== recovery) return;
        this.#recovery = undefined;
        if (!this.#stopping) this.#startMember();
      },
    });
    this.#recovery = recovery;
    recovery.start();
  }

  #startMember(): Member {
    const member = new Member({
      ...this.#parts,
      directory: this.#directory,
      transport: this.#transport!,
      failed: (error) => this.#failed(error),
      removed: (index) => this.removedAt(index),
    });
    this.#member = member;
    member.start();
    return member;
  }

  #failed(error: unknown): void {
    if (error instanceof AheadOfLeaderError) this.#directory.markAhead(error.index);
    this.#parts.failed(asFatal(error));
  }

  /** A committed configuration has removed this member. */
  removedAt(index: bigint): void {
    const member = this.#member;
    const recovery = this.#recovery;
    if (member === undefined && recovery === undefined) return;
    this.#member = undefined;
    this.#recovery = undefined;
    member?.loop.stop();
    recovery?.stop();
    this.#transport!.setPeers([]);
    const done = this.#directory
      .markRemoved(index)
      .then(() => member?.stop(this.#removedError()))
      .catch((error) => this.#failed(error));
    this.#removing = { index, done };
    this.#parts.log.record("replica.removed", { index });
  }

  get #removedIndex(): bigint | undefined {
    return this.#directory.identity.removedIndex ?? this.#removing?.index;
  }

  #removedError(): ReplicaError {
    const { memberId } = this.#directory.identity;
    const index = this.#removedIndex;
    return new ReplicaError(
      "member-removed",
      `member ${formatId(memberId)} was removed from the cluster: reset it ("rstore reset --peer-url URL") before it can join again`,
      { outcome: "not-applied", ...(index === undefined ? {} : { detail: { index } }) },
    );
  }

  /** Returns the member, or throws the reason why there is none. */
  expectMember(): Member {
    if (this.#stopping)
      throw new ReplicaError("shutting-down", "the replica is stopping: use another one", {
        outcome: "not-applied",
      });
    if (this.#member !== undefined) return this.#member;
    if (this.isRemoved) throw this.#removedError();
    if (this.#recovery !== undefined) {
      throw new ReplicaError("not-ready", `use another replica, because ${this.#recovery.problem}`, {
        outcome: "not-applied",
      });
    }
    const next =
      this.#parts.config.join === ""
        ? 'on Kubernetes the operator adds it to its cluster; elsewhere add it ("rstore member add --peer-url URL"), or bootstrap the first replica of a new cluster ("rstore bootstrap --peer-url URL")'
        : 'it joins its cluster when a majority of the voters there is up, or when a new cluster is bootstrapped on one replica ("rstore bootstrap --peer-url URL")';
    throw new ReplicaError("not-initialized", `the replica is blank: ${next}`, { outcome: "not-applied" });
  }

  /** Whether a reset is in progress, so that there is no open directory. */
  get resetting(): boolean {
    return this.#resetting;
  }

  /** Throws during a reset. */
  get directory(): DataDirectory {
    if (this.#resetting)
      throw new ReplicaError("not-ready", "the replica is being reset: try again in a moment");
    return this.#directory;
  }

  get versions(): PeerVersions {
    return this.#parts.versions;
  }

  storeUsage(): StorageUsage {
    return this.#directory.store.usage();
  }

  logUsage(): StorageUsage {
    return this.#directory.log.usage();
  }

  get member(): Member | undefined {
    return this.#member;
  }

  /** Set while the member has no store and fetches one. */
  get recovery(): StoreRecovery | undefined {
    return this.#recovery;
  }

  /** Whether a stop was requested. The replica still serves while it transfers its leadership. */
  get leaving(): boolean {
    return this.#leaving;
  }

  get stopping(): boolean {
    return this.#stopping;
  }

  get isRemoved(): boolean {
    return this.#removedIndex !== undefined;
  }

  identity(): Identity {
    const { memberId, clusterId, incarnation, removedIndex } = this.#directory.identity;
    const { name, peerAdvertise, clientAdvertise } = this.#parts.config;
    return {
      memberId,
      clusterId: clusterId ?? 0n,
      name,
      peerUrl: peerAdvertise,
      clientUrl: clientAdvertise,
      incarnation,
      removedIndex,
    };
  }

  async bootstrap(clusterId: bigint, memberId: MemberId): Promise<{ configurationIndex: bigint }> {
    const { identity } = this.#directory;
    if (memberId !== identity.memberId) {
      throw new ReplicaError(
        "wrong-member",
        `this is member ${formatId(identity.memberId)}, not ${formatId(memberId)}`,
      );
    }
    if (clusterId === 0n) {
      throw new ReplicaError("invalid-argument", "cluster_id must not be 0", {
        detail: { subject: "cluster_id" },
      });
    }
    const { name, peerUrl, clientUrl } = this.identity();
    const records = [{ id: memberId, name, peerUrl, clientUrl, joinedIndex: 1n }];
    const configuration = encodeConfiguration({
      voters: [memberId],
      outgoing: [],
      learners: [],
      learnersNext: [],
      context: encodeMemberRecords(records, FIRST_CLUSTER_VERSION),
    });
    // Only one at a time, because the disk checks for a cluster id before it writes its own (B3).
    while (this.#joining !== undefined) await this.#joining;
    this.#refuseBootstrap();
    const founded = this.#directory.bootstrap(clusterId, configuration).then(() => {
      this.#parts.log.record("replica.founded", { cluster: formatId(clusterId) });
      this.#startJoined();
    });
    this.#joining = this.#untilJoined(founded);
    try {
      await founded;
    } catch (error) {
      throw storageRefusal(error);
    }
    return { configurationIndex: 1n };
  }

  /** Bootstrap is idempotent while the member runs. Removed and recovering replicas refuse it. */
  #refuseBootstrap(): void {
    if (this.#member !== undefined) return;
    if (this.isRemoved) throw this.#removedError();
    if (this.#transport === undefined || this.#recovery !== undefined || this.#resetting || this.#stopping) {
      throw new ReplicaError(
        "not-ready",
        "the replica is starting, recovering, being reset or stopping: try again in a moment",
      );
    }
  }

  /** The disk has a cluster id: starts the member, unless it already runs or the replica is stopping. */
  #startJoined(): void {
    if (this.#member === undefined && !this.#stopping) this.#startMember();
  }

  #untilJoined(stamped: Promise<void>): Promise<void> {
    return stamped
      .catch(() => undefined)
      .finally(() => {
        this.#joining = undefined;
      });
  }

  async reset(clusterId: bigint, memberId: MemberId, removedIndex: bigint): Promise<{ memberId: MemberId }> {
    this.#refuseReset(clusterId, memberId, removedIndex);
    this.#resetting = true;
    await this.#removing?.done;
    const member = this.#member;
    this.#member = undefined;
    this.#recovery?.stop();
    this.#recovery = undefined;
    this.#transport!.setPeers([]);
    try {
      if (member !== undefined) await member.stop(this.#removedError());
      this.#directory = await this.#directory.reset({
        clusterId,
        memberId,
        removedIndex: removedIndex === 0n ? undefined : removedIndex,
      });
      this.#removing = undefined;
    } catch (error) {
      if (member !== undefined) this.#startMember();
      throw storageRefusal(error);
    } finally {
      this.#resetting = false;
    }
    const blank = this.#directory.identity.memberId;
    this.#parts.log.record("replica.reset", { member: formatId(blank) });
    return { memberId: blank };
  }

  /** Checks the request before the member is stopped for the reset. The disk makes the same checks. */
  #refuseReset(clusterId: bigint, memberId: MemberId, removedIndex: bigint): void {
    const { identity } = this.#directory;
    if (this.#joining !== undefined || this.#resetting || this.#leaving) {
      throw new ReplicaError(
        "not-ready",
        "the replica is joining, being reset or stopping: try again in a moment",
      );
    }
    if (identity.memberId !== memberId) {
      throw new ReplicaError(
        "wrong-member",
        `this is member ${formatId(identity.memberId)}, not ${formatId(memberId)}`,
      );
    }
    // A blank disk has no data. A reset only replaces its id, which may be known as removed.
    if (identity.clusterId !== undefined && identity.clusterId !== clusterId) {
      throw new ReplicaError(
        "wrong-cluster",
        "the data belongs to another cluster, which alone may reset it",
      );
    }
    if (!this.isRemoved && removedIndex === 0n) {
      throw new ReplicaError(
        "invalid-argument",
        "the member does not know that it was removed: pass the index of its removal (removed_index)",
        { detail: { subject: "removed_index" } },
      );
    }
  }

  /**
   * A leader has contacted this blank replica. It becomes a member of that cluster once its disk has the cluster id.
   */
  join(clusterId: bigint, leader: PeerAddress): void {
    if (this.#joining !== undefined || this.#stopping || this.#transport === undefined) return;
    // The leader refers to the member id that the reset is about to replace.
    if (this.#resetting) return;
    if (this.#directory.identity.clusterId !== undefined) return;
    const { log } = this.#parts;
    log.record("replica.joins", { cluster: formatId(clusterId), leader: formatId(leader.memberId) });
    const stamped = this.#directory
      .stampCluster(clusterId)
      .then(() => {
        this.#startJoined();
        this.#member?.peers.called(leader);
      })
      .catch((error) => this.#failed(error));
    this.#joining = this.#untilJoined(stamped);
  }

  /** Transfers leadership, finishes calls in progress, and writes everything to disk. */
  async stop(): Promise<void> {
    this.#leaving = true;
    const member = this.#member;
    if (member !== undefined) await member.handOver();
    this.#stopping = true;
    this.#recovery?.stop();
    await this.#joining;
    await this.#removing?.done;
    if (member !== undefined) {
      await member.drain();
      // Another replica that stops at the same time may have made this one the leader.
      await member.handOver();
      await member.stop(
        new ReplicaError("shutting-down", "the replica is stopping", { outcome: "not-applied" }),
      );
    }
  }

  close(): Promise<void> {
    return this.#directory.close();
  }
}

function describeState({ identity, start }: DataDirectory): string {
  if (identity.removedIndex !== undefined) return "removed";
  if (identity.clusterId === undefined) return "blank";
  return start.kind === "needsSnapshot" ? "recovering" : "member";
}
