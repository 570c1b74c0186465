import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { sample, sampleFiles } from "./sample.ts";

const scenarios = Array.from({ length: 7 }, (_, i) => `scenario ${i}`);
beforeEach(() => void vi.spyOn(console, "warn").mockReturnValue());
afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

test("without RSTORE_SAMPLE_BY, all scenarios run", () => {
  vi.stubEnv("RSTORE_SAMPLE_BY", undefined);
  expect(sample(scenarios, 2)).toEqual(scenarios);
  expect(console.warn).not.toHaveBeenCalled();
});

test("a commit always runs the same scenarios, and over many commits each scenario runs", () => {
  const seen = new Set<string>();
  for (let commit = 0; commit < 50; commit++) {
    vi.stubEnv("RSTORE_SAMPLE_BY", `commit ${commit}`);
    const chosen = sample(scenarios, 2);
    expect(chosen).toHaveLength(2);
    expect(sample(scenarios, 2)).toEqual(chosen);
    for (const name of chosen) seen.add(name);
  }
  expect([...seen].sort()).toEqual(scenarios);
});

test("the scenarios that don't run are named", () => {
  vi.stubEnv("RSTORE_SAMPLE_BY", "a commit");
  const chosen = sample(scenarios, 2);
  const others = scenarios.filter((name) => !chosen.includes(name)).join("; ");
  expect(console.warn).toHaveBeenCalledExactlyOnceWith(expect.stringMatching(`^NOT RUN .*: ${others}$`));
});

test("a quarter of the files of each top folder runs, and at least one", () => {
  vi.stubEnv("RSTORE_SAMPLE_BY", "a commit");
  const files = [...scenarios.map((name) => `etcd/${name}/a.ts`), "backup/a.ts", "local/a.ts", "local/b.ts"];
  expect(sampleFiles(files).map((file) => file.split("/")[0])).toEqual(["etcd", "etcd", "backup", "local"]);
});
