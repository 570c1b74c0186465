import { expect, onTestFinished, test, vi } from "vitest";
import { RstoreError } from "../errors.ts";
import type { Keyspace } from "../keyspace.ts";
import { type Turn, takeTurn } from "./line.ts";

interface Row {
  readonly key: Uint8Array;
  readonly createRevision: bigint;
  readonly lease: bigint | undefined;
}

const row = (key: string, createRevision: bigint, lease?: bigint): Row => ({
  key: new TextEncoder().encode(key),
  createRevision,
  lease,
});
/** The key of a client of etcd. */
const first = row("job/1", 3n, 1n);
const own = row("job/0000000000000007", 5n, 7n);

/** Grants lease 7 and creates the client's key at revision 5. A watch calls `changed` and ends as after a compaction. */
function storeWith(keys: () => readonly Row[], changed = (): void => {}) {
  const leases: AbortController[] = [];
  const store = {
    lease: async () => {
      const lost = new AbortController();
      leases.push(lost);
      const lose = (reason: unknown): void => lost.abort(reason);
      return { id: 7n, ttlMs: 10_000, signal: lost.signal, revoke: async () => {}, lose, loseIfLate() {} };
    },
    put: async () => ({ revision: 5n }),
    async *rangePages() {
      yield { revision: 5n, keyValues: keys() };
    },
    // biome-ignore lint/correctness/useYield: it fails at once.
    async *watch() {
      changed();
      throw new RstoreError("compacted", "the missed changes are compacted");
    },
    txn: async () => ({ succeeded: false, results: [] }),
    calls: {},
  };
  return { store: store as unknown as Keyspace, leases };
}

const line = { name: "job", value: "" };

test("a client keeps its place in the line if the awaited change is compacted", async () => {
  let before = [first];
  const { store } = storeWith(
    () => [...before, own],
    () => {
      before = [];
    },
  );
  expect(await takeTurn(store, line, ({ token }) => token, {})).toBe(5n);
});

test("a client watches the key that was created directly before its own, whatever the order of the names", async () => {
  let keys = [own, row("job/1", 4n, 1n), row("job/2", 3n, 2n), row("job/3", 6n, 3n)];
  const { store } = storeWith(
    () => keys,
    () => {
      keys = [own];
    },
  );
  const watch = vi.spyOn(store, "watch");
  await takeTurn(store, line, () => {}, {});
  expect(watch).toHaveBeenCalledWith({ key: "job/1" }, expect.objectContaining({ startRevision: 6n }));
});

test("a client finds the line of a name that begins with a byte-order mark", async () => {
  const name = "\uFEFFjob";
  const lines = [[row(`${name}/a1`, 3n, 0xa1n), row(`${name}/0000000000000007`, 5n, 7n)]];
  const { store } = storeWith(
    () => lines[0]!,
    () => lines[0]!.shift(),
  );
  const watch = vi.spyOn(store, "watch");
  await takeTurn(store, { name, value: "" }, () => {}, {});
  expect(watch).toHaveBeenCalledExactlyOnceWith({ key: `${name}/a1` }, expect.anything());
});

test("a client does not take the key of another for its own, though both have the same revision", async () => {
  const lines = [[row("job/9", own.createRevision, 9n)], [own]];
  const { store, leases } = storeWith(() => lines.shift()!);
  await takeTurn(store, line, () => {}, {});
  expect(leases).toHaveLength(2);
});

test("other keys and longer names below the name of a line are not in it", async () => {
  const others = [row("job/1", 2n), row("job/eu/0000000000000001", 3n, 1n)];
  const { store } = storeWith(() => [...others, own]);
  expect(await takeTurn(store, line, ({ token }) => token, {})).toBe(5n);
});

test("a client whose key was deleted while it waited goes to the end of the line", async () => {
  let keys: readonly Row[] = [];
  const { store, leases } = storeWith(() => {
    const now = keys;
    keys = [own];
    return now;
  });
  expect(await takeTurn(store, line, ({ token }) => token, {})).toBe(5n);
  expect(leases).toHaveLength(2);
});

