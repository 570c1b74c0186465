import { setFlagsFromString } from "node:v8";

/**
 * Call this early in a program that runs for long. V8 in Node.js 26 now and then aborts the process in a fast call from
 * compiled code to Node.js, such as `Buffer.compare` ("Lazy deopt after a fast API call", nodejs/node#66870). Ordinary
 * calls take about the same time.
 */
export function avoidFastCalls(): void {
  // After a change of flags, V8 rejects the compiled code that Node.js has for its own modules. This loads the largest
  // one before, in half the time. Every call of Connect needs it.
  void new Headers();
  setFlagsFromString("--no-turbo-fast-api-calls");
}
