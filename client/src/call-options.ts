import { invalidField, nameOf } from "./call-fields.ts";
import { RstoreError } from "./errors.ts";
import { timerMaxMs } from "./long-timer.ts";
import { isRequestId } from "./request-id.ts";
import type { CallOptions } from "./types.ts";

/** Checks the options of a call and returns its timeout. */
export function checkedTimeoutMs(options: CallOptions, defaultMs: number): number {
  const { signal, requestId } = options;
  const timeoutMs = options.timeoutMs ?? defaultMs;
  if (requestId !== undefined && !isRequestId(requestId)) {
    throw invalidField("requestId", "must be 1 to 64 letters, digits or any of ._:/+=@-", 64);
  }
  signalField(signal);
  const checkedMs = timeoutField(timeoutMs, "timeoutMs");
  if (checkedMs > 0) return checkedMs;
  throw new RstoreError("deadline-exceeded", `timeoutMs is ${timeoutMs}: no time is left; nothing was sent`);
}

/** Refuses null as options, because a default parameter replaces only undefined. */
export function refuseNullOptions(options: object, method: string): void {
  if (options === null) throw invalidField(`the options of ${method}`, "must be an object, not null");
}

/** Refuses options for a method that has none. A caller may confuse it with a similar method. */
export function refuseOptions(options: unknown, method: string, advice: string): void {
  if (options !== undefined) throw invalidField(`the options of ${method}`, `are not supported: ${advice}`);
}

/** Also accepts signals from a polyfill or from another realm, such as in tests with jsdom. */
export function signalField(value: unknown): void {
  if (value === undefined) return;
  const { aborted, addEventListener } = Object(value) as Partial<AbortSignal>;
  if (typeof aborted === "boolean" && typeof addEventListener === "function") return;
  throw invalidField("signal", `must be an AbortSignal, not ${nameOf(value)}`);
}

/** Infinity and values beyond the maximum of setTimeout are reduced to that maximum. */
export function timeoutField(value: unknown, field: string): number {
  if (typeof value === "number" && !Number.isNaN(value)) return Math.min(value, timerMaxMs);
  throw invalidField(field, `must be a number of milliseconds, not ${nameOf(value)}`);
}
