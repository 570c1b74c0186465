import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { connectAs } from "./login.ts";
import type { Channel, ReplicaConnection, RequestOptions } from "./transport.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A connection that is never `ready`, as after a silence. Its calls return the header `authorization`. */
function connectionWith(token: () => Promise<string>): ReplicaConnection {
  const channel: Channel = {
    call: async (_path, _body, { authorization }) => new TextEncoder().encode(authorization),
  };
  const plain = { ready: undefined, open: async () => channel } as ReplicaConnection;
  return connectAs({ token }, () => plain)("http://replica.example", () => {});
}

async function authorizationOf(connection: ReplicaConnection): Promise<string> {
  const channel = await connection.open();
  return new TextDecoder().decode(await channel.call("/", new Uint8Array(0), {} as RequestOptions));
}

async function timeOutLogin(connection: ReplicaConnection): Promise<void> {
  const failed = vi.fn();
  connection.open().catch(failed);
  await vi.runAllTimersAsync();
  expect(failed.mock.calls).toMatchObject([[{ reason: "deadline-exceeded", applied: "no" }]]);
}

test("a function for the secret that never returns is called again for the next login", async () => {
  const token = vi.fn(async () => "second").mockReturnValueOnce(new Promise(() => {}));
  const connection = connectionWith(token);
  await timeOutLogin(connection);
  expect(await authorizationOf(connection)).toBe("Bearer second");
});

test("a secret that arrives after the deadline is used by later calls", async () => {
  const late = Promise.withResolvers<string>();
  const token = vi.fn(() => late.promise);
  const connection = connectionWith(token);
  await timeOutLogin(connection);
  late.resolve("late");
  await vi.runAllTimersAsync();
  expect(await authorizationOf(connection)).toBe("Bearer late");
  expect(token).toHaveBeenCalledOnce();
});

test("a connection that has become silent during a login still reports that it waits for the login", async () => {
  const token = Promise.withResolvers<string>();
  const connection = connectionWith(() => token.promise);
  const opened = connection.open();
  await vi.advanceTimersByTimeAsync(0);
  expect(connection.waitsForLogin).toBe(true);
  token.resolve("token");
  await opened;
  expect(connection.waitsForLogin).toBe(false);
});
