import { needsNoUser, type ReadAction } from "../access/needs.ts";
import type { AccessRefusal, AccessState } from "../apply/access-state.ts";
import type { Caller, WriteOperation } from "../apply/operation.ts";
import {
  isOfAccess,
  permissionDenied,
  rightsUncertain,
  stillReplaying,
  usersMissing,
} from "../runtime/access-errors.ts";
import { noLeaderError } from "../runtime/membership.ts";
import type { Replica } from "../runtime/replica.ts";
import {
  type AnswerState,
  type CallOptions,
  type HashAnswer,
  type Identity,
  type MemberListing,
  type ReadOptions,
  type ReplicaApi,
  ReplicaError,
  type ReplicaStatus,
  type StateReads,
  type WatchRequest,
  type WatchStream,
  type WriteOptions,
  type WriteOutcome,
} from "../runtime/replica-api.ts";
import { canFailOver, type RequestContext } from "../runtime/request-context.ts";
import type { Audit } from "./audit.ts";
import { GuardedReads, judge, type Noted, refuse } from "./guarded-reads.ts";
import { GuardedWatches, type Watcher } from "./guarded-watches.ts";
import type { IdentifiedCaller, Identities } from "./identities.ts";

/** How long a watch waits for the newest rights. It must be below the 9 s after which the client tries another member. */
const RULES_WAIT_MS = 3_000;

type Requests = readonly RequestContext[] | undefined;

interface Admission {
  readonly caller: Caller | undefined;
  /** One for each operation; undefined if it is permitted. */
  readonly refusals: readonly (AccessRefusal | undefined)[];
}

/**
 * The API of a replica for callers on the client port. All protocols use it, and nothing else there reads or writes keys.
 * Each request is judged here by the rules that this member has applied, and a write once more when it is applied, by the rules
 * of that moment. Without access control, everything passes.
 *
 * A new method of {@link ReplicaApi} must be added here, with the action that it is.
 */
export class GuardedReplica implements ReplicaApi {
  readonly #replica: Replica;
  readonly #identities: Identities;
  readonly #audit: Audit | undefined;
  /** The reads of callers who were admitted without access control. They end when it is switched on. */
  readonly #anonymous: StateReads;

  constructor(replica: Replica, identities: Identities, audit?: Audit) {
    this.#replica = replica;
    this.#identities = identities;
    this.#audit = audit;
    this.#anonymous = new GuardedReads(replica, undefined);
  }

