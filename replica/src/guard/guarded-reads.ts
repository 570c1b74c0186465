import type { ReadAction } from "../access/needs.ts";
import type { AccessRefusal, AccessState } from "../apply/access-state.ts";
import type { Caller, TxnOperation, WriteRefusal } from "../apply/operation.ts";
import type { TxnPlan } from "../apply/txn.ts";
import type { KeyRange, KeyValue, RangeQuery, RangeStep } from "../mvcc/types.ts";
import { loginEnded, permissionDenied } from "../runtime/access-errors.ts";
import type { Replica } from "../runtime/replica.ts";
import type {
  AccessReads,
  CallOptions,
  HistoryCursor,
  LeaseReads,
  PacedOptions,
  RangeAnswer,
  RangeRequest,
  ReplicaError,
  RevisionTime,
  StateReads,
} from "../runtime/replica-api.ts";

/** Called with each action and its answer. */
export type Noted = (action: ReadAction, answer: string) => void;

/** Throws if the caller may not do this by the present rules. */
export function refuse(rules: AccessState | undefined, caller: Caller | undefined, action: ReadAction): void {
  judge(rules, caller, action, undefined);
}

/** `missing` is the right that a refusal names. It is given if the action has keys that the caller did not name. */
export function judge(
  rules: AccessState | undefined,
  caller: Caller | undefined,
  action: ReadAction,
  noted: Noted | undefined,
  missing?: string,
): void {
  const refusal = rules?.refusal(caller, action);
  noted?.(action, refusal?.reason ?? "ok");
  if (refusal !== undefined) throw errorOf(refusal, missing);
}

function errorOf(refusal: AccessRefusal, missing?: string): ReplicaError {
  return refusal.reason === "permission-denied" ? permissionDenied(missing ?? refusal.missing) : loginEnded();
}

/** The state as one caller may read it. Each step of a long read is judged by the rules of its moment. */
export class GuardedReads implements StateReads {
  readonly #replica: Replica;
  readonly #caller: Caller | undefined;
  readonly #noted: Noted | undefined;
  /** The rest of a range that is read in steps. It is noted once. */
  #rest: KeyRange | undefined;

  /** `caller` is undefined if the read was admitted without access control. */
  constructor(replica: Replica, caller: Caller | undefined, noted?: Noted) {
    this.#replica = replica;
    this.#caller = caller;
    this.#noted = noted;
  }

  get user(): string | undefined {
    return this.#caller?.user;
  }

  whenRoom<T>(options: PacedOptions, read: () => T | Promise<T>): T | Promise<T> {
    if (!this.#isGuarded) return this.#replica.whenRoom(options, read);
    // The wait must not tell the size of keys that the caller may not read.
    const mayRead = ({ start, end }: KeyRange): boolean =>
      this.#replica.rules?.refusal(this.#caller, { type: "read", start, end }) === undefined;
    return this.#replica.whenRoom({ ...options, ranges: () => options.ranges().filter(mayRead) }, read);
  }

  openScan(call: CallOptions): () => Promise<void> {
    return this.#replica.openScan(call);
  }

  takeRangePlace(heldBytes: number, call: CallOptions): Promise<() => void> {
    return this.#replica.takeRangePlace(heldBytes, call);
  }

  get(key: Uint8Array, revision: bigint | undefined): KeyValue | undefined {
    if (this.#isGuarded) this.#check({ type: "read", start: key, end: undefined });
    return this.#replica.get(key, revision);
  }

  range(request: RangeRequest, options: CallOptions): Promise<RangeAnswer> {
    if (this.#isGuarded) this.#check({ type: "read", start: request.start, end: request.end });
    return this.#replica.range(request, options);
  }

  rangeStep(query: RangeQuery): RangeStep {
    const { start, end } = query;
    const isNext = this.#rest !== undefined && start === this.#rest.start && end === this.#rest.end;
    const noted = isNext ? undefined : this.#noted;
    const missing = isNext ? "read all keys of the range" : undefined;
    if (this.#isGuarded)
      judge(this.#replica.rules, this.#caller, { type: "read", start, end }, noted, missing);
    const step = this.#replica.rangeStep(query);
    this.#rest = step.next;
    return step;
  }

  planTxn(txn: TxnOperation): TxnPlan | WriteRefusal {
    if (this.#isGuarded) this.#check({ type: "plan", txn });
    return this.#replica.planTxn(txn);
  }

  openHistory(after: bigint): HistoryCursor {
    if (this.#isGuarded) this.#check({ type: "back-up" });
    const cursor = this.#replica.openHistory(after);
    return {
      revision: cursor.revision,
      step: (visit) => {
        if (this.#isGuarded) this.#check({ type: "back-up" });
        return cursor.step(visit);
      },
      fingerprints: (revision) => cursor.fingerprints(revision),
      close: () => cursor.close(),
    };
  }

  revisionTimes(since: bigint, limit: number): readonly RevisionTime[] {
    if (this.#isGuarded) this.#check({ type: "inspect" });
    return this.#replica.revisionTimes(since, limit);
  }

  get leases(): LeaseReads {
    const { leases } = this.#replica;
    if (!this.#isGuarded) return leases;
    this.#check({ type: "inspect" });
    return {
      get: (lease) => leases.get(lease),
      list: (after, limit) => leases.list(after, limit),
      keys: (lease, after, limit) => {
        const keys = leases.keys(lease, after, limit);
        for (const start of keys)
          this.#check({ type: "read", start, end: undefined }, "read all keys of the lease");
        return keys;
      },
    };
  }

  get access(): AccessReads {
    const { access } = this.#replica;
    if (!this.#isGuarded) return access;
    this.#check({ type: "inspect" });
    const all = <T>(list: () => T) => {
      this.#check({ type: "show-access" });
      return list();
    };
    return {
      isEnabled: access.isEnabled,
      revision: access.revision,
      caller: this.#caller?.user ?? "",
      user: (name) => {
        this.#check({ type: "show-user", user: name });
        return access.user(name);
      },
      role: (name) => {
        this.#check({ type: "show-role", role: name });
        return access.role(name);
      },
      users: () => all(access.users),
      roles: () => all(access.roles),
      issuers: () => all(access.issuers),
    };
  }

  get #isGuarded(): boolean {
    return this.#replica.rules?.isEnabled === true || this.#noted !== undefined;
  }

  #check(action: ReadAction, missing?: string): void {
    judge(this.#replica.rules, this.#caller, action, this.#noted, missing);
  }
}
