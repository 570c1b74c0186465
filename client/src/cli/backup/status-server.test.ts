import { once } from "node:events";
import { get } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { FollowState } from "./follow-state.ts";
import { serveStatus } from "./status-server.ts";

test("the status port accepts a whole URL, as a proxy may send it (RFC 9112 §3.2.2)", async () => {
  const server = await serveStatus(new FollowState(), { host: "127.0.0.1", port: 0 });
  onTestFinished(() => server.close());
  const [response] = await once(get({ ...server.address, path: "http://backup.example/status" }), "response");
  expect(response.resume().statusCode).toBe(200);
});
