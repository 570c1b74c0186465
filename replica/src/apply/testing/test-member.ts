import { NO_BYTES } from "../../mvcc/bytes.ts";
import type { StepTime } from "../../mvcc/step-budget.ts";
import { MemoryBackend } from "../../mvcc/testing/memory-backend.ts";
import type { Entry } from "../../raft/types.ts";
import { Applier } from "../applier.ts";
import { TRANSACTIONS_VERSION } from "../cluster-version.ts";
import { encodeCommandBatch } from "../command.ts";
import { encodeMemberRecords } from "../member-records.ts";
import type { WriteOperation, WriteResult } from "../operation.ts";

/** A member whose log is a list. It can restart from its disk at any point. */
export class TestMember {
  backend = new MemoryBackend();
  applier: Applier;
  readonly #stepTime: StepTime | undefined;
  readonly #log: Entry[] = [];
  #term = 1n;

  constructor(stepTime?: StepTime) {
    this.#stepTime = stepTime;
    this.applier = this.#start();
    this.reconfigure();
  }

  #start(): Applier {
    const decodeConfiguration = ([version = 1]: Uint8Array) => {
      const records = [{ id: 1n, name: "m", peerUrl: "p", clientUrl: "c", joinedIndex: 1n }];
      const context = encodeMemberRecords(records, version);
      return { voters: [1n], outgoing: [], learners: [], learnersNext: [], context };
    };
    return new Applier({
      backend: this.backend,
      clusterId: 7n,
      decodeConfiguration,
      stepTime: this.#stepTime,
    });
  }

  #append(entry: Pick<Entry, "type" | "data">): Entry {
    const appended = { ...entry, index: BigInt(this.#log.length + 1), term: this.#term };
    this.#log.push(appended);
    return appended;
  }

  propose(operations: readonly WriteOperation[], clusterTimeMs = 0, originTimeMs = 1): Entry {
    const data = encodeCommandBatch({ originTimeMs, clusterTimeMs, operations });
    return this.#append({ type: "normal", data });
  }

  apply(operation: WriteOperation, clusterTimeMs = 0): WriteResult {
    const [applied] = this.applier.apply([this.propose([operation], clusterTimeMs)]);
    return applied!.results[0]!;
  }

  /** Applies a configuration entry in which this member is the only voter. */
  reconfigure(): void {
    this.applier.apply([this.#append({ type: "configuration", data: Uint8Array.of(TRANSACTIONS_VERSION) })]);
  }

  /** Applies the empty entry of a new leader. */
  beginTerm(): void {
    this.#term += 1n;
    this.applier.apply([this.#append({ type: "normal", data: NO_BYTES })]);
  }

  flush(): void {
    const batch = this.applier.freeze();
    if (batch === undefined) return;
    this.backend.write(batch.writes);
    this.applier.release();
  }

  /** Continues from the disk, as after a crash. */
  restart(): void {
    this.applier = this.#start();
    this.applier.apply(this.#log.slice(Number(this.applier.appliedIndex)));
  }

  get keys(): string[] {
    return [...this.applier.store.live({ start: NO_BYTES, end: NO_BYTES })].map(({ key }) =>
      Buffer.from(key).toString(),
    );
  }
}
