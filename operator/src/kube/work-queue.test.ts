import { beforeEach, describe, expect, it } from "vitest";
import { FakeClock } from "../../testing/fake-clock.ts";
import { WorkQueue, type WorkQueueOptions } from "./work-queue.ts";

interface Job {
  readonly key: string;
  readonly startedMs: number;
  end(againMs?: number): void;
  fail(): void;
}

let clock: FakeClock;
let jobs: Job[];
let failures: { key: string; retryInMs: number }[];

beforeEach(() => {
  clock = new FakeClock();
  jobs = [];
  failures = [];
});

function queueOf(options: Partial<WorkQueueOptions> = {}): WorkQueue {
  return new WorkQueue({
    clock,
    backoffMinMs: 100,
    backoffMaxMs: 1000,
    perSecond: 1000,
    burst: 1000,
    workers: 2,
    work: (key) =>
      new Promise((resolve, reject) => {
        const end = (againMs?: number) => resolve(againMs);
        jobs.push({ key, startedMs: clock.nowMs(), end, fail: () => reject(new Error("failed")) });
      }),
    failed: (key, _error, retryInMs) => failures.push({ key, retryInMs }),
    ...options,
  });
}

const begun = () => jobs.map(({ key }) => key);

describe("a key in the queue", () => {
  it("is worked on once, however often it was added", async () => {
    const queue = queueOf({ workers: 1 });
    queue.add("a");
    for (let i = 0; i < 5; i += 1) queue.add("b");
    jobs[0]!.end();
    await clock.advance(0);
    jobs[1]!.end();
    await clock.advance(0);
    expect(begun()).toEqual(["a", "b"]);
  });

  it("comes before keys that are due by their delay, for up to five seconds", async () => {
    const queue = queueOf({ workers: 1 });
    for (const key of ["a", "b", "c"]) queue.addAfter(key, 100);
    await clock.advance(100);
    queue.add("edited");
    jobs[0]!.end();
    await clock.advance(6_000);
    queue.add("edited too");
    jobs[1]!.end();
    await clock.advance(0);
    expect(begun()).toEqual(["a", "edited", "b"]);
  });

  it("is never worked on twice at a time, and again if it was added meanwhile", async () => {
    const queue = queueOf();
    queue.add("a");
    queue.add("a");
    await clock.advance(10_000);
    expect(begun()).toEqual(["a"]);
    jobs[0]!.end();
    await clock.advance(0);
    expect(begun()).toEqual(["a", "a"]);
  });

  it("has a delay that doubles with each failure up to a limit, and ends with a success", async () => {
    const queue = queueOf();
    queue.add("a");
    for (let i = 0; i < 6; i += 1) {
      await clock.advance(0);
      jobs.at(-1)!.fail();
      await clock.advance(1000);
    }
    expect(failures.map(({ retryInMs }) => retryInMs)).toEqual([100, 200, 400, 800, 1000, 1000]);
    jobs.at(-1)!.end();
    await clock.advance(0);
    queue.add("a");
    await clock.advance(0);
    jobs.at(-1)!.fail();
    await clock.advance(0);
    expect(failures.at(-1)).toEqual({ key: "a", retryInMs: 100 });
  });

  it("begins with the shortest delay when its object is created again", async () => {
    const queue = queueOf();
    for (const at of [0, 1]) {
      queue.add("a");
      jobs[at]!.fail();
      await clock.advance(0);
      queue.forget("a");
    }
    expect(failures.map(({ retryInMs }) => retryInMs)).toEqual([100, 100]);
  });

  it("keeps its delay when another key succeeds", async () => {
    const queue = queueOf();
    queue.add("a");
    queue.add("b");
    jobs[0]!.fail();
    jobs[1]!.end();
    await clock.advance(1000);
    jobs[2]!.fail();
    await clock.advance(0);
    expect(failures.map(({ retryInMs }) => retryInMs)).toEqual([100, 200]);
  });

  it("returns after the requested delay, or once when it is added earlier", async () => {
    const queue = queueOf();
    queue.add("a");
    jobs[0]!.end(5000);
    await clock.advance(4999);
    expect(jobs).toHaveLength(1);
    queue.add("a");
    await clock.advance(0);
    jobs[1]!.end();
    await clock.advance(10_000);
    expect(jobs.map(({ startedMs }) => startedMs)).toEqual([0, 4999]);
  });

  it("keeps the earlier of two delays", async () => {
    const queue = queueOf();
    queue.addAfter("a", 100);
    queue.addAfter("a", 50);
    queue.addAfter("a", 500);
    await clock.advance(50);
    jobs[0]!.end();
    await clock.advance(1000);
    expect(jobs.map(({ startedMs }) => startedMs)).toEqual([50]);
  });
});

describe("the queue", () => {
  it("works on as many keys at once as there are workers", async () => {
    const queue = queueOf({ workers: 2 });
    for (const key of ["a", "b", "c"]) queue.add(key);
    await clock.advance(0);
    expect(begun()).toEqual(["a", "b"]);
    expect(queue.depth).toBe(1);
    jobs[0]!.end();
    await clock.advance(0);
    expect(begun()).toEqual(["a", "b", "c"]);
  });

  it("limits the rate of keys after a burst, however long it was idle", async () => {
    const queue = queueOf({ workers: 100, perSecond: 10, burst: 5 });
    await clock.advance(60_000);
    for (let i = 0; i < 20; i += 1) queue.add(`k${i}`);
    await clock.advance(0);
    expect(jobs).toHaveLength(5);
    await clock.advance(1000);
    expect(jobs).toHaveLength(15);
  });

  it("starts nothing after a stop, and waits for all running work", async () => {
    const queue = queueOf();
    queue.add("a");
    queue.add("b");
    queue.addAfter("c", 10);
    let stopped = false;
    const stop = queue.stop().then(() => {
      stopped = true;
    });
    jobs[0]!.end(1);
    await clock.advance(1000);
    expect(stopped).toBe(false);
    jobs[1]!.end(1);
    await stop;
    await clock.advance(1000);
    expect(begun()).toEqual(["a", "b"]);
  });
});
