import type { DescMessage, DescMethodUnary, MessageInitShape, MessageShape } from "@bufbuild/protobuf";
import { connectWith } from "../connection.ts";
import { Endpoints } from "../endpoints.ts";
import { connectFor } from "../store-client.ts";
import { callUnary } from "../unary.ts";
import type { CommandContext } from "./context.ts";
import { CliError, exitCodes } from "./exit-codes.ts";

/** Calls that the client library does not have. They are retried by its rules. */
export class DirectCalls {
  readonly #endpoints: Endpoints;
  readonly #timeoutMs: number;
  readonly #only: string | undefined;

  private constructor(endpoints: Endpoints, timeoutMs: number, only: string | undefined) {
    this.#endpoints = endpoints;
    this.#timeoutMs = timeoutMs;
    this.#only = only;
  }

  static async with<T>(
    context: CommandContext,
    run: (calls: DirectCalls) => Promise<T>,
    {
      timeoutMs = context.options.timeout,
      only,
    }: {
      readonly timeoutMs?: number;
      /** The URL of the replica that must answer. Without it, calls go on to the leader that an answer names. */
      readonly only?: string;
    } = {},
  ): Promise<T> {
    const urls = only === undefined ? context.endpoints : [only];
    if (urls.length === 0) throw new CliError(exitCodes.usage, "--endpoints is empty");
    const identity = await context.identity();
    const { tls } = identity;
    const endpoints = new Endpoints(urls, connectFor(identity, connectWith({ ...(tls && { tls }) })));
    try {
      return await run(new DirectCalls(endpoints, timeoutMs, only));
    } finally {
      void endpoints.close();
    }
  }

  call<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    options: {
      readonly write?: boolean;
      readonly unknownAdvice?: string;
      readonly signal?: AbortSignal;
    } = {},
  ): Promise<MessageShape<O>> {
    const only = this.#only;
    return callUnary(this.#endpoints, method, request, {
      write: false,
      ...options,
      timeoutMs: this.#timeoutMs,
      pick: (nowMs) => (only === undefined ? this.#endpoints.forLeader(nowMs) : this.#endpoints.at(only)),
      only: only !== undefined,
      header: () => undefined,
    });
  }
}
