import { SeededRandom } from "@rstore/proto/testing/seeded-random";
import { readBackup } from "@rstore/replica/internal/backup/read-backup";
import { expect, onTestFinished, test, vi } from "vitest";
import { RandomStore } from "./random-store.ts";

test("a full copy that skips history for a minute sends a keep-alive every five seconds", async ({
  signal,
}) => {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const store = new RandomStore(new SeededRandom(1), { clusterId: 0xc1n, nowMs: 0 });
  let seconds = 0;
  const step = (): boolean => {
    vi.advanceTimersByTime(1000);
    return ++seconds < 60;
  };
  store.openHistory = () => ({ revision: 1n, step, fingerprints: () => [], close: () => {} });
  const request = { after: 0n, options: {} as never, withoutRests: true };
  const types: string[] = [];
  for await (const { type } of readBackup(store, request, signal)) types.push(type);
  expect(types.filter((type) => type === "keep-alive")).toHaveLength(12);
});
