import { idText } from "./bytes.ts";
import { RstoreError } from "./errors.ts";

const advice = {
  watch: "read the keys again, and start a new watch",
  read: "read the keys again",
  transaction: "run it again",
  delete: "check which cluster the endpoints lead to before you delete the rest",
} as const;

/** The key of an internal option of writes. It is a symbol, so that the checks of option names ignore it. */
export const inCluster: unique symbol = Symbol("inCluster");

export interface ClusterOptions {
  /** Fails the write before it is sent in a session of another cluster. A write without a session is not checked. */
  readonly [inCluster]?: SameCluster;
}

/** Keeps a call of several requests in one cluster, because the keys and revisions of another cluster are unrelated. */
export class SameCluster {
  readonly #what: keyof typeof advice;
  /** The cluster of the first response; 0n before that. */
  #clusterId = 0n;

  constructor(what: keyof typeof advice) {
    this.#what = what;
  }

  /** Takes the cluster of each response. Throws if it is not that of the first one. */
  expect(found: bigint): void {
    if (this.#clusterId === 0n) this.#clusterId = found;
    const error = this.errorFor(found);
    if (error !== undefined) throw error;
  }

  /** Undefined unless the call began in another cluster. */
  errorFor(found: bigint): RstoreError | undefined {
    if (this.#clusterId === 0n || found === this.#clusterId) return undefined;
    const message = `the ${this.#what} began in cluster ${idText(this.#clusterId)}, and now cluster ${idText(found)} answers, which has another history: ${advice[this.#what]}`;
    return new RstoreError("compacted", message, { facts: { subject: "cluster" } });
  }
}

export function isOtherCluster({ reason, facts }: RstoreError): boolean {
  return reason === "compacted" && facts.subject === "cluster";
}