test("a client whose lease is lost does not wait for its predecessor before it joins the line again", async () => {
  const lines = [[first, own], [own]];
  const { store, leases } = storeWith(() => lines.shift()!);
  const watch = (_: unknown, { signal }: { signal: AbortSignal }) => {
    const ended = rejected(signal);
    leases[0]!.abort(new RstoreError("lease-not-found", "lease 7 has ended"));
    return { [Symbol.asyncIterator]: () => ({ next: () => ended }) };
  };
  await takeTurn({ ...store, watch } as unknown as Keyspace, line, () => {}, {});
  expect(leases).toHaveLength(2);
});

test("the signal of a turn is aborted when the store says that the turn is lost", async () => {
  const { store } = storeWith(() => [own]);
  let given: Turn | undefined;
  const task = (turn: Turn): Promise<void> => {
    given = turn;
    return turn.put("a", "1");
  };
  await expect(takeTurn(store, line, task, {})).rejects.toThrow("is lost");
  expect(given?.signal.aborted).toBe(true);
});

test.each([
  ["before", true],
  ["during", false],
])(
  "a turn whose lease ends %s its task leaves no timer that keeps the process running",
  async (_when, isEarly) => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const close = (): void => leases[0]!.abort(new RstoreError("closed", "the client is closed"));
    const { store, leases } = storeWith(() => {
      if (isEarly) close();
      return [own];
    });
    const task = (): number => {
      close();
      return vi.getTimerCount();
    };
    expect(await takeTurn(store, line, task, {})).toBe(0);
  },
);

test("waitMs limits the time until the turn, not the task", async () => {
  vi.useFakeTimers();
  try {
    const task = async ({ signal }: Turn): Promise<boolean> => {
      await vi.advanceTimersByTimeAsync(10);
      return signal.aborted;
    };
    expect(await takeTurn(storeWith(() => [own]).store, line, task, { waitMs: 5 })).toBe(false);

    const { store } = storeWith(() => [first, own]);
    const watch = (_: unknown, { signal }: { signal: AbortSignal }) => {
      void vi.advanceTimersByTimeAsync(10);
      return { [Symbol.asyncIterator]: () => ({ next: () => rejected(signal) }) };
    };
    const waiting = takeTurn({ ...store, watch } as unknown as Keyspace, line, task, { waitMs: 5 });
    await expect(waiting).rejects.toMatchObject({
      reason: "deadline-exceeded",
      facts: { subject: "waitMs" },
    });
  } finally {
    vi.useRealTimers();
  }
});

test("with a waitMs of 0 a client takes a free turn, however slow the store is", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const put = async (): Promise<{ revision: bigint }> => {
    await vi.advanceTimersByTimeAsync(100);
    return { revision: 5n };
  };
  const store = { ...storeWith(() => [own]).store, put } as unknown as Keyspace;
  expect(await takeTurn(store, line, ({ signal }) => signal.aborted, { waitMs: 0 })).toBe(false);
});

test.each([2 ** 33, Infinity])("a waitMs of %d does not end at the limit of a timer", async (waitMs) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const put = async (): Promise<{ revision: bigint }> => {
    await vi.advanceTimersByTimeAsync(2 ** 32);
    return { revision: 5n };
  };
  const store = { ...storeWith(() => [own]).store, put } as unknown as Keyspace;
  expect(await takeTurn(store, line, ({ signal }) => signal.aborted, { waitMs })).toBe(false);
});

test("with a waitMs of 0 a client does not wait for another one", async () => {
  const { store } = storeWith(() => [first, own], expect.unreachable);
  await expect(takeTurn(store, line, () => {}, { waitMs: 0 })).rejects.toMatchObject({
    reason: "deadline-exceeded",
    facts: { subject: "waitMs" },
  });
});

/** Rejects when the signal is aborted. */
function rejected(signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
}

