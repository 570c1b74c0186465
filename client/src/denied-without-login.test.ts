import { Code, ConnectError } from "@connectrpc/connect";
import { Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import { expect, test, vi } from "vitest";
import type { Client } from "./client.ts";
import { clientOf, failure, replica } from "./testing/client-harness.ts";
import { operationError, wireError } from "./testing/fake-replica.ts";

const calls: Readonly<Record<string, (client: Client) => Promise<unknown>>> = {
  read: (client) => client.get("a"),
  write: (client) => client.put("a", "1"),
  watch: (client) => client.watch({ key: "a" }).started(),
};

test.each(Object.keys(calls))("a denied %s is repeated only once if a proxy drops logins", async (name) => {
  const attempt = vi.fn();
  const fake = await replica({
    access: { login: () => Promise.reject(new ConnectError("no route", Code.Unimplemented)) },
    operation: () => {
      attempt();
      return operationError(Reason.PERMISSION_DENIED, Outcome.NOT_APPLIED);
    },
    watch: () => {
      attempt();
      throw wireError(Reason.PERMISSION_DENIED, Outcome.NOT_APPLIED);
    },
  });
  const client = clientOf([fake], { auth: { user: "ada", password: "secret" } });
  const error = await failure(calls[name]!(client));
  expect(error).toMatchObject({ reason: "permission-denied", outcome: "not-applied" });
  expect(attempt).toHaveBeenCalledTimes(2);
});
