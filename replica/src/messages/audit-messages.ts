import { defineMessages, NOTHING_TO_DO } from "@rstore/proto/program/message";

/** Lines of `--audit-log`. They name keys, so they are not kept for the console and for bug reports. */
export const auditMessages = defineMessages({
  "audit.request": {
    level: "info",
    text: "{user} {action} {answer}: {keys}",
    fields: {
      request: "id of the request; metrics: to the metrics port",
      user: "the user. For a failed login, the name that came with the password or in a valid certificate or token. Otherwise unknown, as without access control",
      from: "the IP address of the caller; behind a proxy, that of the proxy",
      action: "the operation, such as put or read, or login",
      keys: "what it needs to read and write: keys, ranges and leases. With `--audit-log hashes`, hashes of the keys. For users and roles, what it shows or changes",
      answer: "ok, or the reason of the refusal",
    },
    meaning: "A client has read or written keys, or has tried to. Only with `--audit-log`.",
    action: NOTHING_TO_DO,
  },
});