test("an outage does not end the wait for another client, but fails a call that has not begun to wait", async () => {
  let before = [first];
  let refusals = 0;
  const { store, leases } = storeWith(
    () => [...before, own],
    () => {
      before = [];
      refusals = 2;
      const lost = new RstoreError("lease-not-found", "the lease could not be renewed in time");
      leases[0]?.abort(lost);
      throw lost;
    },
  );
  const lease = () =>
    refusals-- > 0 ? Promise.reject(new RstoreError("no-leader", "no leader is known")) : store.lease();
  const failing = { ...store, lease } as unknown as Keyspace;
  expect(await takeTurn(failing, line, ({ token }) => token, {})).toBe(5n);

  refusals = 1;
  await expect(takeTurn(failing, line, () => {}, {})).rejects.toMatchObject({ reason: "no-leader" });
});

test("a lost turn writes nothing, even if a restore has brought its key back", async () => {
  const { store, leases } = storeWith(() => [own]);
  const txn = vi.fn(async () => ({ succeeded: true, results: [{}] }));
  const task = (turn: Turn): Promise<void> => {
    leases[0]?.abort(new RstoreError("lease-not-found", "the lease could not be renewed in time"));
    return turn.put("a", "1");
  };
  await expect(takeTurn({ ...store, txn } as unknown as Keyspace, line, task, {})).rejects.toMatchObject({
    reason: "lease-not-found",
    outcome: "not-applied",
  });
  expect(txn).not.toHaveBeenCalled();
});

test("a turn can still write after the signal in its options is aborted", async () => {
  const txn = async () => ({ succeeded: true, results: [{}] });
  const store = { ...storeWith(() => [own]).store, txn } as unknown as Keyspace;
  const stopping = new AbortController();
  const task = (turn: Turn): Promise<void> => {
    stopping.abort();
    return turn.put("a", "1");
  };
  await expect(takeTurn(store, line, task, { signal: stopping.signal })).resolves.toBeUndefined();
});

test("a client keeps its place if the history is compacted between two pages of the line", async () => {
  let isCompacted = true;
  const { store, leases } = storeWith(() => [own]);
  async function* rangePages() {
    yield { revision: 5n, keyValues: isCompacted ? [first] : [own] };
    if (!isCompacted) return;
    isCompacted = false;
    throw new RstoreError("compacted", "history before revision 6 was compacted");
  }
  expect(
    await takeTurn({ ...store, rangePages } as unknown as Keyspace, line, ({ token }) => token, {}),
  ).toBe(5n);
  expect(leases).toHaveLength(1);
});

test("an unknown outcome says that the task was not run, unless it is the error of the task", async () => {
  const unknown = new RstoreError("outcome-unknown", "the write may have been applied", {
    outcome: "unknown",
  });
  const fail = () => Promise.reject(unknown);
  const { store } = storeWith(() => [own]);
  await expect(takeTurn(store, line, fail, {})).rejects.toBe(unknown);
  store.put = fail;
  await expect(takeTurn(store, line, expect.unreachable as () => void, {})).rejects.toMatchObject({
    reason: "outcome-unknown",
    outcome: "unknown",
    message: expect.stringContaining("the task was not run"),
  });
});

test("calls of one client that ask for a turn at the same time share the reads of the line", async () => {
  const keys = Array.from({ length: 100 }, (_, at) => {
    const id = BigInt(at + 1);
    return row(`job/${id.toString(16)}`, id, id);
  });
  const read = vi.fn(() => keys);
  const { store } = storeWith(read);
  let granted = 0n;
  const sharing = {
    ...store,
    lease: () => store.lease().then((lease) => ({ ...lease, id: ++granted })),
    put: async (_key: string, _value: string, { lease }: { lease: { id: bigint } }) => ({
      revision: lease.id,
    }),
  } as unknown as Keyspace;
  const turns = await Promise.allSettled(keys.map(() => takeTurn(sharing, line, () => {}, { waitMs: 0 })));
  expect(turns.map(({ status }) => status)).toEqual(["fulfilled", ...Array(99).fill("rejected")]);
  expect(read.mock.calls.length).toBeLessThan(5);
});