  /** There is neither access control nor an audit log. */
  get #isOpen(): boolean {
    return this.#rules?.isEnabled !== true && this.#audit === undefined;
  }

  /** Undefined without access control. */
  async #identify(requests: Requests): Promise<IdentifiedCaller | undefined> {
    return this.#rules?.isEnabled === true ? this.#identifyUser(requests) : undefined;
  }

  async #identifyUser(requests: Requests): Promise<IdentifiedCaller> {
    try {
      return await this.#callerOf(requests);
    } catch (thrown) {
      if (thrown instanceof ReplicaError) {
        const [request] = requests ?? [];
        const basic = request?.credentials?.password;
        // Without a password, the name may be a secret, as with `curl -u TOKEN:`.
        const name = thrown.detail.unknownUser ?? (basic?.password ? basic.user : undefined);
        this.#audit?.login(request, name, thrown.reason);
      }
      throw thrown;
    }
  }

  get #rules(): AccessState | undefined {
    return this.#replica.rules;
  }

  answerState(): AnswerState {
    return this.#replica.answerState();
  }

  identity(): Identity {
    return this.#replica.identity();
  }

  status(): ReplicaStatus {
    return this.#replica.status();
  }

  isLongCutOff(): boolean {
    return this.#replica.isLongCutOff();
  }

  isStarting(): boolean {
    return this.#replica.isStarting();
  }

  readiness(): readonly string[] {
    return this.#replica.readiness();
  }

  async write(
    operations: readonly WriteOperation[],
    options: WriteOptions,
  ): Promise<readonly WriteOutcome[]> {
    const hadRules = this.#rules?.isEnabled === true;
    const outcomes = await (this.#isOpen
      ? this.#replica.write(operations, options)
      : this.#writeAs(operations, options));
    return hadRules || !outcomes.some(isLoginMissed)
      ? outcomes
      : this.#identifyLate(operations, outcomes, options);
  }

  /** Repeats writes, now with their user, that were refused because access control was switched on meanwhile. */
  async #identifyLate(
    operations: readonly WriteOperation[],
    outcomes: readonly WriteOutcome[],
    options: WriteOptions,
  ): Promise<readonly WriteOutcome[]> {
    const missed = operations.filter((_, at) => isLoginMissed(outcomes[at]!));
    const later = await this.#writeAs(missed, options).catch((error: unknown) => {
      if (!(error instanceof ReplicaError)) throw error;
      return missed.map((): WriteOutcome => ({ type: "failed", error }));
    });
    let at = 0;
    return outcomes.map((outcome) => (isLoginMissed(outcome) ? later[at++]! : outcome));
  }

  async #writeAs(
    operations: readonly WriteOperation[],
    options: WriteOptions,
  ): Promise<readonly WriteOutcome[]> {
    const { caller, refusals } = await this.#admit(operations, options);
    const outcomes = refusals.map(
      (refusal): WriteOutcome | undefined => refusal && { type: "refused", refusal },
    );
    const permitted = operations.filter((_, at) => outcomes[at] === undefined);
    const named = caller === undefined ? permitted : permitted.map((operation) => ({ ...operation, caller }));
    const request = options.requests?.[0];
    const note = (answerTo: (index: number) => string): void =>
      operations.forEach((operation, index) => {
        this.#audit?.record({ request, caller }, operation, answerTo(index));
      });
    try {
      const written = named.length === 0 ? [] : await this.#replica.write(named, options);
      let at = 0;
      const answers = outcomes.map((outcome) => outcome ?? written[at++]!);
      note((index) => answerOf(answers[index]!));
      return answers;
    } catch (thrown) {
      note(() => (thrown instanceof ReplicaError ? thrown.reason : "internal"));
      throw thrown;
    }
  }

  /**
   * Another member may already use newer rules. So a refusal is final only when this member has applied them, too.
   */
  async #admit(operations: readonly WriteOperation[], options: WriteOptions): Promise<Admission> {
    const judge = (caller: Caller | undefined): Admission => ({
      caller,
      refusals: operations.map((operation) => this.#rules?.refusal(caller, operation)),
    });
    const { requests } = options;
    try {
      const early = judge(this.#rules?.isEnabled === true ? await this.#callerOf(requests) : undefined);
      if (early.refusals.every((refusal) => refusal === undefined)) return early;
    } catch (thrown) {
      if (!(thrown instanceof ReplicaError)) throw thrown;
      if (operations.every(needsNoUser)) return judge(undefined);
    }
    const isCurrent = await this.#catchUp(options);
    // A member without a leader sends the caller to another member if possible. Otherwise it uses the rights that it knows.
    if (!isCurrent && this.answerState().leaderId === 0n && canFailOver(requests)) throw noLeaderError();
    return judge(await this.#identify(requests));
  }

  read<T>(options: ReadOptions, now: (state: StateReads) => T | Promise<T>): Promise<T> {
    // Access control may have been switched on while the read waited.
    return this.#replica.read(options, () => {
      if (options.consistency === "serializable") this.#refuseWhileReplaying();
      return this.#isOpen ? now(this.#anonymous) : this.#readAs(options.requests, now);
    });
  }

  /** A later entry of the log may switch access control on, or revoke a right. */
  #refuseWhileReplaying(): void {
    if (this.#replica.isReplaying) throw stillReplaying();
  }

  async #readAs<T>(requests: Requests, now: (state: StateReads) => T | Promise<T>): Promise<T> {
    const caller = await this.#identify(requests);
    return now(new GuardedReads(this.#replica, caller, this.#noted(requests, caller)));
  }

  async permit(action: ReadAction, { requests }: Pick<CallOptions, "requests">): Promise<void> {
    if (this.#rules?.isEnabled !== true) return;
    const rules = this.#rules;
    const caller = await this.#identify(requests);
    // Only refusals are logged. A permitted call is logged when it reads keys, and probes would fill the log.
    judge(rules, caller, action, (_, answer) => {
      if (answer !== "ok") this.#noted(requests, caller)?.(action, answer);
    });
  }

  /**
   * Admits any user to what shows no keys. Unlike `permit`, it admits nobody without access control, which a new member doesn't
   * know of until it has caught up.
   */
  async permitUser({ requests }: Pick<CallOptions, "requests">): Promise<void> {
    if (this.#rules === undefined) throw usersMissing("this replica has no cluster yet");
    if (!this.#rules.isEnabled)
      throw usersMissing("access control is off: `rstore access enable` switches it on");
    refuse(this.#rules, await this.#identifyUser(requests), { type: "inspect" });
  }

  /** Clients give up a refused watch. So a refusal is final only when this member has applied the newest rules. */
  async watch<Note = never>(
    wanted: WatchRequest,
    { requests }: Pick<CallOptions, "requests">,
  ): Promise<WatchStream<Note>> {
    this.#refuseWhileReplaying();
    const catchUp = () =>
      this.#catchUp({ ...(requests && { requests }), deadlineMs: performance.now() + RULES_WAIT_MS });
    const isUncertain = !(await this.#mayWatch(wanted, requests)) && !(await catchUp());
    const identify = () => this.#watcherOf(requests);
    const options = { rules: () => this.#rules, watcher: await identify(), identify, catchUp };
    try {
      return new GuardedWatches(() => this.#replica.watch<Note>(wanted), wanted.targets, options);
    } catch (thrown) {
      throw isUncertain && thrown instanceof ReplicaError && isOfAccess(thrown) ? rightsUncertain() : thrown;
    }
  }

  /** Writes nothing to the audit log. */
  async #mayWatch({ targets }: WatchRequest, requests: Requests): Promise<boolean> {
    if (targets.length === 0 || this.#rules?.isEnabled !== true) return true;
    try {
      const caller = await this.#callerOf(requests);
      for (const { range } of targets) refuse(this.#rules, caller, { type: "read", ...range });
      return true;
    } catch (thrown) {
      if (!(thrown instanceof ReplicaError)) throw thrown;
      return false;
    }
  }

  /** Returns false if this member could not apply the newest rules in time. */
  #catchUp(options: CallOptions): Promise<boolean> {
    const newest = { ...options, consistency: "linearizable", minRevision: 0n } as const;
    return this.#replica.read(newest, () => true).catch(() => false);
  }

  #noted(requests: Requests, caller: Caller | undefined): Noted | undefined {
    const audit = this.#audit;
    const [request] = requests ?? [];
    return audit && ((action, answer) => audit.record({ request, caller }, action, answer));
  }

  async hash(revision: bigint | undefined, options: CallOptions): Promise<HashAnswer> {
    await this.permit({ type: "hash" }, options);
    return this.#replica.hash(revision, options);
  }

  async historyRemoved(options: CallOptions): Promise<void> {
    await this.permit({ type: "inspect" }, options);
    return this.#replica.historyRemoved(options);
  }

  /** Open, like `status`: operators find and watch the members with them, and have no user. Neither shows a key. */
  listMembers(options: ReadOptions): Promise<MemberListing> {
    return this.#replica.listMembers(options);
  }

  bootstrap(): Promise<never> {
    return onPeerPort();
  }

  changeMembership(): Promise<never> {
    return onPeerPort();
  }

  transferLeadership(): Promise<never> {
    return onPeerPort();
  }

  reset(): Promise<never> {
    return onPeerPort();
  }

  async #watcherOf(requests: Requests): Promise<Watcher> {
    try {
      const caller = await this.#identify(requests);
      return { caller, noted: this.#noted(requests, caller) };
    } catch (thrown) {
      if (thrown instanceof ReplicaError) return { caller: thrown, noted: undefined };
      throw thrown;
    }
  }

  #callerOf(requests: Requests): IdentifiedCaller | Promise<IdentifiedCaller> {
    return this.#identities.callerOf(requests?.[0]?.credentials);
  }
}

function isLoginMissed(outcome: WriteOutcome): boolean {
  return outcome.type === "refused" && outcome.refusal.reason === "login-ended";
}

function answerOf(outcome: WriteOutcome): string {
  if (outcome.type === "failed") return outcome.error.reason;
  if (outcome.type !== "refused") return "ok";
  return outcome.refusal.reason === "access" ? outcome.refusal.problem : outcome.refusal.reason;
}

/** Only members and the operator do this, on the port for peers. */
function onPeerPort(): Promise<never> {
  return Promise.reject(permissionDenied());
}
