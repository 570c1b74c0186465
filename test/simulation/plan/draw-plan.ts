import { drawOperatorFaults, drawRestores } from "../operator/draw-operator-faults.ts";
import { drawFaults } from "./draw-faults.ts";
import { drawShape } from "./draw-shape.ts";
import type { DrawOptions, Plan } from "./types.ts";
import { drawUpgradeFaults } from "./upgrade-faults.ts";

/** Derives a complete plan before the run. The same seed and options always give the same plan. */
export function drawPlan(seed: number, options: DrawOptions = {}): Plan {
  const drawn = drawShape(seed, options);
  const { shape } = drawn;
  const faults = drawFaults(seed, drawn, options);
  if (shape.operator === undefined && shape.upgrade === undefined) return { seed, shape, faults };
  const ofOperator = shape.operator === undefined ? [] : drawOperatorFaults(seed, shape, options);
  // The museum asks for themes, and its mutations need no restores.
  const restores =
    shape.operator === undefined || options.theme !== undefined ? [] : drawRestores(seed, shape);
  const all = [...faults, ...ofOperator, ...restores, ...drawUpgradeFaults(seed, shape)];
  return { seed, shape, faults: all.sort((a, b) => a.atMs - b.atMs) };
}
