import { isDeepStrictEqual } from "node:util";
import type { ReplicatedStore } from "../api/v1alpha1/types.ts";
import type { CustomObject, KubeClient } from "../kube/kube-client.ts";
import { isKubeError } from "../kube/kube-error.ts";
import { refOf } from "./resource-ref.ts";

/** Corrects the definition, with the chart of the operator's version. */
export const upgradeDefinition =
  "helm template charts/rstore --show-only templates/crd.yaml | kubectl apply --server-side --force-conflicts -f -";

/** The spec is not what the user wrote: the API server hides fields that its definition does not know. */
export class HiddenFieldsError extends Error {
  constructor(fields: readonly string[]) {
    super(
      `the CustomResourceDefinition is older than the operator, and the API server hides ${fields.join(", ")}. The operator leaves the store as it is, and its status is outdated. An edit of the store would remove the hidden fields. First upgrade the definition with the operator's chart: ${upgradeDefinition}`,
    );
    this.name = "HiddenFieldsError";
  }
}

/**
 * Rejects with a HiddenFieldsError if an older definition was installed over this store. The fields are still stored,
 * and come back with the right definition, unless something writes the resource before.
 *
 * Resolves to false if the right definition was installed after the resource was read. The resource must then be read
 * again, or the hidden fields would count as lost.
 */
export async function isWholeSpec(client: KubeClient, resource: ReplicatedStore): Promise<boolean> {
  const fields = missingFields(resource, "spec");
  if (fields.length === 0) return true;
  // A dry run, in which only the names of the fields count.
  const probe = { ...resource, spec: objectWith(fields) } as unknown as CustomObject;
  try {
    await client.replaceStatus(probe, { isStrict: true, isDryRun: true });
  } catch (error) {
    if (!isKubeError(error, "unknown-field")) throw error;
    throw new HiddenFieldsError(fields.map((path) => ["spec", ...path].join(".")));
  }
  const { namespace = "", name = "" } = resource.metadata;
  const current = (await client.read(refOf(namespace, name))) as ReplicatedStore | undefined;
  return isDeepStrictEqual(current?.spec, resource.spec);
}

type Path = readonly string[];

/** Fields of the spec or the status that somebody has set, and that the resource lacks. */
export function missingFields(resource: ReplicatedStore, part: "spec" | "status"): readonly Path[] {
  const found = (resource.metadata.managedFields ?? []).flatMap(({ fieldsV1 }) =>
    missingIn(resource[part], fieldsOf(fieldsV1).get(part), []),
  );
  return [...new Map(found.map((path) => [path.join("."), path])).values()];
}

function missingIn(value: unknown, managed: unknown, path: Path): readonly Path[] {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return [];
  return [...fieldsOf(managed)].flatMap(([name, fields]) =>
    name in value
      ? missingIn((value as Record<string, unknown>)[name], fields, [...path, name])
      : [[...path, name]],
  );
}

/** The entries `f:name` of managed fields. Others are for items of lists. */
function fieldsOf(managed: unknown): ReadonlyMap<string, unknown> {
  const entries = Object.entries(managed ?? {}).filter(([key]) => key.startsWith("f:"));
  return new Map(entries.map(([key, fields]) => [key.slice(2), fields]));
}

function objectWith(paths: readonly Path[]): object {
  const root: Record<string, unknown> = {};
  for (const path of paths) {
    let at = root;
    for (const name of path.slice(0, -1)) {
      const inner = (at[name] ?? {}) as Record<string, unknown>;
      at[name] = inner;
      at = inner;
    }
    at[path.at(-1)!] = null;
  }
  return root;
}
