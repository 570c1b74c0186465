import { expect, it } from "vitest";
import { KubeError, type KubeErrorCode } from "../kube/kube-error.ts";
import { ControllerLateError, StepOutdatedError } from "../platform/step-outdated-error.ts";
import { lastingFailureFrom, refusalFrom } from "./refusal.ts";

it.each<[code: KubeErrorCode, refused: boolean]>([
  ["invalid", true],
  ["forbidden", true],
  ["conflict", false],
  ["not-found", false],
  ["too-many-requests", false],
  ["unavailable", false],
  ["namespace-terminating", false],
])("%s is reported as trouble: %s", (code, refused) => {
  const finding = refusalFrom(new KubeError(code, "apply StatefulSet ns/demo: requests exceed limits"));
  expect(finding?.level).toBe(refused ? "trouble" : undefined);
  if (refused) expect(finding?.message).toContain("requests exceed limits");
});

it("a plan without a refusal has no finding, and a message fits into an Event", () => {
  expect(refusalFrom(undefined)).toBeUndefined();
  expect(refusalFrom(new KubeError("invalid", "x".repeat(5_000)))?.message.length).toBeLessThan(1_024);
});

it.each(["", "x"])("a long message is cut between characters (prefix %j)", (prefix) => {
  const finding = refusalFrom(new KubeError("invalid", prefix + "😀".repeat(1_000)));
  expect(finding?.message).toMatch(/😀…$/u);
});

it("a controller that is late twice in a row is reported, and an outdated step is not", () => {
  const late = new ControllerLateError("no recount");
  expect(lastingFailureFrom(late, undefined)).toBeUndefined();
  expect(lastingFailureFrom(late, "no recount")).toMatchObject({ level: "trouble", message: "no recount" });
  expect(lastingFailureFrom(new StepOutdatedError("outdated"), "outdated")).toBeUndefined();
});

it.each([{ status: 500 }, { status: 503 }, { status: 504 }, {}])(
  "a call that fails with %j is reported when it fails twice in a row",
  (answer) => {
    const failure = new KubeError("unavailable", "apply Service ns/demo: timeout", answer);
    expect(lastingFailureFrom(failure, undefined)).toBeUndefined();
    expect(lastingFailureFrom(failure, failure.message)?.message).toContain(failure.message);
  },
);

it("an eviction that waits for the disruption budget is not reported", () => {
  const failure = new KubeError("too-many-requests", "evict pod ns/demo-1: budget", { status: 429 });
  expect(lastingFailureFrom(failure, failure.message)).toBeUndefined();
});
