import { idText } from "./bytes.ts";
import { RstoreError } from "./errors.ts";

/** Keeps a watch or a read of several responses in one cluster, because the revisions of another cluster are unrelated. */
export class SameCluster {
  readonly #what: "watch" | "read";
  /** The cluster of the first response; 0n before that. */
  #clusterId = 0n;

  constructor(what: "watch" | "read") {
    this.#what = what;
  }

  /** Takes the cluster of each response. Throws if it is not that of the first one. */
  expect(found: bigint): void {
    if (this.#clusterId === 0n) this.#clusterId = found;
    if (found === this.#clusterId) return;
    const advice =
      this.#what === "watch" ? "read the keys again, and start a new watch" : "read the keys again";
    const message = `the ${this.#what} began in cluster ${idText(this.#clusterId)}, and now cluster ${idText(found)} answers, which has another history: ${advice}`;
    throw new RstoreError("compacted", message, { facts: { subject: "cluster" } });
  }
}
