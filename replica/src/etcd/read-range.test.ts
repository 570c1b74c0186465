import { expect, it, onTestFinished, vi } from "vitest";
import type { RangeOperation } from "../apply/operation.ts";
import { GuardedReads } from "../guard/guarded-reads.ts";
import { bytesFromText, compareBytes, keyAfter, textFromBytes } from "../mvcc/bytes.ts";
import { Store } from "../mvcc/store.ts";
import { MemoryBackend } from "../mvcc/testing/memory-backend.ts";
import type { RangeQuery, RangeStep } from "../mvcc/types.ts";
import { rangeDefaults } from "../runtime/range-defaults.ts";
import type { StateReads } from "../runtime/replica-api.ts";
import { Answer, Answers } from "./answers.ts";
import { RangeCounts } from "./range-counts.ts";
import { type RangeReader, readRange } from "./read-range.ts";

const KEYS = 400;
const PAGE = 10;
/** Enough for a few pages, but not for all keys. */
const MEMORY_BYTES = 10_000;
const MEMBERS = 3;
const NO_BYTES = new Uint8Array(0);

function filledStore(): Store {
  const store = new Store(new MemoryBackend());
  for (let i = 0; i < KEYS; i++) {
    const key = bytesFromText(`k${String(i).padStart(4, "0")}`);
    store.put({ key, value: NO_BYTES, lease: 0n, previous: false, expectedModRevision: undefined });
  }
  return store;
}

function readPage(
  state: StateReads,
  counts: RangeCounts,
  start: Uint8Array,
  revision: bigint,
  options: Partial<Pick<RangeOperation, "sort" | "minModRevision" | "keysOnly">> = {},
) {
  const queues = {
    takeRangePlace: () => expect.unreachable("short pages need no place"),
    openScan: () => async () => {},
  };
  return new Answers(MEMORY_BYTES).read(queues, { deadlineMs: Number.POSITIVE_INFINITY }, (answer) => {
    const reader: RangeReader = { state, counts, answer };
    const range = { ...rangeDefaults, start, end: NO_BYTES, revision, limit: PAGE, keysOnly: true };
    return readRange(reader, { ...range, ...options });
  });
}

it("reads each key once, and counts few twice, when a client requests each page from another member", async () => {
  const store = filledStore();
  const { revision } = store;
  let counted = 0;
  let loaded = 0;
  const rangeStep = (query: RangeQuery): RangeStep => {
    const step = store.rangeStep(query) as RangeStep;
    if (query.countOnly) counted += step.count;
    loaded += step.keyValues.length;
    return step;
  };
  const members = Array.from({ length: MEMBERS }, () => new RangeCounts());
  const page = (counts: RangeCounts, start: Uint8Array) =>
    readPage({ rangeStep } as unknown as StateReads, counts, start, revision);

  let start: Uint8Array = NO_BYTES;
  for (let read = 0; read < KEYS; read += PAGE) {
    const { keyValues, count } = await page(members[(read / PAGE) % MEMBERS]!, start);
    expect(count).toBe(KEYS - read);
    const last = keyValues.at(-1)!.key;
    expect(compareBytes(last, start)).toBe(1);
    start = keyAfter(last);
  }
  expect(loaded).toBe(KEYS);
  expect(counted).toBeLessThan(2 * MEMBERS * KEYS);
  counted = 0;
  expect(await page(members[0]!, NO_BYTES)).toMatchObject({ count: KEYS });
  expect(counted).toBe(0);
});

it("needs no right to the keys of a wider range that another user has read", async () => {
  const store = filledStore();
  const counts = new RangeCounts();
  const pageOf = (user: string, first: Uint8Array) => {
    const refusal = (_caller: unknown, { start }: RangeQuery) =>
      compareBytes(start, first) < 0 ? { reason: "permission-denied" } : undefined;
    const replica = { rules: { isEnabled: true, refusal }, rangeStep: store.rangeStep.bind(store) };
    const state = new GuardedReads(replica as never, { user, permissionsRevision: 1 });
    return readPage(state, counts, first, store.revision);
  };
  expect(await pageOf("root", NO_BYTES)).toMatchObject({ count: KEYS });
  expect(await pageOf("ann", bytesFromText("k0100"))).toMatchObject({ count: KEYS - 100 });
});

it.each([
  { by: "create", descending: false, first: 0, step: 1 },
  { by: "mod", descending: true, first: KEYS - 1, step: -1 },
  { by: "key", descending: true, first: KEYS - 1, step: -1 },
  // All values are equal, so the keys keep their order.
  { by: "value", descending: true, first: 0, step: 1 },
] as const)(
  "a filtered page in the order of $by needs no memory for the other keys",
  async ({ first, step, ...sort }) => {
    const store = filledStore();
    const options = { sort, minModRevision: 1n };
    const page = await readPage(
      store as unknown as StateReads,
      new RangeCounts(),
      NO_BYTES,
      store.revision,
      options,
    );
    expect(page).toMatchObject({ count: KEYS, more: true });
    const numbers = page.keyValues.map(({ key }) => Number(textFromBytes(key).slice(1)));
    expect(numbers).toEqual(Array.from({ length: PAGE }, (_, at) => first + at * step));
  },
);

it("lets other calls run while it loads sorted values from a slow disk", async () => {
  const store = filledStore();
  const turn = vi.spyOn(Answer.prototype, "turn");
  vi.spyOn(Answer.prototype, "isTurnDue", "get").mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  const options = { minModRevision: 1n, keysOnly: false };
  await readPage(store as unknown as StateReads, new RangeCounts(), NO_BYTES, store.revision, options);
  expect(turn).toHaveBeenCalledTimes(PAGE - 1);
});
