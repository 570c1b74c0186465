import { expect, it, vi } from "vitest";
import type { PeerHello } from "../transport/types.ts";
import { changeMembership } from "./member-admin.ts";
import { hasOtherScheme, MovedPeers } from "./moved-peers.ts";

vi.mock("./member-admin.ts");

it.each([
  ["http://a:4001", "https://a:4001", true],
  ["https://a:4001", "http://a:4001", true],
  ["http://a:4001", "http://a:4001", false],
  ["https://proxy.example", "http://a:4001", false],
  ["http://a:4001", "", false],
])("the URL for clients %s becomes %s: %s", (recorded, told, expected) => {
  expect(hasOtherScheme(recorded, told)).toBe(expected);
});

/** Returns the changes of members that a leader proposes after it has heard member 2 and reached it at `reachedAt`. */
function changesAfter(
  heard: Pick<PeerHello, "peerUrl" | "clientUrl">,
  reachedAt: string,
  isReachedFirst = false,
): unknown[] {
  const configuration = { voters: [2n], learners: [], outgoing: [] };
  const member = {
    isLeader: true,
    record: () => ({ peerUrl: "http://b:4101", clientUrl: "http://b:4001" }),
    node: { configuration: { configuration, index: 1n } },
  };
  const timers: (() => void)[] = [];
  const clock = { nowMs: () => 0, after: (_ms: number, task: () => void) => timers.push(task) };
  const parts = { member: () => member, clock, limits: {}, log: { record: () => {} } };
  const moved = new MovedPeers(parts as unknown as ConstructorParameters<typeof MovedPeers>[0]);
  vi.mocked(changeMembership).mockClear();
  if (isReachedFirst) moved.reached(2n, reachedAt);
  moved.admitted({ from: 2n, ...heard } as PeerHello);
  if (!isReachedFirst) moved.reached(2n, reachedAt);
  timers.shift()?.();
  return vi.mocked(changeMembership).mock.calls.flatMap(([, { target }]) => target);
}

it("a new scheme for clients is recorded, also if the member is reached at its IP address", () => {
  const heard = { peerUrl: "http://b:4101", clientUrl: "https://b:4001" };
  expect(changesAfter(heard, "http://10.0.0.2:4101")).toMatchObject([heard]);
});

it("a new peer URL is recorded only if the member is reached there", () => {
  const heard = { peerUrl: "http://new:4101", clientUrl: "http://new:4001" };
  expect(changesAfter(heard, "http://10.0.0.2:4101")).toEqual([]);
  expect(changesAfter(heard, heard.peerUrl)).toMatchObject([heard]);
});

it("a new peer URL is recorded if the member was reached there before its first hello", () => {
  const heard = { peerUrl: "http://new:4101", clientUrl: "http://new:4001" };
  expect(changesAfter(heard, "http://b:4101", true)).toEqual([]);
  expect(changesAfter(heard, heard.peerUrl, true)).toMatchObject([heard]);
});
