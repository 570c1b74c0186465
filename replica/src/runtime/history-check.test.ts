import { expect, test } from "vitest";
import { AheadOfLeaderError, type LogView } from "../raft/log.ts";
import type { Message } from "../raft/types.ts";
import { HistoryCheck } from "./history-check.ts";

const at = (index: bigint, term: bigint, timeMs = 0) => ({ index, term, timeMs });

/** A member in term 5, which has applied entry 10 and committed entry 12, both of term 4. */
const applied = [at(8n, 4n, 100), at(10n, 4n)];
const check = new HistoryCheck({
  node: {
    term: 5n,
    log: { committed: 12n, term: (index) => (index === 12n ? 4n : undefined) } as LogView,
    awaitsFirstAgreement: (member) => member === 2n,
  },
  landmarks: () => applied,
});

test("only appends for a follower that has accepted none carry the landmarks", () => {
  const messages = [
    { type: "AppendEntries", to: 2n },
    { type: "AppendEntries", to: 3n },
    { type: "Heartbeat", to: 2n },
  ] as Message[];
  expect(check.withLandmarks(messages)).toEqual([
    { ...messages[0], landmarks: applied },
    ...messages.slice(1),
  ]);
});

test.each([
  ["an applied entry", at(8n, 4n, 101)],
  ["an entry that is committed and not yet applied", at(12n, 5n)],
])("a leader that lacks %s ends the member", (_, landmark) => {
  expect(check.conflictWith({ term: 5n, landmarks: [landmark] })).toEqual(new AheadOfLeaderError(12n));
});

test.each([
  ["continues the history", { term: 6n, landmarks: [...applied, at(13n, 6n)] }],
  ["sends no landmarks", { term: 6n }],
  ["has another history in an earlier term", { term: 4n, landmarks: [at(8n, 4n, 101)] }],
])("a leader that %s is left to the core", (_, sender) => {
  expect(check.conflictWith(sender)).toBeUndefined();
});
