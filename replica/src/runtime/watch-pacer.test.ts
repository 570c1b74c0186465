import { expect, test, vi } from "vitest";
import { limits } from "./limits.ts";
import { anyPut } from "./lone-member-harness.ts";
import { ManualClock } from "./raft-loop-harness.ts";
import type { WatchStream } from "./replica-api.ts";
import { collect, DeskHarness } from "./watch-desk-harness.ts";
import { WatchPacer } from "./watch-pacer.ts";

const valueBytes = 1024 * 1024;

function open({ desk }: DeskHarness, key: string, start?: number): WatchStream {
  const range = { start: Buffer.from(key), end: undefined };
  const target = { id: 1, range, start, previous: false, puts: true, deletes: true };
  return desk.open({ targets: [target], progressIntervalMs: 60_000 });
}

/** Sends a large value to 20 streams, whose callers take it and then stop reading. Memory has room for four of them. */
async function fanOut(watchStreamsMaxBytes = 0) {
  const harness = new DeskHarness({
    watchStreamsMaxBytes: watchStreamsMaxBytes + 1000,
    watchExcessMaxBytes: 3.5 * valueBytes,
  });
  const turns = vi.spyOn(harness.clock, "soon");
  const streams = Array.from({ length: 20 }, () => open(harness, "large"));
  /** For each stream that has the value, the number of turns that were scheduled until then. */
  const served: number[] = [];
  const outputs = streams.map(async (stream) => {
    await stream.next();
    const output = await stream.next();
    if (output !== undefined) served.push(turns.mock.calls.length);
    return output;
  });
  harness.store.put({ ...anyPut(), key: Buffer.from("large"), value: Buffer.alloc(valueBytes) });
  await harness.turn();
  return { harness, streams, served, outputs };
}

test("streams get a large value in several turns, and do not wait for each other within their shares", async () => {
  const { served } = await fanOut(limits.watchStreamsMaxBytes);
  expect(served).toHaveLength(20);
  expect(served.at(-1)).toBeGreaterThanOrEqual((20 * valueBytes) / limits.watchTurnMaxBytes - 1);
});

test("a value above the shares waits until other streams have sent it or are closed, and small events pass", async () => {
  const { harness, streams, served } = await fanOut();
  const small = collect(open(harness, "k"));
  await harness.put("k");
  expect(small).toEqual(["1 from 3", "1: 3=k"]);
  expect(served).toHaveLength(4);
  void streams[0]!.next();
  streams[1]!.close();
  await harness.clock.settle();
  expect(served).toHaveLength(6);
});

test("callers that stop reading delay the others, and do not stop them", async () => {
  const { harness, served } = await fanOut();
  await harness.clock.idle(1.5 * limits.watchExcessMaxMs);
  expect(served).toHaveLength(8);
});

test("a waiting stream ends when it is closed, and gets no event of a cancelled watch", async () => {
  const { streams, outputs } = await fanOut();
  streams[18]!.close();
  streams[19]!.cancel(1);
  expect(await Promise.all(outputs.slice(18))).toEqual([undefined, undefined]);
});

test("the small events of a stream wait once for the other streams, and not once each", async () => {
  const harness = new DeskHarness({ watchTurnMaxBytes: 1 });
  const [busy, other] = [open(harness, "busy"), open(harness, "other")];
  for (let count = 0; count < 3; count++) for (const key of ["busy", "other"]) await harness.put(key);
  const turns = vi.spyOn(harness.clock, "soon");
  const outputs = [collect(busy), collect(other)];
  await harness.clock.settle();
  await vi.waitFor(() => expect(outputs.flat()).toHaveLength(8));
  expect(turns).toHaveBeenCalledTimes(1);
});

test("a stream that has sent its small events waits for a turn again", async () => {
  const harness = new DeskHarness({ watchTurnMaxBytes: 1 });
  const stream = open(harness, "k");
  for (let count = 0; count < 2; count++) await harness.put();
  for (let count = 0; count < 3; count++) await stream.next();
  await harness.put();
  const turns = vi.spyOn(harness.clock, "soon");
  void stream.next();
  expect(turns).toHaveBeenCalledTimes(1);
});

/** A pacer that has memory for one message with an excess, and sends one message of each queue in a turn. */
function narrowPacer() {
  const clock = new ManualClock();
  const pacer = new WatchPacer(clock, { ...limits, watchTurnMaxBytes: 1, watchExcessMaxBytes: 10 });
  const sent: string[] = [];
  function send(name: string, excessBytes = 10): () => void {
    const message = { bytes: 100, excessBytes };
    void Promise.resolve(pacer.begin(message)).then(() => sent.push(name));
    return () => pacer.end(message);
  }
  return { clock, sent, send };
}

test("a new message does not pass one that waits for memory, and one timer serves all", async () => {
  const { clock, sent, send } = narrowPacer();
  const end = send("a");
  send("b");
  await clock.settle();
  end();
  send("c");
  await clock.settle();
  expect({ sent, timers: clock.timers }).toEqual({ sent: ["a", "b"], timers: 1 });
});

test("a message that ends while it waits neither takes nor frees memory", async () => {
  const { clock, sent, send } = narrowPacer();
  const end = send("a");
  send("closed")();
  send("b");
  await clock.settle();
  expect(sent).not.toContain("b");
  end();
  await clock.settle();
  expect(sent).toContain("b");
});

test("messages with an excess do not take all turns", async () => {
  const { clock, sent, send } = narrowPacer();
  for (const name of ["a", "b", "c"]) send(name, 1);
  send("small", 0);
  await clock.settle();
  expect(sent).toEqual(["a", "b", "small", "c"]);
});

test("streams that read a large value at different times share one copy of it", async () => {
  const harness = new DeskHarness({});
  harness.store.put({ ...anyPut(), key: Buffer.from("large"), value: Buffer.alloc(valueBytes) });
  const read = async (): Promise<Uint8Array | undefined> => {
    const stream = open(harness, "large", Number(harness.store.revision));
    await stream.next();
    const [output] = await Promise.all([stream.next(), harness.turn()]);
    return output?.type === "events" ? output.events[0]?.keyValue.value : undefined;
  };
  const first = await read();
  expect(first?.length).toBe(valueBytes);
  expect((await read()) === first).toBe(true);
});
