import { join } from "node:path";
import { parseDocument } from "yaml";
import { kind } from "../../api/v1alpha1/custom-resource-definition.ts";
import type { EffectiveSpec } from "../../api/v1alpha1/effective-spec.ts";
import { checkSpec } from "./check-spec.ts";
import { readFileIfThere, writeFileDurably } from "./durable-file.ts";
import { LocalError } from "./local-error.ts";
import { apiVersion } from "./status-file.ts";

/** The content of store.yaml. `refused`: each problem is a line that names a field. */
export type StoreFile =
  | { readonly kind: "absent" }
  | { readonly kind: "refused"; readonly problems: readonly string[] }
  | {
      readonly kind: "valid";
      readonly spec: EffectiveSpec;
      /** Given fields that have no effect on one machine. */
      readonly unused: readonly string[];
    };

export function storeFilePath(folder: string): string {
  return join(folder, "store.yaml");
}

export function readStoreFile(folder: string): StoreFile {
  const text = readFileIfThere(storeFilePath(folder));
  return text === undefined ? { kind: "absent" } : parseStoreFile(text);
}

export function parseStoreFile(text: string): StoreFile {
  const document = parseDocument(text);
  if (document.errors.length > 0) return refused(document.errors.map(firstLine));
  let resource: unknown;
  try {
    // The first call throws for an alias without an anchor, and the second for an alias inside its own anchor.
    resource = document.toJS();
    JSON.stringify(resource);
  } catch (error) {
    return refused([`${firstLine(error as Error)}; put a text that begins with * in quotes`]);
  }
  if (!isMap(resource)) return refused([`the file must have a ${kind}: restore it from status.json`]);
  const problems = [
    ...(resource.apiVersion === apiVersion ? [] : [`apiVersion: must be ${apiVersion}`]),
    ...(resource.kind === kind ? [] : [`kind: must be ${kind}`]),
    ...(isMap(resource.spec) ? [] : ["spec: must be a map of fields"]),
    ...Object.keys(resource)
      .filter((key) => !["apiVersion", "kind", "metadata", "spec"].includes(key))
      .map((key) => `${key}: unknown field`),
  ];
  if (problems.length > 0) return refused(problems);
  const spec = withoutNulls(resource.spec) as Record<string, unknown>;
  const garbled = garbledText(spec, "spec");
  return garbled.length > 0 ? refused(garbled) : checkSpec(spec);
}

function firstLine({ message }: Error): string {
  return message.split("\n")[0]!.replace(/:$/, "");
}

function refused(problems: readonly string[]): StoreFile {
  return { kind: "refused", problems };
}

/** Like an API server, treats a field without a value as absent. */
function withoutNulls(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNulls);
  if (!isMap(value)) return value;
  const given = Object.entries(value).filter(([, field]) => field !== null);
  return Object.fromEntries(given.map(([key, field]) => [key, withoutNulls(field)]));
}

function garbledText(value: unknown, path: string): string[] {
  if (typeof value === "string" && value.includes("\uFFFD"))
    return [`${path}: ${JSON.stringify(value)} is not UTF-8`];
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, field]) => garbledText(field, `${path}.${key}`));
}

function isMap(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

export function writeNewStoreFile(folder: string, spec: Pick<EffectiveSpec, "replicas">): void {
  writeFileDurably(storeFilePath(folder), newText(spec.replicas));
}

/** Changes this number only, and keeps comments. */
export function writeReplicas(folder: string, replicas: number): void {
  const path = storeFilePath(folder);
  const text = readFileIfThere(path);
  if (text === undefined) {
    writeNewStoreFile(folder, { replicas });
    return;
  }
  const before = parseStoreFile(text);
  if (before.kind === "refused") {
    throw new LocalError(`correct ${path} first: ${before.problems.join("; ")}`);
  }
  // Writing the file would destroy these characters.
  if (text.includes("\uFFFD")) {
    throw new LocalError(
      `${path} has a comment that is not UTF-8: save it as UTF-8, or write spec.replicas there`,
    );
  }
  const document = parseDocument(text);
  document.setIn(["spec", "replicas"], replicas);
  const after = document.toString({ lineWidth: 0 });
  if (after !== text) writeFileDurably(path, after);
}

function newText(replicas: number): string {
  return `# The store that "rstore local up" runs from this folder. You can edit this file while the store is running. If
# an edit is invalid, the previous settings stay in force. "rstore local status" shows the state of the store,
# which is in status.json.
#
# All fields: docs/reference/replicatedstore.md. Fields about pods, images and nodes have no effect here. A
# Kubernetes cluster with the rstore operator accepts this file unchanged: kubectl apply -f store.yaml
apiVersion: ${apiVersion}
kind: ${kind}
metadata:
  name: local
spec:
  # Voters, 1 to 9; "rstore local scale 5" writes it here. Three survive the loss of one, five of two.
  replicas: ${replicas}
  # storage:
  #   # Delete: after a scale-in, the data directories of removed members are deleted.
  #   whenScaled: Retain
  # raft:
  #   electionTimeoutSeconds: 1
  # true: the operator changes nothing, and keeps the running replicas running.
  # paused: false
`;
}
