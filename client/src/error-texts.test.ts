import { Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import { describe, expect, test } from "vitest";
import { AttemptError } from "./attempt-error.ts";
import { decideRetry, errorToKeep } from "./retry.ts";
import { clientOf, failure, replica } from "./testing/client-harness.ts";
import { wireError } from "./testing/fake-replica.ts";

const lostLeader =
  "this member has lost its leader: the write may or may not have been applied; read before you repeat it";
const never = () => new Promise<never>(() => {});
const lastAttempt = { write: true, once: true, attempts: 2, elapsedMs: 5_000, remainingMs: 0, random: 0 };

function finalError(attempt: Parameters<typeof decideRetry>[0]) {
  const decision = decideRetry(attempt);
  return decision.type === "fail" ? decision.error : expect.unreachable();
}

describe("the message agrees with the outcome", () => {
  test.each([
    { later: "fail in the same way", hangs: false },
    { later: "get no answer", hangs: true },
  ])("if opening a session has an unknown outcome, and later attempts $later", async ({ hangs }) => {
    let attempts = 0;
    const openSession = () => {
      if (++attempts > 1 && hangs) return never();
      const error = wireError(Reason.OUTCOME_UNKNOWN, Outcome.UNKNOWN);
      throw Object.assign(error, { rawMessage: lostLeader });
    };
    const fake = await replica({ kv: { openSession } });
    const error = await failure(clientOf([fake]).put("a", "1", { timeoutMs: 1_000 }));
    expect(fake.batches).toEqual([]);
    expect(error.message).not.toContain("applied");
    expect(error).toMatchObject({ reason: "deadline-exceeded", outcome: "not-applied" });
  });

  test.each([
    "the deadline passed before the write was proposed; it was not applied",
    "the leader can't be reached: the write was not applied; try again",
    "this write was not applied, because of a bug in rstore: a field is missing",
  ])("if an attempt may have been applied, and the last one says: %s", (message) => {
    const error = new AttemptError("no-leader", message, { applied: "no" });
    const final = finalError({ ...lastAttempt, error, doubtful: true });
    expect(final.outcome).toBe("unknown");
    expect(final.message).not.toMatch(/not applied|try again/);
    expect(finalError({ ...lastAttempt, error }).message).toContain(message);
  });

  test("if the session has forgotten the number of a write that was never applied", () => {
    const facts = { subject: "request_id" };
    const error = new AttemptError("outcome-unknown", "no results", { applied: "maybe", facts });
    expect(finalError({ ...lastAttempt, error, renumbered: true })).toMatchObject({
      reason: "session-not-found",
      outcome: "not-applied",
    });
  });
});

describe("a timeout names the timeout of the call, not the time of its last attempt", () => {
  test("of a get", async () => {
    const client = clientOf([await replica({ batch: never })], { readAttemptTimeoutMs: 300 });
    const { message } = await failure(client.get("a", { timeoutMs: 777 }));
    expect(message).toMatch(/^no (answer|connection).* before the timeout of 777 ms ended/);
  });

  test("of a call in a request of its own", async () => {
    let attempts = 0;
    const range = () => {
      if (++attempts > 1) return never();
      throw wireError(Reason.NO_LEADER, Outcome.NOT_APPLIED);
    };
    const client = clientOf([await replica({ kv: { range } })]);
    const { message } = await failure(client.range({ timeoutMs: 1_777 }));
    expect(message).toMatch(/^no (answer|connection).* before the timeout of 1777 ms ended/);
  });
});

describe("the error of a read whose minRevision was not reached in an earlier attempt", () => {
  const lacking = "revision 9 did not arrive at this member in time; it has 2";
  const facts = { revision: 2n };
  const earlierError = new AttemptError("deadline-exceeded", lacking, { applied: "no", facts });
  const late = new AttemptError("deadline-exceeded", "no answer", { applied: "maybe" });
  const lastRead = { ...lastAttempt, write: false, earlierError };

  test("names the revision that the member had then, if the last attempt got no answer", () => {
    expect(finalError({ ...lastRead, error: late })).toMatchObject({
      message: expect.stringContaining(`no answer; an earlier attempt failed: ${lacking}`),
      facts,
    });
    expect(errorToKeep(earlierError, late)).toBe(earlierError);
  });

  test("omits the earlier revision if a replica answered the last attempt", () => {
    const error = new AttemptError("no-leader", "no leader", { applied: "no" });
    expect(finalError({ ...lastRead, error }).facts.revision).toBeUndefined();
    const newer = new AttemptError("deadline-exceeded", "it has 3", {
      applied: "no",
      facts: { revision: 3n },
    });
    expect(finalError({ ...lastRead, error: newer }).message).not.toContain("it has 2");
  });
});
