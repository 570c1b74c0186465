import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { systemClock } from "./clock.ts";
import { encodeOutcomes } from "./forwarding-codec.ts";
import type { Lifecycle } from "./lifecycle.ts";
import { limits } from "./limits.ts";
import { anyPut, healthyDisk, openLoneMember, silentTransport, soon } from "./lone-member-harness.ts";
import type { Member } from "./member.ts";
import { Proposals } from "./proposals.ts";
import { ReplicaError } from "./replica-api.ts";
import { WritePath } from "./write-path.ts";
import { WriteQueue } from "./write-queue.ts";

const stopping = new ReplicaError("shutting-down", "stops", { outcome: "not-applied" });

describe("a member that has stopped rejects all callers", () => {
  let lifecycle: Lifecycle;
  let member: Member;
  let close: () => Promise<void>;

  beforeEach(async () => {
    ({ lifecycle, member, close } = await openLoneMember());
  });
  afterEach(() => close());

  test("tasks for its loop", async () => {
    const asked = member.onLoop(() => "turn");
    const stopped = member.stop(stopping);
    await expect(asked).rejects.toBe(stopping);
    await stopped;
    await expect(member.onLoop(() => "turn")).rejects.toBe(stopping);
  });

  test("waiters for a change, a leader, reads and writes, including later ones", async () => {
    await member.stop(stopping);
    expect(await member.awaitLeader(5n, soon())).toBe(false);
    expect(await member.awaitChange(1000n, soon())).toBe(false);
    await expect(member.writes.write([anyPut()], { deadlineMs: soon(), forward: true })).rejects.toBe(
      stopping,
    );
    await expect(member.reads.add(soon(), () => {})).rejects.toBe(stopping);
  });

  test("a waiter for idleness during its removal", async () => {
    const written = member.writes.write([anyPut()], { deadlineMs: soon(), forward: true }).catch(() => {});
    const drained = member.drain();
    lifecycle.removedAt(9n);
    await drained;
    await written;
  });
});

test("a member that stops first sends the rest of a revision to a watch of the etcd API", async () => {
  const { member, close } = await openLoneMember({
    limits: { watchMessageMaxBytes: 500, watchRevisionMaxBytes: 500 },
  });
  onTestFinished(close);
  const options = { deadlineMs: soon(), forward: true };
  const range = { start: Buffer.alloc(0), end: Buffer.alloc(0) };
  const puts = ["a", "b", "c", "d", "e"].map((key) => ({ ...anyPut(), key: Buffer.from(key) }));
  await member.writes.write(puts, options);
  const stream = member.watches.open({
    targets: [{ id: 1, range, start: undefined, previous: false, puts: false, deletes: true }],
    progressIntervalMs: undefined,
    isInteractive: true,
  });
  await stream.next();
  await member.writes.write(
    [{ type: "delete", ...range, previous: false, expectedModRevision: undefined }],
    options,
  );
  expect(await stream.next()).toMatchObject({ partial: true });

  const stopped = member.drain().then(() => member.stop(stopping));
  for (const partial of [true, false]) {
    await member.onLoop(() => {});
    await member.onLoop(() => {});
    expect(await stream.next()).toMatchObject({ partial });
  }
  await expect(stream.next()).rejects.toBe(stopping);
  await stopped;
});

test("a forwarded write is in progress until it is applied on this member", async () => {
  let answer: (bytes: Uint8Array) => void = () => {};
  const forward = () =>
    new Promise<Uint8Array>((resolve) => {
      answer = resolve;
    });
  const applied = Promise.withResolvers<void>();
  let awaited = 0n;
  const queue = new WriteQueue(limits);
  const writes = new WritePath({
    queue,
    clock: systemClock,
    limits,
    disk: healthyDisk,
    transport: { ...silentTransport, forward },
    proposals: new Proposals({ queue, limits, wallMs: () => 0 }),
    wakeLoop: () => {},
    isLeaderSilent: () => false,
    isLeader: () => false,
    isCutOff: () => false,
    notLeaderError: () => stopping,
    awaitRevision: (revision) => {
      awaited = revision;
      return applied.promise;
    },
  });
  writes.leaderIs(2n, 0);
  const written = writes.write([anyPut()], { deadlineMs: soon(), forward: true });
  writes.turnEnded(0);
  answer(encodeOutcomes([{ type: "put", revision: 3n, previous: undefined }]));
  await vi.waitFor(() => expect(awaited).toBe(3n));
  expect(queue.unanswered).toBe(1);
  applied.resolve();
  await written;
  expect(queue.unanswered).toBe(0);
});
