import * as z from "zod";

/** A CEL rule that the API server checks, and its message. */
export interface CelRule {
  readonly rule: string;
  readonly message: string;
  readonly fieldPath?: string;
}

/** Adds rules to a schema, through its `meta`. */
export function cel(...rules: readonly CelRule[]) {
  return { "x-kubernetes-validations": rules };
}

/** Bounds of a quantity, inclusive. */
export interface QuantityRange {
  readonly least?: string;
  readonly most?: string;
}

/** A quantity above zero, such as `10Gi`, `500m` or 3. Stored as it was written. */
export function quantity({ least, most }: QuantityRange = {}) {
  const above = {
    rule: "isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))",
    message: "give a quantity above 0, such as 10Gi",
  };
  const bounds: CelRule[] = [];
  const bound = (order: "isLessThan" | "isGreaterThan", limit: string | undefined, message: string) => {
    if (limit === undefined) return;
    const rule = `!isQuantity(string(self)) || !quantity(string(self)).${order}(quantity('${limit}'))`;
    bounds.push({ rule, message });
  };
  bound("isLessThan", least, `must be at least ${least}`);
  bound("isGreaterThan", most, `must be at most ${most}`);
  return z.coerce.string().meta({
    "x-kubernetes-int-or-string": true,
    maxLength: 32,
    ...cel(above, ...bounds),
  });
}

/** The API server estimates the highest cost of each rule, so everything that a rule reads needs a bound. */
const bounded = { maxProperties: 64 };

export const labels = z.record(z.string(), z.string().max(63)).meta(bounded);

/** Labels with these prefixes belong to the operator. */
const ownLabelPrefixes = ["app.kubernetes.io/", "rstore.dev/"] as const;

/** Labels for users to add. Those of the operator are refused. */
export const addedLabels = labels.meta({
  ...bounded,
  ...cel({
    rule: `self.all(key, ${ownLabelPrefixes.map((prefix) => `!key.startsWith('${prefix}')`).join(" && ")})`,
    message: `labels under ${ownLabelPrefixes.join(" and ")} are set by the operator`,
  }),
});

export const annotations = z.record(z.string(), z.string()).meta(bounded);

const preserved = { "x-kubernetes-preserve-unknown-fields": true };

/**
 * Also accepts 0.1 without quotes, which an int-or-string does not. The API server allows no rule on a value without
 * a type, but a pattern applies to strings and a minimum to numbers.
 */
const processors = z.coerce.string().meta({
  ...preserved,
  // A digit above 0 before or after the point.
  pattern:
    "^\\+?([0-9]*[1-9][0-9]*(\\.[0-9]*)?|[0-9]*\\.[0-9]*[1-9][0-9]*)([numkMGTPE]|[KMGTPE]i|[eE][+-]?[0-9]+)?$",
  maxLength: 32,
  minimum: 0,
  exclusiveMinimum: true,
});

/** Resources whose request must not exceed their limit. */
const comparedAmounts = ["memory", "ephemeral-storage"] as const;

/** Amounts of any resource. The API server checks other names when it creates the pod. */
const amounts = z
  .object({
    cpu: processors.optional(),
    memory: quantity().optional(),
    "ephemeral-storage": quantity().optional(),
  })
  .catchall(z.coerce.string())
  .meta({ ...preserved, maxProperties: 16 });

/** CPU and memory of a container. */
export const resourcesSchema = z
  .object({
    requests: amounts.optional().describe("What the container is sure to get."),
    limits: amounts.optional().describe("What the container may use at most."),
  })
  .meta(
    cel(
      ...comparedAmounts.map((name) => {
        const field = name.replaceAll("-", "__dash__");
        const [request, limit] = [`self.requests.${field}`, `self.limits.${field}`];
        const isThere = `has(self.requests) && has(self.limits) && has(${request}) && has(${limit})`;
        const areQuantities = `isQuantity(string(${request})) && isQuantity(string(${limit}))`;
        const isGreater = `quantity(string(${request})).isGreaterThan(quantity(string(${limit})))`;
        return {
          rule: `!(${isThere} && ${areQuantities} && ${isGreater})`,
          message: `a request must not be greater than the limit of the same resource: ${name}`,
        };
      }),
    ),
  );

export const timestamp = z.string().meta({ format: "date-time" });

/** The values that `--raise-revision` accepts. */
export const revisionRaise = z.number().int().min(1).max(1_000_000_000_000_000);
