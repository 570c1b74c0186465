import { expect, it } from "vitest";
import { FatalGate } from "./fatal-gate.ts";
import { guardWrite, raiseWriteFailure } from "./guard-write.ts";

function write() {
  const timers: (() => void)[] = [];
  const done = Promise.withResolvers<void>();
  const options = {
    gate: new FatalGate(() => {}),
    faults: {},
    commitDeadlineMs: 30_000,
    after: (_delayMs: number, callback: () => void) => {
      timers.push(callback);
      return () => void timers.splice(0);
    },
  };
  const written = guardWrite(
    options,
    "log",
    () => done.promise,
    () => new Error("failed"),
  );
  return { timers, done, written };
}

it("a process that was suspended during a write goes on", async () => {
  const { timers, done, written } = write();
  // However long the process was suspended, one timer is due when it continues.
  timers.shift()!();
  done.resolve();
  await expect(written).resolves.toBeUndefined();
});

it("a write that takes too long ends the process", async () => {
  const { timers, written } = write();
  const ended = expect(written).rejects.toThrow(
    "did not reach the disk within 30 s; look at the disk (dmesg)",
  );
  for (let slice = 0; slice < 30; slice++) timers.shift()!();
  await ended;
});

it("the error for a full disk names the causes that leave free bytes", () => {
  const { message } = raiseWriteFailure(new FatalGate(() => {}), { code: "ENOSPC" });
  expect(message).toMatch(/inodes.*df -i.*quota/);
});

it.each([
  ["ENOENT", "was deleted or unmounted"],
  ["EROFS", "dmesg"],
])("the error for a write that fails with %s says where to look", (code, advice) => {
  expect(raiseWriteFailure(new FatalGate(() => {}), { code }).message).toContain(advice);
});
