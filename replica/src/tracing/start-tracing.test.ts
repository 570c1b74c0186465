import { expect, it } from "vitest";
import { ReplicaEvents } from "../events.ts";
import { startTracing } from "./start-tracing.ts";

it("the log names the collector without the password and the query of its URL", async () => {
  const lines: string[] = [];
  const log = new ReplicaEvents({
    level: "info",
    write: (_level, fields, text) => void lines.push(JSON.stringify({ fields, text })),
  });
  const traceEndpoint = "https://user:hunter2@collector.example/v1/traces?api-key=hunter2";
  const tracing = await startTracing({ traceEndpoint, traceSampleRatio: 1, name: "a", version: "1", log });
  await tracing!.stop();
  expect(lines).toEqual([expect.stringContaining("sends traces to https://collector.example/v1/traces")]);
  expect(lines[0]).not.toContain("hunter2");
});
