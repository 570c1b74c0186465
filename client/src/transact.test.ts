import { expect, onTestFinished, test, vi } from "vitest";
import { RstoreError } from "./errors.ts";
import type { Keyspace } from "./keyspace.ts";
import { failure } from "./testing/client-harness.ts";
import { type Transaction, transact } from "./transact.ts";

test("a transaction that runs out of time in a later attempt names its whole timeout", async () => {
  const store = { txn: async () => ({ succeeded: false }) } as unknown as Keyspace;
  let attempts = 0;
  const transaction = transact(
    store,
    (tx) => {
      attempts++;
      if (attempts === 2) {
        throw new RstoreError("deadline-exceeded", "no answer before the timeout of 209 ms ended", {
          outcome: "unknown",
        });
      }
      tx.put("stock", "2");
    },
    { timeoutMs: 600_000 },
  );
  const error = await failure(transaction);
  expect(error).toMatchObject({ reason: "deadline-exceeded", outcome: "unknown" });
  expect(error.message).toBe(
    "no answer before the timeout of 600000 ms ended; this was attempt 2 of a transaction",
  );
});

test("a transaction that has no time for a second attempt says so", async () => {
  const store = { txn: async () => ({ succeeded: false }) } as unknown as Keyspace;
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const slow = (tx: Transaction): void => {
    vi.advanceTimersByTime(6_000);
    tx.put("stock", "2");
  };
  const error = await failure(transact(store, slow, { timeoutMs: 5_000 }));
  expect(error.message).toContain(
    "had read, and its timeout of 5000 ms leaves no time for a second attempt.",
  );
});

test("a transaction fails if its function returns before a read that leads to its first write", async () => {
  const answer = Promise.withResolvers<unknown>();
  const store = { get: () => answer.promise } as unknown as Keyspace;
  let late: Promise<void> | undefined;
  const forgetful = (tx: Transaction): void => {
    late = tx.get("stock").then(() => tx.put("stock", "2"));
  };
  const error = await failure(transact(store, forgetful, { timeoutMs: 600_000 }));
  expect(error).toMatchObject({ reason: "invalid-argument", outcome: "not-applied" });
  answer.resolve({ header: { revision: 1n } });
  // The caller has the error. A second one would be an unhandled rejection.
  await late;
});

test.each<[string, (tx: Transaction) => void]>([
  ["put", (tx) => tx.put("stock", "2")],
  ["putJson", (tx) => tx.putJson("stock", 2)],
  ["delete", (tx) => tx.delete("stock")],
])("%s throws after the function of its transaction has returned", async (_, write) => {
  const tx = await transact({} as Keyspace, (given) => given, { timeoutMs: 600_000 });
  expect(() => write(tx)).toThrow("this write is not part of the transaction");
});

const compacted = new RstoreError("compacted", "revision 3 is compacted");

test("a transaction is repeated if the revision of its reads is compacted", async () => {
  const get = vi
    .fn()
    .mockRejectedValueOnce(compacted)
    .mockResolvedValue({ header: { revision: 9n } });
  await transact({ get } as unknown as Keyspace, (tx) => tx.get("stock"), { timeoutMs: 600_000 });
  expect(get).toHaveBeenCalledTimes(2);
});

test.each([
  ["an error of its own", (cause: unknown) => new Error("can't load the stock", { cause })],
  ["another RstoreError", () => new RstoreError("internal", "can't load the stock")],
])("a transaction is repeated if its function turns a compacted read into %s", async (_, wrap) => {
  const get = vi
    .fn()
    .mockRejectedValueOnce(compacted)
    .mockResolvedValue({ header: { revision: 9n } });
  const work = (tx: Transaction) => tx.get("stock").catch((error) => Promise.reject(wrap(error)));
  await transact({ get } as unknown as Keyspace, work, { timeoutMs: 600_000 });
  expect(get).toHaveBeenCalledTimes(2);
});

test.each(["range", "txn"])(
  "a transaction that gives up because its %s is compacted says so",
  async (call) => {
    const range = async () => ({ header: { revision: 9n }, revision: 9n, keyValues: [] });
    const store = { range, [call]: vi.fn().mockRejectedValue(compacted) } as unknown as Keyspace;
    const work = async (tx: Transaction) => tx.put("count", String((await tx.list("orders/")).length));
    const error = await failure(transact(store, work, { timeoutMs: 600_000, attemptsMax: 2 }));
    expect(error.message).toContain("the history was compacted while the transaction ran, 2 times in a row");
  },
);

test("a transaction is not repeated if another call in its function needs a compacted revision", async () => {
  const work = vi.fn().mockRejectedValue(compacted);
  expect(await failure(transact({} as Keyspace, work, { timeoutMs: 600_000, attemptsMax: 2 }))).toBe(
    compacted,
  );
  expect(work).toHaveBeenCalledTimes(1);
});

