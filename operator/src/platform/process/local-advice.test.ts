import { expect, test } from "vitest";
import { inputFromScenario, type Scenario } from "../../../testing/scenario.ts";
import { plan } from "../../plan/plan.ts";
import { localAdvice } from "./local-advice.ts";

const wordsOfKubernetes = /claim|volume|resource|pod|kubectl|spec\.storage/;

/** The messages of the plan for slots that report `says`. */
function adviceFor(says: readonly string[], scenario: Scenario, forbidden = wordsOfKubernetes): string {
  const slots = says.map((text) => ({ says: text }));
  const input = inputFromScenario({ spec: { replicas: says.length }, slots, ...scenario });
  const advice = localAdvice({
    folder: "/s",
    slots: input.slots,
    leader: input.configuration?.leader,
    dataDir: (slot: number) => `/s/replica-${slot}`,
    clientUrl: (slot: number) => `http://r${slot}`,
  });
  const messages = plan({ ...input, advice }).findings.map(({ message }) => message);
  expect(messages.join("\n")).not.toMatch(forbidden);
  return messages.join("\n");
}

function withVoters(ids: string): Scenario {
  const state = {
    role: "Follower",
    caughtUp: true,
    health: "Healthy",
    since: "1970-01-01T02:30:00.000Z",
  } as const;
  return { status: { members: [...ids].map((id, slot) => ({ id, name: `r${slot}`, slot, ...state })) } };
}

const recovery =
  "run `rstore recover /s/replica-2 --in-place` and the command that it prints, delete /s/status.json, and start";

test("the advice for a lost majority recovers the directory that is left", () => {
  const advice = adviceFor(["blank a2", "blank b2", "leaderless c"], withVoters("abc"));
  expect(advice).toContain(recovery);
  expect(advice).toContain("To delete all data, stop the store and run `rstore local wipe --data /s`");
});

test("the advice for a lost majority is the same if the status was lost, too", () => {
  const says = ["blank a", "blank b", "leaderless c 90000"];
  expect(adviceFor(says, { status: { clusterId: null } } as unknown as Scenario)).toContain(recovery);
});

test("the advice for a lost majority compares the directories if several are left", () => {
  const says = ["leaderless a", "blank b2", "blank c2", "blank d2", "leaderless e"];
  expect(adviceFor(says, withVoters("abcde"))).toContain("`rstore recover /s/replica-0 /s/replica-4`");
});

test("the advice for a lost majority names no recovery if no directory is left", () => {
  expect(adviceFor(["blank a2", "blank b2", "blank c2"], withVoters("abc"))).not.toContain("recover");
});

test("the advice for a lost majority names no recovery of a directory that has lost its store", () => {
  expect(adviceFor(["blank a2", "blank b2", "lost-store c"], withVoters("abc"))).not.toContain("recover");
});

test("the advice for two clusters names the status, which may be all that is left of one", () => {
  expect(adviceFor(["foreign x", "blank b", "blank c"], withVoters("abc"))).toContain(
    "delete /s/status.json",
  );
});

test("the advice for a lost first member names its directory", () => {
  const status = { clusterId: null, bootstrap: { clusterId: "c1", memberId: "a" } };
  expect(adviceFor(["blank a2"], { status } as unknown as Scenario)).toContain("put its directory back");
});

test("the advice for a damaged disk keeps its directory", () => {
  const advice = adviceFor(["damaged", "removed b@9"], {
    status: { clusterId: null },
  } as unknown as Scenario);
  expect(advice).toContain("Keep the directories until");
});

test("the advice for a full disk does not name the size of a volume", () => {
  const advice = adviceFor(["no-room a"], { configuration: { voters: "a", leader: "a" } });
  expect(advice).toContain(
    "`rstore compact REVISION`), remove other files from the disk, or enlarge the disk",
  );
});

test("the advice for two clusters keeps the directories while one can't be read", () => {
  expect(adviceFor(["foreign x", "silent 30", "blank c"], withVoters("abc"))).toContain(
    "so keep its directories until you know the cluster of slot 1",
  );
});

test("the advice for a process that does not start names its log", () => {
  const slots = [{ says: "member a" }, { says: "member b" }, { says: "silent 700", replica: "Starting" }];
  const advice = adviceFor(["", "", ""], { slots, configuration: { voters: "a b c", leader: "a" } });
  expect(advice).toContain("slot 2 has not started for ten minutes: see its log");
});

test("the advice for a directory that was deleted in use warns against stopping the store", () => {
  const slots = [{ says: "lost-directory a", claim: "none" }];
  expect(adviceFor([""], { slots, configuration: { voters: "a", leader: "a" } }, /pod/)).toContain(
    "its data is lost when its process ends. Don't stop the store: raise spec.replicas to 3",
  );
});

test("the advice for copies of one directory names the copy that the members refuse", () => {
  const says = ["member a", "refused b", "member c", "member b"];
  expect(adviceFor(says, { configuration: { voters: "a b c", leader: "a" } })).toContain(
    "Stop the store, move away /s/replica-1, which the other members refuse, and start the store again",
  );
});

test("the advice for copies that all serve is to export the keys of each copy first", () => {
  expect(adviceFor(["member a", "member a"], {})).toMatch(
    /`rstore export --serializable --endpoints http:\/\/r0 r0.jsonl`.*http:\/\/r1 r1.jsonl`.*all but one/,
  );
});

test("the advice for copies of a blank directory has no export", () => {
  const advice = adviceFor(["blank a", "blank a"], { status: { clusterId: null } } as unknown as Scenario);
  expect(advice).toContain("Stop the store, move away all but one");
  expect(advice).not.toContain("export");
});

test("the advice for a leader on an old directory is to export its keys and move that directory away", () => {
  const slots = [{ says: "leaderless b", configured: 7 }, { says: "member a" }];
  expect(adviceFor(["", ""], { slots, configuration: { voters: "a", leader: "a", index: 1 } })).toMatch(
    /--endpoints http:\/\/r1 r1.jsonl`.*move away \/s\/replica-1, and start the store again/,
  );
});

test("the advice for a refused leader names the directories of all old copies", () => {
  const says = ["refused-serving a", "refused-serving b", "leaderless c"];
  expect(adviceFor(says, { configuration: { voters: "a b c", dead: "c" } })).toContain(
    "move away /s/replica-0 and /s/replica-1, and",
  );
});
