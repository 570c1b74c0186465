import { formatId } from "@rstore/proto/words/ids";
import { problemPhrases } from "@rstore/proto/words/problems";
import { type AccessState, REPLICA } from "../apply/access-state.ts";
import type { TxnOperation, WriteOperation, WriteRefusal } from "../apply/operation.ts";
import { isKnownToAll, neededVersion } from "../apply/operation-version.ts";
import { planTxn, type TxnPlan } from "../apply/txn.ts";
import type { Logger } from "../log.ts";
import type { StepTime } from "../mvcc/step-budget.ts";
import type { KeyValue, RangeQuery, RangeStep } from "../mvcc/types.ts";
import { type MemberId, NO_MEMBER } from "../raft/types.ts";
import { FAILED_DISK_ADVICE } from "../storage/io-error.ts";
import type { Clock } from "./clock.ts";
import type { PeerCluster } from "./clusters-at.ts";
import type { ReplicaConfig } from "./config.ts";
import { DISK_REFUSED, type DiskRefusals } from "./disk-refusals.ts";
import type { DiskWatch } from "./disk-watch.ts";
import { HistoryReader } from "./history-reader.ts";
import type { Lifecycle } from "./lifecycle.ts";
import { resetDuringRead, storageRefusal } from "./lifecycle-errors.ts";
import type { RuntimeLimits } from "./limits.ts";
import { LocalLeases } from "./local-leases.ts";
import { LongReads, revisionRefusalError } from "./long-reads.ts";
import { changeMembership, listMembers, transferLeadership } from "./member-admin.ts";
import { RangePlaces } from "./range-places.ts";
import { ReadMemory } from "./read-memory.ts";
import { ReadPacer } from "./read-pacer.ts";
import type { Cuts } from "./readiness.ts";
import type {
  AccessReads,
  AnswerState,
  CallOptions,
  HashAnswer,
  HistoryCursor,
  Identity,
  Invitation,
  LeaseReads,
  MemberListing,
  PacedOptions,
  RangeAnswer,
  RangeRequest,
  ReadOptions,
  ReplicaApi,
  ReplicaStatus,
  RevisionTime,
  StateReads,
  TargetMember,
  WatchRequest,
  WatchStream,
  WriteOptions,
  WriteOutcome,
} from "./replica-api.ts";
import { replicaStatus } from "./replica-status.ts";
import { ScanTurns } from "./scan-turns.ts";
import { isSmallRead } from "./small-read.ts";
import { NO_ROOM_TO_MAKE_SNAPSHOT } from "./snapshot-sender.ts";
import { LEAKING_STORE } from "./store-renewal.ts";
import { writeUnrefused } from "./write-unrefused.ts";

interface ReplicaParts {
  readonly lifecycle: Lifecycle;
  readonly config: ReplicaConfig;
  readonly version: string;
  readonly clock: Clock;
  readonly disk: DiskWatch;
  readonly limits: RuntimeLimits;
  readonly log?: Logger;
  readonly diskRefusals: DiskRefusals;
  /** Problems outside of the store, such as an expired certificate or a deleted data directory. */
  readonly hostProblems?: (() => readonly string[]) | undefined;
  /** Whether the data directory waits because too many files are open. */
  readonly waitsForFiles?: (() => boolean) | undefined;
  /** Reported while the replica belongs to no cluster. */
  readonly blankProblem?: string | undefined;
}

/** Serves the RPC layer with the member that runs in this replica, if there is one. */
export class Replica implements ReplicaApi, StateReads {
  readonly readMemory: ReadMemory;
  readonly #readPacer: ReadPacer;
  readonly #scanTurns: ScanTurns;
  readonly #rangePlaces: RangePlaces;
  readonly #parts: ReplicaParts;
  readonly #lifecycle: Lifecycle;
  readonly #longReads: LongReads;
  #otherCluster: PeerCluster | undefined;

