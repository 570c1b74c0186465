import type { HeaderFields } from "./types.ts";

/** Receives the response to a request. */
export interface AnswerHandler {
  headers(fields: HeaderFields): void;
  /** The chunk is a view of the socket's buffer, which stays in memory as long as the chunk does. */
  data(chunk: Buffer): void;
  /** The last call. The request has ended. */
  closed(end: AnswerEnd): void;
}

export interface AnswerEnd {
  /** The complete response has arrived. */
  readonly isWhole: boolean;
  /** False if the server has certainly not processed the request. */
  readonly mayBeSeen: boolean;
}

export interface Request {
  readonly path: string;
  /** Header fields that only this request has. */
  readonly fields: Readonly<Record<string, string | undefined>>;
  readonly body: Buffer;
  readonly handler: AnswerHandler;
  /** If true, the server may send more data only after `consumed` was called. Otherwise after `data` returns. */
  readonly isPaced?: boolean;
}

/** The state of a request and its response. */
export class ClientStream {
  readonly request: Request;
  /** 0 while the request is waiting. */
  id = 0;
  receiveWindowBytes = 0;
  heldBytes = 0;
  consumedBytes = 0;
  sendWindowBytes = 0;
  readonly unsent: Buffer[];
  readonly trailers = undefined;
  readonly isEnding = true;
  wantsDrain = false;
  isSent = false;
  /** The header fields of the response have arrived. */
  isStarted = false;
  /** The content-length of the response, if it has one. */
  declaredBytes: number | undefined;
  /** How much of the response's body has arrived. */
  bodyBytes = 0;
  isClosed = false;

  constructor(request: Request) {
    this.request = request;
    this.unsent = request.body.length > 0 ? [request.body] : [];
  }

  get wantsMore(): boolean {
    return !this.isClosed;
  }
}
