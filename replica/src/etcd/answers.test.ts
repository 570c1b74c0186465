import { create } from "@bufbuild/protobuf";
import { RangeRequestSchema } from "@rstore/proto/etcd/rpc";
import { expect, onTestFinished, test, vi } from "vitest";
import { type CallOptions, type LeaseReads, ReplicaError, type StateReads } from "../runtime/replica-api.ts";
import { type Answer, Answers } from "./answers.ts";
import type { EtcdParts } from "./etcd-parts.ts";
import { KvCalls } from "./kv-calls.ts";
import { LeaseCalls } from "./lease-calls.ts";

const call: CallOptions = { deadlineMs: Number.POSITIVE_INFINITY };
const queues = {
  takeRangePlace: async () => () => {},
  openScan: () => () => new Promise<void>((resume) => setImmediate(resume)),
};

test("the responses that are being read share a limit, and one that has ended leaves its room to others", async () => {
  const answers = new Answers(10_000);
  const subjectOf = async (read: (answer: Answer) => Promise<unknown>) =>
    answers.read(queues, call, read).then(
      () => undefined,
      (error: ReplicaError) => error.detail.subject,
    );
  const half = async (answer: Answer) => answer.take(5_000);
  const both = subjectOf(async (answer) => {
    await half(answer);
    expect(await subjectOf(half)).toBe("inflight_max_bytes");
  });
  expect(await both).toBeUndefined();
  expect(await subjectOf(half)).toBeUndefined();
  // Small items need memory, too.
  const many = async (answer: Answer) => {
    for (let at = 0; at < 1000; at++) answer.take(1);
  };
  expect(await subjectOf(many)).toBe("answer_max_bytes");
  expect(await subjectOf(half)).toBeUndefined();
});

test("the time for encoding does not count against the deadline of a read", async () => {
  const now = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  await new Answers(10_000).read(queues, { deadlineMs: 100 }, async (answer) => {
    answer.untimed(() => now.mockReturnValue(500));
    await answer.turn();
    now.mockReturnValue(600);
    await expect(answer.turn()).rejects.toThrow("the deadline passed");
  });
});

test.each([
  ["does not count for a long list that takes turns with it", 1_000_000, "fulfilled"],
  ["counts for a read without a place", 0, "rejected"],
])("the time for encoding another list %s", async (_, bytes, status) => {
  const now = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const answers = new Answers(10_000_000);
  await answers.read(queues, { deadlineMs: 100 }, async (answer) => {
    answer.take(bytes);
    await answer.turn();
    const [turn] = await Promise.allSettled([
      answer.turn(),
      answers.read(queues, { deadlineMs: 100 }, async (other) =>
        other.untimed(() => now.mockReturnValue(500)),
      ),
    ]);
    expect(turn.status).toBe(status);
    now.mockReturnValue(600);
    await expect(answer.turn()).rejects.toThrow("the deadline passed");
  });
});

test.each([
  ["a long list", 1_000_000, "takeRangePlace"],
  ["a read that holds few keys", 0, "openScan"],
] as const)("%s has the longest deadline if its caller has set none", async (_, bytes, queue) => {
  const now = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const spies = { takeRangePlace: vi.fn(queues.takeRangePlace), openScan: vi.fn(queues.openScan) };
  await new Answers(10_000_000).read(spies, { deadlineMs: 100, extensionMs: 900 }, async (answer) => {
    answer.take(bytes);
    now.mockReturnValue(999);
    await answer.turn();
    now.mockReturnValue(1000);
    await expect(answer.turn()).rejects.toThrow("the deadline passed");
  });
  expect(spies[queue].mock.lastCall?.at(-1)).toMatchObject({ deadlineMs: 1000, backlogDeadlineMs: 100 });
});

test("a list that starts again after a compaction keeps its extended deadline", async () => {
  const now = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const next = { start: Buffer.from("b"), end: undefined };
  const rangeStep = vi
    .fn()
    .mockReturnValueOnce({ keyValues: [{ key: Buffer.from("a"), value: Buffer.alloc(1_000_000) }], next })
    .mockImplementationOnce(() => {
      now.mockReturnValue(500);
      throw new ReplicaError("compacted", "revision 1 was compacted", { detail: { revision: 2n } });
    })
    .mockReturnValueOnce({ keyValues: [], next })
    .mockReturnValueOnce({ keyValues: [] });
  const kv = new KvCalls(partsOf({ rangeStep }), new Answers(10_000_000));
  const list = create(RangeRequestSchema, { key: Buffer.from("a"), rangeEnd: Buffer.from("z") });
  await expect(kv.range(list, { deadlineMs: 100, extensionMs: 900 })).resolves.toMatchObject({ count: 0n });
});

