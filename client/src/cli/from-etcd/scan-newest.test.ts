import { expect, onTestFinished, test, vi } from "vitest";
import type { Keyspace } from "../../keyspace.ts";
import { SameCluster } from "../../same-cluster.ts";
import { scanNewest } from "./scan-newest.ts";
import { SilenceTimer } from "./silence-timer.ts";

test("a scan reports that it waits for rstore, but not that it waits for its reader", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const answer = Promise.withResolvers<void>();
  async function* scan() {
    yield { key: Buffer.from("a") };
    await answer.promise;
  }
  const onSilence = vi.fn();
  const keys = scanNewest({ scan } as unknown as Keyspace, false, new SilenceTimer(onSilence));
  await keys.next();
  await vi.advanceTimersByTimeAsync(65_000);
  const end = keys.next();
  await vi.advanceTimersByTimeAsync(9_000);
  expect(onSilence).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(12_000);
  expect(onSilence).toHaveBeenCalledTimes(2);
  answer.resolve();
  await end;
  expect(vi.getTimerCount()).toBe(0);
});

test("a scan does not continue in another cluster", async () => {
  const answering = [0xc1n, 0xc2n];
  async function* scan() {
    const cluster = new SameCluster("read");
    for (const clusterId of answering.splice(0)) {
      cluster.expect(clusterId);
      yield { key: Buffer.from("a") };
    }
  }
  const keys = scanNewest({ scan } as unknown as Keyspace, false, new SilenceTimer(() => {}));
  await keys.next();
  await expect(keys.next()).rejects.toThrow("began in cluster");
});
