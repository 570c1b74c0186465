import { describe, expect, it } from "vitest";
import type { Replica } from "../runtime/replica.ts";
import { ReplicaError } from "../runtime/replica-api.ts";
import { Identities } from "./identities.ts";
import { Passwords } from "./passwords.ts";

const password = await new Passwords().hash("secret");

/** A member that knows the user alice, and whose linearizable reads fail. */
function failingWith(reason: ReplicaError["reason"]): Identities {
  const rules = {
    isEnabled: true,
    revision: 1,
    tokenKey: new Uint8Array(32),
    user: (name: string) => (name === "alice" ? { name, password, sinceRevision: 1 } : undefined),
  };
  const read = () => Promise.reject(new ReplicaError(reason, "the read failed"));
  return new Identities({ rules, read } as unknown as Replica);
}

const options = { deadlineMs: Number.POSITIVE_INFINITY };

describe("a member without a majority", () => {
  const reason = "deadline-exceeded";

  it("logs in a user whom it knows", async () => {
    const identities = failingWith(reason);
    const { token } = await identities.login("alice", "secret", options);
    expect(
      await identities.callerOf({ token, password: undefined, certificateName: undefined }),
    ).toMatchObject({ user: "alice" });
  });

  it.each([
    ["alice", "changed"],
    ["bob", "secret"],
  ])("neither logs in %s with the password %s, nor calls it wrong", async (user, given) => {
    await expect(failingWith(reason).login(user, given, options)).rejects.toMatchObject({ reason });
  });
});

it("a replica that is not ready logs in nobody", async () => {
  const login = failingWith("not-ready").login("alice", "secret", options);
  await expect(login).rejects.toMatchObject({ reason: "not-ready" });
});