  constructor(parts: ReplicaParts) {
    this.#parts = parts;
    this.#lifecycle = parts.lifecycle;
    const { clock, config, limits } = parts;
    this.readMemory = new ReadMemory(config.inflightMaxBytes, limits);
    this.#readPacer = new ReadPacer(clock, this.readMemory, limits);
    this.#scanTurns = new ScanTurns(clock);
    this.#rangePlaces = new RangePlaces(clock, this.readMemory, limits);
    this.#longReads = new LongReads(clock, config.responseMaxBytes, limits, {
      pacer: this.#readPacer,
      places: this.#rangePlaces,
      scans: this.#scanTurns,
    });
  }

  /** Writes that are proposed and not answered yet. */
  get proposalsPending(): number {
    return this.#lifecycle.member?.proposals.pending ?? 0;
  }

  answerState(): AnswerState {
    const { memberId, clusterId } = this.#lifecycle.identity();
    const member = this.#lifecycle.member;
    const leaderId = member?.leader ?? NO_MEMBER;
    return {
      clusterId,
      memberId,
      leaderId,
      leaderClientUrl: member?.record(leaderId)?.clientUrl ?? "",
      term: member?.node.term ?? 0n,
      revision: member?.machine.store.revision ?? 0n,
    };
  }

  identity(): Identity {
    return this.#lifecycle.identity();
  }

  status(): ReplicaStatus {
    return replicaStatus({
      version: this.#parts.version,
      config: this.#parts.config,
      directory: this.#lifecycle.directory,
      member: this.#lifecycle.member,
      disk: this.#parts.disk.report,
      diskRefused: this.#isDiskRefused,
      problems: this.problems(),
      versions: this.#lifecycle.versions,
    });
  }

  /**
   * A full disk does not make the replica unready, because it still serves reads and the deletes that free space (B11).
   * Neither does an election, which would make all replicas unready at once (C4).
   */
  readiness(): readonly string[] {
    return this.#notServing("long");
  }

  isLongCutOff(): boolean {
    return this.#lifecycle.member?.readiness.isLongCutOff ?? false;
  }

  isStarting(): boolean {
    return this.#lifecycle.member?.readiness.isStarting ?? false;
  }

  get #isDiskRefused(): boolean {
    return this.#parts.diskRefusals.isRefused(this.#lifecycle.identity().memberId);
  }

  /** The message of peers that refuse this replica, because another process of its member answers. */
  otherProcess(): string | undefined {
    return this.#parts.diskRefusals.otherProcess(this.#lifecycle.identity().memberId);
  }

  /** All problems of the replica, including those that do not make it unready. */
  problems(): readonly string[] {
    const disk = this.#parts.disk.problems();
    const refused = this.#isDiskRefused ? DISK_REFUSED : undefined;
    const other = this.otherProcess();
    const { resetting } = this.#lifecycle;
    const isLeaking = !resetting && this.#lifecycle.directory.snapshots.storeLeaksPages;
    const leaks = isLeaking ? LEAKING_STORE : undefined;
    const blank = this.identity().clusterId === 0n ? this.#parts.blankProblem : undefined;
    const further = [
      blank,
      this.#secondCluster(),
      refused,
      other,
      leaks,
      ...disk,
      this.#lifecycle.member?.snapshots.sender.lacksRoom ? NO_ROOM_TO_MAKE_SNAPSHOT : undefined,
      this.#stalledDisk() ?? this.#stalledCommit(),
    ].filter((problem) => problem !== undefined);
    return [...this.#notServing("all"), ...further, ...(this.#parts.hostProblems?.() ?? [])];
  }

  /** Notes a replica in `--join` that may belong to another cluster, or that there is none. */
  setOtherCluster(other: PeerCluster | undefined): void {
    this.#otherCluster = other;
  }

  /** The replica serves on, because its cluster may be the right one, as after a restore beside an old member. */
  #secondCluster(): string | undefined {
    const other = this.#otherCluster;
    if (other === undefined) return undefined;
    return `this replica is the only voter of its cluster, and ${other.peerUrl} in its --join ${findingText(other)} see "Two clusters" in docs/guide/backup.md`;
  }

  /** Such a member answers, and stores and acknowledges nothing (B12). The operator recognizes this text. */
  #stalledDisk(): string | undefined {
    if (this.#lifecycle.member?.isDiskStalled !== true) return undefined;
    const { config, limits } = this.#parts;
    const allowedMs = limits.stalledWriteTimeouts * config.electionTimeoutMs;
    const advice = this.#parts.waitsForFiles?.()
      ? "too many files are open. Raise the limit of open files, or lower --connections-max"
      : `${FAILED_DISK_ADVICE}, unless its log has cpu.low or memory.low`;
    return `this member ${problemPhrases.diskStalled} for more than ${allowedMs / 1000} s, so it stores nothing: ${advice}`;
  }

  /** The member stays ready: it serves reads, and all members may have this problem at once. */
  #stalledCommit(): string | undefined {
    if (this.#lifecycle.member?.isCommitStalled !== true) return undefined;
    const { config, limits } = this.#parts;
    const allowedMs = limits.stalledCommitTimeouts * config.electionTimeoutMs;
    return `writes wait, and this member ${problemPhrases.commitStalled} for more than ${allowedMs / 1000} s: check the disks of the members and the network between them (MTU), see docs/runbooks/requests.md#rstoreproposalsstalled`;
  }

  #notServing(cuts: Cuts): readonly string[] {
    const lifecycle = this.#lifecycle;
    if (lifecycle.leaving) return ["stopping"];
    if (lifecycle.resetting) return ["the replica is being reset"];
    if (lifecycle.isRemoved)
      return ['removed from the cluster: "rstore reset --peer-url URL" lets it join again'];
    if (lifecycle.recovery !== undefined) return [lifecycle.recovery.problem];
    return (
      lifecycle.member?.readiness.problems(cuts) ?? ["not initialised: the replica belongs to no cluster"]
    );
  }

  write(operations: readonly WriteOperation[], options: WriteOptions): Promise<readonly WriteOutcome[]> {
    const { clusterVersion, writes } = this.#lifecycle.expectMember();
    if (isKnownToAll(operations, clusterVersion.applied)) return writes.write(operations, options);
    return this.#writeKnown(operations, options);
  }

  /** Writes as the replica itself, which no rule limits. For administrators on the peer port. */
  writeOwn(operations: readonly WriteOperation[], options: WriteOptions): Promise<readonly WriteOutcome[]> {
    const isGuarded = this.rules?.isEnabled === true;
    return this.write(
      isGuarded ? operations.map((operation) => ({ ...operation, caller: REPLICA })) : operations,
      options,
    );
  }

  /** Refuses operations that need a higher cluster version, unless it is raised in a moment, as in a new cluster. */
  async #writeKnown(
    operations: readonly WriteOperation[],
    options: WriteOptions,
  ): Promise<readonly WriteOutcome[]> {
    const { clusterVersion, writes } = this.#lifecycle.expectMember();
    const needed = operations.map((operation) => neededVersion(operation)?.version ?? 0);
    await clusterVersion.waitFor(Math.max(...needed), options.deadlineMs);
    const refusalOf = (operation: WriteOperation) => clusterVersion.refusal(neededVersion(operation));
    return writeUnrefused(operations, refusalOf, (known) => writes.write(known, options));
  }

  read<T>(options: ReadOptions, now: (state: StateReads) => T | Promise<T>): Promise<T> {
    return this.#lifecycle.expectMember().read(options, () => now(this));
  }

  whenRoom<T>(options: PacedOptions, read: () => T | Promise<T>): T | Promise<T> {
    const member = this.#lifecycle.expectMember();
    const isSmall = (): boolean =>
      isSmallRead(
        this.#lifecycle.expectMember().machine.store,
        options.ranges(),
        this.#parts.limits.smallReadMaxBytes,
      );
    return this.#readPacer.run(options, isSmall, () => {
      if (this.#lifecycle.expectMember() === member) return read();
      throw resetDuringRead();
    });
  }

  openScan(call: CallOptions): () => Promise<void> {
    return this.#scanTurns.open(call);
  }

  takeRangePlace(heldBytes: number, call: CallOptions): Promise<() => void> {
    return this.#rangePlaces.take(heldBytes, call);
  }

  get(key: Uint8Array, revision: bigint | undefined): KeyValue | undefined {
    const answer = this.#lifecycle.expectMember().machine.store.get(key, revision);
    if (answer === undefined) return undefined;
    if ("reason" in answer) throw revisionRefusalError(answer);
    this.#readPacer.count(answer);
    return answer;
  }

  range(request: RangeRequest, options: CallOptions): Promise<RangeAnswer> {
    return this.#longReads.range(this.#lifecycle.expectMember().machine, request, options).catch(refuse);
  }

  watch<Note = never>(request: WatchRequest): WatchStream<Note> {
    return this.#lifecycle.expectMember().watches.open(request);
  }

  rangeStep(query: RangeQuery): RangeStep {
    const step = this.#lifecycle.expectMember().machine.store.rangeStep({ ...query, time: this.#stepTime });
    if ("reason" in step) throw revisionRefusalError(step);
    for (const keyValue of step.keyValues) this.#readPacer.count(keyValue);
    return step;
  }

  planTxn(txn: TxnOperation): TxnPlan | WriteRefusal {
    return planTxn(this.#lifecycle.expectMember().machine.store, txn);
  }

  /** The rules by which others than the replica itself are admitted; undefined without a member. */
  get rules(): AccessState | undefined {
    return this.#lifecycle.member?.machine.applier.operations.access;
  }

  get isReplaying(): boolean {
    return this.#lifecycle.member?.replay.isUnderWay === true;
  }

  get access(): AccessReads {
    const { access } = this.#lifecycle.expectMember().machine.applier.operations;
    return {
      isEnabled: access.isEnabled,
      revision: access.revision,
      caller: "",
      user: (name) => access.user(name),
      role: (name) => access.role(name),
      users: () => access.users,
      roles: () => access.roles,
      issuers: () => access.issuers,
    };
  }

  /** Permits everything: this is the API for the replica itself and for its peers. */
  async permit(): Promise<void> {}

  get leases(): LeaseReads {
    return new LocalLeases(this.#lifecycle.expectMember());
  }

  openHistory(after: bigint): HistoryCursor {
    const { machine } = this.#lifecycle.expectMember();
    const isFull = (): boolean => this.#parts.disk.report.state !== "ok";
    const { limits, log } = this.#parts;
    return new HistoryReader({ machine, isFull, limits, log, time: this.#stepTime }, after);
  }

  get #stepTime(): StepTime {
    const { clock, limits } = this.#parts;
    return { clock, maxMs: limits.scanStepMaxMs };
  }

  revisionTimes(since: bigint, limit: number): readonly RevisionTime[] {
    return this.#lifecycle.expectMember().machine.applier.operations.samples.since(since, limit);
  }

  hash(revision: bigint | undefined, options: CallOptions): Promise<HashAnswer> {
    return this.#longReads.hash(this.#lifecycle.expectMember().machine, revision, options).catch(refuse);
  }

  historyRemoved(options: CallOptions): Promise<void> {
    return this.#longReads.historyRemoved(this.#lifecycle.expectMember().machine, options);
  }

  listMembers(options: ReadOptions): Promise<MemberListing> {
    return listMembers(this.#lifecycle.expectMember(), options);
  }

  changeMembership(
    expectedIndex: bigint,
    target: readonly TargetMember[],
    options: CallOptions,
    invitations?: readonly Invitation[],
  ): Promise<{ configurationIndex: bigint }> {
    const change = { expectedIndex, target, invitations };
    return changeMembership(this.#lifecycle.expectMember(), change, options);
  }

  transferLeadership(target: MemberId, options: CallOptions): Promise<{ leaderId: MemberId; term: bigint }> {
    return transferLeadership(this.#lifecycle.expectMember(), target, options);
  }

  bootstrap(clusterId: bigint, memberId: MemberId): Promise<{ configurationIndex: bigint }> {
    return this.#lifecycle.bootstrap(clusterId, memberId);
  }

  reset(clusterId: bigint, memberId: MemberId, removedIndex: bigint): Promise<{ memberId: MemberId }> {
    return this.#lifecycle.reset(clusterId, memberId, removedIndex);
  }
}

function refuse(error: unknown): never {
  throw storageRefusal(error);
}

function findingText({ clusterId, isCopy }: PeerCluster): string {
  if (clusterId === undefined) {
    return "does not name its cluster, so there may be two: check the port and the certificates for members, and";
  }
  const what = isCopy
    ? "runs on a copy of the same data directory"
    : `belongs to cluster ${formatId(clusterId)}`;
  return `${what}, so clients may write to either:`;
}
