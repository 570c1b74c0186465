import { AttemptError } from "./attempt-error.ts";
import type { CloseCause } from "./transport.ts";

export const clientClosed: CloseCause = { reason: "closed", text: "the client is closed" };

/** Calls and streams that had already chosen this endpoint go on at another one. */
export const endpointRemoved: CloseCause = {
  reason: "unavailable",
  text: "the address is not among those of the members",
};

/** The error for a call that begins at a closed connection. */
export function closedError({ reason, text }: CloseCause): AttemptError {
  return new AttemptError(reason, text, { applied: "no" });
}
