import { expect, it, vi } from "vitest";
import type { PeerHello } from "../transport/types.ts";
import { changeMembership } from "./member-admin.ts";
import { MovedPeers } from "./moved-peers.ts";
import type { Whereabouts } from "./whereabouts.ts";

vi.mock("./member-admin.ts");

const log = { record: vi.fn() };

/** Returns the changes of members that a leader proposes after `events`. Its peer is member 2. */
function changesAfter(events: (moved: MovedPeers) => void, leaderUrl = "http://a:4101"): unknown[] {
  const configuration = { voters: [2n], learners: [], outgoing: [] };
  const member = {
    isLeader: true,
    record: () => ({ name: "b", peerUrl: "http://b:4101", clientUrl: "http://b:4001" }),
    node: { configuration: { configuration, index: 1n } },
  };
  const timers: (() => void)[] = [];
  const clock = { nowMs: () => 0, after: (_ms: number, task: () => void) => timers.push(task) };
  const parts = {
    member: () => member,
    whereabouts: { peerUrl: leaderUrl },
    clock,
    limits: { rememberedPeersMax: 3 },
    log,
  };
  const moved = new MovedPeers(parts as unknown as ConstructorParameters<typeof MovedPeers>[0]);
  vi.mocked(changeMembership).mockClear();
  events(moved);
  timers.shift()?.();
  return vi.mocked(changeMembership).mock.calls.flatMap(([, { target }]) => target);
}

const elsewhere = { name: "new", peerUrl: "http://new:4101", clientUrl: "http://new:4001" };

const heardThenReached = (heard: Whereabouts, reachedAt: string): unknown[] =>
  changesAfter((moved) => {
    moved.admitted({ from: 2n, ...heard } as PeerHello);
    moved.reached(2n, reachedAt);
  });

const reachedThenHeard = (reachedAt: string, reachedBetween: readonly bigint[] = []): unknown[] =>
  changesAfter((moved) => {
    moved.reached(2n, reachedAt);
    for (const other of reachedBetween) moved.reached(other, "http://other:4101");
    moved.admitted({ from: 2n, ...elsewhere } as PeerHello);
  });

it("a new scheme for clients is recorded, also if the member is reached at its IP address", () => {
  const heard = { name: "b", peerUrl: "http://b:4101", clientUrl: "https://b:4001" };
  expect(heardThenReached(heard, "http://10.0.0.2:4101")).toMatchObject([heard]);
});

it("a new peer URL is recorded only if the member is reached there", () => {
  expect(heardThenReached(elsewhere, "http://10.0.0.2:4101")).toEqual([]);
  expect(heardThenReached(elsewhere, elsewhere.peerUrl)).toMatchObject([elsewhere]);
});

it("a new peer URL is recorded if the member was reached there before its first hello", () => {
  expect(reachedThenHeard("http://b:4101")).toEqual([]);
  expect(reachedThenHeard(elsewhere.peerUrl)).toMatchObject([elsewhere]);
});

it("the addresses of peers without a hello are limited, and the oldest is forgotten", () => {
  expect(reachedThenHeard(elsewhere.peerUrl, [3n, 4n])).toMatchObject([elsewhere]);
  expect(reachedThenHeard(elsewhere.peerUrl, [3n, 4n, 5n])).toEqual([]);
});

it.each([
  ["the new name of a member that has moved", "new", "new"],
  ["the old name of a member of 0.1.0, which reports none", "", "b"],
])("the log has %s", async (_what, name, peerName) => {
  heardThenReached({ ...elsewhere, name }, elsewhere.peerUrl);
  log.record.mockClear();
  await vi.waitFor(() =>
    expect(log.record).toHaveBeenCalledWith("peer.moved", expect.objectContaining({ peerName })),
  );
});

it("a member that is reached at its IP address is recorded anew if another member has taken its address", () => {
  const other = { from: 3n, name: "b", peerUrl: "http://b:4101", clientUrl: "http://b:4001" } as PeerHello;
  for (const isOtherFirst of [true, false]) {
    const changes = changesAfter((moved) => {
      if (isOtherFirst) moved.admitted(other);
      moved.admitted({ from: 2n, ...elsewhere } as PeerHello);
      moved.reached(2n, "http://10.0.0.2:4101");
      if (!isOtherFirst) moved.admitted(other);
    });
    expect(changes).toMatchObject([elsewhere]);
  }
});

it("a member that is reached at its IP address is recorded anew if the leader has taken its address", () => {
  const changes = changesAfter((moved) => {
    moved.admitted({ from: 2n, ...elsewhere } as PeerHello);
    moved.reached(2n, "http://10.0.0.2:4101");
  }, "http://b:4101");
  expect(changes).toMatchObject([elsewhere]);
});
