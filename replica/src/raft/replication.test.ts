import { expect, test } from "vitest";
import { describeMessage } from "./describe.ts";
import { LostCommitError, LostEntriesError } from "./log.ts";
import { MemoryStorage } from "./memory-storage.ts";
import { configuration, entry, SoloMember } from "./solo-member.ts";

test("a delayed or duplicated append removes no entries (Raft figure 2, step 3)", () => {
  const solo = SoloMember.born([1n, 2n, 3n]);
  const entries = [entry(2n, 2n), entry(3n, 2n), entry(4n, 2n)];
  solo.append(2n, 2n, [1n, 1n], entries);
  solo.drain();
  solo.append(2n, 2n, [1n, 1n], entries.slice(0, 1));
  expect(solo.node.status().lastIndex).toBe(4n);
  expect(solo.drain().map(describeMessage)).toEqual(["1->2 AppendEntriesResponse term=2 index=2"]);
});

test("the commit index does not exceed the last entry that the append covers (Raft figure 2, step 5)", () => {
  const solo = SoloMember.born([1n, 2n, 3n]);
  solo.append(2n, 2n, [1n, 1n], [entry(2n, 2n), entry(3n, 2n)]);
  solo.drain();
  // The leader of term 3 has different entries there, which it has not sent yet.
  solo.append(3n, 3n, [1n, 1n], [], 3n);
  expect(solo.node.status().commit).toBe(1n);
  solo.append(3n, 3n, [1n, 1n], [entry(2n, 3n)], 3n);
  expect(solo.node.status()).toMatchObject({ commit: 2n, lastIndex: 2n });
});

test("an append that starts below the commit index is answered with the commit index", () => {
  const solo = SoloMember.born([1n, 2n, 3n]);
  solo.append(2n, 2n, [1n, 1n], [entry(2n, 2n), entry(3n, 2n)], 3n);
  solo.drain();
  solo.append(2n, 2n, [1n, 1n], [entry(2n, 2n)]);
  expect(solo.drain().map(describeMessage)).toEqual(["1->2 AppendEntriesResponse term=2 index=3"]);
});

test("a delayed append from the start of the log does not stop a member that has compacted its log", () => {
  const solo = SoloMember.born([1n, 2n, 3n]);
  const inForce = { index: 1n, configuration: configuration([1n, 2n, 3n]) };
  const snapshot = { index: 5n, term: 2n, configuration: inForce };
  solo.node.step({ type: "InstallSnapshot", from: 2n, to: 1n, term: 2n, snapshot });
  solo.drain();
  solo.append(2n, 2n, [0n, 0n], [entry(1n, 1n), entry(2n, 2n)]);
  expect(solo.drain().map(describeMessage)).toEqual(["1->2 AppendEntriesResponse term=2 index=5"]);
  expect(solo.node.status()).toMatchObject({ firstIndex: 6n, lastIndex: 5n });
});

test("a leader that receives acknowledgements out of order counts the highest", () => {
  const solo = SoloMember.born([1n, 2n, 3n]);
  solo.lead([2n, 3n]);
  for (const text of ["a", "b", "c"]) solo.node.propose(Buffer.from(text));
  solo.drain();
  solo.acknowledge(2n, 5n);
  solo.acknowledge(2n, 3n);
  expect(solo.node.status()).toMatchObject({ commit: 5n });
  expect(solo.node.status().members.find((m) => m.id === 2n)).toMatchObject({ match: 5n, next: 6n });
});

test("a probe carries its entries again only after they were reported as lost", () => {
  const solo = SoloMember.born([1n, 2n]);
  solo.lead([2n]);
  const { node } = solo;
  const entriesAfterHeartbeat = (): number[] => {
    node.step({ type: "HeartbeatResponse", from: 2n, to: 1n, term: node.term, readSequence: 0n });
    return solo.drain().flatMap((sent) => (sent.type === "AppendEntries" ? sent.entries.length : []));
  };
  node.peerUnreachable(2n);
  expect(entriesAfterHeartbeat()).toEqual([0]);
  node.propose(Buffer.from("a"));
  expect([entriesAfterHeartbeat(), entriesAfterHeartbeat()]).toEqual([[1], [0]]);
  node.peerUnreachable(2n);
  expect([entriesAfterHeartbeat(), entriesAfterHeartbeat()]).toEqual([[1], [0]]);
  // The response to an empty probe shows that the entry has not arrived.
  solo.acknowledge(2n, 2n);
  expect(node.status().members.find(({ id }) => id === 2n)).toMatchObject({ match: 2n, next: 4n });
});