const unavailable = new RstoreError("unavailable", "no member answers");

test.each<[string, string, (tx: Transaction) => Promise<unknown>]>([
  ["a key", "unavailable", (tx) => tx.get("stock")],
  ["a prefix with too many keys", "invalid-argument", (tx) => tx.list("orders/")],
  ["a key with options", "invalid-argument", (tx) => tx.get("stock", { timeoutMs: 100 } as never)],
  ["a prefix with options", "invalid-argument", (tx) => tx.list("orders/", { limit: 1 } as never)],
  ["a key of a wrong type", "invalid-argument", (tx) => tx.get(undefined as never)],
])("a transaction writes nothing if its function catches the failed read of %s", async (_, reason, read) => {
  const get = vi.fn().mockRejectedValue(unavailable);
  const range = async () => ({ header: { revision: 9n }, keyValues: [], more: true });
  const txn = vi.fn().mockResolvedValue({ succeeded: true });
  const withDefault = async (tx: Transaction): Promise<void> => {
    await read(tx).catch(() => undefined);
    tx.put("stock", "1");
  };
  const store = { get, range, txn } as unknown as Keyspace;
  const error = await failure(transact(store, withDefault, { timeoutMs: 600_000 }));
  expect(error).toMatchObject({ reason, outcome: "not-applied" });
  expect(txn).not.toHaveBeenCalled();
});

test("a function that writes nothing may catch a failed read", async () => {
  const store = { get: vi.fn().mockRejectedValue(unavailable) } as unknown as Keyspace;
  const work = (tx: Transaction) => tx.getText("stock").catch(() => "unknown");
  expect(await transact(store, work, { timeoutMs: 600_000 })).toBe("unknown");
});

test("a transaction is repeated if its function catches the error of a compacted read", async () => {
  const get = vi
    .fn()
    .mockRejectedValueOnce(compacted)
    .mockResolvedValue({ header: { revision: 9n }, keyValue: { value: Buffer.from("41"), modRevision: 8n } });
  const store = { get, txn: async () => ({ succeeded: true }) } as unknown as Keyspace;
  const increment = async (tx: Transaction): Promise<number> => {
    const count = Number(await tx.getText("count").catch(() => "0")) + 1;
    tx.put("count", String(count));
    return count;
  };
  expect(await transact(store, increment, { timeoutMs: 600_000 })).toBe(42);
});

test("a compacted read during the commit does not repeat a transaction whose outcome is unknown", async () => {
  const lost = new RstoreError("unavailable", "the connection broke", { outcome: "unknown" });
  let leaked: Transaction;
  const txn = vi.fn(async () => {
    await failure(leaked.get("price"));
    throw lost;
  });
  const store = { get: vi.fn().mockRejectedValue(compacted), txn } as unknown as Keyspace;
  const work = (tx: Transaction): void => {
    leaked = tx;
    tx.put("stock", "1");
  };
  const error = await failure(transact(store, work, { timeoutMs: 600_000, attemptsMax: 2 }));
  expect(error).toBe(lost);
  expect(txn).toHaveBeenCalledOnce();
});

test("all reads of a transaction use the revision of the first one, also if they begin before its answer", async () => {
  const revisions: (bigint | undefined)[] = [];
  async function read({ revision }: { revision?: bigint }): Promise<object> {
    // The store is at a later revision for each read.
    return { header: { revision: BigInt(6 + revisions.push(revision)) }, keyValues: [], revision };
  }
  const store = { get: (_: unknown, options: object) => read(options), range: read } as unknown as Keyspace;
  async function work(tx: Transaction): Promise<void> {
    await Promise.all([tx.get("from"), tx.get("to")]);
    await tx.list("fees/");
  }
  await transact(store, work, { timeoutMs: 600_000 });
  expect(revisions).toEqual([undefined, 7n, 7n]);
});

test("a transaction does not find a key that it has deleted", async () => {
  const store = {
    get: async () => ({ header: { revision: 7n }, keyValue: { value: Buffer.from("1"), modRevision: 7n } }),
    txn: async () => ({ succeeded: true }),
  } as unknown as Keyspace;
  async function work(tx: Transaction): Promise<(string | undefined)[]> {
    const before = await tx.getText("stock");
    tx.delete("stock");
    return [before, await tx.getText("stock")];
  }
  expect(await transact(store, work, { timeoutMs: 600_000 })).toEqual(["1", undefined]);
});

test("a transaction is not repeated if its commit fails as compacted with an unknown outcome", async () => {
  const unknown = new RstoreError("compacted", "revision 3 is compacted", { outcome: "unknown" });
  const txn = vi.fn().mockRejectedValueOnce(unknown).mockResolvedValue({ succeeded: true });
  const work = (tx: Transaction) => tx.put("stock", "2");
  await expect(transact({ txn } as unknown as Keyspace, work, { timeoutMs: 600_000 })).rejects.toBe(unknown);
});
