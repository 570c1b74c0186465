import { describe, expect, it } from "vitest";
import type { Replica } from "../runtime/replica.ts";
import { ReplicaError } from "../runtime/replica-api.ts";
import { Identities } from "./identities.ts";
import { Passwords } from "./passwords.ts";
import { Tokens } from "./tokens.ts";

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
      await identities.callerOf({
        token,
        password: undefined,
        certificateName: undefined,
        isEncrypted: false,
      }),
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

describe("a password that is set while the member checks one", () => {
  /** The password of alice is "secret" when the member first looks at her, and `next` from then on. */
  async function changingTo(next: string): Promise<Identities> {
    const later = { name: "alice", password: await new Passwords().hash(next), sinceRevision: 2 };
    const earlier = [{ name: "alice", password, sinceRevision: 1 }];
    const user = () => earlier.shift() ?? later;
    const rules = { isEnabled: true, revision: 2, tokenKey: new Uint8Array(32), user };
    return new Identities({ rules, read: async () => {} } as unknown as Replica);
  }

  it.each(["secret", "changed"])("is accepted if it is %s, and gives a valid login", async (next) => {
    const identities = await changingTo(next);
    const { token } = await identities.login("alice", next, options);
    expect(
      await identities.callerOf({
        token,
        password: undefined,
        certificateName: undefined,
        isEncrypted: false,
      }),
    ).toMatchObject({ user: "alice" });
  });

  it("replaces the old one at once", async () => {
    const login = (await changingTo("changed")).login("alice", "secret", options);
    await expect(login).rejects.toMatchObject({ reason: "unauthenticated" });
  });
});

describe("a login that another member has given", () => {
  /** Judges a login of alice since `loginRevision`, at a member that has applied revision 2 and can't catch up. */
  async function callerSince(loginRevision: number): Promise<unknown> {
    const tokenKey = new Uint8Array(32);
    const user = () => ({ name: "alice", password, sinceRevision: 2 });
    const read = () => Promise.reject(new ReplicaError("deadline-exceeded", "the read failed"));
    const replica = { rules: { isEnabled: true, revision: 2, tokenKey, user }, read };
    const { token } = await new Tokens().create("alice", loginRevision, tokenKey);
    const credentials = { token, password: undefined, certificateName: undefined, isEncrypted: false };
    return new Identities(replica as unknown as Replica).callerOf(credentials);
  }

  it("is valid for the current password", async () => {
    expect(await callerSince(2)).toMatchObject({ user: "alice" });
  });

  it("has ended if the password was changed since", async () => {
    await expect(callerSince(1)).rejects.toMatchObject({ reason: "unauthenticated" });
  });

  it("is not called invalid by a member that lags behind it", async () => {
    await expect(callerSince(3)).rejects.toMatchObject({ reason: "not-ready" });
  });
});
