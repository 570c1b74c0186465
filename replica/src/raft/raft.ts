import { assert } from "../assert.ts";
import { assertOptions } from "./assert-options.ts";
import { ByteLedger } from "./byte-ledger.ts";
import { decodeConfiguration } from "./confchange/codec.ts";
import { isVoter } from "./confchange/configuration.ts";
import type { ConfigurationStack } from "./confchange/configuration-stack.ts";
import { loadConfigurations } from "./load-configurations.ts";
import { RaftLog } from "./log.ts";
import { PastCommit } from "./past-commit.ts";
import { higher } from "./position.ts";
import { ReadIndexState } from "./read-index-state.ts";
import { Tracker } from "./tracker/tracker.ts";
import {
  type Configuration,
  type Entry,
  type EntryType,
  type HardState,
  type IndexedConfiguration,
  type LogStorage,
  type MemberId,
  type Message,
  NO_MEMBER,
  type PreVote,
  type RaftOptions,
  type ReadFailure,
  type ReadState,
  type Role,
  type SnapshotMetadata,
} from "./types.ts";

/**
 * The election timeout is multiplied by these factors in the first, second and later terms without a leader. Each new
 * term needs a disk write on every voter, so with slow disks or links an election can take longer than the timeout.
 * With a fixed timeout, each election would then be ended by the next. The first two factors are 1, because one split
 * vote is normal and should not delay the failover.
 */
const ELECTION_BACKOFF = [1, 1, 2, 4, 8];

/** The previous committed configuration, and the tick at which its successor was committed. */
interface ReplacedConfiguration {
  readonly configuration: IndexedConfiguration;
  readonly tick: number;
}

interface KeptPreVote {
  readonly message: PreVote;
  /** The tick at which it arrived. */
  readonly tick: number;
}

export interface Transfer {
  readonly target: MemberId;
  elapsedTicks: number;
}

/**
 * The state of one member, and its transitions between terms and roles. The files beside this one handle messages and
 * ticks.
 */
export class Raft {
  readonly id: MemberId;
  readonly options: RaftOptions;
  readonly log: RaftLog;
  readonly configurations: ConfigurationStack;

  #replaced: ReplacedConfiguration | undefined;

  /** The latest term seen (Raft §5.1). Never goes back. */
  term: bigint;
  /** The member that got this member's vote in this term, or NO_MEMBER. Set at most once a term. */
  vote: MemberId;
  role: Role = "follower";
  /** The leader of this term, or NO_MEMBER if it is unknown or believed to have failed. */
  leader: MemberId = NO_MEMBER;
  /** The last hard state that is known to be durable. */
  durableHardState: HardState;

  /** Ticks since the start. The core has no other clock. */
  nowTick = 0;
  /** Ticks since the leader was last heard from, a vote was granted, or a campaign began. Always 0 on a leader. */
  electionElapsedTicks = 0;
  /**
   * A campaign begins after this many elapsed ticks: in [electionTimeoutTicks, 2 * electionTimeoutTicks), fewer after
   * the connection to the leader was lost, and more after elections have failed.
   */
  electionDeadlineTicks = 0;
  /** How many terms this member has entered since it last knew a leader. */
  #leaderlessTerms = 0;
  heartbeatElapsedTicks = 0;
  /** Follower: a pre-vote that was refused because the leader may be alive. Dropped when the leader is heard from. */
  keptPreVote: KeptPreVote | undefined;
  /** Follower: appends have shown that the log agrees with that of this term's leader up to this index. */
  agreedIndex = 0n;
  /** Follower: heartbeats have shown that this member acknowledged the log up to this index to this term's leader. */
  acknowledgedIndex = 0n;

  /** Campaigns since the start: pre-votes, and elections. */
  preVotesStarted = 0;
  electionsStarted = 0;
  /** How often this member has stepped down because its appends were lost. */
  resignations = 0;

