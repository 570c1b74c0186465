import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { readAheadMark, writeAheadMark } from "./ahead-mark.ts";
import { layoutOf } from "./layout.ts";
import { systemMachine } from "./system/system-machine.ts";
import { useTestFolder } from "./testing/use-test-folder.ts";

const { open, seeded } = useTestFolder();

it("the mark holds only for the member and the cluster that it was written for", async () => {
  const layout = layoutOf(mkdtempSync(join(tmpdir(), "rstore-ahead-")));
  onTestFinished(() => rmSync(layout.directory, { recursive: true }));
  const { files } = systemMachine;
  const owner = { clusterId: 1n, memberId: 2n };
  expect(await readAheadMark(files, layout, owner)).toBeUndefined();
  writeAheadMark(files, layout, owner, 17n);
  expect(await readAheadMark(files, layout, owner)).toBe(17n);
  expect(await readAheadMark(files, layout, { ...owner, memberId: 3n })).toBeUndefined();
  expect(await readAheadMark(files, layout, { ...owner, clusterId: 3n })).toBeUndefined();
});

it("the mark applies until the member commits a later entry", async () => {
  await seeded(10, 5);
  const first = await open();
  expect(first.aheadIndex(5n)).toBeUndefined();
  first.markAhead(5n);
  await first.close();
  const second = await open();
  expect([4n, 5n, 6n].map((commit) => second.aheadIndex(commit))).toEqual([5n, 5n, undefined]);
});
