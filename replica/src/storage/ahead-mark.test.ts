import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { readAheadMark, writeAheadMark } from "./ahead-mark.ts";
import { layoutOf } from "./layout.ts";
import { systemMachine } from "./system/system-machine.ts";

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
