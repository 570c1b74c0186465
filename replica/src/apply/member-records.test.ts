import * as fc from "fast-check";
import { expect, test } from "vitest";
import { AssertionError } from "../assert.ts";
import { UnknownFormatError } from "../mvcc/records.ts";
import {
  clusterVersionOf,
  decodeInvitations,
  decodeMemberRecords,
  encodeMemberRecords,
} from "./member-records.ts";

const member = fc.record({
  id: fc.bigInt(1n, 2n ** 64n - 1n),
  name: fc.string({ unit: "grapheme" }),
  peerUrl: fc.webUrl(),
  clientUrl: fc.webUrl(),
  joinedIndex: fc.bigInt(0n, 2n ** 64n - 1n),
});

test("returns the members, ascending by id, and the cluster version", async () => {
  const versions = fc.integer({ min: 1, max: 1000 });
  await fc.assert(
    fc.property(fc.uniqueArray(member, { selector: ({ id }) => id }), versions, (members, version) => {
      const expected = [...members].sort((a, b) => (a.id < b.id ? -1 : 1));
      const context = encodeMemberRecords(members, version);
      expect(decodeMemberRecords(context)).toEqual(expected);
      expect(clusterVersionOf(context)).toBe(version);
    }),
  );
});

test("returns the invitations beside the members", () => {
  const invitations = [1, 2].map((at) => ({ digest: new Uint8Array(32).fill(at), endsAtMs: 1.8e12 + at }));
  const record = { id: 1n, name: "a", peerUrl: "", clientUrl: "", joinedIndex: 1n };
  const context = encodeMemberRecords([record], 3, invitations);
  expect(decodeInvitations(context)).toEqual(invitations);
  expect(decodeMemberRecords(context)).toEqual([record]);
  expect(clusterVersionOf(context)).toBe(3);
  expect(decodeInvitations(encodeMemberRecords([record], 3))).toEqual([]);
});

test("at cluster version 1 the format is that of 0.1.0", () => {
  expect(encodeMemberRecords([], 1)).toEqual(Uint8Array.of(1, 0));
  expect(clusterVersionOf(new Uint8Array(0))).toBe(1);
});

test("throws if a member occurs twice", () => {
  const record = { id: 1n, name: "a", peerUrl: "", clientUrl: "", joinedIndex: 1n };
  expect(() => encodeMemberRecords([record, { ...record, name: "b" }], 1)).toThrow(AssertionError);
});

test("an empty context has no members, and a newer format is refused", () => {
  expect(decodeMemberRecords(new Uint8Array(0))).toEqual([]);
  expect(() => decodeMemberRecords(Uint8Array.of(4, 0))).toThrow(UnknownFormatError);
});
