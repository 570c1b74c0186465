import type { SpanExporter } from "@opentelemetry/sdk-trace";
import { connectionFailure } from "@rstore/proto/words/connection-failure";
import type { Logger } from "../log.ts";

type Spans = Parameters<SpanExporter["export"]>[0];
type Told = Parameters<SpanExporter["export"]>[1];

/** Logs at intervals that spans could not be sent. */
export class ReportingExporter implements SpanExporter {
  readonly #exporter: SpanExporter;
  readonly #log: Logger;

  constructor(exporter: SpanExporter, log: Logger) {
    this.#exporter = exporter;
    this.#log = log;
  }

  export(spans: Spans, told: Told): void {
    this.#exporter.export(spans, (result) => {
      // 0 means success. Only the types of the package with the enumeration are available here.
      if (result.code !== 0) {
        const reason = result.error === undefined ? "no reason was given" : exportFailure(result.error);
        this.#log.record("trace.export.failed", { spans: spans.length, reason });
      }
      told(result);
    });
  }

  shutdown(): Promise<void> {
    return this.#exporter.shutdown();
  }

  async forceFlush(): Promise<void> {
    await this.#exporter.forceFlush?.();
  }
}

/** `code` is a code of Node.js, or the HTTP status of the collector. */
function exportFailure(error: Error & { readonly code?: unknown }): string {
  const { code, message } = error;
  switch (code) {
    // The message of Node.js quotes the name. For `Authorization: Basic …=` that includes the secret.
    case "ERR_INVALID_HTTP_TOKEN":
      return "a header in OTEL_EXPORTER_OTLP_HEADERS has an invalid name: write NAME=VALUE, without quotes";
    case "HPE_INVALID_CONSTANT":
      return "the collector does not answer with HTTP/1.1: use its port for OTLP/HTTP, usually 4318, and not the one for gRPC";
    case 404:
      return "the collector answered with status 404: --trace-endpoint needs the whole path, usually /v1/traces";
    default:
      return typeof code === "number"
        ? `the collector answered with status ${code} ${message}`.trimEnd()
        : connectionFailure(error);
  }
}
