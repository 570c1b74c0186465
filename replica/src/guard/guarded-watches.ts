import type { AccessState } from "../apply/access-state.ts";
import type { KeyRange } from "../mvcc/types.ts";
import { ReplicaError, type WatchRequestTarget, type WatchStream } from "../runtime/replica-api.ts";
import { judge, type Noted } from "./guarded-reads.ts";
import type { IdentifiedCaller } from "./identities.ts";

interface GuardedWatchesOptions {
  readonly rules: () => AccessState | undefined;
  /**
   * Undefined if the watches are opened without access control. A caller who could not be identified gets the error for each
   * watch, as in etcd.
   */
  readonly caller: IdentifiedCaller | ReplicaError | undefined;
  readonly noted: Noted | undefined;
  /** Waits until this member has applied the newest rights, or until a timeout. */
  readonly catchUp: () => Promise<unknown>;
}

/**
 * The watches of one caller. After a change of users or roles, nothing more is sent that the caller may no longer read, and
 * nothing at all after the end of its token or a change of the token's issuer.
 */
export class GuardedWatches<Note> implements WatchStream<Note> {
  readonly #stream: WatchStream<Note>;
  readonly #options: GuardedWatchesOptions;
  readonly #ranges = new Map<number, KeyRange>();
  #checkedRevision: number | undefined;

  /** Throws ReplicaError if the caller may not have one of the targets. */
  constructor(
    open: () => WatchStream<Note>,
    targets: readonly WatchRequestTarget[],
    options: GuardedWatchesOptions,
  ) {
    this.#options = options;
    this.#checkedRevision = options.rules()?.revision;
    for (const target of targets) this.#admit(target);
    this.#stream = open();
  }

  #admit({ id, range }: WatchRequestTarget): void {
    const { rules, caller, noted } = this.#options;
    if (caller instanceof ReplicaError) throw caller;
    judge(rules(), caller, { type: "read", ...range }, noted);
    this.#ranges.set(id, range);
  }

  async next(): ReturnType<WatchStream<Note>["next"]> {
    const output = await this.#stream.next();
    if (output?.type === "compacted") this.#ranges.delete(output.id);
    const rules = this.#options.rules();
    if (output !== undefined && rules?.isEnabled) this.#checkToken(rules);
    if (rules !== undefined && rules.revision !== this.#checkedRevision) this.#check(rules);
    return output;
  }

  #checkToken(rules: AccessState): void {
    const { caller } = this.#options;
    if (caller instanceof ReplicaError || caller?.token === undefined) return;
    const { endsMs, issuer } = caller.token;
    if (Date.now() >= endsMs) this.#end("token has ended");
    const stored = rules.issuer(issuer.issuer);
    if (stored?.keys !== issuer.keys || stored.audience !== issuer.audience) {
      this.#end("token is from an issuer that was changed or deleted");
    }
  }

  /** The caller opens its watches again, and learns which of them it may no longer have. */
  #end(why: string): never {
    this.close();
    throw new ReplicaError("not-ready", `the caller's ${why}: watch again`);
  }

  #check(rules: AccessState): void {
    this.#checkedRevision = rules.revision;
    const { caller } = this.#options;
    if (caller instanceof ReplicaError) return;
    for (const range of this.#ranges.values()) {
      if (rules.refusal(caller, { type: "read", ...range }) !== undefined) this.#end("rights have changed");
    }
  }

  insert(note: Note): void {
    this.#stream.insert(note);
  }

  awaitRights(range: KeyRange): Promise<unknown> | undefined {
    const { rules, caller, catchUp } = this.#options;
    if (caller instanceof ReplicaError) return undefined;
    return rules()?.refusal(caller, { type: "read", ...range }) === undefined ? undefined : catchUp();
  }

  add(target: WatchRequestTarget): void {
    const before = this.#ranges.get(target.id);
    this.#admit(target);
    try {
      this.#stream.add(target);
    } catch (thrown) {
      if (before === undefined) this.#ranges.delete(target.id);
      else this.#ranges.set(target.id, before);
      throw thrown;
    }
  }

  cancel(id: number): boolean {
    this.#ranges.delete(id);
    return this.#stream.cancel(id);
  }

  requestProgress(): void {
    this.#stream.requestProgress();
  }

  close(): void {
    this.#stream.close();
  }
}