  /** Candidate and pre-candidate: the responses so far. */
  readonly votes = new Map<MemberId, boolean>();

  /** Leader: the replication progress of each member. */
  readonly tracker: Tracker;
  /** Leader: the index of the first entry of its term. */
  termStartIndex = 0n;
  /** Leader: sizes of its entries that are not committed yet. */
  readonly uncommitted = new ByteLedger();
  /** Leader: a member that lacks this index lags. */
  readonly pastCommit: PastCommit;
  transfer: Transfer | undefined;
  /** Leader: followers may need an append. Appends are sent when a Ready is taken. */
  appendsPending = false;
  readonly reads: ReadIndexState;

  messages: Message[] = [];
  messagesAfterAppend: Message[] = [];
  readStates: ReadState[] = [];
  readFailures: ReadFailure[] = [];

  constructor(options: RaftOptions, storage: LogStorage) {
    assertOptions(options);
    this.id = options.id;
    this.options = options;
    const initial = storage.initialState();
    const { hardState, appliedIndex } = initial;
    // The state machine may be ahead of the log's disk. What it applied is committed, and its term existed.
    const commit = higher(hardState.commit, appliedIndex);
    this.log = new RaftLog(storage, commit, appliedIndex);
    const lastTerm = this.log.lastTerm;
    this.term = higher(hardState.term, lastTerm);
    this.vote = this.term === hardState.term ? hardState.vote : NO_MEMBER;
    this.durableHardState = hardState;
    this.configurations = loadConfigurations(this.log, initial);
    this.tracker = new Tracker(options);
    this.pastCommit = new PastCommit(options.electionTimeoutTicks);
    this.reads = new ReadIndexState(options);
    this.resetElectionTimer();
  }

  /** The configuration in force: the newest in the log, committed or not. */
  get configuration(): Configuration {
    return this.configurations.inForce.configuration;
  }

