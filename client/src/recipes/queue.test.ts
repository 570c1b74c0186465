import { expect, test, vi } from "vitest";
import { RstoreError } from "../errors.ts";
import type { Keyspace } from "../keyspace.ts";
import type { Txn } from "../types.ts";
import { Queue } from "./queue.ts";

/** Has the job 1, and grants its claim. The next transaction fails. */
function storeFailingWith(failure: RstoreError): Keyspace {
  const job = { key: Buffer.from("job/1"), value: Buffer.from("mail") };
  let isClaimed = false;
  const store = {
    prefix: () => store,
    calls: {},
    watch: expect.unreachable,
    lease: async () => ({ ttlMs: 10_000, signal: new AbortController().signal, revoke: async () => {} }),
    range: async ({ prefix }: { prefix: string }) => ({ keyValues: prefix === "job/" ? [job] : [] }),
    txn: async () => {
      if (isClaimed) throw failure;
      isClaimed = true;
      return { succeeded: true, revision: 5n, results: [{}, { keyValue: job }] };
    },
  };
  return store as unknown as Keyspace;
}

test.each(["not-applied", "unknown"] as const)(
  "take says that the task is done if the removal of its job fails with the outcome %s",
  async (outcome) => {
    const facts = { requestId: "7" };
    const queue = new Queue(
      storeFailingWith(new RstoreError("no-leader", "no leader", { outcome, facts })),
      "q",
    );
    await expect(queue.take(() => {})).rejects.toMatchObject({
      reason: "no-leader",
      outcome,
      facts,
      message: expect.stringMatching(/task of job 1 is done.*may be repeated: no leader/),
    });
  },
);

const compacted = new RstoreError("compacted", "history before revision 6 was compacted");

test("take gets a job if the history is compacted between its reads of claims and jobs", async () => {
  const job = { key: Buffer.from("job/1"), value: Buffer.from("mail") };
  const readJobs = vi.fn(async () => ({ keyValues: [job] })).mockRejectedValueOnce(compacted);
  const store = {
    prefix: () => store,
    calls: {},
    watch: expect.unreachable,
    lease: async () => ({ ttlMs: 10_000, signal: new AbortController().signal, revoke: async () => {} }),
    range: async ({ prefix }: { prefix: string }) => (prefix === "job/" ? readJobs() : { keyValues: [] }),
    txn: async () => ({ succeeded: true, revision: 5n, results: [{}, { keyValue: job }] }),
  };
  expect(await new Queue(store as unknown as Keyspace, "q").take(({ value }) => `${value}`)).toBe("mail");
});

test("push appends its job if the history is compacted while it looks for the last one", async () => {
  let reads = 0;
  const txn = vi.fn(async () => ({ succeeded: true }));
  const store = {
    prefix: () => store,
    calls: {},
    watch: expect.unreachable,
    async *rangePages() {
      yield { keyValues: [{ key: Buffer.from("job/0-by-another-program") }] };
      if (++reads === 1) throw compacted;
      yield { keyValues: [{ key: Buffer.from("job/0000000000000004-a-00") }] };
    },
    txn,
  };
  await new Queue(store as unknown as Keyspace, "q").push("mail");
  expect(txn).toHaveBeenCalledExactlyOnceWith({
    success: [expect.objectContaining({ key: expect.stringMatching(/^job\/0{15}5-/) })],
  });
});

test("take goes on with another lease if its lease is lost while it claims a job", async () => {
  const job = { key: Buffer.from("job/1"), value: Buffer.from("mail") };
  let lost = new AbortController();
  const txn = vi
    .fn(async () => ({ succeeded: true, revision: 5n, results: [{}, { keyValue: job }] }))
    .mockImplementationOnce(async () => {
      lost.abort(new RstoreError("lease-not-found", "lease 1 could not be renewed in time"));
      throw new RstoreError("canceled", "the call was canceled by the caller");
    });
  const store = {
    prefix: () => store,
    calls: {},
    watch: expect.unreachable,
    lease: async () => {
      lost = new AbortController();
      return { ttlMs: 10_000, signal: lost.signal, revoke: async () => {} };
    },
    range: async ({ prefix }: { prefix: string }) => ({ keyValues: prefix === "job/" ? [job] : [] }),
    txn,
  };
  expect(await new Queue(store as unknown as Keyspace, "q").take(({ value }) => `${value}`)).toBe("mail");
});

/** Has two jobs. The first claim loses to another worker, and a transaction for several jobs fails. */
function storeWithLimit(failure: RstoreError): Keyspace {
  const jobs = ["1", "2"].map((id) => ({ key: Buffer.from(`job/${id}`), value: Buffer.from(id) }));
  const txn = vi
    .fn(async (request: Txn) => {
      if (request.failure?.length) throw failure;
      return { succeeded: true, revision: 5n, results: [{}, { keyValue: jobs[0] }] };
    })
    .mockResolvedValueOnce({ succeeded: false, revision: 4n, results: [] });
  const store = {
    prefix: () => store,
    calls: {},
    watch: expect.unreachable,
    lease: async () => ({ ttlMs: 10_000, signal: new AbortController().signal, revoke: async () => {} }),
    range: async ({ prefix }: { prefix: string }) => ({ keyValues: prefix === "job/" ? jobs : [] }),
    txn,
  };
  return store as unknown as Keyspace;
}

test.each([
  ["limit-exceeded", "txn_max_operations"],
  ["too-large", "request_max_bytes"],
] as const)(
  "take asks for one job at a time if a claim of several fails with %s (%s)",
  async (reason, subject) => {
    const store = storeWithLimit(new RstoreError(reason, "refused", { facts: { subject } }));
    expect(await new Queue(store, "q").take(({ value }) => `${value}`)).toBe("1");
  },
);

test("take does not claim a second job if the answer to its claim is too large", async () => {
  const tooLarge = new RstoreError("too-large", "the answer is too large", { outcome: "unknown" });
  await expect(new Queue(storeWithLimit(tooLarge), "q").take(() => {})).rejects.toBe(tooLarge);
});

test("a worker watches from the revision after its read, and ignores the deleted claim of a finished job", async () => {
  const keys = ["job/1", "claim/1", "claim/2", "claim/3"];
  const store = {
    prefix: () => store,
    calls: {},
    lease: async () => ({ ttlMs: 10_000, signal: new AbortController().signal, revoke: async () => {} }),
    range: async () => ({ keyValues: [], revision: 1n }),
    async *watch(_: unknown, options: unknown) {
      expect(options).toMatchObject({ startRevision: 2n });
      store.range = () => Promise.reject(new Error("woken"));
      while (keys.length > 0) yield { type: "delete", key: Buffer.from(keys.shift()!) };
    },
  };
  await expect(new Queue(store as unknown as Keyspace, "q").take(() => {})).rejects.toThrow("woken");
  expect(keys).toEqual(["claim/3"]);
});
