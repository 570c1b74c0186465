import type { AccessState } from "../apply/access-state.ts";
import type { KeyRange } from "../mvcc/types.ts";
import { accessEnded, isOfAccess, rightsUncertain } from "../runtime/access-errors.ts";
import { ReplicaError, type WatchRequestTarget, type WatchStream } from "../runtime/replica-api.ts";
import { judge, type Noted } from "./guarded-reads.ts";
import type { IdentifiedCaller } from "./identities.ts";

export interface Watcher {
  /**
   * Undefined if the watches are opened without access control. A caller who could not be identified gets the error for each
   * watch, as in etcd.
   */
  readonly caller: IdentifiedCaller | ReplicaError | undefined;
  readonly noted: Noted | undefined;
}

interface GuardedWatchesOptions {
  readonly rules: () => AccessState | undefined;
  readonly watcher: Watcher;
  /** Identifies the caller again, by the users of this moment. */
  readonly identify: () => Promise<Watcher>;
  /** Waits until this member has applied the newest rights. Returns false after a timeout. */
  readonly catchUp: () => Promise<boolean>;
}

/**
 * The watches of one caller. After a change of users or roles, nothing more is sent that the caller may no longer read, and
 * nothing at all after the end of its token or a change of the token's issuer.
 */
export class GuardedWatches<Note> implements WatchStream<Note> {
  readonly #stream: WatchStream<Note>;
  readonly #options: GuardedWatchesOptions;
  readonly #ranges = new Map<number, KeyRange>();
  #watcher: Watcher;
  #checkedRevision: number | undefined;

  /** Throws ReplicaError if the caller may not have one of the targets. */
  constructor(
    open: () => WatchStream<Note>,
    targets: readonly WatchRequestTarget[],
    options: GuardedWatchesOptions,
  ) {
    this.#options = options;
    this.#watcher = options.watcher;
    this.#checkedRevision = options.rules()?.revision;
    for (const target of targets) this.#admit(target);
    this.#stream = open();
  }

  #admit({ id, range }: WatchRequestTarget): void {
    const { caller, noted } = this.#watcher;
    if (caller instanceof ReplicaError) throw caller;
    judge(this.#options.rules(), caller, { type: "read", ...range }, noted);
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
    const { caller } = this.#watcher;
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
    throw accessEnded(why);
  }

  #check(rules: AccessState): void {
    this.#checkedRevision = rules.revision;
    const { caller } = this.#watcher;
    if (caller instanceof ReplicaError) return;
    for (const range of this.#ranges.values()) {
      if (rules.refusal(caller, { type: "read", ...range }) !== undefined) this.#end("rights have changed");
    }
  }

  insert(note: Note): void {
    this.#stream.insert(note);
  }

  awaitRights(range: KeyRange): Promise<unknown> | undefined {
    return this.#lacksRight(range) ? this.#catchUp(range) : undefined;
  }

  #lacksRight(range: KeyRange): boolean {
    const { caller } = this.#watcher;
    if (caller instanceof ReplicaError) return isOfAccess(caller);
    return this.#options.rules()?.refusal(caller, { type: "read", ...range }) !== undefined;
  }

  async #catchUp(range: KeyRange): Promise<void> {
    const isCurrent = await this.#options.catchUp();
    // The user may have been added since the stream was opened. Open watches keep the caller that was admitted to them.
    if (this.#ranges.size === 0) this.#watcher = await this.#options.identify();
    if (!isCurrent && this.#lacksRight(range)) throw rightsUncertain();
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
