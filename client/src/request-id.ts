const form = /^[A-Za-z0-9._:/+=@-]{1,64}$/;

/** Whether replicas accept this request id. */
export function isRequestId(id: string): boolean {
  return form.test(id);
}

/** Set by the first request, because Cloudflare Workers refuse to make random values while a module loads. */
let prefix: string | undefined;
let made = 0;

/** A unique id for a request, which appears in the logs of the replicas. */
export function nextRequestId(): string {
  prefix ??= Array.from(crypto.getRandomValues(new Uint8Array(5)), (byte) =>
    byte.toString(16).padStart(2, "0"),
  ).join("");
  made++;
  return `${prefix}-${made.toString(36)}`;
}
