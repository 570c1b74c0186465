import { expect, it } from "vitest";
import { Passwords } from "./passwords.ts";

const outcome = (call: Promise<boolean>): Promise<unknown> => call.catch(({ reason }) => reason);

it("guessing the passwords of one user keeps nobody else from logging in", async () => {
  const passwords = new Passwords();
  const [alice, bob] = [await passwords.hash("secret"), await passwords.hash("secret")];
  const guesses = Array.from({ length: 100 }, (_, at) => outcome(passwords.isRight(`guess ${at}`, alice)));
  expect(await passwords.isRight("secret", bob)).toBe(true);
  const answers = await Promise.all(guesses);
  expect(answers.filter((answer) => answer === "limit-exceeded")).toHaveLength(84);
  expect(answers.filter((answer) => answer === false)).toHaveLength(16);
  expect(await passwords.isRight("secret", alice)).toBe(true);
});

it("a thousand clients of a user log in at once with one hash", async () => {
  const passwords = new Passwords();
  const stored = await passwords.hash("secret");
  const logins = Array.from({ length: 1000 }, () => passwords.isRight("secret", stored));
  expect(new Set(await Promise.all(logins))).toEqual(new Set([true]));
});

it("the password of one user is wrong for another user who logs in with it at the same time", async () => {
  const passwords = new Passwords();
  const stored = [await passwords.hash("secret"), await passwords.hash("other")];
  expect(await Promise.all(stored.map((hash) => passwords.isRight("secret", hash)))).toEqual([true, false]);
});

it("two logins run and 256 wait, and more are refused", async () => {
  const passwords = new Passwords();
  const cheapHash = (user: number) => `scrypt$16$1$1$${btoa(`user ${user}`)}$${"A".repeat(43)}`;
  const logins = Array.from({ length: 300 }, (_, user) =>
    outcome(passwords.isRight("guess", cheapHash(user))),
  );
  expect(await Promise.all(logins)).toEqual([...Array(258).fill(false), ...Array(42).fill("limit-exceeded")]);
});
