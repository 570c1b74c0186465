import { expect, it } from "vitest";
import { sampleMember, sampleReport } from "../testing/sample-state.ts";
import { memberState, roleText } from "./members.ts";

it("shows the current leader, even if it is leaving, and not a former leader that still considers itself one", () => {
  const claims = { report: { ...sampleReport, role: "leader" } };
  expect(roleText(sampleMember(1, claims), true)).toBe("leader");
  expect(roleText(sampleMember(1, { ...claims, kind: "outgoing" }), true)).toBe("leader, leaving");
  expect(roleText(sampleMember(2, claims), false)).toBe("follower");
  expect(roleText(sampleMember(2, { report: { ...sampleReport, role: "candidate" } }), false)).toBe(
    "candidate",
  );
  expect(roleText(sampleMember(2, { reach: "silent" }), false)).toBe("voter");
  expect(roleText(sampleMember(2, { kind: "learner" }), false)).toBe("learner");
});

it("describes states in words, not only by colours", () => {
  const nowMs = 100_000;
  const state = (change: Parameters<typeof sampleMember>[1]) => memberState(sampleMember(2, change), nowMs);
  expect(state({})).toEqual({ level: "ok", text: "up" });
  expect(state({ reach: "silent", silentSinceMs: 88_000 })).toEqual({
    level: "bad",
    text: "no answer for 12 s or more",
  });
  expect(state({ reach: "silent", displaced: true }).text).toBe("another replica has its address");
  expect(state({ reach: "unasked", report: null })).toEqual({ level: "unknown", text: "not asked yet" });
  expect(state({ lag: 5_000 })).toEqual({ level: "warn", text: "catching up" });
  expect(state({ report: { ...sampleReport, problems: ["the disk is full"] } }).text).toBe(
    "the disk is full",
  );
  expect(state({ progress: { matchIndex: 1, state: "snapshot", active: true } }).text).toBe(
    "receiving a snapshot",
  );
});
