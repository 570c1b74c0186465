import { readdirSync } from "node:fs";
import { expect, test, vi } from "vitest";
import { systemFiles } from "../storage/system/system-files.ts";
import { useTestFolder } from "../storage/testing/use-test-folder.ts";
import { RestoreMark } from "./restore-mark.ts";

const { at } = useTestFolder();

test("the directory is flushed after the mark of a restore is set, and after it is removed", async () => {
  let durableNames: string[] = [];
  using flush = vi.spyOn(systemFiles, "syncFolder");
  flush.mockImplementation(async (folder) => {
    if (folder === at()) durableNames = readdirSync(folder);
  });
  const mark = await RestoreMark.set(at());
  expect(durableNames).toEqual(["restoring"]);
  await mark.remove();
  expect(durableNames).toEqual([]);
});

test("a restore flushes the names of all folders that it creates", async () => {
  using flush = vi.spyOn(systemFiles, "syncFolder");
  await RestoreMark.set(at("a/b"));
  expect(flush.mock.calls.flat().sort()).toEqual([at(), at("a"), at("a/b")]);
});
