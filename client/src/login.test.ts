import { create, toBinary } from "@bufbuild/protobuf";
import { LoginResponseSchema } from "@rstore/proto/rstore/v1/access";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { AttemptError } from "./attempt-error.ts";
import { connectAs } from "./login.ts";
import type { Channel, ReplicaConnection, RequestOptions, StreamOptions } from "./transport.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A connection that is never `ready`, as after a silence. Its calls return the header `authorization`. */
function connectionWith(token: () => Promise<string>): ReplicaConnection {
  const channel: Channel = {
    call: async (_path, _body, { authorization }) => {
      if (authorization !== "Bearer refused") return new TextEncoder().encode(authorization);
      throw new AttemptError("unauthenticated", "the login has ended", { applied: "no" });
    },
  };
  const stream = async () => ({});
  const plain = { ready: undefined, open: async () => channel, stream } as unknown as ReplicaConnection;
  return connectAs({ token }, () => plain)("http://replica.example", () => {});
}

const callOptions = { timeoutMs: 1_000 } as RequestOptions;

async function authorizationOf(connection: ReplicaConnection): Promise<string> {
  const channel = await connection.open();
  return new TextDecoder().decode(await channel.call("/", new Uint8Array(0), callOptions));
}

async function timeOutLogin(connection: ReplicaConnection): Promise<void> {
  const failed = vi.fn();
  connection.open().catch(failed);
  await vi.runAllTimersAsync();
  expect(failed.mock.calls).toMatchObject([[{ reason: "deadline-exceeded", applied: "no" }]]);
}

test.each([
  ["two lines", "secret\nsecret"],
  ["UTF-16", Buffer.from("secret", "utf16le").toString()],
  ["typographic quotes", "“secret”"],
  ["more than 16 KiB", "x".repeat(16_385)],
])("a token in %s is refused before it is sent, and is read again for the next call", async (_, text) => {
  const connection = connectionWith(vi.fn(async () => "\uFEFFgood\r\n").mockResolvedValueOnce(text));
  await expect(authorizationOf(connection)).rejects.toMatchObject({
    reason: "unauthenticated",
    applied: "no",
    message: expect.not.stringContaining(text),
  });
  expect(await authorizationOf(connection)).toBe("Bearer good");
});

test.each([
  [1_000, /^closed$/],
  [12_000, /^closed; the token has 12000 bytes, which may be too long/],
])("a lost call or stream names the size only of a long token: %i bytes", async (bytes, message) => {
  const details = { applied: "maybe", endpointFailed: true } as const;
  const fail = () => Promise.reject(new AttemptError("unavailable", "closed", details));
  const plain = { open: async () => ({ call: fail }), stream: fail } as unknown as ReplicaConnection;
  const connection = connectAs({ token: "x".repeat(bytes) }, () => plain)("http://replica.example", () => {});
  const expected = { ...details, reason: "unavailable", message: expect.stringMatching(message) };
  await expect(authorizationOf(connection)).rejects.toMatchObject(expected);
  await expect(connection.stream("/", new Uint8Array(0), {} as StreamOptions)).rejects.toMatchObject(
    expected,
  );
});

test.each([
  ["secret", ""],
  ["secret\n", "; the password ends with a line break, which counts as part of it"],
  ["secret\r\n", "; the password ends with a line break, which counts as part of it"],
  ["\uFEFFsecret", "; the password begins with a byte-order mark, which counts as part of it"],
])(
  "the refusal of the password %j names the characters that a file may have added",
  async (password, hint) => {
    const details = { applied: "no", facts: { subject: "password" } } as const;
    const call = () => Promise.reject(new AttemptError("unauthenticated", "it is wrong", details));
    const plain = { open: async () => ({ call }) } as unknown as ReplicaConnection;
    const connection = connectAs({ user: "ada", password }, () => plain)("http://replica.example", () => {});
    const expected = { ...details, reason: "unauthenticated", message: `it is wrong${hint}` };
    await expect(connection.open()).rejects.toMatchObject(expected);
  },
);

/** Opens a stream. The returned function refuses its login, and returns whether the stream would be opened again. */
async function openStream(connection: ReplicaConnection): Promise<() => boolean> {
  const { renewLogin } = await connection.stream("/", new Uint8Array(0), {} as StreamOptions);
  return () => renewLogin!(new AttemptError("unauthenticated", "the token has expired", { applied: "no" }));
}

