import { beforeEach, describe, expect, test } from "vitest";
import { createLogger } from "../log.ts";
import { runtimeCounted } from "../metrics/definitions.ts";
import { createInstruments } from "../metrics/instruments.ts";
import {
  type ReceivedSnapshot,
  type SnapshotDescription,
  type SnapshotSink,
  StorageError,
} from "../storage/types.ts";
import { PeerError } from "../transport/peer-error.ts";
import type { PeerTransport, SnapshotOffer } from "../transport/types.ts";
import { systemClock } from "./clock.ts";
import { limits } from "./limits.ts";
import { noMetrics } from "./runtime-metrics.ts";
import { SnapshotReceiver } from "./snapshot-receiver.ts";

function offerAt(index: bigint, term = 3n): SnapshotOffer {
  const configuration = {
    voters: [1n, 2n],
    outgoing: [],
    learners: [],
    learnersNext: [],
    context: Buffer.of(),
  };
  return {
    from: 1n,
    to: 2n,
    term,
    snapshot: { index, term: 3n, configuration: { index: 1n, configuration } },
    snapshotId: `snapshot ${index}`,
    sizeBytes: 1,
    checksum: Buffer.of(),
    requested: false,
  };
}

class FakeSink implements SnapshotSink {
  readonly begun: bigint[] = [];
  readonly written: number[] = [];
  #description: SnapshotDescription | undefined;

  async begin(description: SnapshotDescription, reading: () => void = () => {}): Promise<number> {
    this.#description = description;
    this.begun.push(description.snapshot.index);
    await this.readAgain(reading);
    return 0;
  }

  /** Reads the part that was received before. */
  async readAgain(_reading: () => void): Promise<void> {}

  async write(chunk: { readonly offset: number }): Promise<void> {
    this.written.push(chunk.offset);
  }

  async finish(): Promise<ReceivedSnapshot> {
    const { snapshotId, snapshot } = this.#description!;
    return { snapshotId, snapshot, path: "incoming" };
  }

  async abort(): Promise<void> {}

  async discard(): Promise<void> {}
}

function createReceiver(
  chunks: PeerTransport["fetchSnapshot"],
  { metrics = noMetrics, snapshotStalledMs = limits.snapshotStalledMs as number, clock = systemClock } = {},
) {
  const sink = new FakeSink();
  const received: bigint[] = [];
  const failures: unknown[] = [];
  const receiver = new SnapshotReceiver({
    sink,
    transport: { fetchSnapshot: chunks } as unknown as PeerTransport,
    logger: createLogger({ level: "silent", format: "json", name: "" }),
    clock,
    limits: { ...limits, snapshotStalledMs },
    metrics,
    received: ({ snapshot }) => received.push(snapshot.index),
    failed: (error) => failures.push(error),
  });
  return { sink, receiver, received, failures };
}

async function* oneChunk() {
  yield { offset: 0, data: Buffer.of(1), checksum: 0 };
}

test("a new offer does not replace the file of a snapshot that waits for its installation (A16)", async () => {
  const { sink, receiver, received } = createReceiver(oneChunk);
  receiver.offered(offerAt(10n));
  await expect.poll(() => received).toEqual([10n]);
  await expect.poll(() => receiver.progressing).toBe(false);

  receiver.offered(offerAt(20n));
  expect(sink.begun, "before the installation").toEqual([10n]);
  expect(receiver.take(offerAt(10n).snapshot).snapshot.index).toBe(10n);
  receiver.releaseUnlessTaken();
  receiver.offered(offerAt(20n));
  expect(sink.begun, "during the installation").toEqual([10n]);

  receiver.release();
  receiver.offered(offerAt(20n));
  await expect.poll(() => received).toEqual([10n, 20n]);
});

test("the file of one snapshot is never installed as another (A16)", async () => {
  const { receiver, received } = createReceiver(oneChunk);
  receiver.offered(offerAt(10n));
  await expect.poll(() => received).toEqual([10n]);
  expect(() => receiver.take(offerAt(20n).snapshot)).toThrow("at 20 that was not fetched");
});

test("the offer of a newer leader replaces a snapshot whose file is being verified", async () => {
  const { sink, receiver, received } = createReceiver(oneChunk);
  const finish = sink.finish.bind(sink);
  sink.finish = () => {
    receiver.offered(offerAt(20n, 4n));
    return finish();
  };
  receiver.offered(offerAt(10n));
  await expect.poll(() => received).toEqual([20n]);
});

test("a snapshot that the core did not take makes room for the next one", async () => {
  const { receiver, received } = createReceiver(oneChunk);
  receiver.offered(offerAt(10n));
  await expect.poll(() => received).toEqual([10n]);
  await expect.poll(() => receiver.progressing).toBe(false);
  receiver.releaseUnlessTaken();
  receiver.offered(offerAt(20n));
  await expect.poll(() => received).toEqual([10n, 20n]);
});

test("after an installation, a snapshot that the core did not take is still released", async () => {
  const { receiver, received } = createReceiver(oneChunk);
  receiver.offered(offerAt(10n));
  await expect.poll(() => received).toEqual([10n]);
  await expect.poll(() => receiver.progressing).toBe(false);
  receiver.take(offerAt(10n).snapshot);
  receiver.release();

  receiver.offered(offerAt(20n));
  await expect.poll(() => received).toEqual([10n, 20n]);
  await expect.poll(() => receiver.progressing).toBe(false);
  receiver.releaseUnlessTaken();
  expect(receiver.busy).toBe(false);
});

