import * as z from "zod";
import { type CelRule, cel } from "./schema-parts.ts";
import { specSchema } from "./spec-schema.ts";
import { statusSchema, unseenStatus } from "./status-schema.ts";

export const group = "rstore.dev";
export const version = "v1alpha1";
export const kind = "ReplicatedStore";
export const plural = "replicatedstores";

/** Names of pods add `-` and an ordinal, and become values of labels, which have 63 characters at most. */
const nameMaxLength = 50;

/** A size that was never reached, by mistake or for lack of space, can be reverted. */
const volumesKeepTheirSize = [
  "!isQuantity(string(self.spec.storage.size))",
  "!quantity(string(self.spec.storage.size)).isLessThan(quantity(string(oldSelf.spec.storage.size)))",
  "has(self.status) && has(self.status.volumeSize) && isQuantity(self.status.volumeSize) && !quantity(string(self.spec.storage.size)).isLessThan(quantity(self.status.volumeSize))",
]
  .map((condition) => `(${condition})`)
  .join(" || ");

/** An image of another name may have its own numbering. */
const namesFirstRelease = (spec: string): string =>
  `(has(${spec}.version) && ${spec}.version == '0.1.0' || has(${spec}.image) && ${spec}.image.matches('(^|/)rstore-replica:0[.]1[.]0(@|$)'))`;

/** A store that names 0.1.0 already must accept other edits, and writes of its status. */
const replicasCanReadTheirData = [
  `!${namesFirstRelease("self.spec")}`,
  namesFirstRelease("oldSelf.spec"),
  "!has(self.status) || !has(self.status.clusterVersion) || self.status.clusterVersion <= 1",
].join(" || ");

/** OpenAPI v3 as a CustomResourceDefinition has it. */
export interface Schema {
  readonly type?: string;
  readonly format?: string;
  readonly description?: string;
  readonly default?: unknown;
  readonly enum?: readonly string[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema;
  readonly items?: Schema;
  readonly "x-kubernetes-int-or-string"?: boolean;
  readonly "x-kubernetes-preserve-unknown-fields"?: boolean;
  readonly "x-kubernetes-validations"?: readonly CelRule[];
}

/** The CustomResourceDefinition, as it is installed by the chart. */
export function customResourceDefinition() {
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope: "Namespaced",
      names: {
        kind,
        plural,
        singular: kind.toLowerCase(),
        listKind: `${kind}List`,
        shortNames: ["rstore"],
      },
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          schema: { openAPIV3Schema: resourceSchema() },
          subresources: {
            status: {},
            scale: {
              specReplicasPath: ".spec.replicas",
              statusReplicasPath: ".status.replicas",
              labelSelectorPath: ".status.selector",
            },
          },
          additionalPrinterColumns: [
            {
              name: "Ready",
              type: "string",
              jsonPath: ".status.ready",
              description: "Ready and wanted replicas",
            },
            { name: "Leader", type: "string", jsonPath: ".status.leader" },
            { name: "Version", type: "string", jsonPath: ".status.version" },
            { name: "Status", type: "string", jsonPath: ".status.summary" },
            {
              name: "Change",
              type: "string",
              jsonPath: ".status.change.reason",
              description: "The step under way",
              priority: 1,
            },
            { name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp" },
            {
              name: "Observed",
              type: "date",
              jsonPath: ".status.lastObservedTime",
              description:
                "How long ago the operator last observed the store: after five minutes the rest is unknown",
            },
          ],
        },
      ],
    },
  };
}

export function resourceSchema() {
  return {
    type: "object",
    description: "A replicated, strongly consistent key-value store.",
    required: ["spec"],
    properties: {
      apiVersion: { type: "string" },
      kind: { type: "string" },
      metadata: { type: "object" },
      spec: structural(specSchema),
      status: { ...structural(statusSchema), default: unseenStatus },
    },
    ...cel(
      {
        rule: `self.metadata.name.size() <= ${nameMaxLength} && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')`,
        message: `a name of at most ${nameMaxLength} letters, digits and "-", beginning with a letter: pods and Services are named after it`,
      },
      {
        rule: volumesKeepTheirSize,
        fieldPath: ".spec.storage.size",
        message:
          "volumes can't shrink: the size can go back to status.volumeSize at the least. If a new store has no claims or only Pending ones, delete the store and these claims, and create it again",
      },
      {
        rule: replicasCanReadTheirData,
        fieldPath: ".spec",
        message:
          "replicas of 0.1.0 can't read the data of this store, because its cluster version (status.clusterVersion) is above 1: keep version 0.2.0 or newer",
      },
    ),
  };
}

/** A structural schema as Kubernetes requires it, with defaults and without extensions of JSON Schema. */
function structural(schema: z.ZodType): Schema {
  const json = z.toJSONSchema(schema, {
    io: "input",
    target: "openapi-3.0",
    override: ({ jsonSchema, zodSchema }) => {
      // With all nested defaults, since CEL rules see an outer default before the inner ones are filled in.
      if (zodSchema._zod.def.type === "prefault") jsonSchema.default = z.parse(zodSchema, undefined) as never;
      // The value is a number or a string, and a type would refuse one of them.
      if ("x-kubernetes-int-or-string" in jsonSchema) delete jsonSchema.type;
      // Only the known fields of such an object have a schema.
      if ("x-kubernetes-preserve-unknown-fields" in jsonSchema) {
        delete jsonSchema.additionalProperties;
        if (jsonSchema.type !== "object") delete jsonSchema.type;
      }
      // zod adds these bounds to whole numbers.
      if (jsonSchema.maximum === Number.MAX_SAFE_INTEGER) delete jsonSchema.maximum;
      if (jsonSchema.minimum === Number.MIN_SAFE_INTEGER) delete jsonSchema.minimum;
      if (jsonSchema.type === "integer") jsonSchema.format = "int64";
    },
  });
  return json as Schema;
}
