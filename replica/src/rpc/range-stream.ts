import { setImmediate as turn } from "node:timers/promises";
import type {
  KeyValue as KeyValueMessage,
  RangeRequest,
  RangeStreamRequest,
  RangeStreamResponse,
} from "@rstore/proto/rstore/v1/kv";
import type { KeyRange, KeyValue } from "../mvcc/types.ts";
import type { CallOptions, ReplicaApi, StateReads } from "../runtime/replica-api.ts";
import {
  headerFromState,
  keyValueBytes,
  messageFromKeyValue,
  rangeFromRequest,
  readOptionsFromRequest,
} from "./convert.ts";
import type { StreamMemory, StreamShare } from "./stream-memory.ts";
import { pacedRead } from "./traced-read.ts";
import { rangesFromOperations } from "./txn-operation.ts";
import { checkRange, invalidField } from "./validate-request.ts";

/** The size of a response. Many small responses cost more than reading the keys. */
const MESSAGE_MAX_BYTES = 64 * 1024;

/** The number of keys that are read at a time, while other calls wait. */
const STEP_MAX_KEYS = 32;

interface RangeStreamParts {
  readonly api: Pick<ReplicaApi, "answerState" | "read">;
  readonly memory: StreamMemory;
}

/**
 * Streams all keys of a range at one revision. It holds no history between responses: it continues when the caller has
 * received the previous response, and fails if the revision was compacted in the meantime.
 */
export async function* streamRange(
  { api, memory }: RangeStreamParts,
  request: RangeStreamRequest,
  call: CallOptions,
  signal: AbortSignal,
): AsyncGenerator<RangeStreamResponse> {
  const range = checkedRange(request);
  // The first step follows in a promise callback, like the later operations of a composite read.
  const paced = { ranges: () => rangesFromOperations([{ case: "range", value: range }]), isComposite: true };
  const { state, header } = await pacedRead(api, readOptionsFromRequest(range, call), paced, (read) => ({
    state: read,
    header: headerFromState(api.answerState()),
  }));
  const revision = range.revision === 0n ? header.revision : range.revision;
  const response = { $typeName: "rstore.v1.RangeStreamResponse", header, revision } as const;
  signal.throwIfAborted();
  const share = memory.open();
  // A generator that is abandoned at a `yield` never reaches `finally`.
  signal.addEventListener("abort", share.release, { once: true });
  try {
    for await (const keyValues of messages(rangeSteps(state, range, revision), share, signal)) {
      yield { ...response, keyValues };
    }
  } finally {
    share.release();
  }
}

/** Joins steps to the contents of responses. There is at least one. */
async function* messages(
  steps: Iterable<readonly KeyValue[]>,
  share: StreamShare,
  signal: AbortSignal,
): AsyncGenerator<KeyValueMessage[]> {
  let keyValues: KeyValueMessage[] = [];
  let bytes = 0;
  let isEmpty = true;
  for (const step of steps) {
    for (const keyValue of step) {
      keyValues.push(messageFromKeyValue(keyValue));
      bytes += keyValueBytes(keyValue);
    }
    share.collect(bytes);
    if (bytes >= MESSAGE_MAX_BYTES) {
      yield keyValues;
      share.sent(bytes);
      keyValues = [];
      bytes = 0;
      isEmpty = false;
    }
    // Lets other calls run first, even if this caller receives the responses at once.
    await turn();
    signal.throwIfAborted();
  }
  if (isEmpty || keyValues.length > 0) yield keyValues;
}

function* rangeSteps(state: StateReads, request: RangeRequest, revision: bigint) {
  const { start, end, limit, reverse, keysOnly } = rangeFromRequest(request);
  let keysLeft = limit === 0 ? Number.POSITIVE_INFINITY : limit;
  let left: KeyRange | undefined = { start, end };
  while (left !== undefined && keysLeft > 0) {
    const maxKeys = Math.min(keysLeft, STEP_MAX_KEYS);
    const query = { ...left, revision, reverse, keysOnly, countOnly: false };
    const step = state.rangeStep({ ...query, maxKeys, maxBytes: MESSAGE_MAX_BYTES });
    keysLeft -= step.count;
    left = step.next;
    yield step.keyValues;
  }
}

function checkedRange({ range }: RangeStreamRequest): RangeRequest {
  if (range === undefined) throw invalidField("range", "is missing");
  if (range.countOnly) throw invalidField("range.count_only", "is not allowed: use Range to count keys");
  const problem = checkRange(range);
  if (problem) throw problem;
  return range;
}
