import * as fc from "fast-check";
import { expect, test } from "vitest";
import { limits } from "./limits.ts";
import { anyPut } from "./lone-member-harness.ts";
import type { WatchStream } from "./replica-api.ts";
import { DeskHarness } from "./watch-desk-harness.ts";

/** An event has about 200 bytes. With several streams, a revision of three events exceeds the share of each. */
const smallLimits = {
  watchStepMaxRecords: 4,
  watchMessageMaxBytes: 500,
  watchStreamMaxBytes: 500,
  watchRevisionMaxBytes: 1_500,
  watchRevisionsMaxBytes: 1_500,
  watchLargeStreamsMax: 1,
};
/** A revision with more events exceeds `watchRevisionMaxBytes`. */
const WHOLE_MAX_EVENTS = 7;
const STREAMS = 4;
const everything = { start: Buffer.alloc(0), end: Buffer.alloc(0) };

const streamStep = fc.record({
  do: fc.constantFrom(...(["add", "add", "cancel", "reopen", "ask", "pause", "read", "read"] as const)),
  stream: fc.nat(STREAMS - 1),
  watch: fc.nat(2),
  back: fc.nat(3),
});
const step = fc.oneof(
  { weight: 12, arbitrary: streamStep },
  {
    weight: 4,
    arbitrary: fc.record({ do: fc.constant("put" as const), keys: fc.integer({ min: 1, max: 9 }) }),
  },
  { weight: 4, arbitrary: fc.record({ do: fc.constant("turn" as const) }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constantFrom(...(["compact", "stall"] as const)) }) },
);
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

/** Reads a stream unless it is paused, and checks each output. */
class Reader {
  readonly stream: WatchStream<string>;
  /** For each watch, the next revision and the number of its events that have arrived. */
  readonly positions = new Map<number, { revision: number; events: number }>();
  readonly #world: World;
  #pause: PromiseWithResolvers<void> | undefined;

  constructor(world: World) {
    this.#world = world;
    this.stream = world.harness.desk.open({ targets: [], progressIntervalMs: 4_000, isInteractive: true });
    this.#run().catch((error: unknown) => world.harness.failures.push(error));
  }

  stopReading(): void {
    this.#pause ??= Promise.withResolvers();
  }

  read(): void {
    this.#pause?.resolve();
    this.#pause = undefined;
  }

  async #run(): Promise<void> {
    for (let output = await this.stream.next(); output !== undefined; output = await this.stream.next()) {
      if (output.type === "compacted") this.positions.delete(output.id);
      if (output.type === "progress") {
        for (const [id, { revision }] of this.positions) {
          if (id === output.id) expect(revision).toBeGreaterThan(output.revision);
        }
      }
      if (output.type === "events") {
        for (const { keyValue } of output.events) this.#receive(output.id, Number(keyValue.modRevision));
        const mayBeSplit = this.#world.hasStalled || this.#world.sizes[output.revision]! > WHOLE_MAX_EVENTS;
        if (!mayBeSplit) expect(output.partial).toBe(false);
      }
      await this.#pause?.promise;
    }
  }

  #receive(id: number, revision: number): void {
    const position = this.positions.get(id);
    // The watch was cancelled after the stream had returned this output.
    if (position === undefined) return;
    expect(revision).toBe(position.revision);
    if (++position.events < this.#world.sizes[revision]!) return;
    this.positions.set(id, { revision: revision + 1, events: 0 });
  }
}

class World {
  readonly harness = new DeskHarness(smallLimits);
  /** The number of events by revision. The first write has revision 2. */
  readonly sizes: number[] = [0, 0];
  readonly readers: Reader[] = Array.from({ length: STREAMS }, () => new Reader(this));
  hasStalled = false;
  #nextId = 0;

  async run(step: Step): Promise<void> {
    const { store, clock } = this.harness;
    switch (step.do) {
      case "put":
        store.openRevision();
        for (let i = 0; i < step.keys; i++) store.put({ ...anyPut(), key: Buffer.from(`${i}`) });
        store.closeRevision();
        this.sizes.push(step.keys);
        break;
      case "turn":
        await this.harness.turn();
        break;
      case "compact":
        store.compact(store.revision, false);
        while (store.compactStep({ maxRecords: 100, maxBytes: 10_000 }));
        break;
      case "stall":
        this.hasStalled = true;
        await clock.idle(limits.watchLargeStallMaxMs);
        break;
      default:
        this.#runReader(step);
    }
  }

  #runReader(step: Extract<Step, { readonly stream: number }>): void {
    const reader = this.readers[step.stream]!;
    if (step.do === "pause") reader.stopReading();
    if (step.do === "read") reader.read();
    if (step.do === "ask") reader.stream.requestProgress();
    if (step.do === "cancel") {
      const id = [...reader.positions.keys()][step.watch];
      if (id === undefined) return;
      reader.positions.delete(id);
      reader.stream.cancel(id);
      reader.stream.insert("canceled");
    }
    if (step.do === "add" && reader.positions.size < 3) {
      const id = this.#nextId++;
      const start = Math.max(2, this.sizes.length - step.back);
      reader.positions.set(id, { revision: start, events: 0 });
      const filters = { previous: false, puts: true, deletes: true };
      reader.stream.add({ id, range: everything, start, progress: true, ...filters });
    }
    if (step.do === "reopen") {
      reader.stream.close();
      this.readers[step.stream] = new Reader(this);
    }
  }
}

test("streams that wait for the memory for large revisions get all of them as soon as the other callers read", async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 100, size: "max" }), fc.boolean(), async (steps, stops) => {
      const world = new World();
      const { harness, readers } = world;
      for (const step of steps) await world.run(step);
      if (!stops) {
        for (const reader of readers) reader.read();
        // The clock does not wait for readers, which need some promises for each output.
        for (let i = 0; i < 50; i++) await harness.turn();
        for (const { positions } of readers) {
          for (const { revision } of positions.values()) expect(revision).toBe(world.sizes.length);
        }
        expect(harness.desk.isInRevision).toBe(false);
      }
      for (const { stream } of readers) stream.close();
      expect([harness.failures, harness.clock.timers]).toEqual([[], 0]);
    }),
    { numRuns: 300 },
  );
});
