import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { replicaOf } from "../rpc/member-harness.ts";
import { systemClock } from "./clock.ts";
import { anyPut, openLoneMember, soon } from "./lone-member-harness.ts";
import { RangePlaces } from "./range-places.ts";
import type { Replica } from "./replica.ts";
import { collect, DeskHarness } from "./watch-desk-harness.ts";

/** With these limits each step ends after one record, as it does on a very slow disk. */
const noTime = { scanStepMaxMs: 0, watchStepMaxMs: 0 };
const keys = Array.from({ length: 50 }, (_, at) => `key ${at}`);
const everything = { start: Buffer.alloc(0), end: Buffer.alloc(0) };
const target = { id: 1, range: everything, start: 2, previous: false, puts: true, deletes: true };
const range = { ...everything, revision: undefined, reverse: false, keysOnly: false, countOnly: false };

let lone: Awaited<ReturnType<typeof openLoneMember>>;
let replica: Replica;

beforeAll(async () => {
  lone = await openLoneMember({ limits: { ...noTime, housekeepingMs: 10 } });
  replica = replicaOf(lone, noTime);
  const puts = keys.map((key) => ({ ...anyPut(), key: Buffer.from(key) }));
  await lone.member.writes.write(puts, { deadlineMs: soon(), forward: false });
  await lone.member.machine.flush();
});
afterAll(() => lone.close());

test("a step of a range ends when its time is over", () => {
  const { count, next } = replica.rangeStep({ ...range, maxKeys: 1000, maxBytes: 1e6 });
  expect(count).toBe(1);
  expect(next).toBeDefined();
});

test.each([
  ["range", (at: Replica) => at.range({ ...range, limit: 0 }, { deadlineMs: soon() })],
  ["hash", async (at: Replica) => (await at.hash(undefined, { deadlineMs: soon() })).hash],
])("a slow %s lets other work run after each record, and has the same result", async (_, read) => {
  const expected = await read(replicaOf(lone));
  const turn = vi.spyOn(systemClock, "soon");
  onTestFinished(() => turn.mockRestore());
  expect(await read(replica)).toEqual(expected);
  expect(turn.mock.calls.length).toBeGreaterThanOrEqual(keys.length - 1);
});

test("a step of a backup ends when its time is over", () => {
  const history = replica.openHistory(0n);
  onTestFinished(() => history.close());
  const visit = vi.fn();
  expect(history.step(visit)).toBe(true);
  expect(visit).toHaveBeenCalledOnce();
});

test("a step of a background check ends when its time is over", async () => {
  const scrubs = vi.spyOn(lone.directory.store, "scrubStep").mock.results;
  const metaChecks = vi.spyOn(lone.directory.store, "checkMetaStep").mock.results;
  await expect.poll(() => scrubs.length, { timeout: 30_000 }).toBeGreaterThan(4);
  expect(Math.max(...scrubs.map(({ value }) => value.records))).toBe(1);
  expect(metaChecks.map(({ value }) => value)).toContain(false);
});

test("a watch that replays history slowly lets other work run after each change", async () => {
  const harness = new DeskHarness(noTime);
  for (const key of keys) await harness.put(key);
  const visit = vi.spyOn(harness.store, "visitChanges");
  const outputs = collect(harness.desk.open({ targets: [target], progressIntervalMs: undefined }));
  await harness.turn();
  expect(outputs.join().match(/key \d+/g)).toEqual(keys);
  expect(visit).toHaveBeenCalledTimes(keys.length);
});

test("a watch that was up to date gets its changes in the turn that compacts them, however long that takes", async () => {
  const harness = new DeskHarness(noTime);
  const { desk, store } = harness;
  const outputs = collect(desk.open({ targets: [target], progressIntervalMs: undefined }));
  await harness.turn();
  for (const key of keys) store.put({ ...anyPut(), key: Buffer.from(key) });
  store.compact(store.revision);
  desk.turnEnded();
  store.compactStep({ maxRecords: 1000, maxBytes: 1e6 });
  await harness.turn();
  expect(outputs.join().match(/key \d+/g)).toEqual(keys);
});

test("an entry that is applied slowly lets other work run after each write", async () => {
  const slow = await openLoneMember({
    limits: { applyTurnMaxMs: 0 },
    support: { clusterVersionSupported: 3 },
  });
  onTestFinished(() => slow.close());
  const { member } = slow;
  await vi.waitUntil(() => member.hasTransactions, 10_000);
  const apply = vi.spyOn(member.machine, "apply");
  await member.writes.write([anyPut(), anyPut(), anyPut()], { deadlineMs: soon(), forward: false });
  expect(apply.mock.results.filter(({ value }) => value === undefined)).toHaveLength(2);
});

test("a short range that a pause has interrupted does not queue behind large ones", async () => {
  const take = vi.spyOn(RangePlaces.prototype, "take");
  onTestFinished(() => take.mockRestore());
  expect(await replica.range({ ...range, limit: 3 }, { deadlineMs: soon() })).toMatchObject({ count: 3 });
  expect(take).not.toHaveBeenCalled();
});
