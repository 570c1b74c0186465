import type { Operation, OperationResult } from "@rstore/proto/rstore/v1/kv";
import type { AttemptError } from "./attempt-error.ts";
import type { RstoreError } from "./errors.ts";
import { operationMaxBytes } from "./operations.ts";
import type { SameCluster } from "./same-cluster.ts";
import type { CallSpan } from "./tracing/types.ts";
import type { AnswerHeader } from "./types.ts";
import type { SessionWrite } from "./write-sessions.ts";

export interface OperationAnswer {
  readonly result: OperationResult["result"];
  readonly header: AnswerHeader;
}

interface PendingOptions {
  readonly timeoutMs: number;
  readonly requestId: string | undefined;
  readonly span: CallSpan | undefined;
  readonly cluster: SameCluster | undefined;
}

/** A call that waits in a lane or is in progress. */
export class PendingOperation {
  readonly operation: Operation;
  readonly sizeBytes: number;
  readonly beganMs: number;
  readonly deadlineMs: number;
  readonly answer: Promise<OperationAnswer>;
  attempts = 0;
  /** The number of attempts that ended without an answer in time. */
  timeouts = 0;
  /** The error of an earlier attempt, for the final message. */
  earlierError: AttemptError | undefined;
  sent = false;
  /** An earlier attempt was denied because it had no login. */
  lackedLogin = false;
  /** An earlier attempt may have been applied. */
  doubtful = false;
  /** The number of the write in its session. The cluster applies each number once. */
  write: SessionWrite | undefined;
  settled = false;
  /**
   * The operation needs a request of its own: it has a request id, the batch was too large, or it is a write whose
   * result may be too large for a shared response.
   */
  alone: boolean;
  readonly requestId: string | undefined;
  readonly span: CallSpan | undefined;
  /** Set for a write that depends on earlier reads. */
  readonly cluster: SameCluster | undefined;
  #resolve!: (answer: OperationAnswer) => void;
  #reject!: (error: RstoreError) => void;

  constructor(operation: Operation, { timeoutMs, requestId, span, cluster }: PendingOptions) {
    this.operation = operation;
    this.sizeBytes = operationMaxBytes(operation);
    this.requestId = requestId;
    this.alone = requestId !== undefined || returnsPrevious(operation);
    this.span = span;
    this.cluster = cluster;
    this.beganMs = performance.now();
    this.deadlineMs = this.beganMs + timeoutMs;
    this.answer = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
  }

  /** Releases the number. The write is not sent again. */
  endWrite(): void {
    this.write?.end();
    this.write = undefined;
  }

  resolve(answer: OperationAnswer): void {
    this.settled = true;
    this.endWrite();
    this.span?.end();
    this.#resolve(answer);
  }

  reject(error: RstoreError): void {
    this.settled = true;
    this.endWrite();
    this.span?.end(error.reason);
    this.#reject(error);
  }
}

function returnsPrevious({ operation }: Operation): boolean {
  return (operation.case === "put" || operation.case === "delete") && operation.value.previous;
}
