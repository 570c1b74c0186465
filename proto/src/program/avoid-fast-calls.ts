import { setFlagsFromString } from "node:v8";

/**
 * Call this early in a program that runs for long. V8 in Node.js 26 now and then aborts the process in a fast call from
 * compiled code to Node.js, such as `Buffer.compare` ("Lazy deopt after a fast API call", nodejs/node#66870). Ordinary
 * calls take about the same time.
 */
export function avoidFastCalls(): void {
  // Connect needs `Headers`, whose module is large. Node.js has it precompiled, but V8 rejects that code once a flag has
  // changed. So it is loaded first.
  void new Headers();
  setFlagsFromString("--no-turbo-fast-api-calls");
}