test("the removal of remains never overlaps with a transfer or an installation (A16)", async () => {
  const { sink, receiver, received } = createReceiver(oneChunk);
  const removal = Promise.withResolvers<void>();
  let removals = 0;
  sink.discard = () => {
    removals += 1;
    return removal.promise;
  };
  receiver.discardRemains();
  receiver.offered(offerAt(10n));
  await new Promise(setImmediate);
  expect(sink.begun).toEqual([]);
  removal.resolve();
  await expect.poll(() => received).toEqual([10n]);
  await expect.poll(() => receiver.progressing).toBe(false);
  receiver.discardRemains();
  expect(removals).toBe(1);
  receiver.releaseUnlessTaken();
  receiver.discardRemains();
  receiver.discardRemains();
  expect(removals).toBe(2);
});

/** The leader sends nothing of the snapshot at index 10. */
const silentAt10: PeerTransport["fetchSnapshot"] = async function* (_from, id, _offset, signal) {
  signal?.throwIfAborted();
  if (id === "snapshot 10") await new Promise((_, reject) => signal?.addEventListener("abort", reject));
  yield { offset: 0, data: Buffer.of(1), checksum: 0 };
};

test("an offer of a newer leader replaces a stalled transfer from an older one", async () => {
  const { receiver, received } = createReceiver(silentAt10);
  receiver.offered(offerAt(10n));
  receiver.offered(offerAt(20n));
  expect(receiver.progressing, "another offer of the same leader").toBe(true);
  receiver.offered(offerAt(30n, 4n));
  await expect.poll(() => received).toEqual([30n]);
});

test("another offer is accepted when no data arrives any more", async () => {
  const { receiver, received } = createReceiver(silentAt10, { snapshotStalledMs: 0 });
  receiver.offered(offerAt(10n));
  expect(receiver.progressing).toBe(false);
  receiver.offered(offerAt(20n));
  await expect.poll(() => received).toEqual([20n]);
});

describe("while the part that was received before a restart is read again", () => {
  let nowMs: number;
  let asked: number;
  const clock = { ...systemClock, nowMs: () => nowMs };
  const counted: PeerTransport["fetchSnapshot"] = () => {
    asked += 1;
    return oneChunk();
  };

  beforeEach(() => {
    nowMs = 0;
    asked = 0;
  });

  test("the leader sees that its snapshot is needed, and its next offers don't begin anew", async () => {
    const { sink, receiver, received } = createReceiver(counted, { clock });
    sink.readAgain = async (reading) => {
      for (; nowMs < 5 * limits.snapshotStalledMs; nowMs += 1000) {
        reading();
        await new Promise(setImmediate);
        receiver.offered(offerAt(10n));
        if (nowMs > limits.snapshotStalledMs) expect(asked).toBeGreaterThan(nowMs / limits.snapshotStalledMs);
      }
    };
    receiver.offered(offerAt(10n));
    await expect.poll(() => received).toEqual([10n]);
    expect(sink.begun).toEqual([10n]);
  });

  test("an offer of a newer leader ends that", async () => {
    const { sink, receiver, received } = createReceiver(counted, { clock });
    sink.readAgain = async (reading) => {
      sink.readAgain = async () => {};
      receiver.offered(offerAt(20n, 4n));
      reading();
    };
    receiver.offered(offerAt(10n));
    await expect.poll(() => received).toEqual([20n]);
  });
});

test("a peer that no longer has the snapshot is not asked again", async () => {
  let asked = 0;
  const { receiver } = createReceiver(() => {
    asked += 1;
    throw new PeerError("not-found", "it is not here any more");
  });
  receiver.offered(offerAt(10n));
  await expect.poll(() => receiver.busy).toBe(false);
  expect(asked).toBe(1);
});

test("a transfer that is in progress when the member stops writes nothing more to disk", async () => {
  let next = () => {};
  const { sink, receiver, received, failures } = createReceiver(async function* () {
    yield { offset: 0, data: Buffer.of(1), checksum: 0 };
    await new Promise<void>((resolve) => {
      next = resolve;
    });
    yield { offset: 1, data: Buffer.of(1), checksum: 0 };
  });
  receiver.offered(offerAt(10n));
  await expect.poll(() => sink.written).toEqual([0]);
  receiver.stop();
  next();
  await expect.poll(() => receiver.progressing).toBe(false);
  expect(sink.written).toEqual([0]);
  receiver.offered(offerAt(20n));
  expect({ begun: sink.begun, received, failures }).toEqual({ begun: [10n], received: [], failures: [] });
});

test("failed transfers are counted, and the bytes of successful ones", async () => {
  const metrics = createInstruments(runtimeCounted);
  const { receiver } = createReceiver(oneChunk, { metrics });
  receiver.offered(offerAt(10n));
  await expect.poll(() => metrics.snapshotFetchDuration.counts.some((count) => count > 0)).toBe(true);
  expect(metrics.snapshotReceivedBytes.value).toBe(1);
  const full = createReceiver(
    () => {
      throw new StorageError("noSpace", "no room");
    },
    { metrics },
  );
  full.receiver.offered(offerAt(10n));
  await expect.poll(() => metrics.snapshotInstalls.labels({ result: "failed" }).value).toBe(1);
});

test("lacksRoom is true after a transfer failed for a full disk, and false once the next one has begun", async () => {
  const { receiver, sink } = createReceiver(oneChunk);
  sink.readAgain = () => Promise.reject(new StorageError("noSpace", "no room"));
  receiver.offered(offerAt(10n));
  await expect.poll(() => receiver.busy).toBe(false);
  expect(receiver.lacksRoom).toBe(true);
  sink.readAgain = async () => {};
  receiver.offered(offerAt(10n));
  expect(receiver.lacksRoom).toBe(true);
  await expect.poll(() => receiver.lacksRoom).toBe(false);
});
