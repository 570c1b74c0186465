import { create } from "@bufbuild/protobuf";
import { codeToString } from "@connectrpc/connect/protocol-connect";
import {
  Consistency,
  DeleteRequestSchema,
  GetRequestSchema,
  PutRequestSchema,
} from "@rstore/proto/rstore/v1/kv";
import { formatId } from "@rstore/proto/words/ids";
import type { MethodMetrics, Metrics } from "../metrics.ts";
import { type ReplicaApi, ReplicaError } from "../runtime/replica-api.ts";
import { reportInternal } from "./call-context.ts";
import { codeFromReason } from "./errors.ts";
import { readJson } from "./json-text.ts";
import type { KvCalls } from "./kv-calls.ts";
import { type NodeRequest, type NodeResponse, refuseBody } from "./node-request.ts";
import {
  currentRole,
  errorAnswer,
  jsonAnswer,
  jsonObject,
  type PlainAnswer,
  sendAnswer,
  shownId,
} from "./plain-answer.ts";
import {
  answerPlain,
  type PlainMethod,
  type PlainOptions,
  type PlainRequest,
  readBody,
} from "./plain-exchange.ts";
import { keyFromPath, showKey, showValue } from "./plain-values.ts";
import { invalidField } from "./validate-request.ts";

export interface PlainRoutesOptions extends PlainOptions {
  readonly api: ReplicaApi;
  readonly calls: KvCalls;
  readonly metrics: Metrics;
}

interface PlainCall extends PlainRequest {
  readonly key: Uint8Array;
  readonly query: URLSearchParams;
}

interface Route {
  readonly name: string;
  readonly metrics: MethodMetrics;
  readonly run: (call: PlainCall) => Promise<PlainAnswer> | PlainAnswer;
}

/** curl sends this type with `-d`, whatever the data is. */
const curlDefaultType = "application/x-www-form-urlencoded";
const keyPrefix = "/key/";

/** `PUT|GET|HEAD|DELETE /key/{key}` and `GET /status`, for use with curl. */
export class PlainRoutes {
  readonly #options: PlainRoutesOptions;
  readonly #keyRoutes: ReadonlyMap<string, Route>;
  readonly #statusRoutes: ReadonlyMap<string, Route>;

  constructor(options: PlainRoutesOptions) {
    this.#options = options;
    const route = (method: string, run: Route["run"]): Route => ({
      name: `plain/${method}`,
      metrics: options.metrics.method("plain", method),
      run,
    });
    const get = route("GetKey", (call) => this.#getKey(call));
    const status = route("Status", () => this.#status());
    this.#keyRoutes = new Map([
      ["GET", get],
      ["HEAD", get],
      ["PUT", route("PutKey", (call) => this.#putKey(call))],
      ["DELETE", route("DeleteKey", (call) => this.#deleteKey(call))],
    ]);
    this.#statusRoutes = new Map([
      ["GET", status],
      ["HEAD", status],
    ]);
  }

  /** Returns true if the path is one of these routes. The response may follow later. */
  handle(path: string, request: NodeRequest, response: NodeResponse): boolean {
    const routes = this.#routesOf(path);
    if (!routes) return false;
    const route = routes.get(request.method ?? "");
    if (!route) {
      const allow = [...routes.keys()].join(", ");
      refuseBody(request, response);
      const answer = jsonAnswer(405, { error: `Method not allowed; use ${allow}` }, { allow });
      sendAnswer(response, answer, request.method === "HEAD");
      return true;
    }
    answerPlain(this.#methodOf(route, path), request, response, this.#options);
    return true;
  }

  #routesOf(path: string): ReadonlyMap<string, Route> | undefined {
    if (path.startsWith(keyPrefix)) return this.#keyRoutes;
    return path === "/status" ? this.#statusRoutes : undefined;
  }

  #methodOf(route: Route, path: string): PlainMethod {
    const { api } = this.#options;
    return {
      ...route,
      run: (plain) => {
        const key = path.startsWith(keyPrefix)
          ? keyFromPath(path.slice(keyPrefix.length))
          : new Uint8Array(0);
        if (!key) {
          const problem =
            "is not correctly percent-encoded: write % as %25, and characters outside ASCII as %XX";
          throw invalidField("key", problem);
        }
        const query = new URLSearchParams(plain.request.url?.slice(path.length));
        return route.run({ ...plain, key, query });
      },
      refuse: (thrown, to) => {
        const error = reportInternal(thrown, route.name, to);
        return { answer: errorAnswer(api, error), code: codeToString(codeFromReason(error.reason)) };
      },
    };
  }

  async #getKey({ key, query, options }: PlainCall): Promise<PlainAnswer> {
    const { api, calls } = this.#options;
    const consistency = consistencyFrom(query);
    const raw = flagFrom(query, "raw", false);
    const { keyValue } = await calls.get(create(GetRequestSchema, { key, consistency }), options);
    if (!keyValue) return keyNotFound(key);
    if (raw) return { status: 200, body: keyValue.value };
    const { json, encoding } = showValue(keyValue.value);
    const shown = showKey(key);
    const body = jsonObject({
      key: JSON.stringify(shown.key),
      keyEncoding: JSON.stringify(shown.keyEncoding),
      value: json,
      encoding: JSON.stringify(encoding),
      nodeRole: JSON.stringify(currentRole(api)),
    });
    return { status: 200, body };
  }

