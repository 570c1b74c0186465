import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { openExport } from "./export-file.ts";

test.each(["keys.jsonl", "keys.jsonl.gz"])("an export fails if the flush of %s fails", async (name) => {
  const folder = fs.mkdtempSync(join(tmpdir(), "rstore-export-"));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  using flush = vi.spyOn(fs, "fsync");
  flush.mockImplementation((descriptor, done) =>
    done(fs.fstatSync(descriptor).isFile() ? new Error("EIO") : null),
  );
  const sink = await openExport(join(folder, name), undefined);
  await sink.write("line\n");
  await expect(sink.end()).rejects.toThrow("EIO");
});
