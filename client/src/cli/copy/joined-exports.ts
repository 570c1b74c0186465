import type { ExportHead } from "./key-line.ts";

/** Limits the memory for an input that consists of the first lines of exports. */
export const unfinishedMax = 1000;

/** The exports in the input of an import, which may be several files joined by `cat`. */
export class JoinedExports {
  /** The line numbers at which the exports without an end begin, by cluster and prefix. */
  readonly #unfinished = new Map<string, number>();
  #current = "";
  #firstRevision: bigint | undefined;
  #revisionsDiffer = false;

  begin({ revision, clusterId, prefix }: ExportHead, line: number): void {
    this.#firstRevision ??= revision;
    this.#revisionsDiffer ||= revision !== this.#firstRevision;
    this.#current = `${clusterId} ${Buffer.from(prefix).toString("hex")}`;
    this.#unfinished.set(this.#current, line);
  }

  /** A complete export also replaces earlier, interrupted exports of the same prefix or of a longer one. */
  end(): void {
    for (const scope of this.#unfinished.keys()) {
      if (scope.startsWith(this.#current)) this.#unfinished.delete(scope);
    }
  }

  /** The revision of all exports so far. Undefined if there is no export, or if their revisions differ. */
  get revision(): bigint | undefined {
    return this.#revisionsDiffer ? undefined : this.#firstRevision;
  }

  get unfinishedCount(): number {
    return this.#unfinished.size;
  }

  /** The line numbers at which the interrupted exports begin. */
  get unfinishedLines(): readonly number[] {
    return [...this.#unfinished.values()];
  }
}
