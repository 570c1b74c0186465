import type { ConnectRouter, HandlerContext } from "@connectrpc/connect";
import { AccessService } from "@rstore/proto/rstore/v1/access";
import type { WriteOperation } from "../apply/operation.ts";
import { namesIn } from "../runtime/access-names.ts";
import type { Replica } from "../runtime/replica.ts";
import type { Logins, ReadOptions, StateReads, WriteOptions } from "../runtime/replica-api.ts";
import { AccessCalls } from "./access-calls.ts";
import { answerCall, type ServiceOptions } from "./call-context.ts";
import { assertAdministrator } from "./peer-rights.ts";

/**
 * AccessService on the peer port. An administrator needs no user there, and can set a new password for one who has lost it.
 */
export function ownAccessRoutes(
  replica: Replica,
  logins: Logins,
  options: ServiceOptions,
): (router: ConnectRouter) => void {
  const api = {
    answerState: () => replica.answerState(),
    read: <T>(read: ReadOptions, now: (state: StateReads) => T | Promise<T>) => replica.read(read, now),
    write: (operations: readonly WriteOperation[], write: WriteOptions) => {
      for (const one of operations) {
        if (one.type !== "access") continue;
        const subject = namesIn(one.change).join(", ") || "access control";
        options.log?.record("peer.access", { action: one.change.action, subject });
      }
      return replica.writeOwn(operations, write);
    },
  };
  const admit = (context: HandlerContext): void => assertAdministrator(context, options.log);
  return accessRoutes(new AccessCalls({ api, logins }), options, admit);
}

/** `admit` throws if the caller may not use the service at all. */
export function accessRoutes(
  calls: AccessCalls,
  options: ServiceOptions,
  admit: (context: HandlerContext) => void = () => {},
): (router: ConnectRouter) => void {
  return (router) => {
    router.service(AccessService, {
      login: (request, context) => answerCall(context, options, (_, call) => calls.login(request, call)),
      getAccess: (_request, context) =>
        answerCall(context, options, (_, call) => {
          admit(context);
          return calls.getAccess(call);
        }),
      changeAccess: (request, context) =>
        answerCall(context, options, (_, call) => {
          admit(context);
          return calls.changeAccess(request, call);
        }),
    });
  };
}
