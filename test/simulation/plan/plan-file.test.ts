import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { drawPlan } from "./draw-plan.ts";
import { formatPlan, readPlan } from "./plan-file.ts";

const folder = mkdtempSync(join(tmpdir(), "rstore-plan-"));
afterAll(() => rmSync(folder, { recursive: true }));

function write(text: string): string {
  const path = join(folder, "plan.json");
  writeFileSync(path, text);
  return path;
}

test("a plan that is written to a file and read again is unchanged", () => {
  for (let seed = 1; seed <= 50; seed += 1) {
    const plan = drawPlan(seed);
    // An unlimited rate is represented by a missing field.
    expect(readPlan(write(formatPlan(plan)))).toEqual(JSON.parse(JSON.stringify(plan)));
  }
});

test("a plan that an editor saved with a byte-order mark is read", () => {
  const text = formatPlan(drawPlan(1));
  expect(readPlan(write(`\uFEFF${text}`))).toEqual(JSON.parse(text));
});

test("an invalid file is refused with the problem", () => {
  const { seed, shape } = drawPlan(1);
  expect(() => readPlan(join(folder, "missing.json"))).toThrow("cannot be read");
  expect(() => readPlan(write("{"))).toThrow("cannot be read");
  expect(() => readPlan(write("null"))).toThrow("expected an object");
  expect(() => readPlan(write(JSON.stringify({ seed, shape })))).toThrow("`faults` must be a list");
  const unknown = { seed, shape, faults: [{ atMs: 1, fault: { kind: "flood" } }] };
  expect(() => readPlan(write(JSON.stringify(unknown)))).toThrow("flood");
});
