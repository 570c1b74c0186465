import { formatId } from "@rstore/proto/words/ids";
import { TRANSACTIONS_VERSION } from "../apply/cluster-version.ts";
import { describeStatus } from "../raft/describe.ts";
import { LostCommitError } from "../raft/log.ts";
import { RawNode } from "../raft/raw-node.ts";
import type { MemberStatus } from "../raft/status.ts";
import {
  type Entry,
  type IndexedConfiguration,
  type MemberId,
  NO_MEMBER,
  type Ready,
  type Role,
  type SoftState,
} from "../raft/types.ts";
import { ClusterClock } from "./cluster-clock.ts";
import { ClusterVersion } from "./cluster-version.ts";
import { CommitWatch } from "./commit-watch.ts";
import { ElectionWatch } from "./election-watch.ts";
import { HistoryCheck } from "./history-check.ts";
import { LinearizableReads } from "./linearizable-reads.ts";
import { MemberJobs } from "./member-jobs.ts";
import { MemberLog } from "./member-log.ts";
import type { MemberParts } from "./member-parts.ts";
import { MemberSnapshots } from "./member-snapshots.ts";
import { MemberWaiters } from "./member-waiters.ts";
import { notLeaderError } from "./membership.ts";
import { OwnMembership } from "./own-membership.ts";
import { PeerDirectory } from "./peer-directory.ts";
import { Proposals } from "./proposals.ts";
import { RaftLoop, type RaftLoopEffects } from "./raft-loop.ts";
import { raftOptions, sleepMaxTicks } from "./raft-options.ts";
import { type LeaderContact, Readiness } from "./readiness.ts";
import { Replay } from "./replay.ts";
import { type MemberRecord, type ReadOptions, ReplicaError } from "./replica-api.ts";
import { canFailOver } from "./request-context.ts";
import { RequestStages } from "./request-stages.ts";
import { StateMachine } from "./state-machine.ts";
import type { Waiters } from "./waiters.ts";
import { WatchDesk } from "./watch-desk.ts";
import { WritePath } from "./write-path.ts";
import { WriteQueue } from "./write-queue.ts";

/** A running member of a cluster. It connects the core, its loop and the state machine. */
export class Member {
  readonly id: MemberId;
  readonly clusterId: bigint;
  readonly node: RawNode;
  readonly loop: RaftLoop;
  readonly machine: StateMachine;
  readonly proposals: Proposals;
  readonly writes: WritePath;
  readonly reads: LinearizableReads;
  readonly readiness: Readiness;
  readonly replay: Replay;
  readonly watches: WatchDesk;
  readonly snapshots: MemberSnapshots;
  readonly history: HistoryCheck;
  readonly #parts: MemberParts;
  readonly #queue: WriteQueue;
  readonly #waiters: MemberWaiters;
  #softState: SoftState = { leader: NO_MEMBER, role: "follower" };
  readonly #elections = new ElectionWatch();
  readonly #commits: CommitWatch;
  readonly #log: MemberLog;
  readonly peers: PeerDirectory;
  readonly clusterVersion: ClusterVersion;
  readonly time: ClusterClock;
  readonly #stages: RequestStages;
  readonly #jobs: MemberJobs;
  readonly #ownMembership: OwnMembership;

