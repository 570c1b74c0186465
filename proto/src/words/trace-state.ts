/** Printable ASCII, with spaces and tabs only inside. W3C Trace Context §3.3.1.5 asks to pass on at least 512 characters. */
const form = /^(?![\t ])[\t -~]{0,511}[!-~]$/;

/** The header `tracestate` if it can be sent on as it is; otherwise undefined. Its entries are not checked. */
export function traceStateFrom(header: unknown): string | undefined {
  return typeof header === "string" && form.test(header) ? header : undefined;
}
