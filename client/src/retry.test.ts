import { describe, expect, test } from "vitest";
import { AttemptError } from "./attempt-error.ts";
import { type ErrorFacts, type Reason, reasons } from "./errors.ts";
import { backoffMs, decideRetry, passes } from "./retry.ts";

function decide(reason: Reason, applied: "no" | "maybe", write: boolean, remainingMs = 1_000) {
  const error = new AttemptError(reason, "failed", { applied });
  return decideRetry({ write, error, attempts: 1, elapsedMs: 5, remainingMs, random: 0.5 });
}

test("an election is a temporary failure; a failed compare is not", () => {
  expect(passes({ reason: "no-leader", facts: {} })).toBe(true);
  expect(passes({ reason: "compare-failed", facts: {} })).toBe(false);
});

test("a timeout of the last attempt does not hide why the connection failed before", () => {
  const earlierError = new AttemptError("unavailable", "use an https URL", { applied: "no" });
  const error = new AttemptError("deadline-exceeded", "no answer", { applied: "maybe" });
  const times = { attempts: 3, elapsedMs: 2_000, remainingMs: 0, random: 0.5 };
  const message = expect.stringContaining("no answer; an earlier attempt failed: use an https URL");
  expect(decideRetry({ write: true, error, earlierError, ...times })).toMatchObject({
    error: { message, outcome: "unknown", cause: earlierError },
  });
});

describe("what is tried again", () => {
  test("never a write that may have been applied, whatever the reason (D9)", () => {
    for (const reason of reasons) {
      const decision = decide(reason, "maybe", true);
      expect(decision.type, reason).toBe("fail");
      if (decision.type === "fail") expect(decision.error.outcome).toBe("unknown");
    }
  });

  test("a write of a session whose outcome is unknown, unless the session has forgotten its result", () => {
    const decideFor = (facts: ErrorFacts) => {
      const error = new AttemptError("outcome-unknown", "failed", { applied: "maybe", facts });
      const times = { attempts: 1, elapsedMs: 5, remainingMs: 1_000, random: 0.5 };
      return decideRetry({ write: true, once: true, error, ...times });
    };
    expect(decideFor({})).toMatchObject({ type: "retry" });
    expect(decideFor({ subject: "request_id" })).toMatchObject({ error: { outcome: "unknown" } });
  });

  test("a write that was certainly not applied, if the failure is temporary", () => {
    for (const reason of reasons) {
      const decision = decide(reason, "no", true);
      expect(decision.type, reason).toBe(passes({ reason, facts: {} }) ? "retry" : "fail");
      if (decision.type === "fail") expect(decision.error.outcome).toBe("not-applied");
    }
  });

  test("a read, if the failure is temporary; its outcome is never unknown", () => {
    for (const reason of reasons) {
      const decision = decide(reason, "maybe", false);
      expect(decision.type, reason).toBe(passes({ reason, facts: {} }) ? "retry" : "fail");
      if (decision.type === "fail") expect(decision.error.outcome).toBe("not-applied");
    }
  });

  test("not a transaction with too many operations", () => {
    const facts = { subject: "txn_max_operations", limit: 128n };
    const error = new AttemptError("limit-exceeded", "failed", { applied: "no", facts });
    const attempt = { write: true, attempts: 1, elapsedMs: 5, remainingMs: 1_000, random: 0.5 };
    expect(decideRetry({ ...attempt, error }).type).toBe("fail");
  });

  test("nothing, if the deadline comes before the next attempt", () => {
    expect(decide("no-leader", "no", true, 1).type).toBe("fail");
    // An attempt took 50 ms: the next one would end as a timeout, which hides why this one failed.
    const error = new AttemptError("unavailable", "refused", { applied: "no" });
    const attempt = { write: false, error, attempts: 4, elapsedMs: 200, random: 0 };
    expect(decideRetry({ ...attempt, remainingMs: 80 })).toMatchObject({ error: { reason: "unavailable" } });
    expect(decideRetry({ ...attempt, remainingMs: 100 }).type).toBe("retry");
  });
});

test("a write that its session refused, and that was never applied, is not said to be possibly applied", () => {
  const message = "an earlier attempt of this write may have been applied";
  const error = new AttemptError("session-not-found", message, { applied: "maybe" });
  const attempt = {
    write: true,
    once: true,
    error,
    attempts: 9,
    elapsedMs: 5_000,
    remainingMs: 1,
    random: 0,
  };
  const renumbered = decideRetry({ ...attempt, renumbered: true });
  expect(renumbered).toMatchObject({ type: "fail", error: { outcome: "not-applied" } });
  if (renumbered.type === "fail") expect(renumbered.error.message).not.toContain("may have been");
  expect(decideRetry(attempt)).toMatchObject({ type: "fail", error: { outcome: "unknown" } });
});

test("an unknown outcome is said once, also of a change that is retried like a read", () => {
  const error = new AttemptError("outcome-unknown", "it may be applied", { applied: "maybe" });
  for (const write of [true, false]) {
    const attempt = { write, error, attempts: 1, elapsedMs: 5, remainingMs: 1, random: 0 };
    const expected = { outcome: "unknown", message: "it may be applied" };
    expect(decideRetry(attempt)).toMatchObject({ type: "fail", error: expected });
  }
});

test("the delay doubles up to half a second, with a random factor between a half and one", () => {
  expect([1, 2, 3, 7, 50].map((attempts) => backoffMs(attempts, 0))).toEqual([5, 10, 20, 250, 250]);
  expect(backoffMs(50, 1)).toBe(500);
});
