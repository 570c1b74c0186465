import { RstoreError } from "./errors.ts";

const uint32Max = 2 ** 32 - 1;
const uint64Max = 2n ** 64n - 1n;

/** The error for an invalid argument. The call is not sent. */
export function invalidField(field: string, problem: string, limit?: number | bigint): RstoreError {
  return new RstoreError("invalid-argument", `${field} ${problem}; nothing was sent`, {
    facts: { subject: field, ...(limit !== undefined && { limit: BigInt(limit) }) },
  });
}

export function revisionField(value: unknown, field: string): bigint {
  const whole =
    typeof value === "bigint" ||
    Number.isSafeInteger(value) ||
    (typeof value === "string" && /^\d+$/.test(value));
  const revision = whole ? BigInt(value as bigint | number | string) : -1n;
  if (revision >= 0n && revision <= uint64Max) return revision;
  throw invalidField(field, `must be a bigint from 0 to ${uint64Max}, not ${nameOf(value)}`, uint64Max);
}

export function countField(value: unknown, field: string, least = 0): number {
  if (Number.isInteger(value) && Number(value) >= least && Number(value) <= uint32Max) return Number(value);
  const range = `must be a whole number from ${least} to ${uint32Max}`;
  throw invalidField(field, `${range}, not ${nameOf(value)}`, uint32Max);
}

/** A missing value is false. */
export function flagField(value: unknown, field: string): boolean {
  if (value === undefined || value === null) return false;
  if (typeof value === "boolean") return value;
  throw invalidField(field, `must be true or false, not ${nameOf(value)}`);
}

/** Checks the name of a lock, an election or a queue. If it could be empty, unrelated programs would share it. */
export function nameField(value: unknown): void {
  if (value === "") throw invalidField("name", "must not be empty");
  if (typeof value !== "string") throw invalidField("name", `must be a string, not ${nameOf(value)}`);
}

export function taskField(value: unknown, field = "task"): void {
  if (typeof value !== "function") throw invalidField(field, `must be a function, not ${nameOf(value)}`);
  // The call of a generator function returns before its body runs, so a job would be removed without being done.
  if (Object.prototype.toString.call(value).endsWith("GeneratorFunction]")) {
    throw invalidField(
      field,
      "must not be a generator function, because its body would not run: use an async function",
    );
  }
}

/** The first argument of a lock, an election, a queue or a cache. */
export function storeField(value: unknown): void {
  if (typeof Object(value).watch !== "function") {
    throw invalidField("store", `must be a client or the result of client.prefix(), not ${nameOf(value)}`);
  }
}

/** Returns the value as JSON. */
export function jsonField(value: unknown): string {
  let text: string | undefined;
  try {
    text = JSON.stringify(value, refuseLostContents);
  } catch (error) {
    // The value contains a bigint or a cycle.
    if (!(error instanceof TypeError)) throw error;
    throw invalidField("value", `can't be converted to JSON: ${error.message.split("\n")[0]}`);
  }
  if (text !== undefined) return text;
  throw invalidField("value", "can't be converted to JSON: use null for an empty value");
}

/** The tags of containers that `JSON.stringify` writes as `{}`, whatever they contain, and the advice for each. */
const opaqueTags: readonly (readonly [RegExp, string])[] = [
  [/^Promise$/, "await it"],
  [/^(Request|Response|ReadableStream|Blob|File)$/, "read it first"],
  [/^(CryptoKey|KeyObject)$/, "export it first"],
  [
    /^((Weak)?(Map|Set)|(Shared)?ArrayBuffer|DataView|Headers|FormData|URLSearchParams)$|Iterator|Generator$/,
    "convert it to an array or a plain object",
  ],
];

function refuseLostContents(name: string, value: unknown): unknown {
  if (typeof value !== "object" || value === null || !(Symbol.toStringTag in value)) return value;
  const tag = String(value[Symbol.toStringTag]);
  const advice = opaqueTags.find(([tags]) => tags.test(tag))?.[1];
  if (advice === undefined) return value;
  const place = name === "" ? "" : ` at ${JSON.stringify(name)}`;
  throw invalidField("value", `can't be converted to JSON: the ${tag}${place} would become {}, so ${advice}`);
}

/** A short description of the invalid value. */
export function nameOf(value: unknown): string {
  if (value === null || value === undefined) return String(value);
  if (typeof value === "object") return value.constructor?.name ?? "an object";
  if (typeof value === "string") return value === "" ? "an empty string" : "a string";
  return typeof value === "function" || typeof value === "symbol" ? `a ${typeof value}` : String(value);
}