  async #putKey(call: PlainCall): Promise<PlainAnswer> {
    const { key, query, options } = call;
    refuseForeign(call);
    const forward = flagFrom(query, "forward", true);
    const value = await this.#readValue(call);
    const put = create(PutRequestSchema, { key, value });
    const { header } = await this.#options.calls.put(put, options, forward);
    const { json, encoding } = showValue(value);
    const shown = showKey(key);
    const body = jsonObject({
      success: "true",
      key: JSON.stringify(shown.key),
      keyEncoding: JSON.stringify(shown.keyEncoding),
      value: json,
      encoding: JSON.stringify(encoding),
      leaderId: JSON.stringify(shownId(header?.leaderId ?? 0n)),
    });
    return { status: 200, body };
  }

  /** A function of its own, so that the body and its parsed forms don't stay in memory while the write waits. */
  async #readValue(call: PlainCall): Promise<Uint8Array> {
    const body = await readBody(call, this.#options.limits);
    if (!takesJson(call.request)) return body;
    const json = readJson(body);
    if ("problem" in json) throw invalidField("body", `${json.problem}; ${jsonHint}`);
    return Buffer.from(json.text);
  }

  async #deleteKey(call: PlainCall): Promise<PlainAnswer> {
    const { key, query, options } = call;
    refuseForeign(call);
    refuseForeignParameters("body", await this.#readForm(call), formConditions);
    const forward = flagFrom(query, "forward", true);
    const request = create(DeleteRequestSchema, { key });
    const { header, deleted } = await this.#options.calls.delete(request, options, forward);
    if (deleted === 0n) return keyNotFound(key);
    return jsonAnswer(200, { success: true, ...showKey(key), leaderId: shownId(header?.leaderId ?? 0n) });
  }

  /** The fields that `curl -d` sends. A body that is too large has none: a delete does not fail for its size. */
  async #readForm(call: PlainCall): Promise<URLSearchParams> {
    if (contentType(call.request) !== curlDefaultType) return new URLSearchParams();
    try {
      return new URLSearchParams(Buffer.from(await readBody(call, this.#options.limits)).toString());
    } catch (error) {
      if (error instanceof ReplicaError && error.reason === "too-large") return new URLSearchParams();
      throw error;
    }
  }

  #status(): PlainAnswer {
    const { api } = this.#options;
    const { memberId, clusterId, leaderId, leaderClientUrl, term, revision } = api.answerState();
    const status = api.status();
    const body = jsonObject({
      nodeId: JSON.stringify(formatId(memberId)),
      name: JSON.stringify(api.identity().name),
      role: JSON.stringify(status.role),
      term: term.toString(),
      leaderId: JSON.stringify(shownId(leaderId)),
      leaderUrl: JSON.stringify(leaderClientUrl === "" ? null : leaderClientUrl),
      totalKeys: String(status.totalKeys),
      clusterId: JSON.stringify(shownId(clusterId)),
      revision: revision.toString(),
      compactedRevision: status.compactedRevision.toString(),
      commitIndex: status.commitIndex.toString(),
      appliedIndex: status.appliedIndex.toString(),
      storeBytesUsed: String(status.storeBytesUsed),
      storeBytesQuota: String(status.storeBytesQuota),
      version: JSON.stringify(status.version),
      problems: JSON.stringify(status.problems),
    });
    return { status: 200, body };
  }
}

const jsonHint =
  '"Alice" with quotes and 30 are JSON; to store bytes unchanged, use another content type, such as text/plain';

function keyNotFound(key: Uint8Array): PlainAnswer {
  return jsonAnswer(404, { error: "Key not found", ...showKey(key) });
}

/** A body without a content type is JSON too. */
function contentType(request: NodeRequest): string {
  return (request.headers["content-type"] ?? "application/json").split(";", 1)[0]!.trim().toLowerCase();
}

function takesJson(request: NodeRequest): boolean {
  const type = contentType(request);
  return type === "application/json" || type === curlDefaultType || type.endsWith("+json");
}

/** Parameters by which Consul and etcd's first API change what a write does. */
const foreign = [
  "acquire",
  "cas",
  "dir",
  "prevExist",
  "prevIndex",
  "prevValue",
  "recurse",
  "recursive",
  "release",
  "ttl",
];

/** The conditions of a delete that etcd's first API also takes from a form. Consul reads only the query. */
const formConditions = ["prevIndex", "prevValue"];

/** Headers that make a write conditional or partial (RFC 9110 §13.1, §14.5). */
const foreignHeaders = ["content-range", "if-match", "if-none-match", "if-unmodified-since"];

/** Without this, a write with a condition of another store would be unconditional. Any other parameter is ignored. */
function refuseForeign({ query, request }: PlainCall): void {
  const header = foreignHeaders.find((known) => request.headers[known] !== undefined);
  if (header !== undefined) {
    throw invalidField(header, "is not supported: this route writes a whole key, without conditions");
  }
  refuseForeignParameters("query", query, foreign);
}

function refuseForeignParameters(
  subject: "query" | "body",
  parameters: URLSearchParams,
  names: readonly string[],
): void {
  const name = names.find((known) => parameters.has(known));
  if (name === undefined) return;
  throw invalidField(
    subject,
    `has the parameter ${name} of another store: this route writes one key, without conditions`,
  );
}

function consistencyFrom(query: URLSearchParams): Consistency {
  const value = query.get("consistency") ?? "linearizable";
  if (value === "linearizable") return Consistency.LINEARIZABLE;
  if (value === "serializable") return Consistency.SERIALIZABLE;
  throw invalidField("consistency", "must be linearizable or serializable");
}

/** `?name` and `?name=true` are true, `?name=false` is false. */
function flagFrom(query: URLSearchParams, name: string, byDefault: boolean): boolean {
  const value = query.get(name);
  if (value === null) return byDefault;
  if (value === "" || value === "true") return true;
  if (value === "false") return false;
  throw invalidField(name, "must be true or false");
}
