import { idFromText } from "../../bytes.ts";
import type { Compare, Txn, TxnOperation } from "../../types.ts";
import { bytesFromJson, type Encoding, encodings } from "../encoding.ts";
import { CliError, exitCodes } from "../exit-codes.ts";

const keyFields = ["key", "rangeEnd", "prefix"] as const;
const encodingFields = ["keyEncoding", "encoding"] as const;
const numberFields = ["modRevision", "createRevision", "version"] as const;
const relations = ["=", "!=", ">", "<"] as const;

const operationFields: Readonly<Record<string, readonly string[]>> = {
  put: ["key", "value", "lease", "previous", "keepValue", "keepLease"],
  get: ["key"],
  range: ["key", "rangeEnd", "prefix", "limit", "reverse", "keysOnly", "countOnly"],
  delete: ["key", "rangeEnd", "prefix", "toEnd", "previous"],
  txn: ["compares", "success", "failure"],
};

/** Parses a transaction with the fields of the client library. Revisions are numbers. */
export function parseJsonTxn(text: string): Txn {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause) {
    throw new CliError(exitCodes.usage, `the transaction is not JSON: ${(cause as Error).message}`, {
      cause,
    });
  }
  return txnFrom(new Fields(value, "the transaction"));
}

function txnFrom(fields: Fields): Txn {
  fields.allow(["compares", "success", "failure"]);
  return {
    compares: fields.list("compares").map(compareFrom),
    success: fields.list("success").map(operationFrom),
    failure: fields.list("failure").map(operationFrom),
  };
}

function compareFrom(fields: Fields): Compare {
  const wanted = ["value", "exists", "lease", ...numberFields].filter((name) => fields.has(name));
  if (wanted.length !== 1) {
    throw fields.wrong("", "must have one of value, exists, modRevision, createRevision, version and lease");
  }
  fields.allow([...keyFields, "toEnd", "is", ...wanted, ...encodingFields]);
  const is = fields.oneOf("is", relations);
  return { ...converted(fields), ...(is !== undefined && { is }) } as unknown as Compare;
}

function operationFrom(fields: Fields): TxnOperation {
  const type = fields.oneOf("type", Object.keys(operationFields));
  if (type === undefined)
    throw fields.wrong("type", `must be one of ${Object.keys(operationFields).join(", ")}`);
  fields.allow(["type", ...operationFields[type]!, ...encodingFields]);
  if (type === "txn") return { type, ...txnFrom(fields.without("type")) };
  // In a delete, `prefix` is a flag. Elsewhere it holds the bytes of the prefix.
  if (type === "delete" && fields.has("prefix")) {
    return { type, ...converted(fields.without("prefix")), prefix: fields.flag("prefix") } as TxnOperation;
  }
  return { type, ...converted(fields) } as unknown as TxnOperation;
}

function converted(fields: Fields): Record<string, unknown> {
  const result: Record<string, unknown> = {};
  for (const name of keyFields) if (fields.has(name)) result[name] = fields.bytes(name, "keyEncoding");
  if (fields.has("value")) result.value = fields.bytes("value", "encoding");
  if (fields.has("lease")) result.lease = fields.lease();
  for (const name of numberFields) if (fields.has(name)) result[name] = fields.revision(name);
  if (fields.has("limit")) result.limit = Number(fields.revision("limit"));
  for (const name of [
    "exists",
    "toEnd",
    "reverse",
    "keysOnly",
    "countOnly",
    "previous",
    "keepValue",
    "keepLease",
  ]) {
    if (fields.has(name)) result[name] = fields.flag(name);
  }
  return result;
}

/** An object of the document. Its errors contain its position. */
class Fields {
  readonly #object: Readonly<Record<string, unknown>>;
  readonly #place: string;

  constructor(value: unknown, place: string) {
    this.#place = place;
    if (typeof value !== "object" || value === null || Array.isArray(value))
      throw this.wrong("", "must be an object");
    this.#object = value as Record<string, unknown>;
  }

  wrong(name: string, problem: string): CliError {
    return new CliError(exitCodes.usage, `${this.#place}${name === "" ? "" : `: ${name}`} ${problem}`);
  }

  has(name: string): boolean {
    return this.#object[name] !== undefined;
  }

  allow(names: readonly string[]): void {
    for (const name of Object.keys(this.#object)) {
      if (!this.has(name) || names.includes(name)) continue;
      throw this.wrong(name, `is unknown here; the fields are ${names.join(", ")}`);
    }
  }

  without(name: string): Fields {
    return new Fields({ ...this.#object, [name]: undefined }, this.#place);
  }

  list(name: string): Fields[] {
    const value = this.#object[name] ?? [];
    if (!Array.isArray(value)) throw this.wrong(name, "must be a list");
    return value.map(
      (one, at) =>
        new Fields(one, `${this.#place === "the transaction" ? "" : `${this.#place}.`}${name}[${at}]`),
    );
  }

  oneOf<T extends string>(name: string, choices: readonly T[]): T | undefined {
    const value = this.#object[name];
    if (value === undefined) return undefined;
    const choice = choices.find((one) => one === value);
    if (choice === undefined) throw this.wrong(name, `must be one of ${choices.join(", ")}`);
    return choice;
  }

  bytes(name: string, encodingName: string): Uint8Array {
    const value = this.#object[name];
    const encoding: Encoding = this.oneOf(encodingName, encodings) ?? "utf8";
    const bytes = typeof value === "string" ? bytesFromJson(value, encoding) : undefined;
    if (bytes === undefined) throw this.wrong(name, `must be a string in ${encoding}`);
    return bytes;
  }

  lease(): bigint {
    const value = this.#object.lease;
    const id = typeof value === "string" ? idFromText(value) : undefined;
    if (id === undefined && value !== 0) throw this.wrong("lease", "must be hexadecimal digits in quotes");
    return id ?? 0n;
  }

  revision(name: string): bigint {
    const value = this.#object[name];
    const isWhole =
      typeof value === "string" ? /^\d+$/.test(value) : Number.isSafeInteger(value) && Number(value) >= 0;
    if (!isWhole) throw this.wrong(name, "must be a whole number");
    return BigInt(value as string | number);
  }

  flag(name: string): boolean {
    const value = this.#object[name];
    if (typeof value !== "boolean") throw this.wrong(name, "must be true or false");
    return value;
  }
}
