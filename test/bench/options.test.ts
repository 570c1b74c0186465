import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { announced } from "@rstore/proto/testing/skips";
import { expect, it, onTestFinished, vi } from "vitest";
import { typedPath, typedProgram } from "../scripts/typed-path.ts";
import { count, listOf, seconds } from "./options.ts";

it.each([
  ["--workloads put,gets", "the workloads are put, get, serializable-get"],
  ["leases --callers 1", "--callers has no effect on leases, whose options are --leases,"],
  ["--compare etcd --profile here", "--profile has no effect on --compare"],
  ["--compare etcd --etcd ./no-etcd", "can't run /typed/here/no-etcd"],
])("the benchmark refuses %s before it measures", (words, message) => {
  const args = [join(import.meta.dirname, "run.bench.ts"), ...words.split(" ")];
  const env = { ...process.env, INIT_CWD: "/typed/here" };
  expect(spawnSync(process.execPath, args, { env, encoding: "utf8", timeout: 120_000 })).toMatchObject({
    status: 1,
    stdout: "",
    stderr: expect.stringContaining(message),
  });
});

it("a number with a unit is refused, since a measurement of NaN seconds never ends", () => {
  for (const text of ["5s", "0", "0.0", ""]) expect(() => seconds(text)).toThrow("use seconds");
  for (const text of ["1k", "0", "1,000"]) expect(() => listOf(count)(text)).toThrow("use a whole number");
  expect([seconds("0.5"), seconds("10"), listOf(count)("1,50")]).toEqual([0.5, 10, [1, 50]]);
});

it("a relative path begins in the folder of the user, and not in that of the package", () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv("INIT_CWD", "/typed/here");
  expect([typedPath("profiles"), typedProgram("etcd")]).toEqual(["/typed/here/profiles", "etcd"]);
});

const memory = "/dev/shm";
const isInMemory = spawnSync("stat", ["-f", "-c", "%T", memory], { encoding: "utf8" }).stdout === "tmpfs\n";

it.skipIf(announced(!isInMemory && `${memory} is no tmpfs`))("the benchmark warns of data in memory", () => {
  // The missing program ends the run before it measures.
  const args = [join(import.meta.dirname, "run.bench.ts"), "--compare", "etcd", "--etcd", "./no-etcd"];
  const env = { ...process.env, TMPDIR: memory };
  const { stderr } = spawnSync(process.execPath, args, { env, encoding: "utf8", timeout: 120_000 });
  expect(stderr).toContain("/dev/shm is in memory (tmpfs)");
});
