import { CountedTexts } from "@rstore/proto/testing/counted-texts";
import { expect, onTestFinished, test, vi } from "vitest";
import * as bytes from "../mvcc/bytes.ts";
import { TestMember } from "./testing/test-member.ts";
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
