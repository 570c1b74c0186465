import { defineMessages, HALF_A_MINUTE_MS, NOTHING_TO_DO } from "@rstore/proto/program/message";

/** Requests of clients. `request` is the id from the caller's x-request-id header, or one that the replica created. */
export const requestMessages = defineMessages({
  "request.received": {
    level: "debug",
    text: "{method} of request {request}",
    fields: { request: "id of the request", method: "service and method, or the plain route" },
    meaning: "A request of a client arrived.",
    action: NOTHING_TO_DO,
  },
  "request.forwarded": {
    level: "debug",
    text: "forwards writes of requests {requests} to member {to}",
    fields: { to: "the leader", requests: "their ids, 64 at most" },
    meaning: "This member is not the leader. The leader's log contains the same request ids.",
    action: NOTHING_TO_DO,
  },
  "request.accepted": {
    level: "debug",
    text: "receives writes of requests {requests} from member {from}",
    fields: { from: "the forwarding member", requests: "their ids, 64 at most" },
    meaning: "The leader's counterpart of `request.forwarded`.",
    action: NOTHING_TO_DO,
  },
  "request.proposed": {
    level: "debug",
    text: "writes of requests {requests} are entry {index} of term {term}",
    fields: {
      index: "of the entry that they share",
      term: "of the entry",
      requests: "their ids, 64 at most",
    },
    meaning: "The leader has proposed the writes. Writes that wait at the same time share an entry.",
    action: NOTHING_TO_DO,
  },
  "request.applied": {
    level: "debug",
    text: "entry {index} of term {term} is applied: requests {requests}",
    fields: { index: "of the entry", term: "of the entry", requests: "their ids, 64 at most" },
    meaning: "The entry is committed and applied, and the callers are answered.",
    action: NOTHING_TO_DO,
  },
  "request.answered": {
    level: "debug",
    text: "{method} of request {request}: {code} after {tookMs} ms",
    fields: {
      request: "id of the request",
      method: "service and method, or the plain route",
      code: "ok, or the error's code",
      tookMs: "since it arrived",
    },
    meaning: "The counterpart of `request.received`.",
    action: NOTHING_TO_DO,
  },
  "request.slow": {
    level: "warn",
    text: "{method} of request {request} took {tookMs} ms: {code}",
    fields: {
      request: "id of the request",
      method: "service and method, or the plain route",
      code: "ok, or the error's code",
      tookMs: "since it arrived",
      queuedMs: "time until the write was in an entry; absent if another replica proposed it",
      replicatedMs: "time from then until it was applied, which depends on disks and network",
      index: "of the entry",
    },
    repeats: { everyMs: 1000, by: ["method"] },
    meaning:
      "A request took longer than --slow-request-ms. Streams, and Lock and Campaign of the etcd API, are never logged as slow.",
    action:
      "If queuedMs is long: the leader's disk or processor is slow. If replicatedMs is long: see `flush.slow` on a majority, or check the network. On a follower, search for the same request in the leader's log.",
  },
  "request.refused": {
    level: "warn",
    text: "{method} of request {request} was refused: the limit {limit} ({most}) is reached",
    fields: {
      request: "id of the request",
      method: "service and method, or the plain route",
      limit: "the name of the limit",
      most: "its value",
    },
    repeats: { everyMs: 10_000, by: ["limit"] },
    meaning:
      "There are more requests at once than the replica can read or hold in memory. The caller was asked to slow down.",
    action:
      "Send fewer requests at once, or raise the limit if there is enough memory. `proposalQueueMaxBytes`: the leader's disks are too slow. `inflight_wait_max_ms` is half of the request's timeout: large requests arrive faster than the replica can read them. `inflight_low_memory_bytes`: the same, and the replica needs a higher memory limit.",
  },
  "request.declined": {
    level: "warn",
    text: "{method} of request {request} was refused: {reason}",
    fields: {
      request: "id of the request",
      method: "service and method, or the plain route",
      reason: "the message that the caller received",
    },
    repeats: { everyMs: 10_000, by: ["method"] },
    meaning: "The replica can't serve a backup or a snapshot now, for example because its disk has no room.",
    action: "Follow the advice in the reason.",
  },
  "request.failed": {
    level: "error",
    text: "{method} failed because of a bug",
    fields: { request: "id of the request", method: "service and method", err: "the error" },
    repeats: { everyMs: 1000, by: ["method"] },
    meaning: "The caller received the error `internal`.",
    action: "Report it with the stack trace in this line.",
  },
  "request.unanswered": {
    level: "debug",
    text: "the response to {method} could not be delivered",
    fields: { method: "path of the request", err: "the error of the connection" },
    meaning: "The caller disconnected, or its connection broke.",
    action: NOTHING_TO_DO,
  },
  "connection.failed": {
    level: "debug",
    text: "a client's connection failed",
    fields: { err: "the error" },
    meaning: "The connection broke, or the client sent invalid data.",
    action: NOTHING_TO_DO,
  },
  "connection.refused": {
    level: "warn",
    text: "a client's connection was refused: {limit} are open",
    fields: { limit: "--connections-max" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: [] },
    meaning: "There are too many connections at once.",
    action: "Let clients reuse and share connections, or raise --connections-max.",
  },
  "connection.stalled": {
    level: "warn",
    text: "closed {connections} connections that did not take {unsentMiB} MiB of responses, because memory is short",
    fields: { connections: "how many were closed", unsentMiB: "the data that waited for them" },
    repeats: { everyMs: 10_000, by: [] },
    meaning:
      "The replica takes more than 70 % of its memory limit, and callers have stopped reading or are behind a slow link. Their calls fail as with any lost connection.",
    action:
      "Find the watchers that don't read their events, store smaller values, or raise the memory limit.",
  },
  "connection.cut": {
    level: "warn",
    text: "{connections} connections did not end in time and were closed",
    fields: { connections: "number of connections" },
    meaning: "When the process stopped, some requests were still in progress after the grace period.",
    action: NOTHING_TO_DO,
  },
});
