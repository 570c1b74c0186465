import type { DescMessage } from "@bufbuild/protobuf";
import {
  CompareSchema,
  DeleteRequestSchema,
  OperationSchema,
  PutRequestSchema,
  RelationSchema,
  TxnRequestSchema,
} from "@rstore/proto/rstore/v1/kv";
import { LeaseService } from "@rstore/proto/rstore/v1/lease";
import type { ReplicaError } from "../runtime/replica-api.ts";
import { readJson, repeatedField } from "./json-text.ts";
import { fieldWithoutBase64 } from "./not-base64.ts";
import { invalidField } from "./validate-request.ts";

/** The methods that write keys, and can depend on their revisions, or that name leases. */
const writes: Readonly<Record<string, (request: JsonObject) => string | undefined>> = {
  "rstore.v1.KvService/Put": (request) => problemOf(PutRequestSchema, request),
  "rstore.v1.KvService/Delete": (request) => problemOf(DeleteRequestSchema, request),
  "rstore.v1.KvService/Txn": (request) => problemOfTxn(TxnRequestSchema, request),
  "rstore.v1.KvService/Batch": problemOfBatch,
  ...Object.fromEntries(
    LeaseService.methods.map(({ name, input }) => [
      `${LeaseService.typeName}/${name}`,
      (request: JsonObject) => problemOfScalars(input, request),
    ]),
  ),
};

type JsonObject = Readonly<Record<string, unknown>>;

/** Returns true if {@link checkJsonWrite} checks requests of this method. */
export function writesKeys(method: string): boolean {
  return Object.hasOwn(writes, method);
}

/**
 * Refuses a write in JSON if it contains a field twice, or has no condition but an unknown field, which may be a
 * misspelled condition. Without this check, the write would be unconditional. Unknown fields are ignored in all other
 * requests, as in protobuf's JSON format.
 */
export function checkJsonWrite(method: string, bytes: Uint8Array): ReplicaError | undefined {
  const json = readJson(bytes);
  if ("problem" in json) return invalidField("body", json.problem);
  const repeated = repeatedField(json.text);
  if (repeated !== undefined) {
    return invalidField("body", `has the field ${JSON.stringify(repeated)} twice: remove one of them`);
  }
  const problem = isObject(json.value) ? writes[method]?.(json.value) : undefined;
  return problem === undefined ? undefined : invalidField("body", problem);
}

function problemOfBatch(request: JsonObject): string | undefined {
  const { operations } = request;
  if (!Array.isArray(operations)) return undefined;
  for (const [index, operation] of operations.entries()) {
    if (!isObject(operation)) continue;
    const beside =
      unknownIn(OperationSchema, operation) ?? Object.keys(request).find((name) => name !== "operations");
    const problem =
      (isObject(operation.txn) ? problemOfTxn(TxnRequestSchema, operation.txn) : undefined) ??
      (isObject(operation.put) ? problemOf(PutRequestSchema, operation.put, beside) : undefined) ??
      (isObject(operation.delete) ? problemOf(DeleteRequestSchema, operation.delete, beside) : undefined);
    if (problem !== undefined) return `${problem} (operation ${index})`;
  }
  return undefined;
}

/** Every field can be a condition or a part of one. */
function problemOfTxn(schema: DescMessage, part: JsonObject): string | undefined {
  const unknown = unknownIn(schema, part);
  if (unknown !== undefined) {
    return `has the unknown field ${JSON.stringify(unknown)} in a transaction, which may be a misspelled condition: correct or remove it`;
  }
  const changed =
    problemOfScalars(schema, part) ?? (schema === CompareSchema ? problemOfRelation(part) : undefined);
  if (changed !== undefined) return changed;
  for (const field of schema.fields) {
    if (field.message === undefined) continue;
    const value = part[field.jsonName] ?? part[field.name];
    for (const each of Array.isArray(value) ? value : [value]) {
      const problem = isObject(each) ? problemOfTxn(field.message, each) : undefined;
      if (problem !== undefined) return problem;
    }
  }
  return undefined;
}

/** The decoder ignores an unknown name of an enum value, so `NOT_EQUAL` would compare for equality. */
function problemOfRelation({ relation }: JsonObject): string | undefined {
  const names = RelationSchema.values.map(({ name }) => name);
  if (typeof relation !== "string" || names.includes(relation)) return undefined;
  return `has the unknown relation ${JSON.stringify(relation)} in a transaction: use ${names.slice(1, -1).join(", ")} or ${names.at(-1)}`;
}

/** `beside` is an unknown field of the message that contains the write. */
function problemOf(schema: DescMessage, write: JsonObject, beside?: string): string | undefined {
  const changed = problemOfScalars(schema, write);
  if (changed !== undefined) return changed;
  const condition = write.expectedModRevision ?? write.expected_mod_revision;
  if (condition !== undefined && condition !== null) return undefined;
  const unknown = unknownIn(schema, write) ?? beside;
  if (unknown === undefined) return undefined;
  return `has the unknown field ${JSON.stringify(unknown)}, which may be a misspelled condition such as expectedModRevision: correct or remove it`;
}

/** Finds values that the decoder would change without an error. */
function problemOfScalars(schema: DescMessage, part: JsonObject): string | undefined {
  const text = fieldWithoutBase64(schema, part);
  if (text !== undefined)
    return `has text that is not base64 in ${text.jsonName}: encode keys and values as base64`;
  for (const { jsonName, name } of schema.fields) {
    const values = [part[jsonName] ?? part[name]].flat();
    if (!values.some((value) => typeof value === "number" && value > Number.MAX_SAFE_INTEGER)) continue;
    return `has a number beyond 2^53 in ${jsonName}: write it as a string, because JSON numbers are rounded`;
  }
  return undefined;
}

function unknownIn({ fields }: DescMessage, value: JsonObject): string | undefined {
  return Object.keys(value).find(
    (name) => !fields.some((field) => field.jsonName === name || field.name === name),
  );
}

function isObject(value: unknown): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
