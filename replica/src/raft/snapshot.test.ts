import { expect, test } from "vitest";
import { encodeConfiguration } from "./confchange/codec.ts";
import { describeMessage } from "./describe.ts";
import { configuration, entry, SoloMember } from "./solo-member.ts";
import type { InstallSnapshot } from "./types.ts";

function installSnapshot(index: bigint, term: bigint): InstallSnapshot {
  const inForce = { index: 1n, configuration: configuration([1n, 2n, 3n]) };
  return {
    type: "InstallSnapshot",
    from: 2n,
    to: 1n,
    term: 2n,
    snapshot: { index, term, configuration: inForce },
  };
}

test("a log that contains the end of the snapshot keeps its later entries, which may be acknowledged", () => {
  const solo = SoloMember.born([1n, 2n, 3n]);
  solo.append(2n, 2n, [1n, 1n], [entry(2n, 2n), entry(3n, 2n), entry(4n, 2n)]);
  solo.drain();
  solo.node.step(installSnapshot(3n, 2n));
  const ready = solo.node.ready();
  expect(ready.snapshot).toBeUndefined();
  expect(ready.messages.map(describeMessage)).toEqual(["1->2 AppendEntriesResponse term=2 index=3"]);
  expect(solo.node.status()).toMatchObject({ commit: 3n, lastIndex: 4n });
});

test("a snapshot that ends below the commit index is answered with the commit index and dropped", () => {
  const solo = SoloMember.born([1n, 2n, 3n]);
  solo.append(2n, 2n, [1n, 1n], [entry(2n, 2n), entry(3n, 2n)], 3n);
  solo.drain();
  solo.node.step(installSnapshot(2n, 2n));
  expect(solo.drain().map(describeMessage)).toEqual(["1->2 AppendEntriesResponse term=2 index=3"]);
});

test("the status says that a follower needs a snapshot before the leader has one", () => {
  const solo = SoloMember.born([1n, 2n, 3n]);
  solo.lead([2n, 3n]);
  solo.node.peerUnreachable(3n);
  for (const text of ["a", "b"]) solo.node.propose(Buffer.from(text));
  solo.drain();
  solo.acknowledge(2n, 4n);
  expect(solo.node.status().members[2]).toMatchObject({ next: 3n, needsSnapshot: false });
  solo.storage.setApplied(4n, solo.node.configuration);
  solo.storage.compact(4n);
  expect(solo.node.status().members[2]).toMatchObject({ state: "probe", needsSnapshot: true });
});

/** A leader whose log begins at index 5, and that is sending member 3 a snapshot at index 6. */
function sendingSnapshot(): SoloMember {
  const solo = SoloMember.born([1n, 2n, 3n]);
  solo.lead([2n, 3n]);
  for (const text of ["a", "b", "c", "d"]) solo.node.propose(Buffer.from(text));
  solo.drain();
  solo.acknowledge(2n, 6n);
  solo.storage.setApplied(6n, solo.node.configuration);
  solo.storage.createSnapshot();
  solo.storage.compact(4n);
  solo.node.peerUnreachable(3n);
  solo.node.step({ type: "HeartbeatResponse", from: 3n, to: 1n, term: 2n, readSequence: 0n });
  expect(solo.drain()).toMatchObject([{ type: "InstallSnapshot", to: 3n, snapshot: { index: 6n } }]);
  return solo;
}

test("replication resumes after an earlier snapshot if the log continues from it (etcd-io/raft#110)", () => {
  const solo = sendingSnapshot();
  solo.acknowledge(3n, 4n);
  expect(solo.node.status().members[2]).toMatchObject({ state: "replicate", match: 4n, next: 7n });
});

test("a late acknowledgement of compacted entries does not send the snapshot again", () => {
  const solo = sendingSnapshot();
  const response = { type: "AppendEntriesResponse", from: 3n, to: 1n, term: 2n, index: 3n } as const;
  solo.node.step({ ...response, rejected: false, hintIndex: 0n, hintTerm: 0n });
  expect(solo.drain()).toEqual([]);
  expect(solo.node.status().members[2]).toMatchObject({ state: "snapshot", match: 3n, next: 7n });
});

test("two snapshots close together are both written, and applying continues after the second (A16)", () => {
  const solo = SoloMember.born([1n, 2n, 3n]);
  solo.drain();
  solo.node.step(installSnapshot(10n, 2n));
  const first = solo.node.ready();
  solo.node.step(installSnapshot(20n, 2n));
  const second = solo.node.ready();
  solo.append(2n, 2n, [2n, 20n], [entry(21n, 2n)], 21n);
  expect([first.snapshot?.index, second.snapshot?.index]).toEqual([10n, 20n]);
  solo.write(first);
  expect(solo.node.status()).toMatchObject({ applied: 10n, firstIndex: 21n, lastIndex: 21n });
  expect(solo.node.ready().committedEntries).toEqual([]);
  solo.write(second);
  expect(solo.node.status()).toMatchObject({ applied: 20n, commit: 21n });
  expect(solo.node.ready().committedEntries.map((e) => e.index)).toEqual([21n]);
});

test("a snapshot beyond entries that are being applied is installed", () => {
  const solo = SoloMember.born([1n, 2n, 3n]);
  solo.drain();
  solo.append(2n, 2n, [1n, 1n], [entry(2n, 2n), entry(3n, 2n)], 3n);
  const handedOut = solo.node.ready();
  expect(handedOut.committedEntries.map((e) => e.index)).toEqual([2n, 3n]);
  solo.write(handedOut);
  solo.node.step(installSnapshot(10n, 2n));
  const install = solo.node.ready();
  solo.node.applied(2n);
  solo.write(install);
  solo.node.applied(3n);
  expect(solo.node.status()).toMatchObject({ applied: 10n, commit: 10n });
});

test("the configuration of the snapshot replaces those of the log", () => {
  const solo = SoloMember.born([1n, 2n, 3n]);
  solo.drain();
  const message = installSnapshot(10n, 2n);
  const inForce = { index: 7n, configuration: configuration([2n, 3n], [1n]) };
  solo.node.step({ ...message, snapshot: { ...message.snapshot, configuration: inForce } });
  solo.drain();
  expect(solo.node.status()).toMatchObject({ configuration: inForce, committedConfiguration: inForce });
  solo.node.campaign();
  expect(solo.node.status().role).toBe("follower");
});

test("a snapshot replaces an uncommitted configuration with a higher index than its own (openraft#1808)", () => {
  const solo = SoloMember.born([1n, 2n, 3n]);
  const data = encodeConfiguration(configuration([1n, 2n, 3n], [4n]));
  solo.append(3n, 1n, [1n, 1n], [{ index: 2n, term: 1n, type: "configuration", data }]);
  solo.drain();
  expect(solo.node.configuration.index).toBe(2n);
  const message = installSnapshot(10n, 2n);
  solo.node.step(message);
  solo.drain();
  expect(solo.node.configuration).toEqual(message.snapshot.configuration);
});
