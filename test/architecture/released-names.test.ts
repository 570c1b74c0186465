import { readFileSync } from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { announced } from "@rstore/proto/testing/skips";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import type { createProgram } from "../../client/src/cli/program.ts";
import { checkOutReleased, missingHistory } from "../cluster/released.ts";
import { repositoryRoot } from "./source-tree.ts";

type Command = ReturnType<typeof createProgram>;

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly enum?: readonly unknown[];
  readonly $ref?: string;
  readonly definitions?: Readonly<Record<string, Schema>>;
}

const read = (checkout: string, path: string): string => readFileSync(join(checkout, path), "utf8");

/** The paths of all fields, and the values that they permit. */
function fieldsOf(schema: Schema, path = "", root = schema): string[] {
  const {
    properties = {},
    items,
    enum: values = [],
  } = root.definitions?.[schema.$ref?.split("/")[2] ?? ""] ?? schema;
  return [
    path,
    ...values.map((value) => `${path}=${value}`),
    ...Object.entries(properties).flatMap(([name, field]) => fieldsOf(field, `${path}.${name}`, root)),
    ...(items === undefined ? [] : fieldsOf(items, `${path}[]`, root)),
  ];
}

/** Every command with each flag that it accepts, which includes those of its parents. */
function usagesOf(command: Command, path = "rstore", inherited: readonly string[] = []): string[] {
  const flags = [
    ...inherited,
    ...command.options.flatMap(({ long, short }) => [long ?? [], short ?? []].flat()),
  ];
  return [
    ...flags.map((flag) => `${path} ${flag}`),
    ...command.commands.flatMap((child) =>
      [child.name(), ...child.aliases()].flatMap((name) => usagesOf(child, `${path} ${name}`, flags)),
    ),
  ];
}

function membersOf(object: object | null): string[] {
  if (object === null) return [];
  return [...Object.getOwnPropertyNames(object), ...membersOf(Object.getPrototypeOf(object))];
}

/** Lists each kind of name in a checkout. Metrics and settings are read from references that are generated from the code. */
const namesIn: Readonly<Record<string, (checkout: string) => string[] | Promise<string[]>>> = {
  metrics: (checkout) => read(checkout, "docs/reference/metrics.md").match(/(?<=^\| `)\w+/gm) ?? [],
  "settings of the replica": (checkout) =>
    read(checkout, "docs/reference/settings.md").match(/(?<=\| `)(--[\w-]+|RSTORE_\w+)/g) ?? [],
  "values of the chart": (checkout) =>
    fieldsOf(JSON.parse(read(checkout, "charts/rstore/values.schema.json"))),
  "fields of the resource": (checkout) => {
    const definition = parse(read(checkout, "charts/rstore/templates/crd.yaml").replace(/^\{\{.*$/gm, ""));
    return fieldsOf(definition.spec.versions[0].schema.openAPIV3Schema);
  },
  "commands and options of the command line": async (checkout) => {
    const { createProgram } = await import(join(checkout, "client/src/cli/program.ts"));
    const [stdin, stdout, stderr] = [new PassThrough(), new PassThrough(), new PassThrough()];
    return usagesOf(createProgram({ stdin, stdout, stderr, env: {}, cwd: "/" }));
  },
  "exports and methods of the client library": async (checkout) => {
    const library = await import(join(checkout, "client/src/index.ts"));
    return [...Object.keys(library), ...membersOf(library.Client.prototype).map((name) => `Client.${name}`)];
  },
};

const released = checkOutReleased();

describe.skipIf(announced(released === undefined && missingHistory))("the names of version 0.1.0", () => {
  it.each(Object.entries(namesIn))(
    "still exist, because programs and manifests use them: %s",
    async (_, list) => {
      const [before, now] = [await list(released!), await list(repositoryRoot)];
      expect(before.length).toBeGreaterThan(10);
      expect(before.filter((name) => !now.includes(name))).toEqual([]);
    },
  );
});
