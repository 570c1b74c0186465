import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { AttemptError } from "./attempt-error.ts";
import { type Login, LoginRace } from "./login-race.ts";
import type { Channel, ReplicaConnection } from "./transport.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const login: Login = { authorization: "Bearer token", renewAtMs: 0 };
const lost = new AttemptError("unavailable", "the connection is lost", { applied: "no" });

/** The connections a, b and c wait for a login, which has been sent to a. */
async function threeWaiting() {
  const asked: PromiseWithResolvers<Login>[] = [];
  const ended: string[] = [];
  const onLogin = vi.fn();
  const logIn = (): Promise<Login> => {
    asked.push(Promise.withResolvers());
    return asked.at(-1)!.promise;
  };
  const race = new LoginRace(Promise.resolve(logIn), onLogin);
  for (const name of ["a", "b", "c"]) {
    race
      .join({} as ReplicaConnection, async () => ({}) as Channel)
      .then(
        () => ended.push(name),
        (error: AttemptError) => ended.push(`${name}: ${error.reason}`),
      );
  }
  await vi.advanceTimersByTimeAsync(0);
  return { race, asked, ended, onLogin };
}

test("a login that is answered at once is sent to one replica", async () => {
  const { asked, ended } = await threeWaiting();
  asked[0]!.resolve(login);
  await vi.runAllTimersAsync();
  expect([asked.length, ended]).toEqual([1, ["a", "b", "c"]]);
});

test("a slow login is also sent to the next replica, whose connection then opens first", async () => {
  const { asked, ended, onLogin } = await threeWaiting();
  await vi.advanceTimersToNextTimerAsync();
  asked[1]!.resolve(login);
  asked[0]!.resolve({ ...login, authorization: "Bearer late" });
  await vi.runAllTimersAsync();
  expect([asked.length, ended]).toEqual([2, ["b", "a", "c"]]);
  expect(onLogin.mock.calls).toEqual([[login]]);
});

test("a replica that fails ends only the wait of its own connection", async () => {
  const { race, asked, ended } = await threeWaiting();
  for (const at of [0, 1, 2]) {
    expect([ended.length, race.isOver]).toEqual([at, false]);
    asked[at]!.reject(lost);
    await vi.advanceTimersByTimeAsync(0);
  }
  expect([ended.length, race.isOver]).toEqual([3, true]);
});

test("a wrong password is not sent to the other replicas", async () => {
  const { asked, ended } = await threeWaiting();
  asked[0]!.reject(new AttemptError("unauthenticated", "the password is wrong", { applied: "no" }));
  await vi.runAllTimersAsync();
  expect(asked).toHaveLength(1);
  expect(ended).toEqual(["a: unauthenticated", "b: unauthenticated", "c: unauthenticated"]);
});
