import type { Logger } from "../log.ts";
import type { MethodMetrics } from "../metrics.ts";
import { type CallOptions, ReplicaError, type RpcLimits } from "../runtime/replica-api.ts";
import { type Admission, type AdmittedRequest, envelopeBytes } from "./admission.ts";
import { callOptions, type ReportTo } from "./call-context.ts";
import { callerOf } from "./caller-credentials.ts";
import { canceledCode, deadlineFrom, extensionFrom } from "./deadline.ts";
import { requestTooLarge } from "./errors.ts";
import { type FailOver, failOver } from "./fail-over.ts";
import {
  abortRequest,
  contentLength,
  type NodeRequest,
  type NodeResponse,
  refuseBody,
} from "./node-request.ts";
import { type PlainAnswer, sendAnswer } from "./plain-answer.ts";
import { type RequestLog, requestIdHeader } from "./request-log.ts";

/** Options for paths that belong neither to gRPC nor to Connect. */
export interface PlainOptions {
  readonly limits: RpcLimits;
  readonly admission: Admission;
  readonly requests: RequestLog;
  readonly log?: Logger | undefined;
}

export interface PlainRequest {
  readonly request: NodeRequest;
  readonly admitted: AdmittedRequest;
  readonly options: CallOptions;
}

export interface PlainMethod {
  /** The name in metrics and log lines. */
  readonly name: string;
  readonly metrics: MethodMetrics;
  readonly run: (plain: PlainRequest) => Promise<PlainAnswer> | PlainAnswer;
  readonly refuse: (thrown: unknown, to: ReportTo) => CountedAnswer;
  /** Replaces the default, for callers that don't leave a replica when their connection ends. */
  readonly failOver?: FailOver;
}

export interface CountedAnswer {
  readonly answer: PlainAnswer;
  /** `ok` or a Connect code such as `unavailable`. */
  readonly code: string;
}

/** Answers a request within the limits that all requests share. Only a broken connection causes an error. */
export function answerPlain(
  method: PlainMethod,
  request: NodeRequest,
  response: NodeResponse,
  options: PlainOptions,
): void {
  exchange(method, request, response, options).catch((reason: unknown) => {
    options.log?.record("request.unanswered", { method: method.name, err: reason });
    abortRequest(request);
  });
}

async function exchange(
  method: PlainMethod,
  request: NodeRequest,
  response: NodeResponse,
  { admission, limits, requests, log }: PlainOptions,
): Promise<void> {
  const arrivedMs = performance.now();
  const context = requests.begin(request.headers, method.name, callerOf(request));
  const to = { log, request: context };
  const send = ({ answer, code }: CountedAnswer): number => {
    refuseBody(request, response);
    method.metrics.finished(code, performance.now() - arrivedMs);
    requests.finished(context, method.name, code, arrivedMs);
    const headers = { ...answer.headers, [requestIdHeader]: context.id };
    return sendAnswer(response, { ...answer, headers }, request.method === "HEAD");
  };
  const admitted = admission.enter(arrivedMs, () => abortRequest(request));
  if (admitted instanceof ReplicaError) {
    send(method.refuse(admitted, to));
    return;
  }
  const closed = new Promise<void>((resolve) => {
    response.once("close", () => {
      context.isClosed = true;
      resolve();
    });
  });
  try {
    const deadlineMs = deadlineFrom(arrivedMs, undefined, limits);
    const options = callOptions(deadlineMs, context, extensionFrom(undefined, limits));
    const { refusal, answer, code } = await run(method, { request, admitted, options }, to);
    const finalAnswer = (method.failOver ?? failOver)(refusal, answer, request, response);
    admitted.answered(send({ answer: finalAnswer, code }));
    await closed;
  } finally {
    admitted.leave();
  }
}

async function run(
  method: PlainMethod,
  plain: PlainRequest,
  to: ReportTo,
): Promise<CountedAnswer & { readonly refusal?: unknown }> {
  try {
    return { answer: await method.run(plain), code: "ok" };
  } catch (refusal) {
    if (refusal instanceof CallerLeft || isAbandoned(refusal, plain.options)) {
      return { answer: { status: 499, body: "" }, code: canceledCode };
    }
    return { ...method.refuse(refusal, to), refusal };
  }
}

/** A read fails with deadline-exceeded when its caller disconnects. This must not count as a failure of the store. */
function isAbandoned(thrown: unknown, { caller }: CallOptions): boolean {
  return caller?.isClosed === true && thrown instanceof ReplicaError && thrown.reason === "deadline-exceeded";
}

/** The caller has disconnected before the end of its body. This must not count as a failure of the store. */
class CallerLeft extends Error {}

/** Throws CallerLeft, and the ReplicaErrors too-large and limit-exceeded. */
export async function readBody(
  { request, admitted, options }: PlainRequest,
  { requestMaxBytes }: Pick<RpcLimits, "requestMaxBytes">,
): Promise<Uint8Array> {
  if ((contentLength(request) ?? 0) > requestMaxBytes + envelopeBytes) throw requestTooLarge(requestMaxBytes);
  const chunks: Uint8Array[] = [];
  try {
    for await (const chunk of admitted.input.body(request)) {
      const problem = admitted.receive(chunk.length);
      if (problem) throw problem;
      chunks.push(chunk);
    }
  } catch (thrown) {
    throw thrown instanceof ReplicaError ? thrown : new CallerLeft();
  }
  const refusal = admitted.received(options.deadlineMs);
  if (refusal) throw refusal;
  return chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
}
