import { create } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { ReadBackupResponseSchema } from "@rstore/proto/rstore/v1/backup";
import { Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import { DAMAGED_STORE } from "@rstore/proto/words/subjects";
import { expect, test, vi } from "vitest";
import { AttemptError } from "./attempt-error.ts";
import type { Client } from "./client.ts";
import { Endpoints } from "./endpoints.ts";
import * as pauses from "./pause.ts";
import { readBackup } from "./read-backup.ts";
import { clientOf, closedUrl, ends, failure, replica } from "./testing/client-harness.ts";
import { type FakeReplica, wireError } from "./testing/fake-replica.ts";

/** The first member leads. Each one puts its id into its answer. */
async function members(...ids: readonly bigint[]): Promise<readonly FakeReplica[]> {
  const found: FakeReplica[] = [];
  for (const memberId of ids) {
    const readBackup = async function* () {
      const header = { clusterId: 0xc1n, memberId, leaderId: 1n, term: 2n, leaderClientUrl: found[0]!.url };
      yield create(ReadBackupResponseSchema, { part: { case: "begin", value: { header } } });
      yield create(ReadBackupResponseSchema, { part: { case: "end", value: { changes: memberId } } });
    };
    found.push(await replica({ readBackup }));
  }
  return found;
}

function partsFrom(endpoints: readonly FakeReplica[]): Promise<unknown[]> {
  return partsOf(clientOf(endpoints));
}

async function partsOf(
  { calls }: Pick<Client, "calls">,
  timeoutMs = 10_000,
  patienceMs = 10_000,
): Promise<unknown[]> {
  const options = { timeoutMs, patienceMs, signal: new AbortController().signal };
  const parts: unknown[] = [];
  for await (const part of readBackup(calls, {}, options)) {
    parts.push(part.case === "end" ? part.value.changes : part.case);
  }
  return parts;
}

test("a backup is read from a follower, also if the client doesn't know the leader yet", async () => {
  const [leader, follower] = await members(1n, 2n);
  expect(await partsFrom([leader!, follower!])).toEqual(["begin", 2n]);
  expect(await partsFrom([follower!, leader!])).toEqual(["begin", 2n]);
  expect(await partsFrom([leader!])).toEqual(["begin", 1n]);
});

test.each([
  ["have no backups, as in version 0.1.0", new ConnectError("not found", Code.Unimplemented)],
  ["have compacted the history", wireError(Reason.COMPACTED, Outcome.NOT_APPLIED)],
])("a backup is read from the leader if the followers %s", async (_, error) => {
  // Followers are preferred only while they don't rest after a failure.
  vi.spyOn(Endpoints.prototype, "failed").mockReturnValue();
  ends.push(() => vi.restoreAllMocks());
  const refuse = (): never => {
    throw error;
  };
  const followers = [await replica({ readBackup: refuse }), await replica({ readBackup: refuse })];
  const client = clientOf([...(await members(1n)), ...followers]);
  for (let i = 0; i < 3; i++) expect((await partsOf(client)).at(-1)).toBe(1n);
  await expect(partsFrom(followers)).rejects.toThrow(error.rawMessage);
});

test("a copy whose replica failed starts again without rests, since replicas may go on failing", async () => {
  const rests: boolean[] = [];
  const only = await replica({
    async *readBackup({ withoutRests }) {
      rests.push(!withoutRests);
      const header = { clusterId: 0xc1n, memberId: 1n, leaderId: 1n, term: 2n };
      yield create(ReadBackupResponseSchema, { part: { case: "begin", value: { header } } });
      if (rests.length === 1) throw new ConnectError("the replica stops", Code.Unavailable);
      yield create(ReadBackupResponseSchema, { part: { case: "end", value: { changes: 7n } } });
    },
  });
  expect(await partsFrom([only])).toEqual(["begin", "begin", 7n]);
  expect(rests).toEqual([true, false]);
});

test("the pauses grow if a backup breaks off again and again", async () => {
  const only = await replica({
    async *readBackup() {
      yield create(ReadBackupResponseSchema, { part: { case: "begin", value: {} } });
      if (pausesMs.length < 9) throw wireError(Reason.NOT_READY, Outcome.NOT_APPLIED);
    },
  });
  const pausesMs: number[] = [];
  vi.spyOn(pauses, "pause").mockImplementation(async (ms) => void pausesMs.push(ms));
  ends.push(() => vi.restoreAllMocks());
  await partsFrom([only]);
  expect(pausesMs).toEqual([10, 20, 40, 80, 160, 320, 640, 1000, 1000]);
});

test.each([
  ["a follower", 1],
  ["the leader", 0],
])(
  "a client that is given %s reads backups there, and at learned members only when it fails",
  async (_, at) => {
    const all = await members(1n, 2n, 3n);
    const listMembers = () => ({ members: all.map(({ url }, i) => ({ id: BigInt(i + 1), clientUrl: url })) });
    for (const member of all) member.hooks.cluster = { listMembers };
    const client = clientOf([all[at]!], { discover: true });
    await partsOf(client);
    await expect.poll(() => client.endpoints).toContain(all[2]!.url);
    for (let i = 0; i < 3; i++) expect(await partsOf(client)).toEqual(["begin", BigInt(at + 1)]);
    await all[at]!.stop();
    expect(await partsOf(client)).toEqual(["begin", expect.any(BigInt)]);
  },
);

function refuseAsDamaged(): never {
  throw wireError(Reason.NOT_READY, Outcome.NOT_APPLIED, { subject: DAMAGED_STORE });
}

function refuseWithoutLeader(): never {
  throw new ConnectError("no leader confirmed the read", Code.DeadlineExceeded);
}

test("a backup is not retried if the only member is damaged (B7)", async () => {
  const readBackup = vi.fn(refuseAsDamaged);
  await expect(partsFrom([await replica({ readBackup })])).rejects.toThrow("NOT_READY");
  expect(readBackup).toHaveBeenCalledOnce();
});

test("after damage, other URLs get only the usual timeout, since they may name the same member (B7)", async () => {
  const damaged = await replica({
    async *readBackup() {
      yield create(ReadBackupResponseSchema, { part: { case: "begin", value: {} } });
      refuseAsDamaged();
    },
  });
  const { calls } = clientOf([await closedUrl(), damaged]);
  const ending = new AbortController();
  const onBreak = vi.fn(() => ending.abort());
  const parts = readBackup(
    calls,
    {},
    { timeoutMs: 10_000, patienceMs: 60_000, signal: ending.signal, onBreak },
  );
  await parts.next();
  await failure(parts.next());
  expect(onBreak).toHaveBeenCalledWith(damaged.url, expect.objectContaining({ reason: "not-ready" }), 10_000);
});

test("a backup comes from another member if the only given one is damaged (B7)", async () => {
  const damaged = await replica({ readBackup: refuseAsDamaged });
  const all = [...(await members(1n)), damaged];
  const listMembers = () => ({ members: all.map(({ url }, i) => ({ id: BigInt(i + 1), clientUrl: url })) });
  damaged.hooks.cluster = { listMembers };
  expect(await partsOf(clientOf([damaged], { discover: true }))).toEqual(["begin", 1n]);
});

test.each([
  ["has no leader", refuseWithoutLeader, "no leader"],
  ["is damaged", refuseAsDamaged, "NOT_READY"],
])("the error is that of a member that %s, and not of one that is down", async (_, refuse, message) => {
  const survivor = await replica({ readBackup: refuse });
  const down = await closedUrl();
  const { calls } = clientOf([down, survivor]);
  // The survivor is asked first, and the time is over when the other endpoint has failed.
  vi.spyOn(calls.endpoints.at(down).connection, "stream").mockImplementation(async () => {
    vi.spyOn(performance, "now").mockReturnValue(Number.MAX_SAFE_INTEGER);
    throw new AttemptError("unavailable", "can't connect", { applied: "no" });
  });
  ends.push(() => vi.restoreAllMocks());
  const options = { timeoutMs: 10_000, patienceMs: 10_000, signal: new AbortController().signal };
  expect((await failure(readBackup(calls, {}, options).next())).message).toContain(message);
});

/** A real member with a stalled disk refuses a backup after the timeout. This one refuses at once, so use a timeout of 0. */
function stalledMember(): Promise<FakeReplica> {
  const readBackup = (): never => {
    throw wireError(Reason.NOT_READY, Outcome.NOT_APPLIED);
  };
  return replica({ readBackup });
}

test("a backup is read from a healthy member, even if the timeout passed while a stalled one was asked", async () => {
  const stalled = [await stalledMember(), await stalledMember()];
  expect(await partsOf(clientOf([...stalled, ...(await members(1n))]), 0)).toEqual(["begin", 1n]);
});

test("if the timeout has passed and all members refuse, a backup fails after one attempt at each", async () => {
  const { calls } = clientOf([await stalledMember(), await stalledMember()]);
  const failed = vi.spyOn(calls.endpoints, "failed");
  await expect(partsOf({ calls }, 0)).rejects.toThrow("NOT_READY");
  expect(failed.mock.calls.map(([{ url }]) => url).sort()).toEqual([...calls.endpoints.urls].sort());
});

test("a backup comes from another member if the only given one is stalled", async () => {
  const stalled = await stalledMember();
  const all = [...(await members(1n)), stalled];
  const listMembers = () => ({ members: all.map(({ url }, i) => ({ id: BigInt(i + 1), clientUrl: url })) });
  stalled.hooks.cluster = { listMembers };
  expect(await partsOf(clientOf([stalled], { discover: true }), 0)).toEqual(["begin", 1n]);
});

test("a backup that times out at a blank replica does not also wait for its list of members", async () => {
  const refuse = (): never => {
    throw wireError(Reason.NOT_INITIALIZED, Outcome.NOT_APPLIED);
  };
  const listMembers = vi.fn(refuse);
  const blank = await replica({ readBackup: refuse, cluster: { listMembers } });
  await expect(partsOf(clientOf([blank], { discover: true }), 0)).rejects.toThrow("NOT_INITIALIZED");
  expect(listMembers).not.toHaveBeenCalled();
});

/** Each call gets the next of the answers. The last answer is repeated. */
function answering(...answers: readonly ("no leader" | "breaks off" | "complete")[]): Promise<FakeReplica> {
  let calls = 0;
  return replica({
    async *readBackup() {
      const answer = answers[calls++] ?? answers.at(-1);
      if (answer === "no leader") refuseWithoutLeader();
      yield create(ReadBackupResponseSchema, { part: { case: "begin", value: {} } });
      if (answer === "breaks off") throw wireError(Reason.NOT_READY, Outcome.NOT_APPLIED);
      yield create(ReadBackupResponseSchema, { part: { case: "end", value: { changes: 7n } } });
    },
  });
}

test("a backup that breaks off after its timeout gets time for further attempts", async () => {
  const only = await answering("breaks off", "no leader", "complete");
  expect(await partsOf(clientOf([only]), 0)).toEqual(["begin", "begin", 7n]);
});

test("a member that refused before a backup began is asked again when the backup breaks off", async () => {
  const breaking = await answering("breaks off");
  const client = clientOf([breaking, await answering("no leader", "complete")]);
  expect(await partsOf(client, 0, 0)).toEqual(["begin", "begin", 7n]);
});

test("a backup that breaks off reports that failure, and not the error of an earlier attempt", async () => {
  const only = await answering("no leader", "breaks off");
  await expect(partsOf(clientOf([only]), 10_000, 0)).rejects.toThrow("NOT_READY");
});

test("a backup that the caller may not read is not retried", async () => {
  const readBackup = vi.fn((): never => {
    throw wireError(Reason.PERMISSION_DENIED, Outcome.NOT_APPLIED);
  });
  await expect(partsFrom([await replica({ readBackup })])).rejects.toThrow("PERMISSION_DENIED");
  expect(readBackup).toHaveBeenCalledOnce();
});
