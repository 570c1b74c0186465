import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { keeperFilePath, readKeeperFile } from "./keeper-file.ts";

test("the advice for a damaged processes.json keeps the data", () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-keeper-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(keeperFilePath(folder), "");
  expect(() => readKeeperFile(folder)).toThrow(/restore it, or delete it and start .*--tls.*wrong ports/);
});