test("all streams go on with a new token when the old one expires, whenever they were opened", async () => {
  const token = vi.fn(async () => "old");
  const connection = connectionWith(token);
  const refusals = [];
  for (let i = 0; i < 3; i++) {
    await vi.advanceTimersByTimeAsync(61_000);
    refusals.push(await openStream(connection));
  }
  token.mockResolvedValue("new");
  expect(refusals[0]!()).toBe(true);
  expect(await authorizationOf(connection)).toBe("Bearer new");
  expect(refusals.slice(1).map((refuse) => refuse())).toEqual([true, true]);
});

test("a stream ends if the function has just returned the refused token again", async () => {
  const connection = connectionWith(async () => "same");
  expect((await openStream(connection))()).toBe(true);
  const [refusedAtOnce, refusedLater] = [await openStream(connection), await openStream(connection)];
  expect(refusedAtOnce()).toBe(false);
  await vi.advanceTimersByTimeAsync(61_000);
  expect(refusedLater()).toBe(true);
});

test("a stream goes on if its token was refused once, and has been accepted since", async () => {
  const connection = connectionWith(async () => "same");
  (await openStream(connection))();
  await openStream(connection);
  await vi.advanceTimersByTimeAsync(61_000);
  expect((await openStream(connection))()).toBe(true);
});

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

test("a secret that arrives after the deadline ends the wait for the next login", async () => {
  const late = Promise.withResolvers<string>();
  const token = vi.fn(() => new Promise<string>(() => {})).mockReturnValueOnce(late.promise);
  const connection = connectionWith(token);
  await timeOutLogin(connection);
  const retried = authorizationOf(connection).catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(0);
  late.resolve("late");
  await vi.runAllTimersAsync();
  expect(await retried).toBe("Bearer late");
});

test("the connection that began a login opens before those that share it", async () => {
  const connection = connectionWith(async () => "token");
  const opened = ["first", "second"].map((name) => connection.open().then(() => name));
  expect(await Promise.race(opened)).toBe("first");
});

test("the deadline of a login does not keep a program running", async () => {
  const timers = vi.spyOn(globalThis, "setTimeout");
  void connectionWith(() => new Promise(() => {})).open();
  await vi.advanceTimersByTimeAsync(0);
  const areReferenced = timers.mock.results.map(({ value }) => value.hasRef());
  timers.mockRestore();
  expect(areReferenced).toEqual([false]);
});

