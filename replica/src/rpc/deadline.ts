import { Code } from "@connectrpc/connect";
import { codeToString } from "@connectrpc/connect/protocol-connect";
import type { RpcLimits } from "../runtime/replica-api.ts";

/** The code under which a call is counted if its caller has disconnected. */
export const canceledCode = codeToString(Code.Canceled);

const grpcUnitMs: Record<string, number> = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 1e-3, n: 1e-6 };

/** Parses a grpc-timeout header to milliseconds. Returns undefined if it is malformed. */
export function parseGrpcTimeoutMs(value: string): number | undefined {
  const match = /^(\d{1,8})([HMSmun])$/.exec(value);
  return match ? Number(match[1]) * grpcUnitMs[match[2]!]! : undefined;
}

/** Parses a connect-timeout-ms header to milliseconds. Returns undefined if it is malformed. */
export function parseConnectTimeoutMs(value: string): number | undefined {
  return /^\d{1,10}$/.test(value) ? Number(value) : undefined;
}

/**
 * The deadline of a call on the clock of `performance.now()`. A timeout above the maximum is reduced to the maximum.
 */
export function deadlineFrom(arrivedMs: number, timeoutMs: number | undefined, limits: RpcLimits): number {
  return arrivedMs + Math.min(timeoutMs ?? limits.defaultTimeoutMs, limits.maxTimeoutMs);
}

/** The time between the deadline of a call and the longest one, if the caller has set none. Otherwise 0. */
export function extensionFrom(timeoutMs: number | undefined, limits: RpcLimits): number {
  return timeoutMs === undefined ? limits.maxTimeoutMs - limits.defaultTimeoutMs : 0;
}

/**
 * The code that counts a call whose caller disconnected before the response. If the caller's own timeout passed, the
 * store was too slow or unavailable, which is an error of the store. The server nearly always sees the caller
 * disconnect before this deadline, because the caller's clock starts before it connects. Therefore, half of the timeout
 * is enough to count the call as one that timed out.
 *
 * @param waitedMs from the arrival of the call until the caller disconnected
 */
export function codeOfAbandoned(waitedMs: number, timeoutMs: number | undefined): string {
  const gaveUp = timeoutMs !== undefined && waitedMs >= timeoutMs / 2;
  return gaveUp ? codeToString(Code.DeadlineExceeded) : canceledCode;
}
