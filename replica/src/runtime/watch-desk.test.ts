import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { Store } from "../mvcc/store.ts";
import { MemoryBackend } from "../mvcc/testing/memory-backend.ts";
import { Watches } from "../watch/watches.ts";
import { anyPut, openLoneMember, soon } from "./lone-member-harness.ts";
import { ReplicaError, type WatchRequest } from "./replica-api.ts";
import { collect, DeskHarness } from "./watch-desk-harness.ts";

const everything = { start: Buffer.alloc(0), end: Buffer.alloc(0) };

function request(start?: number, progressIntervalMs?: number): WatchRequest {
  const target = { id: 1, range: everything, start, previous: false, puts: true, deletes: true };
  return { targets: [target], progressIntervalMs };
}

let harness: DeskHarness;
beforeEach(() => {
  harness = new DeskHarness();
});

test.each(["isLongCutOff", "isFarBehind", "isDiskStalled"] as const)(
  "progress is reported at each interval, but not while a member %s",
  async (state) => {
    const { clock, desk } = harness;
    const outputs = collect(desk.open(request()));
    await clock.idle(2500);
    expect(outputs).toEqual(["1 from 2", "progress 1", "progress 1"]);
    harness[state] = true;
    await clock.idle(5000);
    await harness.put();
    expect(outputs.slice(3)).toEqual(["1: 2=k"]);
    harness[state] = false;
    await clock.idle(1000);
    expect(outputs.slice(4)).toEqual(["progress 2"]);
  },
);

test("if a watch can't read the store, the process exits, but not because of an uncaught exception (B7)", async () => {
  const damage = new Error("a record is damaged");
  const { desk, store, failures } = harness;
  collect(desk.open(request(1)));
  // Without pending compaction, the watch is served between two turns.
  while (store.compactStep({ maxRecords: 10, maxBytes: 1000 })) {}
  store.visitChanges = () => {
    throw damage;
  };
  await harness.put();
  expect(failures).toEqual([damage]);
});

test("a watch gets nothing before its start, not even progress (D5)", async () => {
  const { clock, desk } = harness;
  const outputs = collect(desk.open(request(4, 100)));
  await clock.idle(1000);
  await harness.put();
  await clock.idle(90);
  expect(outputs).toEqual(["1 from 4"]);
  await harness.put();
  await harness.put();
  expect(outputs).toEqual(["1 from 4", "1: 4=k"]);
});

test("a watch continues in the store that a snapshot has installed (consul#18636)", async () => {
  const outputs = collect(harness.desk.open(request()));
  await harness.put("a");
  harness.store = new Store(new MemoryBackend());
  for (const key of ["a", "b"]) harness.store.put({ ...anyPut(), key: Buffer.from(key) });
  await harness.turn();
  await harness.put("c");
  expect(outputs).toEqual(["1 from 2", "1: 2=a", "1: 3=b", "1: 4=c"]);
});

test("a member without watches does no work for them and has no timers", async () => {
  const { clock, desk } = harness;
  const stream = desk.open(request());
  stream.close();
  await harness.put();
  expect([clock.timers, await clock.idle(10_000)]).toEqual([0, 0]);
  expect(desk.reading()).toEqual({ open: 0, max: 100, waiting: 0 });
});

test("a stream that closes while it waits for progress is forgotten", async () => {
  const closed = harness.desk.open(request());
  collect(harness.desk.open(request()));
  harness.isFarBehind = true;
  closed.requestProgress();
  closed.close();
  harness.isFarBehind = false;
  const check = vi.spyOn(Watches.prototype, "caughtUpThrough");
  onTestFinished(() => check.mockRestore());
  await harness.put();
  expect(check).not.toHaveBeenCalled();
});

test("a member that stops ends its streams and opens no new ones", async () => {
  const { clock, desk } = harness;
  const stream = desk.open(request());
  await stream.next();
  const next = stream.next();
  const error = new ReplicaError("shutting-down", "the replica is stopping");
  desk.close(error);
  await expect(next).rejects.toBe(error);
  expect(() => desk.open(request())).toThrow(error);
  expect(clock.timers).toBe(0);
});

let close: () => Promise<void> = async () => {};
afterEach(() => close());

test("changes reach a watch even if the next operation of their entry compacts them", async () => {
  const replica = await openLoneMember({ support: { clusterVersionSupported: 3 } });
  close = replica.close;
  const { member } = replica;
  const stream = member.watches.open(request());
  await stream.next();
  const puts = [anyPut(), anyPut(), anyPut()];
  await member.writes.write([...puts, { type: "compact", revision: 4n }], {
    deadlineMs: soon(),
    forward: false,
  });
  const revisions: bigint[] = [];
  while (revisions.at(-1) !== 4n) {
    const output = await stream.next();
    if (output?.type !== "events") throw new Error(`unexpected: ${output?.type}`);
    revisions.push(...output.events.map(({ keyValue }) => keyValue.modRevision));
  }
  expect(revisions).toEqual([2n, 3n, 4n]);
});
