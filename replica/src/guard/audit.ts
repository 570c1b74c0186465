import { createHash } from "node:crypto";
import { keyText } from "../access/key-text.ts";
import type { Action } from "../access/needs.ts";
import { needsOf } from "../access/needs.ts";
import type { AccessChange } from "../apply/access-change.ts";
import type { Caller } from "../apply/operation.ts";
import type { Logger } from "../log.ts";
import type { KeyRange } from "../mvcc/types.ts";
import { namesIn } from "../runtime/access-names.ts";
import type { AuditMode } from "../runtime/config.ts";
import type { RequestContext } from "../runtime/request-context.ts";

/** The log cuts off what a longer line names. */
const LINE_MAX_CHARACTERS = 900;
/** Both ends of a range fit into a line, with their hashes. */
const KEY_MAX_CHARACTERS = 400;

export interface AuditedRequest {
  readonly request: RequestContext | undefined;
  /** Undefined without access control, or if the caller is unknown. */
  readonly caller: Caller | undefined;
}

/** Logs who reads and writes which keys, with the answer. Values are never logged. */
export class Audit {
  readonly #log: Logger;
  readonly #showKey: (key: Uint8Array) => string;

  constructor(log: Logger, mode: Exclude<AuditMode, "off">) {
    this.#log = log;
    this.#showKey = mode === "keys" ? keyName : keyHash;
  }

  /** `answer` is `ok`, or the reason of an error. */
  record({ request, caller }: AuditedRequest, action: Action, answer: string): void {
    if (action.type === "access") {
      const { change } = action;
      this.#write(request, caller?.user, change.action, this.#subjectsOf(change), answer);
      return;
    }
    if (action.type === "show-user" || action.type === "show-role") {
      const subject = action.type === "show-user" ? `user ${action.user}` : `role ${action.role}`;
      this.#write(request, caller?.user, action.type, [nameText(subject)], answer);
      return;
    }
    const ranges = needsOf(action).flatMap((need) => {
      if ("range" in need) return `${need.type} ${this.#showRange(need.range)}`;
      return need.type === "write-leased" ? `lease ${need.lease.toString(16).padStart(16, "0")}` : [];
    });
    this.#write(request, caller?.user, action.type, ranges, answer);
  }

  /** Contains no password, and no key that signs tokens. */
  #subjectsOf(change: AccessChange): string[] {
    const subjects = namesIn(change).map(nameText);
    if ("permission" in change) {
      subjects.push(`${change.permission.right} ${this.#showRange(change.permission)}`);
    }
    if ("range" in change) subjects.push(this.#showRange(change.range));
    return subjects;
  }

  login(request: RequestContext | undefined, user: string | undefined, answer: string): void {
    this.#write(request, user, "login", [], answer);
  }

  #write(
    request: RequestContext | undefined,
    user = "unknown",
    action: string,
    keys: readonly string[],
    answer: string,
  ): void {
    const caller = { request: request?.id ?? "", user: nameText(user), from: request?.credentials?.address };
    for (const line of linesOf(keys)) {
      this.#log.record("audit.request", { ...caller, action, keys: line, answer });
    }
  }

  #showRange({ start, end }: KeyRange): string {
    const first = this.#showKey(start);
    if (end === undefined) return first;
    return end.length === 0 ? `${first}..` : `${first}..${this.#showKey(end)}`;
  }
}

/** Names everything, so that nobody can hide a key behind others. */
function linesOf(keys: readonly string[]): string[] {
  const lines: string[] = [];
  for (const key of new Set(keys)) {
    const last = lines.at(-1);
    if (last === undefined || last.length + key.length > LINE_MAX_CHARACTERS) lines.push(key);
    else lines[lines.length - 1] = `${last}, ${key}`;
  }
  return lines.length === 0 ? ["no keys"] : lines;
}

/** A key that is cut is followed by its hash, so that keys with the same start can be told apart. */
function keyName(key: Uint8Array): string {
  const text = keyText(key, KEY_MAX_CHARACTERS);
  return text.endsWith("…") ? text + keyHash(key) : text;
}

/** The name of a user, a role or an issuer. */
function nameText(name: string): string {
  return keyName(Buffer.from(name));
}

function keyHash(key: Uint8Array): string {
  return `sha256:${createHash("sha256").update(key).digest("hex").slice(0, 16)}`;
}