  constructor(parts: MemberParts) {
    const { directory, clock, transport, metrics, limits } = parts;
    this.#parts = parts;
    this.#stages = new RequestStages(parts);
    this.id = directory.identity.memberId;
    this.clusterId = directory.identity.clusterId ?? 0n;
    this.machine = this.#createMachine();
    this.replay = new Replay(directory, this.machine);
    this.snapshots = new MemberSnapshots(parts, this);
    const options = raftOptions(this.id, parts);
    this.node = new RawNode(options, this.snapshots.sender.logForCore());
    this.history = new HistoryCheck({ node: this.node, landmarks: () => this.machine.applier.landmarks });
    const { compactedRevision } = this.machine.store;
    this.#log = new MemberLog(parts.log, { term: this.node.term, compactedRevision });
    this.#queue = new WriteQueue(limits);
    const { electionTimeoutMs } = parts.config;
    const appliedMs = (): number => this.machine.applier.state.timeMs;
    const appliedTerm = (): bigint => this.machine.applier.appliedTerm;
    const savedEveryMs = limits.clusterTimeSavedMs;
    this.time = new ClusterClock({ clock, electionTimeoutMs, appliedMs, appliedTerm, savedEveryMs });
    this.proposals = new Proposals({
      queue: this.#queue,
      limits,
      wallMs: () => clock.wallMs(),
      clusterTimeMs: () => {
        this.time.leads(this.node.term);
        return this.hasTransactions ? this.time.nowMs() : undefined;
      },
      putRefusal: () => (parts.disk.problem() === undefined ? undefined : parts.disk.refusal()),
      comparableStateHash: () => this.machine.applier.comparableStateHash,
      stages: this.#stages,
      nowMs: () => clock.nowMs(),
      metrics,
    });
    this.reads = new LinearizableReads(limits, () => clock.nowMs(), metrics);
    this.readiness = new Readiness({
      ...parts,
      reads: this.reads,
      electionTimeoutMs,
      lacksRoomForSnapshot: () => this.snapshots.receiver.lacksRoom,
      isDiskStalled: () => this.isDiskStalled,
    });
    this.watches = new WatchDesk({
      ...parts,
      machine: this.machine,
      isLongCutOff: () => this.readiness.isLongCutOff,
      isFarBehind: () => this.readiness.isFarBehind,
      isDiskStalled: () => this.isDiskStalled,
    });
    this.peers = new PeerDirectory(this.id, (peers) => transport.setPeers(peers), limits, parts.versions);
    this.#waiters = this.#createWaiters();
    this.writes = new WritePath({
      ...parts,
      queue: this.#queue,
      proposals: this.proposals,
      wakeLoop: () => this.loop.schedule(),
      isLeaderSilent: () => this.node.leaderSilentTicks > limits.silentHeartbeats * options.heartbeatTicks,
      isLeader: () => this.isLeader,
      isCutOff: () => this.#isCutOff,
      notLeaderError: () => this.notLeaderError(),
      awaitRevision: (revision, deadlineMs, compacted) =>
        this.#awaitForwarded(revision, deadlineMs, compacted),
    });
    this.clusterVersion = new ClusterVersion({ ...parts, member: this });
    this.#jobs = new MemberJobs(parts, this, (operations, deadlineMs) => {
      const proposed = this.#queue.add(operations, { deadlineMs });
      this.loop.schedule();
      return proposed;
    });
    this.#commits = new CommitWatch(limits, electionTimeoutMs);
    this.#ownMembership = new OwnMembership(parts);
    this.loop = new RaftLoop({
      node: this.node,
      queue: this.#queue,
      proposals: this.proposals,
      stages: this.#stages,
      reads: this.reads,
      clock,
      limits,
      sleepMaxTicks: sleepMaxTicks(options),
      effects: this.#loopEffects(),
    });
  }

  #createWaiters(): MemberWaiters {
    return new MemberWaiters({
      leader: () => this.leader,
      isIdle: () =>
        this.#queue.unanswered === 0 &&
        this.proposals.pending === 0 &&
        this.reads.pending === 0 &&
        !this.watches.isInRevision,
      revision: () => this.machine.store.revision,
      compactedRevision: () => this.machine.store.compactedRevision,
      isSettled: (index) => this.node.configuration.index >= index && this.node.isConfigurationSettled(),
    });
  }

  #createMachine(): StateMachine {
    const { directory, config, disk, limits } = this.#parts;
    return new StateMachine({
      ...this.#parts,
      store: directory.store,
      flushBytes: config.flushBytes,
      flushRoomBytes: () => disk.report.freeBytes * limits.flushDiskShare,
      flushIntervalMs: config.flushIntervalMs,
      diskDeadlineMs: config.diskDeadlineMs,
      isCaughtUp: () => this.readiness.isCaughtUp,
      slowFlushMs: config.slowFlushMs,
      clusterId: this.clusterId,
      logLastIndex: directory.log.lastIndex(),
      // A leader gets no later hash from another member, so it compares those of its predecessors.
      comparedFromTerm: () => (this.node.role === "leader" ? 0n : this.node.term),
      flushed: () => this.loop.schedule(),
    });
  }

  /** Whether the cluster supports transactions, leases and sessions. */
  get hasTransactions(): boolean {
    return this.clusterVersion.applied >= TRANSACTIONS_VERSION;
  }

  #loopEffects(): RaftLoopEffects {
    const { transport, directory } = this.#parts;
    return {
      send: (messages) => transport.send(this.history.withLandmarks(messages)),
      offerSnapshot: (message) => this.snapshots.sender.offer(message),
      conflictWith: (message) => this.history.conflictWith(message),
      append: (ready) => {
        this.#jobs.appending(ready.entries);
        return directory.log.append(ready);
      },
      appended: (ready, tookMs) => this.#appended(ready, tookMs),
      install: (snapshot, previous) =>
        this.snapshots.install(snapshot, previous, () => this.#configurationLoaded()),
      apply: (entry) => this.#apply(entry),
      isCutOff: () => this.#isCutOff,
      canApply: () => this.machine.canApply(),
      softStateChanged: (state) => this.#softStateChanged(state),
      turnEnded: (nowMs) => this.#turnEnded(nowMs),
      failed: (error) => this.#failed(error),
    };
  }

  start(): void {
    this.loop.start();
    this.#configurationLoaded();
    const { voters, outgoing } = this.node.configuration.configuration;
    // No other member can lead, so there is no need to wait for an election timeout.
    if (outgoing.length === 0 && voters.length === 1) this.loop.run(() => this.node.campaign());
  }

  get leader(): MemberId {
    return this.#softState.leader;
  }

  get role(): Role {
    return this.#softState.role;
  }

  /** As leader: how far the log is replicated to a member. */
  progressOf(peer: MemberId): MemberStatus | undefined {
    return this.isLeader ? this.node.status().members.find(({ id }) => id === peer) : undefined;
  }

  get isLeader(): boolean {
    return this.#softState.role === "leader";
  }

  get isDiskStalled(): boolean {
    const { clock, config, limits } = this.#parts;
    const sinceMs = this.loop.writingSinceMs;
    return (
      sinceMs !== undefined &&
      clock.nowMs() - sinceMs >= limits.stalledWriteTimeouts * config.electionTimeoutMs
    );
  }

  /** False without a leader, which is a problem of its own. */
  get isCommitStalled(): boolean {
    return this.#commits.isStalled && this.#leaderContact === "reachable";
  }

  /** The other voters to which this voter or learner has no connection. Followers need each other only in an election. */
  get disconnectedVoters(): MemberId[] {
    const { voters, learners } = this.node.configuration.configuration;
    if (!voters.includes(this.id) && !learners.includes(this.id)) return [];
    return voters.filter((id) => this.#parts.transport.isDisconnected(id));
  }

  get #leaderContact(): LeaderContact {
    if (this.leader === NO_MEMBER) return "unknown";
    return this.#parts.transport.isDisconnected(this.leader) ? "unreachable" : "reachable";
  }

  /** An election usually ends sooner, so other members may have a leader that this one can't reach. */
  get #isCutOff(): boolean {
    return this.readiness.isCutOffFor(this.#parts.config.electionTimeoutMs);
  }

  /** The records of all members of the configuration in force, including those that are leaving. */
  get records(): readonly MemberRecord[] {
    return this.peers.records;
  }

  record(id: MemberId): MemberRecord | undefined {
    return this.peers.record(id);
  }

  notLeaderError(): ReplicaError {
    return notLeaderError(this.leader, this.record(this.leader));
  }

  /** See {@link ReplicaApi.read}. */
  async read<T>(options: ReadOptions, now: () => T | Promise<T>): Promise<T> {
    if (options.consistency === "linearizable") {
      const answer = this.reads.add(
        options.deadlineMs,
        () => this.#readFrom(options, now),
        canFailOver(options.requests),
      );
      this.loop.schedule();
      return answer;
    }
    return this.#readFrom(options, now);
  }

  /** Reads once this member has applied the revision that the caller requires. */
  async #readFrom<T>(options: ReadOptions, now: () => T | Promise<T>): Promise<T> {
    const { minRevision, deadlineMs } = options;
    if (minRevision === 0n || this.machine.store.revision >= minRevision) return now();
    const failsOver = canFailOver(options.requests);
    // With its answer to a read index, the leader also sends this member the commit index.
    if (!this.isLeader) this.reads.add(deadlineMs, () => {}, failsOver).catch(() => {});
    const isFutile = (): boolean => failsOver && (this.#isCutOff || this.isDiskStalled);
    if (await this.#wait(this.#waiters.revision, minRevision, deadlineMs, isFutile)) return now();
    throw new ReplicaError(
      "deadline-exceeded",
      `revision ${minRevision} did not arrive at this member in time; it has ${this.machine.store.revision}`,
      { detail: { revision: this.machine.store.revision } },
    );
  }

  /**
   * Whether the membership change at this index, or a later one, was committed and left its joint configuration before
   * the deadline.
   */
  awaitChange(index: bigint, deadlineMs: number): Promise<boolean> {
    return this.#wait(this.#waiters.change, index, deadlineMs);
  }

  /** Waits for a condition on the logs of the members, as long as a healthy member may need to catch up. */
  async awaitReplication(isMet: () => boolean, deadlineMs: number): Promise<void> {
    const { clock, config, limits } = this.#parts;
    const nowMs = clock.nowMs();
    // The other half of the caller's time is for the change, or for the refusal to reach it.
    const waitMs = Math.min(limits.catchUpTimeouts * config.electionTimeoutMs, (deadlineMs - nowMs) / 2);
    await this.#wait(this.#waiters.replication, isMet, nowMs + waitMs);
  }

  /** Whether this member leads, as far as is known here, before the deadline. NO_MEMBER stands for any member. */
  awaitLeader(id: MemberId, deadlineMs: number): Promise<boolean> {
    return this.#wait(this.#waiters.leader, id, deadlineMs);
  }

  #awaitForwarded(revision: bigint, deadlineMs: number, compacted: bigint): Promise<unknown> {
    const isFutile = this.readiness.writeWaitLimit(deadlineMs);
    const applied = this.#wait(this.#waiters.revision, revision, deadlineMs, isFutile);
    if (compacted === 0n) return applied;
    return Promise.all([applied, this.#wait(this.#waiters.compaction, compacted, deadlineMs, isFutile)]);
  }

  /** The loop checks deadlines only while it knows that a caller waits. */
  #wait<T>(waiters: Waiters<T>, value: T, deadlineMs: number, isFutile?: () => boolean): Promise<boolean> {
    const met = waiters.wait(value, deadlineMs, isFutile);
    this.loop.schedule();
    return met;
  }

  /** As leader: transfers leadership to the given or the best voter within an election timeout. */
  async handOver(to?: MemberId): Promise<void> {
    const { clock, config, log } = this.#parts;
    if (!this.isLeader) return;
    const beganMs = clock.nowMs();
    const successor = await this.onLoop(() => {
      const chosen = to ?? this.node.bestSuccessor();
      return this.node.transferLeadership(chosen).ok ? chosen : undefined;
    }).catch(() => undefined);
    if (successor === undefined) return;
    const done = await this.awaitLeader(successor, clock.nowMs() + config.electionTimeoutMs);
    log.record("raft.handover", { to: formatId(successor), done, tookMs: clock.nowMs() - beganMs });
  }

  /** Waits until no call is in progress, for a limited time. */
  async drain(): Promise<void> {
    const { clock, limits } = this.#parts;
    await this.#wait(this.#waiters.idle, undefined, clock.nowMs() + limits.drainMaxMs);
  }

  /** Runs a task with access to the core in the next turn of its loop. Rejects if the loop has ended. */
  onLoop<T>(task: () => T): Promise<T> {
    return this.loop.ask(task);
  }

  /** Stops the member and writes all applied changes to disk. Nothing may be received afterwards. */
  async stop(error: ReplicaError): Promise<void> {
    this.loop.close(error);
    this.snapshots.receiver.stop();
    this.watches.close(error);
    this.writes.close(error);
    this.reads.close(error);
    this.#waiters.close();
    await this.loop.written();
    await this.machine.flush();
  }

  #appended({ entries, hardState }: Ready, tookMs: number): void {
    if (entries.length === 0 && hardState === undefined) return;
    const { metrics, config, log } = this.#parts;
    metrics.logFlushDuration.observe(tookMs / 1000);
    if (tookMs >= config.slowFlushMs)
      log.record("flush.slow", { target: "log", tookMs, entries: entries.length });
  }

  #failed(error: unknown): void {
    // The manual asks for a bug report after `raft.failed`, but restored disks are not a bug.
    if (!(error instanceof LostCommitError)) {
      this.#parts.log.record("raft.failed", { status: describeStatus(this.node.status()) });
    }
    this.#parts.failed(error);
  }

  /** Returns false if the entry needs another step. */
  #apply(entry: Entry): boolean {
    const startMs = this.#stages.startMs();
    const applied = this.machine.apply(entry);
    if (applied === undefined) return false;
    const { results, configuration } = applied;
    this.proposals.applied(entry, results, startMs);
    if (configuration !== undefined) this.#configurationApplied(configuration);
    // A term begins with an empty entry. From then on its leader may propose configurations.
    if (configuration !== undefined || entry.data.length === 0) this.clusterVersion.tick();
    return true;
  }

  /** Handles the configuration that the store contains after the installation of a snapshot, or after a start. */
  #configurationLoaded(): void {
    const { configuration } = this.machine.applier;
    if (configuration !== undefined) this.#configurationApplied(configuration);
  }

  #configurationApplied(configuration: IndexedConfiguration): void {
    this.clusterVersion.followApplied();
    this.#ownMembership.applied(configuration);
  }

  #softStateChanged(state: SoftState): void {
    const { metrics, clock } = this.#parts;
    const before = this.#softState;
    this.#softState = state;
    if (before.role !== state.role || before.leader !== state.leader) {
      this.#log.roleChanged(state, this.node);
    }
    if (before.leader !== state.leader) this.writes.leaderIs(state.leader, clock.nowMs());
    if (this.#elections.leaderIs(state.leader, this.node.term)) metrics.leaderChanges.increment();
    this.#waiters.leader.check(clock.nowMs());
  }

  #watchCommits(nowMs: number): void {
    const { committed, lastIndex } = this.node.log;
    // A leader refuses some writes at once, without an entry. So a forwarded write counts only when its response is late.
    const writesWait = this.isLeader
      ? lastIndex > committed
      : this.writes.forwardUnansweredMs(nowMs) >= this.#parts.config.electionTimeoutMs;
    this.#commits.turnEnded(nowMs, { term: this.node.term, committed, writesWait });
  }

  /** Returns the time of the next work, if nothing happens before. */
  #turnEnded(nowMs: number): number {
    const { limits } = this.#parts;
    if (this.peers.follow(this.node.configuration, nowMs)) {
      this.#log.configurationChanged(this.node.configuration);
    }
    this.#log.progressed({ term: this.node.term, compactedRevision: this.machine.store.compactedRevision });
    this.readiness.leaderIs(this.#leaderContact);
    this.readiness.logEndsAt(this.node.log.lastIndex);
    this.readiness.confirm();
    if (!this.isLeader) this.readiness.probe(nowMs);
    this.#waiters.check(nowMs);
    this.proposals.dropOlderTerms(this.machine.appliedIndex, this.machine.applier.appliedTerm);
    this.writes.turnEnded(nowMs);
    this.#watchCommits(nowMs);
    this.watches.turnEnded();
    this.time.follow();
    this.machine.tick(nowMs);
    const dueMs = Math.min(this.#jobs.turnEnded(nowMs), this.machine.dueMs(nowMs));
    const callersWait = this.#waiters.anyWaits || this.#queue.unanswered > 0;

    return callersWait ? Math.min(dueMs, nowMs + limits.tickMs) : dueMs;
  }
}
