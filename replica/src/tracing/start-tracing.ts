import { withoutCredentials } from "@rstore/proto/words/without-credentials";
import type { Logger } from "../log.ts";
import type { Tracing } from "./types.ts";

export interface TracingOptions {
  /** OTLP/HTTP URL; empty to disable traces. */
  readonly traceEndpoint: string;
  /** The fraction of requests without a trace context that is traced, in [0, 1]. */
  readonly traceSampleRatio: number;
  /** The name of the replica and the version of the program. */
  readonly name: string;
  readonly version: string;
  readonly log: Logger;
}

/** Loads the tracing libraries only if traces are enabled. */
export async function startTracing(options: TracingOptions): Promise<Tracing | undefined> {
  const { traceEndpoint, traceSampleRatio, log } = options;
  if (traceEndpoint === "") return undefined;
  const { OpenTelemetryTracing } = await import("./open-telemetry.ts");
  log.record("trace.on", {
    endpoint: withoutCredentials(traceEndpoint),
    sampleRatio: traceSampleRatio,
  });
  return new OpenTelemetryTracing(options);
}
