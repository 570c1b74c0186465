import { answerOf, etcdServices } from "./answered-calls.ts";
import { knownDifferences } from "./known-differences.ts";

/** docs/reference/etcd.md */
export function etcdReference(): string {
  const calls = etcdServices.flatMap((service) =>
    service.methods.map((method) => `| ${service.name} | ${method.name} | ${answerOf(method)} |`),
  );
  const differences = knownDifferences.map(
    ({ call, etcd, rstore, reason }) => `| ${call} | ${etcd} | ${rstore} | ${reason} |`,
  );
  return `# The etcd API

Every replica serves the v3 API of etcd 3.6 on its client port, beside rstore's own and on the same keys: over gRPC and as JSON
(\`POST /v3/…\`, or \`/v3beta/…\`), with \`GET /version\`, the metric that \`etcdctl\` reads, and the probes \`GET /health\`, \`/livez\` and \`/readyz\`
with their parameters \`verbose\`, \`exclude\` and \`serializable\`. In JSON, keys and values are base64, and the token of a login
goes in the header \`Authorization\` or \`Grpc-Metadata-Token\`.
[The guide](../guide/etcd.md) says how to use it.
\`--etcd-api false\` switches it off. Metrics and log lines name its calls by their service, such as \`etcdserverpb.KV/Range\`.

## Calls

| service | call | answer |
|---|---|---|
${calls.join("\n")}

## Differences

\`npm run etcd-compare -w @rstore/test\` makes the same random calls to a real etcd 3.6 and to rstore, and compares the answers. They
differ in ids, times and sizes, and in this:

| call | etcd | rstore | why |
|---|---|---|---|
${differences.join("\n")}

A delete that returns previous values takes at most 10,000 keys and 4 MiB of them. A transaction that writes puts up to 10,000 keys,
deletes up to 10,000, visits up to 20,000 and returns up to 4 MiB. Its ranges visit all their keys, even if they have a limit or only count.
A transaction that only reads compares up to 20,000 keys.

## Differences from etcd 3.7

\`etcdctl\`, \`etcdutl\` and Go's client 3.7 work with rstore. In these cases, rstore answers as etcd 3.6 does:

| call | etcd 3.7 | rstore |
|---|---|---|
| RangeStream, of \`etcdctl get --stream\` and Go's \`GetStream\` | sends a list in several responses | \`Unimplemented\`. \`GetStream\` itself returns no error: the error is in the first response of its channel. Use Range, and read long lists in pages |
| Range with \`keys_only\` | leaves out the leases of the keys, unless it sorts by value | returns the leases |
| AuthStatus while access control is on | needs no user | needs the role \`root\` |
`;
}
