import fs from "node:fs";
import { afterEach, describe, expect, it, vi } from "vitest";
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
