import type { CountedDefinition, ScrapedDefinition } from "@rstore/proto/program/metric-definition";
import type { ProcessReading } from "../reading.ts";

const byPort = { port: ["clients", "members", "metrics"] } as const;

export const processScraped: readonly ScrapedDefinition<ProcessReading>[] = [
  {
    name: "rstore_build_info",
    help: "1, with the versions of the replica and of Node.js.",
    type: "gauge",
    labels: { version: "self", node: "self" },
    read: ({ version, node }) => [{ labels: { version, node }, value: 1 }],
  },
  {
    name: "rstore_process_event_loop_active_seconds_total",
    help: "Time that the event loop was not idle, including its waits for a processor. process_cpu_seconds_total has the time that the process got.",
    type: "counter",
    read: ({ loopActiveSeconds }) => loopActiveSeconds,
  },
  {
    name: "rstore_process_heap_limit_bytes",
    help: "Size of the JavaScript heap at which the process ends.",
    type: "gauge",
    read: ({ heapLimitBytes }) => heapLimitBytes,
  },
  {
    name: "rstore_process_memory_limit_bytes",
    help: "Lowest memory limit of the process' control group and its parents; absent if there is none.",
    type: "gauge",
    read: ({ memoryLimitBytes }) => memoryLimitBytes,
  },
  {
    name: "rstore_process_anonymous_memory_bytes",
    help: "Resident memory without file pages, which the kernel can reclaim. The memory limit applies to this.",
    type: "gauge",
    read: ({ anonymousMemoryBytes }) => anonymousMemoryBytes,
  },
  {
    name: "rstore_tls_certificate_expiry_timestamp_seconds",
    help: "End of the validity of the TLS certificate in use, or of its authority if that is earlier, in seconds since 1970, by port; absent for ports without TLS.",
    type: "gauge",
    labels: byPort,
    read: ({ certificates }) =>
      certificates.map(({ port, endsMs }) => ({ labels: { port }, value: endsMs / 1000 })),
  },
  {
    name: "rstore_tls_certificate_lifetime_seconds",
    help: "Length of the validity of the TLS certificate in use, or of its authority if that ends first, by port; absent for ports without TLS.",
    type: "gauge",
    labels: byPort,
    read: ({ certificates }) =>
      certificates.map(({ port, lifeMs }) => ({ labels: { port }, value: lifeMs / 1000 })),
  },
];

export const processCounted = {
  eventLoopDelay: {
    name: "rstore_process_event_loop_delay_seconds",
    help: "Delay of timers, measured ten times a second, which shows how long the event loop is blocked.",
    type: "histogram",
    buckets: [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
  },
} as const satisfies Record<string, CountedDefinition>;
