import { once } from "node:events";
import { Agent, type IncomingMessage, request } from "node:http";
import { connect } from "node:net";
import { addAbortSignal } from "node:stream";

export interface JsonKeyValue {
  readonly key: string;
  readonly value: string;
  readonly version: string;
  readonly mod_revision: string;
}

interface JsonAnswer {
  readonly header: { readonly revision: string };
  readonly kvs?: readonly JsonKeyValue[];
  readonly succeeded?: boolean;
}

interface WatchMessage {
  readonly result: JsonAnswer & {
    readonly events?: readonly { readonly type?: string; readonly kv: JsonKeyValue }[];
  };
}

const agent = new Agent({ keepAlive: true });
const answerMaxMs = 10_000;

export const base64 = (text: string): string => Buffer.from(text).toString("base64");
export const text = (encoded: string): string => Buffer.from(encoded, "base64").toString();

/** Posts as lua-resty-etcd does: over HTTP/1.1, on connections that are used again, and without a content type. */
export async function post(url: string, path: string, body: object): Promise<JsonAnswer> {
  const signal = AbortSignal.timeout(answerMaxMs);
  const sent = request(`${url}/v3/${path}`, { method: "POST", agent, signal });
  sent.end(JSON.stringify(body));
  const [answer] = (await once(sent, "response")) as [IncomingMessage];
  const parts = await answer.toArray();
  const json = Buffer.concat(parts).toString();
  if (answer.statusCode !== 200) throw new Error(`${answer.statusCode} ${json}`);
  return JSON.parse(json);
}

/**
 * The messages of a watch until its connection breaks. lua-resty-etcd decodes each chunk of the answer by itself, so each must
 * be one message.
 */
export async function* watch(url: string, create: object, signal: AbortSignal): AsyncGenerator<WatchMessage> {
  const { host, hostname, port } = new URL(url);
  const body = JSON.stringify({ create_request: create });
  const socket = addAbortSignal(signal, connect(Number(port), hostname));
  socket.write(`POST /v3/watch HTTP/1.1\r\nhost: ${host}\r\ncontent-length: ${body.length}\r\n\r\n${body}`);
  for await (const chunk of chunksOf(socket.setEncoding("latin1"))) yield JSON.parse(chunk);
}

/** The chunks of a response as they were sent. The client of node:http joins those that arrive together. */
async function* chunksOf(socket: AsyncIterable<string>): AsyncGenerator<string> {
  let rest = "";
  let isInBody = false;
  for await (const received of socket) {
    rest += received;
    if (!isInBody) {
      const headersEnd = rest.indexOf("\r\n\r\n");
      if (headersEnd < 0) continue;
      if (!rest.startsWith("HTTP/1.1 200")) throw new Error(rest);
      rest = rest.slice(headersEnd + 4);
      isInBody = true;
    }
    while (rest.includes("\r\n")) {
      const start = rest.indexOf("\r\n") + 2;
      const end = start + Number.parseInt(rest, 16);
      if (end === start) return;
      if (rest.length < end + 2) break;
      yield rest.slice(start, end);
      rest = rest.slice(end + 2);
    }
  }
}
