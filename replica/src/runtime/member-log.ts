import { formatId } from "@rstore/proto/words/ids";
import type { Logger } from "../log.ts";
import { describeIndexedConfiguration } from "../raft/describe.ts";
import type { RawNode } from "../raft/raw-node.ts";
import type { IndexedConfiguration, SoftState } from "../raft/types.ts";

/** Values that change without an event of their own. */
interface Progress {
  readonly term: bigint;
  readonly compactedRevision: bigint;
}

/** Logs each change of role, leader, term, configuration and readable history. */
export class MemberLog {
  readonly #log: Logger;
  #term: bigint;
  #compactedRevision: bigint;
  #resignations = 0;

  constructor(log: Logger, { term, compactedRevision }: Progress) {
    this.#log = log;
    this.#term = term;
    this.#compactedRevision = compactedRevision;
  }

  roleChanged(
    { role, leader }: SoftState,
    { term, resignations }: Pick<RawNode, "term" | "resignations">,
  ): void {
    if (resignations > this.#resignations) this.#log.record("raft.resigned", {});
    this.#resignations = resignations;
    this.#term = term;
    this.#log.record("raft.role", { role, leader: formatId(leader), term });
  }

  configurationChanged(inForce: IndexedConfiguration): void {
    const { index, configuration } = inForce;
    this.#log.record("raft.configuration", {
      index,
      joint: configuration.outgoing.length > 0,
      configuration: describeIndexedConfiguration(inForce),
    });
  }

  /** Called at the end of each turn. */
  progressed({ term, compactedRevision }: Progress): void {
    if (term !== this.#term) {
      this.#log.record("raft.term", { term, before: this.#term });
      this.#term = term;
    }
    if (compactedRevision !== this.#compactedRevision) {
      const before = this.#compactedRevision;
      this.#log.record("history.compacted", { revision: compactedRevision, before });
      this.#compactedRevision = compactedRevision;
    }
  }
}
