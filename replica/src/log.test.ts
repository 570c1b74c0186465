import { spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { text } from "node:stream/consumers";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { createLogger } from "./log.ts";

afterEach(() => vi.restoreAllMocks());

/** Puts standard output on a disk that is full at first. */
function outputOnFullDisk() {
  const disk = { isFull: true, text: "" };
  vi.spyOn(fs, "writeSync").mockImplementation((_fd, data) => {
    if (disk.isFull) throw Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
    disk.text += String(data);
    return Buffer.byteLength(String(data));
  });
  return disk;
}

describe("a log on a full disk", () => {
  it.each(["json", "text"] as const)("does not throw, and writes its %s lines later", (format) => {
    const disk = outputOnFullDisk();
    const log = createLogger({ level: "info", format, name: "a" });
    for (const why of ["first", "second"]) log.record("replica.stopping", { why });
    disk.isFull = false;
    log.record("replica.stopping", { why: "third" });
    expect(disk.text).toMatch(/stopping: first.*stopping: second.*stopping: third/s);
  });

  it("writes the waiting lines when there is room, also if no line follows", async () => {
    const disk = outputOnFullDisk();
    createLogger({ level: "info", format: "json", name: "a" }).record("replica.stopping", { why: "only" });
    disk.isFull = false;
    await vi.waitFor(() => expect(disk.text).toContain("stopping: only"), 10_000);
  });

  it("drops lines above its limit, and later logs their number", () => {
    const disk = outputOnFullDisk();
    const log = createLogger({ level: "info", format: "json", name: "a" });
    for (let line = 1; line <= 3000; line++) {
      disk.isFull = line < 3000;
      log.record("replica.stopping", { why: "x".repeat(900) });
    }
    const lines = disk.text.trimEnd().split("\n");
    expect(JSON.parse(lines.pop()!)).toMatchObject({
      msgId: "replica.lines.lost",
      lines: 3000 - lines.length,
    });
  });
});

describe("a log whose reader has stopped", () => {
  it("does not block the process, and gets the waiting lines when the process ends", async () => {
    const program = `
      import { createLogger } from ${JSON.stringify(new URL("log.ts", import.meta.url).href)};
      const log = createLogger({ level: "info", format: "json", name: "a" });
      for (let line = 0; line < 1000; line++) log.record("replica.stopping", { why: "x".repeat(900) });
      log.record("replica.stopping", { why: "last" });
      process.stderr.write("logged", () => process.exit());`;
    const child = spawn(process.execPath, ["--input-type=module", "--eval", program]);
    onTestFinished(() => void child.kill("SIGKILL"));
    expect(String(await once(child.stderr, "data"))).toBe("logged");
    const lines = (await text(child.stdout)).trimEnd().split("\n");
    expect(lines).toHaveLength(1001);
    expect(lines.at(-1)).toContain("stopping: last");
  }, 30_000);
});

it.each([
  ["warn", true, ["audit.request", "peer.access", "replica.lines.lost"]],
  ["silent", true, ["audit.request", "peer.access", "replica.lines.lost"]],
  ["silent", false, []],
] as const)("a log of level %s with the audit log %s writes %j", (level, hasAuditLog, ids) => {
  const disk = outputOnFullDisk();
  disk.isFull = false;
  const log = createLogger({ level, format: "json", name: "a", hasAuditLog });
  log.record("replica.stopping", { why: "signal" });
  log.record("audit.request", {
    request: "1",
    user: "ada",
    from: "::1",
    action: "put",
    keys: "k",
    answer: "ok",
  });
  log.record("peer.access", { action: "set-password", subject: "user root" });
  log.record("replica.lines.lost", { lines: 1 });
  expect(disk.text.match(/(?<="msgId":")[^"]+/g) ?? []).toEqual(ids);
});

it("a name with control characters does not add a line to a log in the text format", () => {
  const disk = outputOnFullDisk();
  disk.isFull = false;
  const fields = { request: "1", from: "::1", action: "login", keys: "no keys", answer: "unauthenticated" };
  const log = createLogger({ level: "info", format: "text", name: "a" });
  log.record("audit.request", { ...fields, user: "ada\n\u001b[2Kroot" });
  expect(disk.text.split("\n")[0]).toContain(String.raw`ada\u000a\u001b[2Kroot login unauthenticated`);
});
