import { expect, it, vi } from "vitest";
import { Distribution } from "./instruments.ts";
import { anonymousFrom, cpuWaitFrom, limitFrom, memoryLimitFiles, ProcessWatch } from "./process-watch.ts";

it("reads the limit of a control group, or that there is none", () => {
  expect(limitFrom("536870912\n")).toBe(512 * 1024 * 1024);
  expect(limitFrom("max\n")).toBeUndefined();
  expect(limitFrom("9223372036854771712\n")).toBeUndefined();
  expect(limitFrom(undefined)).toBeUndefined();
});

it("finds the memory limit of the process's control group, with version 1 and version 2 of control groups", () => {
  const service = "/system.slice/rstore.service";
  const one = `5:cpu,cpuacct:/other\n4:memory:${service}\n0::/\n`;
  expect(memoryLimitFiles(one)).toContain(`/sys/fs/cgroup/memory${service}/memory.limit_in_bytes`);
  expect(memoryLimitFiles(`0::${service}\n`)[0]).toBe(`/sys/fs/cgroup${service}/memory.max`);
  expect(memoryLimitFiles(`0::${service}\n`)).toContain("/sys/fs/cgroup/system.slice/memory.max");
});

it("reads the resident memory that the kernel cannot reclaim", () => {
  expect(anonymousFrom("VmRSS:\t  200 kB\nRssAnon:\t  100 kB\nRssFile:\t  100 kB\n")).toBe(102_400);
  expect(anonymousFrom("VmRSS:\t  200 kB\n")).toBeUndefined();
});

it("reads how long the main thread has waited for a processor", () => {
  expect(cpuWaitFrom("25000000 267000000 80\n")).toBe(267);
  expect(cpuWaitFrom(undefined)).toBeUndefined();
});

it("reads the state of this process", () => {
  const reading = new ProcessWatch("1.2.3", new Distribution([])).read();
  expect(reading).toMatchObject({ version: "1.2.3", node: process.versions.node });
  expect(reading.heapLimitBytes).toBeGreaterThan(2 ** 20);
  expect(reading.anonymousMemoryBytes).toBeGreaterThan(2 ** 20);
  expect(reading.loopActiveSeconds).toBeGreaterThan(0);
});

/** The observed delays when the next tick runs `blockedMs` after the start. */
async function delaysAfter(blockedMs: number): Promise<readonly number[]> {
  const now = vi.spyOn(performance, "now").mockReturnValue(0);
  const delays: number[] = [];
  const first = new Promise<void>((resolve) => {
    const watch = new ProcessWatch("", {
      observe(seconds) {
        delays.push(seconds);
        watch.stop();
        resolve();
      },
    });
    watch.start();
    now.mockReturnValue(blockedMs);
  });
  await first;
  now.mockRestore();
  return delays;
}

it("observes a blocked event loop once for each missed tick", async () => {
  expect(await delaysAfter(40)).toEqual([0]);
  expect(await delaysAfter(150)).toEqual([0.05]);
  expect(await delaysAfter(550)).toEqual([0.45, 0.35, 0.25, 0.15, 0.05]);
  const ofAnHour = await delaysAfter(3_600_000);
  expect([ofAnHour.length, ofAnHour[0]]).toEqual([100, 3599.9]);
});
