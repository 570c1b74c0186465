import { messageFrom } from "../exit-codes.ts";
import type { FollowState } from "./follow-state.ts";
import { futureWarning, keptSince, outdated } from "./outdated.ts";
import { replacementCheck } from "./replacement-check.ts";
import type { BackupTarget } from "./targets/target.types.ts";

interface PrunerOptions {
  /** Undefined: nothing is deleted. */
  readonly keepMs: number | undefined;
  readonly state: FollowState;
  readonly say: (line: string) => void;
  readonly progress: () => void;
}

/** Deletes the backups that are older than `--keep`. Reports a failed deletion in the state, because the backups would fill their target. */
export class Pruner {
  readonly #target: BackupTarget;
  readonly #options: PrunerOptions;
  /** The name of the backup whose deletion has failed. */
  #undeleted: string | undefined;
  #hasListed = false;

  constructor(target: BackupTarget, options: PrunerOptions) {
    this.#target = target;
    this.#options = options;
  }

  /** Deletes only the backups of `clusterId`. Another cluster may share the target, and keep its backups for longer. */
  async prune(clusterId: string | undefined): Promise<void> {
    const { keepMs, state, say, progress } = this.#options;
    const entries = await this.#target.list();
    // A volume that is not mounted looks empty, and its backups are there again when it is back.
    if (entries.length === 0) return;
    state.listed(entries);
    this.#hasListed = true;
    // `replacementCheck` misses the other key of a full copy that an earlier version wrote.
    if (keepMs === undefined || state.keyProblem !== undefined) return;
    const own = entries.filter((entry) => entry.clusterId === clusterId);
    const warning = futureWarning(own);
    if (warning !== undefined) say(warning);
    const isUsable = replacementCheck(this.#target, this.#options);
    const leaving = [...(await outdated(own, keptSince(own, keepMs), isUsable))];
    const left = new Set(entries);
    for (const entry of leaving.reverse()) {
      await this.#delete(entry.name);
      left.delete(entry);
      progress();
    }
    this.#undeleted = undefined;
    state.deleteProblem = undefined;
    state.listed([...left]);
  }

  /**
   * Whether to prune before the next full copy: once after the start, because the previous process may have left backups, and when
   * the retry of a failed deletion succeeds. That retry is cheaper than `prune`, which reads a full copy.
   */
  async isDue(): Promise<boolean> {
    if (this.#undeleted === undefined) return !this.#hasListed && this.#options.keepMs !== undefined;
    return this.#delete(this.#undeleted).then(
      () => true,
      () => false,
    );
  }

  async #delete(name: string): Promise<void> {
    try {
      await this.#target.delete(name);
    } catch (error) {
      this.#undeleted = name;
      this.#options.state.deleteProblem = notDeleted(error);
      throw error;
    }
  }
}

export function notDeleted(error: unknown): string {
  return `old backups were not deleted: ${messageFrom(error)}`;
}
