import { textFromBytes } from "../mvcc/bytes.ts";
import { Store } from "../mvcc/store.ts";
import { MemoryBackend } from "../mvcc/testing/memory-backend.ts";
import type { WatchOutput } from "../watch/watch-call.ts";
import { limits, type RuntimeLimits } from "./limits.ts";
import { anyPut } from "./lone-member-harness.ts";
import { ManualClock } from "./raft-loop-harness.ts";
import type { ReplicaError, WatchStream } from "./replica-api.ts";
import { noMetrics } from "./runtime-metrics.ts";
import { WatchDesk } from "./watch-desk.ts";

const watchConfig = { watchesMax: 100, watchesPerStreamMax: 10, watchProgressIntervalMs: 1000 };

/** A watch desk with a store in memory and a clock that the test controls. */
export class DeskHarness {
  readonly clock = new ManualClock();
  /** A test may replace it, as the installation of a snapshot does. */
  store = new Store(new MemoryBackend());
  readonly failures: unknown[] = [];
  readonly desk: WatchDesk;
  isLongCutOff = false;
  isFarBehind = false;
  isDiskStalled = false;

  constructor(changedLimits: Partial<RuntimeLimits> = {}) {
    this.desk = new WatchDesk({
      clock: this.clock,
      config: watchConfig,
      limits: { ...limits, ...changedLimits },
      metrics: noMetrics,
      machine: this,
      isLongCutOff: () => this.isLongCutOff,
      isFarBehind: () => this.isFarBehind,
      isDiskStalled: () => this.isDiskStalled,
      failed: (error) => this.failures.push(error),
    });
  }

  async put(key = "k"): Promise<void> {
    this.store.put({ ...anyPut(), key: Buffer.from(key) });
    await this.turn();
  }

  async turn(): Promise<void> {
    this.desk.turnEnded();
    await this.clock.settle();
  }
}

/** Collects the outputs of a stream as text. The last one is "the end" or the reason of the stream's error. */
export function collect(stream: WatchStream): string[] {
  const outputs: string[] = [];
  const run = async (): Promise<void> => {
    for (let output = await stream.next(); output !== undefined; output = await stream.next())
      outputs.push(show(output));
    outputs.push("the end");
  };
  run().catch((error: ReplicaError) => outputs.push(error.reason));
  return outputs;
}

function show(output: WatchOutput): string {
  switch (output.type) {
    case "started":
      return `${output.id} from ${output.start}`;
    case "events": {
      const changes = output.events.map(
        ({ keyValue }) => `${keyValue.modRevision}=${textFromBytes(keyValue.key)}`,
      );
      return `${output.id}: ${changes.join(" ")}${output.partial ? " ..." : ""}`;
    }
    case "progress":
      return `${output.id === undefined ? "" : `${output.id} `}progress ${output.revision}`;
    case "compacted":
      return `${output.id} compacted, kept from ${output.keptFrom}`;
  }
}