  get hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.log.committed };
  }

  /**
   * Whether this member may campaign. It needs a vote in either half (scylladb#10618) of the configuration in force, or
   * of one to which the log may still be rolled back: until a configuration without this member is committed, it may be
   * the only one whose log the new voters can follow (dissertation §4.2.2). In that case it does not count its own
   * vote.
   */
  isPromotable(): boolean {
    if (this.log.unstable.snapshot !== undefined) return false;
    return this.configurations.all.some(({ configuration }) => isVoter(configuration, this.id));
  }

  /** Whether a live leader is known, so that votes are refused (dissertation §4.2.3). */
  isSticky(): boolean {
    return this.leader !== NO_MEMBER && this.electionElapsedTicks < this.options.electionTimeoutTicks;
  }

  /** Leader: whether an entry of its own term is committed (Raft §5.4.2, dissertation §6.4). */
  hasCommittedInTerm(): boolean {
    return this.log.committed >= this.termStartIndex;
  }

  /** Leader: whether it has heard from the member within an election timeout. True for itself. */
  isActive(member: MemberId): boolean {
    if (member === this.id) return true;
    const progress = this.tracker.member(member);
    return progress?.wasHeardWithin(this.options.electionTimeoutTicks, this.nowTick) ?? false;
  }

  send(message: Message): void {
    this.messages.push(message);
  }

  /** Sends a message that relies on durable state. It leaves when all of the current state is durable. */
  sendAfterAppend(message: Message): void {
    this.messagesAfterAppend.push(message);
  }

  resetElectionTimer(): void {
    // A pre-vote needs no disk write, and one that gets no answer is repeated at the usual pace.
    const failed = this.role === "pre-candidate" ? 0 : Math.max(0, this.#leaderlessTerms - 1);
    const timeout =
      this.options.electionTimeoutTicks * (ELECTION_BACKOFF[failed] ?? ELECTION_BACKOFF.at(-1)!);
    this.electionElapsedTicks = 0;
    this.electionDeadlineTicks = timeout + Math.floor(this.options.random() * timeout);
  }

  becomeFollower(term: bigint, leader: MemberId): void {
    this.#enterTerm(term, "follower", leader);
  }

  /** Starts a pre-vote, which does not raise the term (dissertation §9.6). */
  becomePreCandidate(): void {
    assert(this.role !== "leader", "a leader does not campaign");
    this.#enterTerm(this.term, "pre-candidate", NO_MEMBER);
    this.preVotesStarted += 1;
  }

  becomeCandidate(): void {
    assert(this.role !== "leader", "a leader does not campaign");
    this.#enterTerm(this.term + 1n, "candidate", NO_MEMBER);
    this.vote = this.id;
    this.electionsStarted += 1;
  }

  /** The new leader does not know the others' logs. Its term begins with an empty entry. */
  becomeLeader(): void {
    assert(this.role === "candidate", "only a candidate becomes leader");
    assert(this.log.unstable.snapshot === undefined, "no leader while a snapshot is being installed");
    const granted = [...this.votes].filter(([, yes]) => yes).map(([id]) => id);
    this.#enterTerm(this.term, "leader", this.id);
    this.termStartIndex = this.log.lastIndex + 1n;
    this.uncommitted.reset(this.termStartIndex);
    this.pastCommit.reset(this.log.committed);
    this.#trackMembers();
    for (const id of granted) {
      const progress = this.tracker.member(id);
      if (progress !== undefined) progress.lastHeardTick = this.nowTick;
    }
    this.countOwnLog();
    this.appendEntry("normal", new Uint8Array(0));
  }

  /**
   * Follows the latest configurations in order, so that members that a predecessor removed lately learn of their
   * removal.
   */
  #trackMembers(): void {
    const latest = [...this.configurations.all];
    if (this.#replaced !== undefined && this.nowTick - this.#replaced.tick < this.options.leaverMaxTicks) {
      latest.unshift(this.#replaced.configuration);
    }
    for (const { index, configuration } of latest) {
      this.tracker.follow(index, configuration, this.termStartIndex);
    }
  }

  #enterTerm(term: bigint, role: Role, leader: MemberId): void {
    assert(term >= this.term, "terms never go back");
    if (term > this.term) {
      this.term = term;
      this.vote = NO_MEMBER;
      this.#leaderlessTerms += 1;
      this.agreedIndex = 0n;
      this.acknowledgedIndex = 0n;
    }
    this.votes.clear();
    this.tracker.clear();
    this.uncommitted.reset(0n);
    this.transfer = undefined;
    this.appendsPending = false;
    this.heartbeatElapsedTicks = 0;
    this.keptPreVote = undefined;
    this.setLeader(NO_MEMBER);
    if (this.role === "leader") this.reads.failRounds(this.readFailures);
    this.role = role;
    this.setLeader(leader);
    this.resetElectionTimer();
  }

  setLeader(leader: MemberId): void {
    if (leader === this.leader) return;
    this.leader = leader;
    if (leader !== NO_MEMBER) this.#leaderlessTerms = 0;
    this.reads.failAsked(this.readFailures);
  }

  /** Leader: appends an entry of this term and returns its index. */
  appendEntry(type: EntryType, data: Uint8Array): bigint {
    const entry: Entry = { term: this.term, index: this.log.lastIndex + 1n, type, data };
    this.log.push(entry);
    this.uncommitted.add(data.length);
    this.appendsPending = true;
    if (type === "configuration") this.#useConfiguration(entry);
    return entry.index;
  }

  /** Follower: appends the leader's entries from position `from` on, and removes its own entries from that index on. */
  replaceEntries(entries: readonly Entry[], from: number): void {
    const first = entries[from]!;
    if (first.index <= this.log.lastIndex) {
      this.log.truncateFrom(first.index);
      this.configurations.truncateFrom(first.index);
      this.#takeBackClaims(first.index);
    }
    for (let i = from; i < entries.length; i++) {
      const entry = entries[i]!;
      this.log.push(entry);
      if (entry.type === "configuration") this.#useConfiguration(entry);
    }
  }

  /**
   * Withdraws messages that claim entries from `index` on. Those entries were replaced before a Ready handed them out,
   * so they will never be durable. Claims that were handed out leave only after a write that contains their entries.
   */
  #takeBackClaims(index: bigint): void {
    this.messagesAfterAppend = this.messagesAfterAppend.filter((message) => {
      switch (message.type) {
        case "AppendEntriesResponse":
          return message.index < index;
        case "PreVote":
        case "RequestVote":
          return message.lastLogIndex < index;
        default:
          return true;
      }
    });
  }

  /** A configuration is in force as soon as it is appended (dissertation §4.1). */
  #useConfiguration(entry: Entry): void {
    const configuration = decodeConfiguration(entry.data);
    assert(configuration.voters.length > 0, "an entry carries a configuration without voters");
    this.configurations.push({ index: entry.index, configuration });
    if (this.role === "leader") this.tracker.follow(entry.index, configuration, this.log.lastIndex);
  }

  /** Follower: replaces the log and the configuration by those of a snapshot. */
  restore(snapshot: SnapshotMetadata): void {
    assert(this.role === "follower", "only a follower installs a snapshot");
    this.#takeBackClaims(this.log.committed + 1n);
    this.log.restore(snapshot);
    this.configurations.restore(snapshot.configuration);
    this.#replaced = undefined;
  }

  /** Raises the commit index. Returns whether it changed. */
  commitTo(index: bigint): boolean {
    if (index <= this.log.committed) return false;
    this.log.commitTo(index);
    const replaced = this.configurations.commitTo(index);
    if (replaced !== undefined) this.#replaced = { configuration: replaced, tick: this.nowTick };
    if (this.role === "leader") {
      this.uncommitted.releaseTo(index);
      this.appendsPending = true;
    }
    return true;
  }

  /** Leader: counts its own entries only when they are durable (etcd-io/etcd#14370). */
  countOwnLog(): void {
    const own = this.tracker.member(this.id);
    own?.maybeUpdate(this.log.durableIndex);
  }

  /**
   * Compares a message's term with the member's own, and adopts a later term (Raft §5.1). Returns whether the message
   * should be handled. Messages from an earlier term are answered here, if at all.
   */
  passTermGate(message: Message): boolean {
    if (message.term === this.term) return true;
    return message.term > this.term ? this.#passFromLaterTerm(message) : this.#passFromEarlierTerm(message);
  }

  #passFromLaterTerm(message: Message): boolean {
    switch (message.type) {
      case "PreVote":
        return message.transfer || !this.isSticky();
      case "RequestVote":
        if (this.isSticky() && !message.transfer) return false;
        break;
      case "PreVoteResponse":
        // A granted response carries the term of the election to come.
        if (message.granted) return true;
        break;
      case "AppendEntries":
      case "Heartbeat":
      case "InstallSnapshot":
        this.becomeFollower(message.term, message.from);
        return true;
      default:
        break;
    }
    this.becomeFollower(message.term, NO_MEMBER);
    return true;
  }

  #passFromEarlierTerm(message: Message): boolean {
    const { id: from, term } = this;
    const to = message.from;
    switch (message.type) {
      case "AppendEntries":
      case "Heartbeat":
      case "InstallSnapshot":
        // A leader with an old term must learn the current one. Otherwise its heartbeats would keep the others from
        // electing this member, and it would never accept this member's requests.
        this.send({
          type: "AppendEntriesResponse",
          from,
          to,
          term,
          index: 0n,
          rejected: true,
          hintIndex: 0n,
          hintTerm: 0n,
        });
        break;
      case "PreVote":
        // A pre-candidate with an old term must learn the current one, too.
        this.send({ type: "PreVoteResponse", from, to, term, granted: false });
        break;
      default:
        break;
    }
    return false;
  }
}
