import { messages as operatorMessages } from "@rstore/operator/internal/messages/messages";
import type { Message } from "@rstore/proto/program/message";
import { auditMessages } from "@rstore/replica/internal/messages/audit-messages";
import { peerMessages } from "@rstore/replica/internal/messages/peer-messages";
import { processMessages } from "@rstore/replica/internal/messages/process-messages";
import { raftMessages } from "@rstore/replica/internal/messages/raft-messages";
import { requestMessages } from "@rstore/replica/internal/messages/request-messages";
import { storageMessages } from "@rstore/replica/internal/messages/storage-messages";
import { tlsMessages } from "@rstore/replica/internal/messages/tls-messages";
import { traceMessages } from "@rstore/replica/internal/messages/trace-messages";

type Table = Readonly<Record<string, Message>>;

/** The messages in the order of the reference. */
export const messageChapters: readonly { readonly title: string; readonly table: Table }[] = [
  { title: "Replica: the process", table: processMessages },
  { title: "Replica: consensus and snapshots", table: raftMessages },
  { title: "Replica: storage", table: storageMessages },
  { title: "Replica: members", table: peerMessages },
  { title: "Replica: requests", table: requestMessages },
  { title: "Replica: audit", table: auditMessages },
  { title: "Replica: TLS", table: tlsMessages },
  { title: "Replica: traces", table: traceMessages },
  { title: "Operator", table: operatorMessages },
];

const introduction = `# Logs

<!-- Made by \`npm run generate\` from replica/src/messages and operator/src/messages. -->

Replicas and the operator write lines of JSON to standard output. On a terminal a replica writes readable lines instead
(\`--log-format\`). \`msgId\` identifies the message and never changes. \`msg\` is a text for people and may change. \`level\`
is 20 for debug, 30 for info, 40 for warn, 50 for error and 60 for fatal. No line contains a key or a value.

Messages that may repeat are limited. The next message of the same kind contains the number of omitted ones in
\`suppressed\`.

\`\`\`sh
kubectl logs example-0 | jq -c 'select(.msgId == "flush.slow")'
kubectl logs example-0 | jq -c 'select(.request == "order-17" or (.requests // "" | contains("order-17")))'
\`\`\`

## Following a request

Each call has an id. It is the value of the header \`x-request-id\` (1 to 64 letters, digits and \`._:/+=@-\`), otherwise the
id of its trace, otherwise a generated one. Every response contains it in the same header, including errors. The client
library sends an id with each request. The option \`requestId\` of a call sets it, and errors contain it in
\`facts.requestId\`. With \`--log-level debug\` (\`spec.logLevel\` on Kubernetes) these messages contain the id, on the called
replica and on the leader: \`request.received\`, \`request.forwarded\`, \`request.accepted\`, \`request.proposed\`,
\`request.applied\`, \`request.answered\`. A request that took longer than \`--slow-request-ms\` is logged as \`request.slow\` with
level warn.

## Traces

With \`--trace-endpoint\` (\`spec.tracing\` on Kubernetes) a replica sends traces by OTLP over HTTP. Headers for the
collector come from the environment variable \`OTEL_EXPORTER_OTLP_HEADERS\`. On Kubernetes they can't be set, so use a
collector in the cluster. A request carries its trace context in the header \`traceparent\` of W3C Trace
Context. If a request has this header, its caller decides whether it is traced. \`--trace-sample-ratio\` applies to all other
requests. Responses don't have the header. The client library also sends \`tracestate\`, and the spans of replicas keep it.
A \`tracestate\` of more than 512 characters is dropped.

Give the whole URL, such as \`http://collector:4318/v1/traces\`. Write headers as \`NAME=VALUE,NAME=VALUE\`. For a collector with a
private authority, name its file in \`OTEL_EXPORTER_OTLP_CERTIFICATE\`. The service is always named \`rstore\`:
\`OTEL_SERVICE_NAME\` and \`OTEL_RESOURCE_ATTRIBUTES\` are ignored.

| span | duration | parent |
| --- | --- | --- |
| \`rstore put\`, … | a call of the client library, including its retries | the span that is active at the call |
| \`rstore.v1.KvService/Batch\`, … (client) | one request of the client library; if it contains several calls, the others are links | the call |
| \`rstore.v1.KvService/Put\`, … (server) | from the headers of a request to its response | the client's span, if any |
| \`rstore.read\` | the time before the state may be read; for a linearizable read, the wait for the read index | the request |
| \`rstore.forward\` | a write that a follower forwards, until the leader's response | the request |
| \`rstore.peer.v1.PeerService/Forward\` | the same, on the leader | \`rstore.forward\` |
| \`rstore.proposal\` | from the queue of the leader to the result; contains \`rstore.index\` and \`rstore.term\` | the request or the forward |
| \`rstore.flush\` | the leader's own durable write of the entry, which may end after the apply | the proposal |
| \`rstore.commit\` | from the proposal until the entry is on a majority | the proposal |
| \`rstore.apply\` | the application of the entry to the store | the proposal |

To trace calls of the client library, use \`new Client({ endpoints, tracing: openTelemetryTracing() })\` with \`@rstore/client/tracing\`.

# Messages
`;

/** Generates the reference of all messages from their tables. */
export function logsReference(): string {
  const chapters = messageChapters.map(({ title, table }) => {
    const sections = Object.entries(table).map(([id, message]) => section(id, message));
    return `## ${title}\n\n${sections.join("\n")}`;
  });
  return `${introduction}\n${chapters.join("\n")}`;
}

function section(id: string, { level, text, fields, repeats, meaning, action }: Message): string {
  const lines = [`### ${id}`, "", `*${level}*: \`${text}\``, "", meaning, "", `**What to do:** ${action}`];
  const names = Object.entries(fields);
  if (names.length > 0) lines.push("", ...names.map(([name, what]) => `- \`${name}\`: ${what}`));
  if (repeats !== undefined) lines.push("", `At most one line ${often(repeats)}.`);
  return `${lines.join("\n")}\n`;
}

function often({ everyMs, by }: NonNullable<Message["repeats"]>): string {
  const time = everyMs === 1000 ? "a second" : `in ${everyMs / 1000} s`;
  return by.length === 0 ? time : `${time} for each ${by.map((name) => `\`${name}\``).join(" and ")}`;
}
