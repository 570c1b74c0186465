import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { ReplicaEvents } from "../events.ts";
import { OpenTelemetryTracing } from "./open-telemetry.ts";
import { ReportingExporter } from "./reporting-exporter.ts";

afterEach(() => vi.unstubAllEnvs());

function firstLine() {
  const { promise: line, resolve } = Promise.withResolvers<string>();
  return { line, log: new ReplicaEvents({ level: "warn", write: (_level, _fields, text) => resolve(text) }) };
}

/** Sends a span to the collector, and returns the line of the log. */
async function failureWith(collector: RequestListener): Promise<string> {
  const server = createServer(collector).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const traceEndpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { line, log } = firstLine();
  const tracing = new OpenTelemetryTracing({
    traceEndpoint,
    traceSampleRatio: 1,
    name: "a",
    version: "1",
    log,
  });
  tracing.serve({ name: "put", trace: undefined, attributes: {} })!.end();
  await tracing.stop();
  return line;
}

it("the log does not repeat a malformed header for the collector, which may hold a secret", async () => {
  vi.stubEnv("OTEL_EXPORTER_OTLP_HEADERS", "Authorization: Basic hunter2==");
  const line = await failureWith((_request, response) => response.end());
  expect(line).not.toContain("hunter2");
  expect(line).toContain("NAME=VALUE");
});

it.each([
  [401, "status 401"],
  [404, "/v1/traces"],
])("the log explains the status %i of a collector", async (status, text) => {
  expect(await failureWith((_request, response) => response.writeHead(status, "").end())).toContain(text);
});

it("the log names the port for OTLP/HTTP if the collector answers with a frame of HTTP/2", async () => {
  const settings = Buffer.from("000000040000000000", "hex");
  expect(await failureWith(({ socket }) => socket.end(settings))).toContain("4318");
});

it("the log names each address of a collector that refuses connections", async () => {
  const causes = ["connect ECONNREFUSED ::1:4318", "connect ECONNREFUSED 127.0.0.1:4318"];
  const error = new AggregateError(causes.map((cause) => new Error(cause)));
  const { line, log } = firstLine();
  const exporter = new ReportingExporter(
    { export: (_spans, done) => done({ code: 1, error }), shutdown: async () => {} },
    log,
  );
  exporter.export([], () => {});
  expect(await line).toContain(causes.join(", "));
});
