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

/** A plan with this one fault, and with some fields of its shape replaced. */
function edited(fault: object, shape: object = {}, atMs = 1): string {
  return write(
    JSON.stringify({ seed: 1, shape: { ...drawPlan(1).shape, ...shape }, faults: [{ atMs, fault }] }),
  );
}

test("an edited plan is refused if a field is misspelled or missing, because it would test something else", () => {
  const pause = { kind: "pause", slot: 0, forMs: 100 };
  expect(readPlan(edited(pause)).faults).toHaveLength(1);
  expect(() => readPlan(edited({ kind: "pause", slot: 0, downMs: 100 }))).toThrow(
    "`pause` has no field `downMs`: use kind, slot, forMs",
  );
  expect(() => readPlan(edited({ kind: "pause", slot: 0 }))).toThrow("`pause` needs the field `forMs`");
  expect(() => readPlan(edited(pause, { durationMs: undefined }))).toThrow(
    "`shape` needs the field `durationMs`",
  );
  const weather = { stale: 0, lost: 0, delayed: 0.4, unanswered: 0 };
  expect(() => readPlan(edited({ kind: "operator-weather", weather, forMs: 100 }))).toThrow(
    "`operator-weather.weather` has no field `delayed`",
  );
  expect(() => readPlan(edited(pause, { durationMs: 500 }, 501))).toThrow(
    "`pause` at 501 ms comes after `durationMs`",
  );
});
