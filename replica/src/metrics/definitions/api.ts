import type { CountedDefinition, ScrapedDefinition } from "@rstore/proto/program/metric-definition";
import { codeNames } from "@rstore/proto/words/codes";
import type { RpcReading } from "../reading.ts";
import { writeFailureReasons } from "./consensus.ts";

export const apiScraped: readonly ScrapedDefinition<RpcReading>[] = [
  {
    name: "rstore_rpc_inflight_requests",
    help: "Requests in progress on the client port.",
    type: "gauge",
    read: ({ inflightRequests }) => inflightRequests,
  },
  {
    name: "rstore_rpc_inflight_requests_max",
    help: "Most requests that may be in progress on the client port.",
    type: "gauge",
    read: ({ limits }) => limits.inflightMaxRequests,
  },
  {
    name: "rstore_rpc_inflight_bytes",
    help: "Bytes of requests and responses in progress on the client port.",
    type: "gauge",
    read: ({ inflightBytes }) => inflightBytes,
  },
  {
    name: "rstore_rpc_inflight_max_bytes",
    help: "Most bytes of requests and responses that may be in progress on the client port.",
    type: "gauge",
    read: ({ limits }) => limits.inflightMaxBytes,
  },
  {
    name: "rstore_rpc_connections",
    help: "Connections to the client port.",
    type: "gauge",
    read: ({ connections }) => connections,
  },
  {
    name: "rstore_rpc_connections_max",
    help: "Most connections to the client port.",
    type: "gauge",
    read: ({ limits }) => limits.connectionsMax,
  },
  {
    name: "rstore_rpc_streams",
    help: "Streaming calls on the client port, such as watches.",
    type: "gauge",
    read: ({ streams }) => streams,
  },
  {
    name: "rstore_rpc_streams_max",
    help: "Most streaming calls on the client port.",
    type: "gauge",
    read: ({ limits }) => limits.streamsMax,
  },
];

/** Connect's error codes, and ok. */
export const rpcCodes = ["ok", ...codeNames] as const;

const requestBucketsSeconds = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60,
];

export const apiCounted = {
  requests: {
    name: "rstore_rpc_requests_total",
    help: "Requests answered on the client port, by service, method and code. Requests of curl have the service plain. A Batch has the code of its first operation that the store failed or refused. canceled: the caller disconnected; deadline_exceeded: includes callers that disconnected after half of their deadline; invalid_argument: includes malformed messages, and wrong content types and HTTP methods.",
    type: "counter",
    labels: { service: "method", method: "method", code: rpcCodes },
  },
  requestDuration: {
    name: "rstore_rpc_request_duration_seconds",
    help: "Time from a request's headers to its response, by service and method.",
    type: "histogram",
    labels: { service: "method", method: "method" },
    buckets: requestBucketsSeconds,
  },
  batchOperations: {
    name: "rstore_rpc_batch_operations",
    help: "Operations in one call of KvService.Batch.",
    type: "histogram",
    buckets: [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 2048, 4096],
  },
  connectionsRefused: {
    name: "rstore_rpc_connections_refused_total",
    help: "Connections to the client port that were closed because there were too many.",
    type: "counter",
  },
  requestsCutOff: {
    name: "rstore_rpc_requests_cut_off_total",
    help: "Requests that were ended because the caller did not send the body or did not read the response.",
    type: "counter",
  },
  proposalsCommitted: {
    name: "rstore_raft_proposals_committed_total",
    help: "Writes of this replica's clients that were committed.",
    type: "counter",
  },
  proposalsFailed: {
    name: "rstore_raft_proposals_failed_total",
    help: "Writes of this replica's clients that failed, by reason. outcome-unknown: they may have been applied. refused: another mistake of the caller, such as a missing login.",
    type: "counter",
    labels: { reason: writeFailureReasons },
  },
} as const satisfies Record<string, CountedDefinition>;