const request = { $typeName: "etcdserverpb.LeaseTimeToLiveRequest", ID: 1n, keys: true } as const;

function partsOf(state: Partial<StateReads>): EtcdParts {
  const api = {
    answerState: () => ({ clusterId: 1n, memberId: 1n, term: 1n, revision: 1n }),
    read: (_: unknown, now: (state: Partial<StateReads>) => unknown) =>
      now({ ...state, whenRoom: (_, read) => read(), ...queues }),
  };
  return { api } as unknown as EtcdParts;
}

function callsOf(leases: LeaseReads): LeaseCalls {
  return new LeaseCalls(partsOf({ leases }), new Answers(100_000_000));
}

test("a long list of leases or of their keys is read in several turns", async () => {
  const items = Array.from({ length: 10_000 }, (_, at) => at + 1);
  let hasTurned = true;
  const readAfter = (after: number, limit: number): number[] => {
    expect(hasTurned).toBe(true);
    hasTurned = false;
    setImmediate(() => {
      hasTurned = true;
    });
    return items.slice(after, after + limit);
  };
  const leases: LeaseReads = {
    get: () => ({ ttlMs: 9000, remainingMs: 5000 }),
    keys: (_, after, limit) => readAfter(Number(Buffer.from(after)), limit).map((at) => Buffer.from(`${at}`)),
    list: (after, limit) => readAfter(Number(after), limit).map(BigInt),
  };
  const calls = callsOf(leases);
  expect((await calls.leases(call)).leases).toHaveLength(items.length);
  hasTurned = true;
  expect((await calls.timeToLive(request, call)).keys).toHaveLength(items.length);
});

test.each([
  { change: "a delete of a range", left: [1, 5000], TTL: 5n },
  { change: "a revoke", left: [], TTL: -1n },
])("the keys of a lease show all of $change between two turns", async ({ left, TTL }) => {
  let items = Array.from({ length: 5000 }, (_, at) => at + 1);
  const response = await callsOf({
    get: () => (items.length > 0 ? { ttlMs: 9000, remainingMs: 5000 } : undefined),
    keys(_, after, limit) {
      const page = items.filter((at) => at > Number(Buffer.from(after))).slice(0, limit);
      items = left;
      return page.map((at) => Buffer.from(`${at}`));
    },
    list: () => [],
  }).timeToLive(request, call);
  expect(response.keys.map(Number)).toEqual(left);
  expect(response.TTL).toBe(TTL);
});

test("a page needs a place later than a list, and leaves it while it counts the other keys", async () => {
  let places = 0;
  const takeRangePlace = async () => {
    places++;
    return () => void places--;
  };
  const held: number[] = [];
  await new Answers(1_000_000).read({ ...queues, takeRangePlace }, call, async (answer) => {
    answer.take(100_000);
    for (const itemsLeft of [500, 5000, 5000, 0, 5000]) {
      await answer.turn(itemsLeft);
      held.push(places);
    }
  });
  expect(held).toEqual([0, 1, 1, 0, 1]);
  expect(places).toBe(0);
});

test("long lists share a part of the replica's memory, and never make a short one fail", async () => {
  const mib = 1024 * 1024;
  let memoryBytes = 600 * mib;
  let unsentBytes = 0;
  const answers = new Answers(1000 * mib, { limitBytes: () => memoryBytes, unsentBytes: () => unsentBytes });
  const list = (encodedMib: number, meanwhile = async () => {}) =>
    answers.read(queues, call, async ({ memory }) => {
      for (let at = 0; at < encodedMib; at++) memory.add("encoded", mib);
      await meanwhile();
    });
  await expect(list(151)).rejects.toThrow(`the list needs more than ${300 * mib} bytes`);
  await list(150, async () => {
    await expect(list(20)).rejects.toThrow("try again later");
    await list(10);
  });
  await list(150);
  unsentBytes = mib;
  await expect(list(150)).rejects.toThrow("try again later");
  memoryBytes *= 2;
  await list(200);
});
