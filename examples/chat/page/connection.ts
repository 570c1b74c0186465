import { type Client, Code, ConnectError, createClient, type Interceptor } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-web";
import { ChatService, type FollowResponse } from "../gen/chat/v1/chat_pb.ts";

type Chat = Client<typeof ChatService>;
type Call<T> = (chat: Chat, options: { timeoutMs: number }) => Promise<T>;

const callTimeoutMs = 5_000;
const retryMs = 500;
const tooFastMs = 1_000;
/** Servers send something every few seconds. */
const silentMaxMs = 12_000;

/** Answers. Every other error may be the server's fault, so another one is asked. */
const answers = new Set([
  Code.InvalidArgument,
  Code.NotFound,
  Code.AlreadyExists,
  Code.ResourceExhausted,
  Code.OutOfRange,
  Code.Unauthenticated,
]);

/** Calls a chat server, and another one when it fails. */
export class Connection {
  token = "";
  #servers: readonly string[] = [];
  #url = location.origin;
  #chat = this.#connect(this.#url);
  readonly #onConnected: (isConnected: boolean) => void;
  /** All changes up to this revision were returned. */
  #revision = 0n;

  constructor(onConnected: (isConnected: boolean) => void) {
    this.#onConnected = onConnected;
  }

  /** Repeats the call until a server answers, and until its limit on calls permits it. */
  async call<T>(run: Call<T>): Promise<T> {
    for (;;) {
      try {
        return await this.callUnlessTooFast(run);
      } catch (error) {
        if (!isTooFast(error)) throw error;
        await pause(tooFastMs);
      }
    }
  }

  /** Repeats the call until a server answers. Throws if the server's limit on calls refuses it. */
  async callUnlessTooFast<T>(run: Call<T>): Promise<T> {
    for (;;) {
      const chat = this.#chat;
      try {
        return await run(chat, { timeoutMs: callTimeoutMs });
      } catch (error) {
        await this.#leave(chat, error);
      }
    }
  }

  /** Returns all changes, without a gap when it moves to another server. Throws only answers of a server. */
  async *follow(signal: AbortSignal): AsyncGenerator<FollowResponse> {
    while (!signal.aborted) {
      const chat = this.#chat;
      const stream = new AbortController();
      const end = () => stream.abort();
      // Safari before 17.4 has no AbortSignal.any.
      signal.addEventListener("abort", end);
      let timer = 0;
      const hear = () => {
        clearTimeout(timer);
        timer = window.setTimeout(end, silentMaxMs);
      };
      hear();
      try {
        for await (const changes of chat.follow({ after: this.#revision }, { signal: stream.signal })) {
          hear();
          this.#onConnected(true);
          // Behind a forwarded port or a proxy, the address of the page may be the only one within reach.
          this.#servers = [...new Set([...changes.servers, location.origin])];
          yield changes;
          this.#revision = changes.revision;
        }
        throw new ConnectError("the stream ended", Code.Unavailable);
      } catch (error) {
        if (signal.aborted) return;
        if (ConnectError.from(error).code === Code.OutOfRange) this.#revision = 0n;
        if (isTooFast(error)) await pause(tooFastMs);
        else await this.#leave(chat, error);
      } finally {
        signal.removeEventListener("abort", end);
        clearTimeout(timer);
      }
    }
  }

  /** Chooses the next server, unless another call has done so already. */
  async #leave(chat: Chat, error: unknown): Promise<void> {
    if (answers.has(ConnectError.from(error).code)) throw error;
    this.#onConnected(false);
    if (this.#chat === chat) {
      const next = this.#servers.indexOf(this.#url) + 1;
      this.#url = this.#servers[next] ?? this.#servers[0] ?? this.#url;
      this.#chat = this.#connect(this.#url);
    }
    await pause(retryMs);
  }

  #connect(baseUrl: string): Chat {
    const authorize: Interceptor = (next) => (request) => {
      request.header.set("authorization", `Bearer ${this.token}`);
      return next(request);
    };
    return createClient(ChatService, createConnectTransport({ baseUrl, interceptors: [authorize] }));
  }
}

function isTooFast(error: unknown): boolean {
  return ConnectError.from(error).code === Code.ResourceExhausted;
}

function pause(durationMs: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, durationMs));
}
