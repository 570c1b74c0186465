import { once } from "node:events";
import { get } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import type { OperatorMetrics } from "../metrics/operator-metrics.ts";
import { StatusServer } from "./status-server.ts";

test("the operator's port accepts a whole URL, as a proxy may send it (RFC 9112 §3.2.2)", async () => {
  const metrics = {} as OperatorMetrics;
  const server = new StatusServer({ metrics, leads: () => true, problem: () => undefined });
  const address = await server.listen({ host: "127.0.0.1", port: 0 });
  onTestFinished(() => server.close());
  const [response] = await once(get({ ...address, path: "http://operator.example/livez" }), "response");
  expect(response.resume().statusCode).toBe(200);
});
