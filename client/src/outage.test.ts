import { expect, onTestFinished, test, vi } from "vitest";
import { AttemptError } from "./attempt-error.ts";
import { type Client, lead, Queue, RstoreError } from "./index.ts";
import { Outages } from "./outage.ts";
import { resume } from "./resume.ts";
import { clientOf } from "./testing/client-harness.ts";

const noLeader = new RstoreError("no-leader", "no leader");

test("streams report one outage, its newest cause after 30 s, and its end when all are served", async () => {
  const [refused, untrusted] = [new Error("refused"), new Error("untrusted")];
  const clock = vi.spyOn(performance, "now");
  onTestFinished(() => clock.mockRestore());
  const listener = vi.fn();
  const outages = new Outages(listener);
  const streams = [{}, {}];
  for (const [nowMs, cause] of [
    [0, noLeader],
    [4_000, refused],
    [33_999, noLeader],
    [34_000, untrusted],
  ] as const) {
    clock.mockReturnValue(nowMs);
    for (const stream of streams) outages.attemptFailed(stream, cause);
  }
  for (const stream of streams) outages.served(stream);
  outages.served({});
  await Promise.resolve();
  expect(listener.mock.calls).toEqual([[refused], [untrusted], [undefined]]);
});

test("a stream that is served does not end the outage of a stuck one, until that one is canceled", async () => {
  let nowMs = 0;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  const onOutage = vi.fn();
  const { calls } = clientOf(["http://localhost:1"], { onOutage, discover: false });
  const stopping = new AbortController();
  const stuck = resume(calls, { signal: stopping.signal }, () => {
    nowMs += 4_000;
    throw new AttemptError("unavailable", "refused", { applied: "no" });
  }).next();
  const served = resume(calls, {}, async function* ({ heard }) {
    for (;;) yield heard();
  });
  await expect.poll(() => onOutage).toHaveBeenCalled();
  await served.next();
  expect(onOutage).not.toHaveBeenCalledWith(undefined);
  stopping.abort();
  await expect(stuck).rejects.toMatchObject({ reason: "canceled" });
  await served.next();
  expect(onOutage).toHaveBeenLastCalledWith(undefined);
});

test.each<[string, (client: Client, signal: AbortSignal) => Promise<unknown>]>([
  ["lead", (client, signal) => lead(client, "billing", () => {}, { value: "a", signal })],
  ["take", (client, signal) => new Queue(client, "mail").take(() => {}, { signal })],
])("while %s is stuck, the progress of a stream does not end the outage", async (_, wait) => {
  const onOutage = vi.fn();
  const client = clientOf(["http://localhost:1"], { onOutage });
  vi.spyOn(client.calls.leases, "grant").mockRejectedValue(noLeader);
  const stopping = new AbortController();
  const waiting = wait(client, stopping.signal);
  const stream = resume(client.calls, {}, async function* ({ heard }) {
    for (;;) yield heard();
  });
  await expect.poll(() => onOutage).toHaveBeenCalled();
  await stream.next();
  expect(onOutage.mock.calls).toEqual([[noLeader]]);
  stopping.abort();
  await expect(waiting).rejects.toMatchObject({ reason: "canceled" });
  await stream.next();
  expect(onOutage).toHaveBeenLastCalledWith(undefined);
});

test.each<[string, (client: Client, signal: AbortSignal) => Promise<unknown>]>([
  ["watch", (client, signal) => client.watch({ key: "a" }, { signal }).started()],
  ["scan", (client, signal) => client.scan({ signal }).next()],
])("a %s that waits for the function for the secret does not blame the replica", async (_, read) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const token = () => new Promise<string>(() => {});
  const onOutage = vi.fn();
  const client = clientOf(["http://localhost:1"], { onOutage, auth: { token } });
  const failed = vi.spyOn(client.calls.outages!, "attemptFailed");
  const stopping = new AbortController();
  const reading = read(client, stopping.signal).catch(() => {});
  await vi.advanceTimersByTimeAsync(30_000);
  stopping.abort();
  await vi.advanceTimersByTimeAsync(30_000);
  await reading;
  expect(onOutage).toHaveBeenCalled();
  for (const [, { message }] of failed.mock.calls) {
    expect(message).toContain("the function for the password or the token has not returned");
  }
});
