import { drawPlan } from "./draw-plan.ts";
import type { Plan } from "./types.ts";

/** The plans of so many seeds contain every kind of fault, with and without its optional fields. */
const SAMPLES = 300;

interface Fields {
  readonly known: Set<string>;
  readonly required: Set<string>;
}

let fieldsByPart: ReadonlyMap<string, Fields> | undefined;

/**
 * Describes the first misspelled or missing field of a plan from a file. Drawn plans define the fields, so that there is no
 * second list of them beside the types.
 */
export function fieldProblemOf(plan: Plan): string | undefined {
  fieldsByPart ??= sampleFields();
  for (const [part, values] of partsOf(plan)) {
    const fields = fieldsByPart.get(part);
    if (fields === undefined) continue;
    const unknown = Object.keys(values).find((name) => !fields.known.has(name));
    if (unknown !== undefined)
      return `\`${part}\` has no field \`${unknown}\`: use ${[...fields.known].join(", ")}`;
    const missing = [...fields.required].find((name) => values[name] === undefined);
    if (missing !== undefined) return `\`${part}\` needs the field \`${missing}\``;
  }
  return undefined;
}

function sampleFields(): Map<string, Fields> {
  const found = new Map<string, Fields>();
  for (let seed = 0; seed < SAMPLES; seed += 1) {
    for (const [part, values] of partsOf(drawPlan(seed))) {
      const names = Object.keys(values);
      const fields = found.get(part) ?? { known: new Set(), required: new Set(names) };
      found.set(part, fields);
      for (const name of names) fields.known.add(name);
      for (const name of fields.required) {
        // A missing switch is off, so older plans need no change for a new one.
        if (values[name] === undefined || typeof values[name] === "boolean") fields.required.delete(name);
      }
    }
  }
  return found;
}

type Part = readonly [name: string, values: Readonly<Record<string, unknown>>];

/** The objects of a plan, with names such as `shape.limits` or `disk-weather.weather`. */
function partsOf({ shape, faults }: Plan): Part[] {
  return [...within("shape", shape), ...faults.flatMap(({ fault }) => within(fault.kind, fault))];
}

function within(name: string, value: unknown): Part[] {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return [];
  const inner = Object.entries(value).flatMap(([field, one]) => within(`${name}.${field}`, one));
  return [[name, value as Part[1]], ...inner];
}
