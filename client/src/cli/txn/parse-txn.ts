import { idFromText } from "../../bytes.ts";
import type { Compare, Txn, TxnOperation } from "../../types.ts";
import { bytesFromExact } from "../exact-arguments.ts";
import { quotedAt, SyntaxProblem, type Word, wordsOf } from "./words.ts";

/** The parts of a transaction, in the order of the input. */
export const sections = ["compares", "success", "failure"] as const;
export type Section = (typeof sections)[number];

/** Parses a transaction line by line. An empty line ends a section. */
export class TxnLines {
  readonly #compares: Compare[] = [];
  readonly #operations = { success: [] as TxnOperation[], failure: [] as TxnOperation[] };
  #at = 0;

  /** Undefined after the last section. */
  get section(): Section | undefined {
    return sections[this.#at];
  }

  get txn(): Txn {
    return { compares: this.#compares, ...this.#operations };
  }

  /** Throws a {@link SyntaxProblem} and ignores the line if it is invalid. */
  add(line: string): void {
    const text = line.trim();
    if (text.startsWith("#")) return;
    if (text === "") this.#at++;
    else if (this.section === undefined)
      throw new SyntaxProblem("follows the empty line that ends the last list");
    else if (this.section === "compares") this.#compares.push(parseCompare(text));
    else this.#operations[this.section].push(parseOperation(text));
  }
}

const targets: Readonly<Record<string, "version" | "createRevision" | "modRevision" | "value" | "lease">> = {
  ver: "version",
  version: "version",
  c: "createRevision",
  create: "createRevision",
  m: "modRevision",
  mod: "modRevision",
  val: "value",
  value: "value",
  lease: "lease",
};

/** Parses `mod("key") > "0"`. */
export function parseCompare(line: string): Compare {
  const [head = "", name = ""] = /^(\w+)\s*\(\s*/.exec(line) ?? [];
  const key = quotedAt(line, head.length) ?? bareUntil(line, head.length, /[)\s]/);
  const [middle, is] = /^\s*\)\s*(!=|==?|[<>])\s*/.exec(line.slice(key.end)) ?? [];
  if (head === "" || middle === undefined || is === undefined) {
    throw new SyntaxProblem('is not a comparison, such as mod("key") = "0" or value("key") = "text"');
  }
  const target = targets[name];
  if (target === undefined) {
    throw new SyntaxProblem(`"${name}" can't be compared: use mod, create, version, value and lease`);
  }
  const from = key.end + middle.length;
  const operand = quotedAt(line, from) ?? bareUntil(line, from, /\s/);
  if (operand.end === from || line.slice(operand.end).trim() !== "") {
    throw new SyntaxProblem(`must have one value after ${is}`);
  }
  const relation = is === "==" ? "=" : (is as "=" | "!=" | "<" | ">");
  const common = { key: bytesOf(key.text), is: relation };
  if (target === "value") return { ...common, value: bytesOf(operand.text) };
  if (target === "lease") return { ...common, lease: leaseFrom(operand.text) };
  return { ...common, [target]: numberFrom(operand.text) } as Compare;
}

function bareUntil(line: string, from: number, stop: RegExp): { text: string; end: number } {
  const length = line.slice(from).search(stop);
  const end = length < 0 ? line.length : from + length;
  return { text: line.slice(from, end), end };
}

function bytesOf(text: string): Uint8Array {
  const bytes = bytesFromExact(text);
  if (bytes === undefined) throw new SyntaxProblem("has half of a surrogate pair");
  return bytes;
}

function numberFrom(text: string): bigint {
  if (!/^\d+$/.test(text)) throw new SyntaxProblem(`"${text}" must be a whole number`);
  return BigInt(text);
}

/** Accepts the same spellings as etcdctl. */
function booleanFrom(option: string, text: string): boolean {
  if (/^(1|t|T|true|True|TRUE)$/.test(text)) return true;
  if (/^(0|f|F|false|False|FALSE)$/.test(text)) return false;
  throw new SyntaxProblem(`${option} must be true or false, not "${text}"`);
}

function leaseFrom(text: string): bigint {
  const id = idFromText(text);
  if (id === undefined)
    throw new SyntaxProblem(`"${text}" is not a lease id, which has 1 to 16 hexadecimal digits`);
  return id;
}

/** The option names of etcdctl and of this command line. */
const options = {
  put: {
    "--lease": "lease",
    "--prev-kv": "previous",
    "--previous": "previous",
    "--ignore-value": "keepValue",
    "--keep-value": "keepValue",
    "--ignore-lease": "keepLease",
    "--keep-lease": "keepLease",
  },
  get: {
    "--prefix": "prefix",
    "--from-key": "toEnd",
    "--to-end": "toEnd",
    "--limit": "limit",
    "--keys-only": "keysOnly",
    "--count-only": "countOnly",
    "--count": "countOnly",
    "--order": "order",
    "--reverse": "reverse",
  },
  del: {
    "--prefix": "prefix",
    "--from-key": "toEnd",
    "--to-end": "toEnd",
    "--range": "range",
    "--prev-kv": "previous",
    "--previous": "previous",
  },
} as const satisfies Record<string, Record<string, string>>;

const withValue: ReadonlySet<string> = new Set(["lease", "limit", "order"]);

type Verb = keyof typeof options;

interface Request {
  readonly operands: readonly Uint8Array[];
  readonly flags: ReadonlySet<string>;
  readonly values: ReadonlyMap<string, string>;
}

/** Parses `put key value --lease=…`, `get key --prefix` or `del key`. */
export function parseOperation(line: string): TxnOperation {
  const [first, ...words] = wordsOf(line);
  const verb = first?.text === "delete" ? "del" : first?.text;
  if (verb !== "put" && verb !== "get" && verb !== "del") {
    throw new SyntaxProblem(`"${first?.text}" is not a request: use put, get or del`);
  }
  const request = parseRequest(verb, words);
  if (verb === "put") return putFrom(request);
  return verb === "get" ? getFrom(request) : deleteFrom(request);
}

function parseRequest(verb: Verb, words: readonly Word[]): Request {
  const known: Readonly<Record<string, string>> = options[verb];
  const operands: Uint8Array[] = [];
  const flags = new Set<string>();
  const values = new Map<string, string>();
  let areOptions = true;
  for (let at = 0; at < words.length; at++) {
    const { text, isQuoted } = words[at]!;
    if (isQuoted || !areOptions || !text.startsWith("--")) {
      operands.push(bytesOf(text));
      continue;
    }
    if (text === "--") {
      areOptions = false;
      continue;
    }
    const [, name = "", given] = /^([^=]*)(?:=(.*))?$/s.exec(text)!;
    const option = known[name];
    if (option === undefined) {
      throw new SyntaxProblem(
        `${verb} has no option ${name} here; its options are ${Object.keys(known).join(", ")}`,
      );
    }
    if (withValue.has(option)) {
      const value = given ?? words[++at]?.text;
      if (value === undefined) throw new SyntaxProblem(`${name} needs a value`);
      values.set(option, value);
    } else if (given === undefined || booleanFrom(name, given)) flags.add(option);
  }
  return { operands, flags, values };
}

function putFrom({ operands, flags, values }: Request): TxnOperation {
  const [key, value] = operands;
  const keepValue = flags.has("keepValue");
  if (key === undefined || operands.length !== (keepValue ? 1 : 2)) {
    throw new SyntaxProblem(keepValue ? "must be: put KEY --keep-value" : "must be: put KEY VALUE");
  }
  const lease = values.get("lease");
  return {
    type: "put",
    key,
    ...(keepValue ? { keepValue } : { value: value! }),
    ...(flags.has("previous") && { previous: true }),
    ...(flags.has("keepLease") && { keepLease: true }),
    ...(lease !== undefined && { lease: leaseFrom(lease) }),
  };
}

interface Keys {
  readonly key: Uint8Array;
  readonly rangeEnd?: Uint8Array;
  readonly prefix: boolean;
  readonly toEnd: boolean;
}

function keysFrom(verb: Verb, { operands, flags }: Request): Keys {
  const [key, rangeEnd] = operands;
  const [prefix, toEnd] = [flags.has("prefix"), flags.has("toEnd")];
  const isOneWay = [rangeEnd !== undefined, prefix, toEnd].filter(Boolean).length <= 1;
  if (key === undefined || operands.length > 2 || !isOneWay) {
    throw new SyntaxProblem(
      `must be: ${verb} KEY, ${verb} KEY END, ${verb} KEY --prefix or ${verb} KEY --from-key`,
    );
  }
  return { key, prefix, toEnd, ...(rangeEnd !== undefined && { rangeEnd }) };
}

function getFrom(request: Request): TxnOperation {
  const { key, rangeEnd, prefix, toEnd } = keysFrom("get", request);
  const { flags, values } = request;
  const order = values.get("order")?.toUpperCase();
  if (order !== undefined && order !== "ASCEND" && order !== "DESCEND") {
    throw new SyntaxProblem("--order must be ASCEND or DESCEND");
  }
  const limitText = values.get("limit");
  const limit = limitText === undefined ? undefined : Number(numberFrom(limitText));
  const isPlain = rangeEnd === undefined && !prefix && !toEnd;
  if (isPlain && !flags.has("keysOnly") && !flags.has("countOnly")) return { type: "get", key };
  return {
    type: "range",
    ...(prefix ? { prefix: key } : { key }),
    ...(rangeEnd !== undefined && { rangeEnd }),
    // The range ends at the next possible key, so it contains only this key.
    ...(isPlain && { rangeEnd: Buffer.concat([key, Buffer.of(0)]) }),
    ...(limit !== undefined && { limit }),
    ...((order === "DESCEND" || flags.has("reverse")) && { reverse: true }),
    ...(flags.has("keysOnly") && { keysOnly: true }),
    ...(flags.has("countOnly") && { countOnly: true }),
  };
}

function deleteFrom(request: Request): TxnOperation {
  const { key, rangeEnd, prefix, toEnd } = keysFrom("del", request);
  // etcdctl accepts this. It is refused here, because an empty variable of a script would delete all keys.
  if (key.length === 0 && (prefix || toEnd)) {
    throw new SyntaxProblem('the key is empty. To delete all keys, write: del "\\x00" --from-key');
  }
  return {
    type: "delete",
    key,
    ...(rangeEnd !== undefined && { rangeEnd }),
    ...(prefix && { prefix }),
    ...(toEnd && { toEnd }),
    ...(request.flags.has("previous") && { previous: true }),
  };
}
