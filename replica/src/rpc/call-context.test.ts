import { createContextValues, type HandlerContext } from "@connectrpc/connect";
import { expect, test, vi } from "vitest";
import type { Logger } from "../log.ts";
import { ReplicaError } from "../runtime/replica-api.ts";
import { answerCall, reportInternal } from "./call-context.ts";
import { testLimits } from "./fake-replica.ts";

test("a call that ends because its caller has disconnected is not logged as a bug, but another error is", async () => {
  const signal = AbortSignal.abort();
  const context = {
    signal,
    values: createContextValues(),
    timeoutMs: () => undefined,
    method: { name: "Lock" },
  };
  const record = vi.fn();
  const options = { limits: testLimits, log: { record } as unknown as Logger };
  const failWith = (error: unknown) =>
    answerCall(context as unknown as HandlerContext, options, () => Promise.reject(error));
  await expect(failWith(signal.reason)).rejects.toThrow("aborted");
  expect(record).not.toHaveBeenCalled();
  await expect(failWith(new TypeError("a bug"))).rejects.toThrow("internal error");
  expect(record).toHaveBeenCalledExactlyOnceWith("request.failed", expect.anything());
});

test("a refusal that names no limit is logged with its reason", () => {
  const record = vi.fn();
  const reason = "the disk has no room";
  const to = { log: { record } as unknown as Logger, request: undefined };
  reportInternal(new ReplicaError("limit-exceeded", reason), "Snapshot", to);
  expect(record).toHaveBeenCalledExactlyOnceWith("request.declined", { method: "Snapshot", reason });
});
