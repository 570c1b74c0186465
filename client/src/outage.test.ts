import { expect, onTestFinished, test, vi } from "vitest";
import { type Client, lead, Queue, RstoreError } from "./index.ts";
import { joinOutages, Outage } from "./outage.ts";
import { clientOf } from "./testing/client-harness.ts";

const noLeader = new RstoreError("no-leader", "no leader");

test("streams report one outage, its newest cause after 30 s, and its end by any stream", async () => {
  const [refused, untrusted] = [new Error("refused"), new Error("untrusted")];
  const clock = vi.spyOn(performance, "now");
  onTestFinished(() => clock.mockRestore());
  const listener = vi.fn();
  const report = joinOutages(listener);
  const streams = [new Outage(report), new Outage(report)];
  for (const [nowMs, cause] of [
    [0, noLeader],
    [4_000, refused],
    [33_999, noLeader],
    [34_000, untrusted],
  ] as const) {
    clock.mockReturnValue(nowMs);
    for (const stream of streams) stream.failed(cause);
  }
  const later = new Outage(report);
  later.end();
  later.end();
  await Promise.resolve();
  expect(listener.mock.calls).toEqual([[refused], [untrusted], [undefined]]);
});

test.each<[string, (client: Client, signal: AbortSignal) => Promise<unknown>]>([
  ["lead", (client, signal) => lead(client, "billing", () => {}, { value: "a", signal })],
  ["take", (client, signal) => new Queue(client, "mail").take(() => {}, { signal })],
])("%s reports the error of a call that it retries", async (_, wait) => {
  const reported = Promise.withResolvers<Error | undefined>();
  const client = clientOf(["http://localhost:1"], { onOutage: reported.resolve });
  vi.spyOn(client.calls.leases, "grant").mockRejectedValue(noLeader);
  const stopping = new AbortController();
  const waiting = wait(client, stopping.signal);
  expect(await reported.promise).toBe(noLeader);
  stopping.abort();
  await expect(waiting).rejects.toMatchObject({ reason: "canceled" });
});
