import { expect, test } from "vitest";
import { encodeMemberRecords } from "../apply/member-records.ts";
import { EMPTY_CONFIGURATION } from "../raft/confchange/configuration.ts";
import type { IndexedConfiguration, MemberId } from "../raft/types.ts";
import type { PeerAddress } from "../transport/types.ts";
import { limits } from "./limits.ts";
import { PeerDirectory } from "./peer-directory.ts";
import { PeerVersions } from "./peer-versions.ts";

const voters = [1n, 2n, 3n];

/** A configuration of all three members at this index and cluster version. */
function configurationAt(index: bigint, clusterVersion: number): IndexedConfiguration {
  const records = voters.map((id) => {
    return { id, name: `r${id}`, peerUrl: `http://r${id}`, clientUrl: "", joinedIndex: 1n };
  });
  const context = encodeMemberRecords(records, clusterVersion);
  return { index, configuration: { ...EMPTY_CONFIGURATION, voters, context } };
}

/** The directory of member 1, and the peers that it connected to, call by call. */
function setUp(supported = 2) {
  const connected: MemberId[][] = [];
  const versions = new PeerVersions({ clusterVersionSupported: supported, clusterVersionMax: 0 }, limits);
  const setPeers = (peers: readonly { readonly memberId: MemberId }[]): void =>
    void connected.push(peers.map(({ memberId }) => memberId));
  return { directory: new PeerDirectory(1n, setPeers, limits, versions), versions, connected };
}

test("streams to a replica that lacks the new cluster version are closed, and its version is checked again", () => {
  const { directory, versions, connected } = setUp();
  directory.follow(configurationAt(1n, 1), 0);
  versions.judge(2n, { clusterVersionSupported: 1, clusterVersionMax: 0 }, 1);
  versions.judge(3n, { clusterVersionSupported: 2, clusterVersionMax: 0 }, 1);
  directory.follow(configurationAt(2n, 2), 0);
  expect(connected).toEqual([[2n, 3n], [3n], [2n, 3n]]);
});

test("a member that has left is dialled for a while, and is marked as removed", () => {
  let dialled: readonly PeerAddress[] = [];
  const setPeers = (peers: readonly PeerAddress[]): void => {
    dialled = peers;
  };
  const directory = new PeerDirectory(1n, setPeers, limits);
  const { configuration } = configurationAt(2n, 1);
  const withoutThird = { index: 2n, configuration: { ...configuration, voters: [1n, 2n] } };
  directory.follow(withoutThird, 0);
  expect(dialled).toMatchObject([
    { memberId: 2n, isRemoved: false },
    { memberId: 3n, isRemoved: true },
  ]);
  directory.follow(withoutThird, limits.leaverMaxMs);
  expect(dialled).toMatchObject([{ memberId: 2n }]);
});

test("a replica ends if it does not support the cluster version", () => {
  const { directory } = setUp(1);
  expect(() => directory.follow(configurationAt(2n, 2), 0)).toThrow("supports versions up to 1");
});

test("the records follow a configuration that another leader has written at the same index", () => {
  const { directory, connected } = setUp();
  const replaced = configurationAt(2n, 1);
  directory.follow(replaced, 0);
  const added = { id: 4n, name: "r4", peerUrl: "http://r4", clientUrl: "", joinedIndex: 2n };
  const context = encodeMemberRecords([...directory.records, added], 1);
  directory.follow({ index: 2n, configuration: { ...replaced.configuration, learners: [4n], context } }, 0);
  expect(directory.record(4n)).toEqual(added);
  expect(connected.at(-1)).toEqual([2n, 3n, 4n]);
});

test("a caller that became a member and was removed is no longer dialled", () => {
  const { directory, connected } = setUp();
  directory.called({ memberId: 3n, peerUrl: "http://r3" });
  const { configuration } = configurationAt(2n, 1);
  const withoutThird = { index: 2n, configuration: { ...configuration, voters: [1n, 2n] } };
  directory.follow(withoutThird, 0);
  directory.follow(withoutThird, limits.leaverMaxMs);
  expect(connected).toEqual([[3n], [2n, 3n], [2n]]);
});

test("the number of callers that are dialled without a configuration has a bound", () => {
  const { directory, connected } = setUp();
  for (let id = 2; id < 3 * limits.callersMax; id++)
    directory.called({ memberId: BigInt(id), peerUrl: `http://r${id}` });
  expect(Math.max(...connected.map(({ length }) => length))).toBe(limits.callersMax);
});