test("a call waits for the replacement of a refused login until its own timeout, and keeps a program running", async () => {
  const token = vi.fn(() => new Promise<string>(() => {})).mockResolvedValueOnce("refused");
  const timers = vi.spyOn(globalThis, "setTimeout");
  const failed = vi.fn();
  authorizationOf(connectionWith(token)).catch(failed);
  await vi.advanceTimersByTimeAsync(0);
  const areReferenced = timers.mock.results.map(({ value }) => value.hasRef());
  timers.mockRestore();
  expect(areReferenced).toContain(true);
  await vi.advanceTimersByTimeAsync(callOptions.timeoutMs);
  expect(failed.mock.calls).toMatchObject([[{ reason: "deadline-exceeded", applied: "no" }]]);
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

const failingFunctions: [string, () => Promise<string>][] = [
  ["throws", () => Promise.reject(new Error("the issuer is down"))],
  ["hangs", () => new Promise(() => {})],
];

/** Returns the header `authorization` of a call, or the reason of its error. */
async function resultOf(connection: ReplicaConnection): Promise<string> {
  let result = "no result";
  authorizationOf(connection).then(
    (authorization) => (result = authorization),
    (error: AttemptError) => (result = error.reason),
  );
  await vi.advanceTimersByTimeAsync(callOptions.timeoutMs);
  return result;
}

/** A connection whose function returns `next` from now on, and whose token "old" is due for renewal. */
async function dueConnection(next: () => Promise<string>) {
  const token = vi.fn(next).mockResolvedValueOnce("old");
  const connection = connectionWith(token);
  const refuse = await openStream(connection);
  await vi.advanceTimersByTimeAsync(61_000);
  return { connection, token, refuse };
}

test.each(failingFunctions)("calls use the previous token while the function %s", async (_, fail) => {
  const { connection, token } = await dueConnection(fail);
  expect([await resultOf(connection), await resultOf(connection)]).toEqual(["Bearer old", "Bearer old"]);
  expect(token).toHaveBeenCalledTimes(2);
  token.mockResolvedValue("new");
  await vi.advanceTimersByTimeAsync(10_000);
  expect(await resultOf(connection)).toBe("Bearer new");
});

test.each(failingFunctions)(
  "the previous token ends after five minutes if the function %s",
  async (_, fail) => {
    const { connection } = await dueConnection(fail);
    await vi.advanceTimersByTimeAsync(295_000);
    expect(await resultOf(connection)).toBe("Bearer old");
    await vi.advanceTimersByTimeAsync(4_000);
    expect(await resultOf(connection)).not.toBe("Bearer old");
  },
);

test("a refused token is not used while the function throws", async () => {
  const { connection, refuse } = await dueConnection(() => Promise.reject(new Error("the issuer is down")));
  expect(await resultOf(connection)).toBe("Bearer old");
  refuse();
  expect(await resultOf(connection)).toBe("unauthenticated");
});

test("a function that returns no token ends the use of the previous one", async () => {
  const { connection, token } = await dueConnection(async () => undefined as unknown as string);
  expect(await resultOf(connection)).toBe("unauthenticated");
  token.mockRejectedValue(new Error("logged out"));
  expect(await resultOf(connection)).toBe("unauthenticated");
});

test("the result of a slow function replaces the previous token", async () => {
  const late = Promise.withResolvers<string>();
  const { connection } = await dueConnection(() => late.promise);
  expect(await resultOf(connection)).toBe("Bearer old");
  late.resolve("new");
  await vi.advanceTimersByTimeAsync(0);
  expect(await resultOf(connection)).toBe("Bearer new");
});

test("calls use the previous login while the function for the password throws", async () => {
  const response = toBinary(
    LoginResponseSchema,
    create(LoginResponseSchema, { token: "old", ttlMs: 2_000n }),
  );
  const channel: Channel = {
    call: async (path, _, { authorization }) => (path === "/" ? Buffer.from(`${authorization}`) : response),
  };
  const password = vi.fn<() => Promise<string>>().mockRejectedValue(new Error("the vault is down"));
  const plain = { open: async () => channel } as ReplicaConnection;
  const auth = { user: "ada", password: password.mockResolvedValueOnce("secret") };
  const connection = connectAs(auth, () => plain)("http://replica.example", () => {});
  await connection.open();
  await vi.advanceTimersByTimeAsync(1_001);
  expect(await resultOf(connection)).toBe("Bearer old");
  expect(password).toHaveBeenCalledTimes(2);
});

test.each([1, 9])("a client that was idle for %i min closes its session with its token", async (minutes) => {
  const close = vi.fn<ReplicaConnection["close"]>();
  const plain = { open: async () => ({}), close } as unknown as ReplicaConnection;
  const connection = connectAs({ token: "old" }, () => plain)("http://replica.example", () => {});
  await connection.open();
  await vi.advanceTimersByTimeAsync(minutes * 61_000);
  await connection.close([{ path: "/", body: new Uint8Array(0) }]);
  expect(close.mock.calls[0]![0]).toMatchObject([{ authorization: "Bearer old" }]);
});

test("a function that hangs is not blamed while calls use the previous token", async () => {
  const { connection, refuse } = await dueConnection(() => new Promise(() => {}));
  expect(await resultOf(connection)).toBe("Bearer old");
  expect(connection.waitsForSecret).toBe(false);
  refuse();
  expect(connection.waitsForSecret).toBe(true);
});

test.each(failingFunctions)(
  "calls go without a login for only a minute if the function for the password %s",
  async (_, fail) => {
    const accessOff = new AttemptError("access-refused", "access control is off", { applied: "no" });
    const channel: Channel = {
      call: async (path) => (path === "/" ? Buffer.from("sent") : Promise.reject(accessOff)),
    };
    const plain = { open: async () => channel } as ReplicaConnection;
    const auth = { user: "ada", password: vi.fn(fail).mockResolvedValueOnce("secret") };
    const connection = connectAs(auth, () => plain)("http://replica.example", () => {});
    await connection.open();
    await vi.advanceTimersByTimeAsync(61_000);
    expect(await resultOf(connection)).not.toBe("sent");
  },
);