test("proposals between two Readys are sent in one append of bounded size", () => {
  const solo = SoloMember.born([1n, 2n], [], { appendMaxBytes: 25 });
  solo.lead([2n]);
  for (let i = 0; i < 5; i++) solo.node.propose(new Uint8Array(10));
  const sent = solo.drain().filter((message) => message.type === "AppendEntries");
  expect(sent.map((message) => message.entries.length)).toEqual([2, 2, 1]);
});

test("the commit index is sent with the next entry, at the next tick, or at once when callers wait", () => {
  const solo = SoloMember.born([1n, 2n, 3n], [], { heartbeatTicks: 5, electionTimeoutTicks: 20 });
  solo.lead([2n, 3n]);
  const appends = (): string[] =>
    solo
      .drain()
      .filter(({ type }) => type === "AppendEntries")
      .map(describeMessage);
  const write = (index: bigint): string[] => {
    solo.node.propose(Buffer.from("a"));
    const sent = appends();
    for (const from of [2n, 3n]) solo.acknowledge(from, index);
    expect(solo.node.status().commit).toBe(index);
    expect(appends()).toEqual([]);
    expect(solo.node.ticksUntilDue()).toBe(1);
    return sent;
  };
  write(3n);
  expect(write(4n)).toEqual([
    '1->2 AppendEntries term=2 previous=2/3 commit=3 [2/4 "a"]',
    '1->3 AppendEntries term=2 previous=2/3 commit=3 [2/4 "a"]',
  ]);
  solo.node.tellCommit(3n);
  expect(appends()).toEqual(["1->3 AppendEntries term=2 previous=2/4 commit=4 []"]);
  solo.node.tick();
  expect(appends()).toEqual(["1->2 AppendEntries term=2 previous=2/4 commit=4 []"]);
  expect(solo.node.ticksUntilDue()).toBeGreaterThan(1);
});

/** Member 1 starts with entry 2 of `term`, and gets a heartbeat from the leader of term 3 that commits index 2. */
function heartbeatAfterStart(term: bigint): SoloMember {
  const storage = MemoryStorage.bootstrapped(configuration([1n, 2n, 3n]));
  storage.append([entry(2n, term)]);
  const solo = new SoloMember(storage);
  solo.node.step({ type: "Heartbeat", from: 2n, to: 1n, term: 3n, commit: 2n, readSequence: 0n });
  return solo;
}

test("a heartbeat commits no entry that the leader may have replaced before the disk was rolled back (B2)", () => {
  expect(heartbeatAfterStart(2n).node.status().commit).toBe(1n);
});

test("a heartbeat commits an entry of the leader's own term", () => {
  expect(heartbeatAfterStart(3n).node.status().commit).toBe(2n);
});

test("a heartbeat commits an older entry only if the same leader has confirmed it by an append", () => {
  for (const [term, commit] of [
    [3n, 2n],
    [4n, 1n],
  ] as const) {
    const solo = heartbeatAfterStart(2n);
    solo.append(2n, 3n, [2n, 2n], []);
    solo.node.step({ type: "Heartbeat", from: 2n, to: 1n, term, commit: 2n, readSequence: 0n });
    expect(solo.node.status().commit).toBe(commit);
  }
});

test("a member stops if it has another entry than the one that it acknowledged to this leader (B2)", () => {
  expect(() => heartbeatAfterStart(2n).append(2n, 3n, [3n, 2n], [])).toThrow(LostEntriesError);
});

test("an append that does not match is only rejected if it is beyond the acknowledged entries, or of a later leader", () => {
  expect(() => heartbeatAfterStart(2n).append(2n, 3n, [3n, 3n], [])).not.toThrow();
  expect(() => heartbeatAfterStart(2n).append(3n, 4n, [4n, 2n], [])).not.toThrow();
});

test("a member does not blame its own disk if the leader lacks an entry that the member has committed (B2)", () => {
  const solo = heartbeatAfterStart(3n);
  solo.append(3n, 4n, [1n, 1n], []);
  expect(() => solo.append(3n, 4n, [4n, 2n], [])).toThrow(LostCommitError);
});
