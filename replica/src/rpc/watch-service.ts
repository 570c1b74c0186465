import type { ConnectRouter } from "@connectrpc/connect";
import {
  type WatchRequest as WatchRequestMessage,
  type WatchResponse,
  WatchService,
} from "@rstore/proto/rstore/v1/watch";
import type { CallOptions, ReplicaApi, WatchRequest } from "../runtime/replica-api.ts";
import { canFailOver } from "../runtime/request-context.ts";
import type { WatchEvent } from "../watch/watch.ts";
import type { WatchOutput } from "../watch/watch-call.ts";
import { answerStream, type ServiceOptions } from "./call-context.ts";
import type { HotStream } from "./client-api.ts";
import { endFromRequest, headerFromState, messageFromKeyValue } from "./convert.ts";
import { operationErrorFromReplicaError, watchCompacted } from "./errors.ts";
import { checkWatch } from "./validate-request.ts";

export type WatchApi = Pick<ReplicaApi, "watch" | "answerState">;

export function watchRoutes(api: WatchApi, options: ServiceOptions): (router: ConnectRouter) => void {
  return (router) => {
    router.service(WatchService, {
      watch: (request, context) =>
        answerStream(context, options, (call) => answerWatch(api, request, call, context.signal)),
    });
  };
}

export function watchHotStream(api: WatchApi): HotStream {
  return {
    method: WatchService.method.watch,
    async *run(requests, { signal, request: context }) {
      for await (const request of requests) {
        yield* answerWatch(api, request as WatchRequestMessage, { requests: [context] }, signal);
      }
    },
  };
}

async function* answerWatch(
  api: WatchApi,
  request: WatchRequestMessage,
  call: Pick<CallOptions, "requests">,
  signal: AbortSignal,
): AsyncGenerator<WatchResponse> {
  const problem = checkWatch(request);
  if (problem) throw problem;
  const needsLeader = canFailOver(call.requests);
  const stream = await api.watch({ ...watchFromRequest(request), needsLeader }, call);
  const close = () => stream.close();
  signal.addEventListener("abort", close);
  try {
    for (let output = await stream.next(); output !== undefined; output = await stream.next()) {
      yield responseFromOutput(output, api);
    }
  } finally {
    signal.removeEventListener("abort", close);
    close();
  }
  // Throws the reason of the abort: the deadline has passed, or the server is closing.
  signal.throwIfAborted();
}

function watchFromRequest({ watches, progressIntervalMs }: WatchRequestMessage): WatchRequest {
  return {
    targets: watches.map((watch) => ({
      id: watch.id,
      range: { start: watch.key, end: endFromRequest(watch) },
      start: watch.startRevision === 0n ? undefined : Number(watch.startRevision),
      previous: watch.previous,
      puts: !watch.noPuts,
      deletes: !watch.noDeletes,
    })),
    progressIntervalMs: progressIntervalMs === 0n ? undefined : Number(progressIntervalMs),
  };
}

function responseFromOutput(output: WatchOutput, api: WatchApi): WatchResponse {
  if (output.type === "events") {
    const { id, revision, partial } = output;
    const events = output.events.map(messageFromEvent);
    const value = {
      $typeName: "rstore.v1.WatchEvents",
      id,
      revision: BigInt(revision),
      events,
      partial,
    } as const;
    return { $typeName: "rstore.v1.WatchResponse", response: { case: "events", value } };
  }
  const header = headerFromState(api.answerState());
  return { $typeName: "rstore.v1.WatchResponse", header, response: noticeFromOutput(output) };
}

function noticeFromOutput(output: Exclude<WatchOutput, { type: "events" }>): WatchResponse["response"] {
  switch (output.type) {
    case "started": {
      const startRevision = BigInt(output.start);
      return {
        case: "started",
        value: { $typeName: "rstore.v1.WatchStarted", id: output.id, startRevision },
      };
    }
    case "progress": {
      const revision = BigInt(output.revision);
      return { case: "progress", value: { $typeName: "rstore.v1.WatchProgress", revision } };
    }
    case "compacted": {
      const error = operationErrorFromReplicaError(watchCompacted(output.keptFrom));
      return { case: "ended", value: { $typeName: "rstore.v1.WatchEnded", id: output.id, error } };
    }
  }
}

function messageFromEvent({ keyValue, previous }: WatchEvent) {
  return {
    $typeName: "rstore.v1.Event" as const,
    keyValue: messageFromKeyValue(keyValue),
    ...(previous && { previous: messageFromKeyValue(previous) }),
  };
}
