import { Code } from "@connectrpc/connect";
import { Auth } from "@rstore/proto/etcd/rpc";
import { expect, it } from "vitest";
import { Metrics } from "../metrics.ts";
import { loginRefused } from "../runtime/access-errors.ts";
import { type CallOptions, ReplicaError } from "../runtime/replica-api.ts";
import { canFailOver, RequestContext } from "../runtime/request-context.ts";
import { authCalls } from "./auth-calls.ts";
import type { EtcdParts } from "./etcd-parts.ts";

/** Calls Authenticate at a member whose logins fail with the error that `errorOf` returns. */
function authenticate(errorOf: (call: CallOptions) => Error): Promise<unknown> {
  const login = (_name: string, _password: string, call: CallOptions) => Promise.reject(errorOf(call));
  const parts = {
    logins: { login },
    metrics: new Metrics({ processMetrics: false }),
  } as unknown as EtcdParts;
  const { run } = authCalls(parts).find(({ method }) => method === Auth.method.authenticate)!;
  const requests = [new RequestContext("id", undefined, undefined)];
  return run({ name: "ann", password: "secret" } as never, { deadlineMs: 0, requests });
}

it.each(["deadline-exceeded", "member-removed", "not-initialized", "not-ready"] as const)(
  "a login that fails with %s gets the error after which Go's client asks another member",
  async (reason) => {
    await expect(authenticate(() => new ReplicaError(reason, "the read failed"))).rejects.toMatchObject({
      code: Code.Unavailable,
      rawMessage: "there is no connection available",
    });
  },
);

it("a login does not wait for its deadline at a member that is cut off", async () => {
  const login = authenticate(({ requests }) => new Error(canFailOver(requests) ? "fails over" : "waits"));
  await expect(login).rejects.toThrow("fails over");
});

it("a login with a wrong password is not repeated", async () => {
  await expect(authenticate(loginRefused)).rejects.toMatchObject({ reason: "unauthenticated" });
});
