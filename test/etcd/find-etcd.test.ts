import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { removeScratch, scratchDirectory } from "../cluster/reaper.ts";
import { findComparableEtcd } from "./find-etcd.ts";

it.each([
  ["3.6.0", { program: expect.any(String) }],
  ["3.7.4", { missing: expect.stringContaining("needs etcd 3.6,") }],
])("answers are compared only with the minor version of etcd that rstore serves: %s", (version, expected) => {
  const folder = scratchDirectory("etcd");
  onTestFinished(() => {
    vi.unstubAllEnvs();
    removeScratch(folder);
  });
  writeFileSync(join(folder, "etcd"), `#!/bin/sh\necho "etcd Version: ${version}"\n`, { mode: 0o755 });
  vi.stubEnv("PATH", folder);
  expect(findComparableEtcd()).toEqual(expected);
});
