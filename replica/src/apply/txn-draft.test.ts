import { CountedTexts } from "@rstore/proto/testing/counted-texts";
import { expect, onTestFinished, test, vi } from "vitest";
import * as bytes from "../mvcc/bytes.ts";
import { rangeDefaults } from "../runtime/range-defaults.ts";
import { TestMember } from "./testing/test-member.ts";
import { applyTxn } from "./txn.ts";
import { TxnDraft } from "./txn-draft.ts";
import { TxnMeter } from "./txn-meter.ts";

test("a range in a transaction is not compared with each put of the transaction", () => {
  const count = 1000;
  const draft = new TxnDraft(new TestMember().applier.store, new TxnMeter());
  const texts = new CountedTexts();
  const spy = vi
    .spyOn(bytes, "textFromBytes")
    .mockImplementation((key) => texts.of(String.fromCharCode(...key)));
  onTestFinished(() => spy.mockRestore());

  const plain = { value: bytes.NO_BYTES, lease: 0n, previous: false, expectedModRevision: undefined };
  for (let at = 0; at < count; at++) {
    draft.put({ type: "put", key: Buffer.from(`${at}/k`), ...plain }, undefined);
  }
  for (let at = 0; at < count; at++) {
    const rows = [...draft.rows({ start: Buffer.from(`${at}/`), end: Buffer.from(`${at}0`) })];
    expect(rows.map(({ key }) => `${key}`)).toEqual([`${at}/k`]);
  }
  // The lower limit fails if nothing was counted. The upper one fails if each put is compared with each range.
  expect(texts.comparisons).toBeGreaterThan(count);
  expect(texts.comparisons).toBeLessThan(5 * count * Math.log2(count));
});

test("a transaction that joins the queue of a lock reads the queue once", () => {
  const { store } = new TestMember().applier;
  const put = {
    type: "put",
    value: bytes.NO_BYTES,
    lease: 0n,
    previous: false,
    expectedModRevision: undefined,
  } as const;
  store.put({ ...put, key: Buffer.from("lock/b") });
  const holder = {
    ...rangeDefaults,
    start: Buffer.from("lock/"),
    end: Buffer.from("lock0"),
    sort: { by: "create", descending: false },
    limit: 1,
  } as const;
  const live = vi.spyOn(store, "live");
  const success = [{ ...put, key: Buffer.from("lock/a") }, holder];
  const result = applyTxn({ store, leases: new Map() }, { type: "txn", compares: [], success, failure: [] });
  expect(result).toMatchObject({
    steps: [{}, { keyValues: [{ key: bytes.bytesFromText("lock/b") }], count: 2, more: true }],
  });
  expect(live.mock.calls.filter(([{ end }]) => end !== undefined)).toHaveLength(1);
});
