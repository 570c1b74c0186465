/**
 * The allowed imports. A change of this table is a change of the architecture: document the reason in docs/adr.
 *
 * A folder is identified by its path from the root of the repository. A file belongs to the longest entry that is a
 * prefix of its path. An entry that ends in `.ts` is a single file.
 */
export interface Folder {
  readonly name: string;
  /** Folders that it may import code from. Every folder may import from itself. */
  readonly imports: readonly string[];
  /** Folders that it may import only types from. */
  readonly types?: readonly string[];
  /** The folder gets time and random numbers as arguments. It uses no I/O, clock, promises or packages. */
  readonly pure?: boolean;
}

/** The messages between programs, and the names in them. */
const contract = [
  "proto/src/gen",
  "proto/src/words",
  "proto/src/words/limits.ts",
  "proto/src/words/shortened.ts",
];
const base = ["replica/src/assert.ts", "replica/src/prefix-end.ts"];
const boundary = [
  ...base,
  "proto/src/program/absolute-targets.ts",
  "replica/src/errors.ts",
  "replica/src/events.ts",
  "replica/src/guard-requests.ts",
  "replica/src/listen.ts",
  "replica/src/log.ts",
  "replica/src/metrics",
  "replica/src/request-authority.ts",
  "replica/src/reused.ts",
  "replica/src/tls",
  "replica/src/turn-quota.ts",
];
const wired = [
  ...boundary,
  "replica/src/guard",
  "replica/src/tracing",
  "replica/src/apply",
  "replica/src/backup",
  "replica/src/console",
  "replica/src/etcd",
  "replica/src/mvcc",
  "replica/src/raft",
  "replica/src/restore",
  "replica/src/rpc",
  "replica/src/runtime",
  "replica/src/storage",
  "replica/src/transport",
  "replica/src/version.ts",
];

export const folders: readonly Folder[] = [
  // The wire contract is the only code that client, replica and operator share.
  { name: "proto/src/gen", imports: [] },
  { name: "proto/src/words", imports: ["proto/src/gen"] },
  { name: "proto/src/words/limits.ts", imports: [], pure: true },
  { name: "proto/src/words/shortened.ts", imports: [], pure: true },
  { name: "proto/src/http2", imports: ["proto/src/words/limits.ts"] },
  { name: "proto/src/program", imports: ["proto/src/words/shortened.ts"] },
  { name: "proto/src/program/absolute-targets.ts", imports: [] },
  { name: "proto/src/certificates", imports: [] },
  // The encoding of changes in backups. Replicas write it, the command line reads it.
  { name: "proto/src/backup", imports: [] },
  // Which disk founds a new cluster, for the command line and the operator.
  { name: "proto/src/backup/recovery-plan.ts", imports: [], pure: true },
  { name: "proto/testing", imports: ["proto/src/http2", "proto/testing/seeded-random.ts"] },
  { name: "proto/testing/ports.ts", imports: [] },
  { name: "proto/testing/seeded-random.ts", imports: [], pure: true },
  { name: "proto/testing/test-authority.ts", imports: ["proto/src/certificates"] },
  { name: "proto/scripts", imports: [] },

  { name: "replica/src/assert.ts", imports: [] },
  { name: "replica/src/prefix-end.ts", imports: [], pure: true },
  { name: "replica/src/errors.ts", imports: ["proto/src/words"] },
  { name: "replica/src/listen.ts", imports: ["proto/src/program", "replica/src/errors.ts"] },
  { name: "replica/src/guard-requests.ts", imports: [] },
  { name: "replica/src/request-authority.ts", imports: [] },
  { name: "replica/src/reused.ts", imports: [] },
  { name: "replica/src/turn-quota.ts", imports: [] },
  {
    name: "replica/src/tls",
    imports: [
      "proto/src/program",
      "proto/src/http2",
      "proto/src/words",
      "replica/src/errors.ts",
      "replica/src/log.ts",
      "replica/src/turn-quota.ts",
    ],
  },
  { name: "replica/src/messages", imports: ["proto/src/program"] },
  { name: "replica/src/events.ts", imports: ["proto/src/program", "replica/src/messages"] },
  { name: "replica/src/log.ts", imports: ["proto/src/program", "replica/src/events.ts"] },
  {
    name: "replica/src/metrics",
    imports: [...base, "proto/src/program", "proto/src/words"],
    types: ["replica/src/runtime", "replica/src/transport"],
  },
  // Its tests derive random schedules from a seed.
  {
    name: "replica/src/raft",
    imports: [...base, "proto/src/words/limits.ts", "proto/testing/seeded-random.ts"],
    pure: true,
  },
  {
    name: "replica/src/mvcc",
    imports: [...base, "proto/src/words/limits.ts"],
    types: ["replica/src/storage"],
    pure: true,
  },
  { name: "replica/src/watch", imports: [...base, "replica/src/mvcc"], pure: true },
  // The rules of access control. They judge the operations of apply, which asks them.
  {
    name: "replica/src/access",
    imports: [...base, "proto/src/words/shortened.ts", "replica/src/mvcc"],
    types: ["replica/src/apply"],
    pure: true,
  },
  {
    name: "replica/src/apply",
    // This module encodes the record that stores the applied index in the same transaction as the changes. It does no
    // I/O.
    imports: [
      ...base,
      "replica/src/access",
      "replica/src/errors.ts",
      "replica/src/mvcc",
      "replica/src/storage/store-meta.ts",
    ],
    types: ["replica/src/raft", "replica/src/storage"],
    pure: true,
  },
  {
    name: "replica/src/storage",
    // The sum of the table meta needs the key of the history's counters, and keys as text. The checks of the store walk its tables.
    imports: [
      ...boundary,
      "proto/src/words",
      "replica/src/mvcc/bytes.ts",
      "replica/src/mvcc/meta.ts",
      "replica/src/mvcc/step-budget.ts",
      "replica/src/mvcc/table-walk.ts",
      "replica/src/storage/system",
    ],
    types: ["replica/src/raft", "replica/src/mvcc"],
  },
  {
    name: "replica/src/storage/system",
    imports: [...boundary, "proto/src/program", "proto/src/words"],
    types: ["replica/src/storage"],
  },
  {
    name: "replica/src/transport",
    imports: [...boundary, ...contract, "proto/src/http2"],
    types: ["replica/src/raft"],
  },
  {
    name: "replica/src/tracing",
    imports: [
      ...boundary,
      "proto/src/words",
      "replica/src/tracing/trace-parent.ts",
      "replica/src/tracing/types.ts",
    ],
  },
  { name: "replica/src/tracing/types.ts", imports: [] },
  { name: "replica/src/tracing/trace-parent.ts", imports: [] },
  {
    name: "replica/src/runtime",
    imports: [
      ...boundary,
      ...contract,
      "proto/src/backup",
      "proto/src/program",
      "replica/src/tracing/trace-parent.ts",
      "replica/src/apply",
      "replica/src/mvcc",
      "replica/src/raft",
      "replica/src/storage",
      "replica/src/transport",
      "replica/src/watch",
    ],
    types: ["replica/src/access", "replica/src/tracing/types.ts"],
  },
  // Identifies callers and admits their requests to the runtime, for all protocols on the client port.
  {
    name: "replica/src/guard",
    imports: [...boundary, "replica/src/access", "replica/src/runtime"],
    types: ["replica/src/apply", "replica/src/mvcc"],
  },
  {
    name: "replica/src/rpc",
    imports: [
      ...boundary,
      ...contract,
      "proto/src/http2",
      "replica/src/access/key-text.ts",
      "replica/src/backup",
      "replica/src/runtime",
    ],
    types: [
      "replica/src/apply",
      "replica/src/console",
      "replica/src/mvcc",
      "replica/src/raft",
      "replica/src/transport",
      "replica/src/watch",
    ],
  },
  {
    // An adapter to the etcd API. The semantics of ranges, transactions and watches are in apply, mvcc and watch.
    name: "replica/src/etcd",
    imports: [
      ...boundary,
      "proto/src/gen",
      "replica/src/apply",
      "replica/src/etcd/snapshot",
      "replica/src/mvcc",
      "replica/src/rpc",
      "replica/src/runtime",
    ],
    types: ["replica/src/watch"],
  },
  {
    name: "replica/src/etcd/snapshot",
    imports: [
      ...base,
      "replica/src/etcd/version.ts",
      "replica/src/mvcc",
      "replica/src/runtime",
      "replica/src/storage/io-error.ts",
      "replica/src/storage/layout.ts",
    ],
  },
  {
    // Makes data directories while no replica runs.
    name: "replica/src/restore",
    imports: [
      ...boundary,
      ...contract,
      "proto/src/backup",
      "replica/src/apply",
      "replica/src/mvcc",
      "replica/src/raft",
      "replica/src/runtime",
      "replica/src/salvage",
      "replica/src/storage",
      "replica/src/storage/system",
      // Asks the members in --join whether a restore is needed.
      "replica/src/tls",
      "replica/src/transport",
      "replica/src/transport/http2",
    ],
  },
  {
    // Reads the keys of a damaged data directory.
    name: "replica/src/salvage",
    imports: [
      ...boundary,
      ...contract,
      "proto/src/backup",
      "replica/src/apply",
      "replica/src/mvcc",
      "replica/src/raft",
      "replica/src/storage",
      "replica/src/storage/system",
    ],
  },
  {
    // Reads the store for a backup.
    name: "replica/src/backup",
    imports: ["proto/src/backup", "replica/src/apply", "replica/src/mvcc", "replica/src/runtime"],
  },
  // The tests open real members.
  {
    name: "replica/src/etcd/snapshot/testing",
    imports: [
      "proto/testing/ports.ts",
      "replica/src/etcd/snapshot",
      "replica/src/rpc",
      "replica/src/runtime",
    ],
    types: ["replica/src/apply"],
  },
  {
    name: "replica/src/console",
    imports: [...boundary, "proto/src/words"],
    types: ["replica/src/messages", "replica/src/raft", "replica/src/runtime", "replica/src/transport"],
  },
  // This code runs in a browser.
  { name: "replica/src/console/page", imports: [], types: ["replica/src/console"] },
  // The entry point and the modules that connect all others.
  { name: "replica/src/version.ts", imports: [] },
  { name: "replica/src/stop-signals.ts", imports: ["proto/src/program"] },
  { name: "replica/src/assemble-replica.ts", imports: wired },
  { name: "replica/src/serve-console.ts", imports: wired },
  { name: "replica/src/listed-urls-check.ts", imports: [...wired, "proto/src/words"] },
  { name: "replica/src/diagnose.ts", imports: ["proto/src/words", "replica/src/metrics"], types: wired },
  {
    name: "replica/src/server.ts",
    imports: [
      ...wired,
      "replica/src/assemble-replica.ts",
      "replica/src/listed-urls-check.ts",
      "replica/src/diagnose.ts",
      "replica/src/serve-console.ts",
    ],
  },
  {
    name: "replica/src/main.ts",
    imports: [...wired, "proto/src/program", "replica/src/server.ts", "replica/src/stop-signals.ts"],
  },
  { name: "replica/bench", imports: ["replica/src", ...contract] },

  // The client library imports only the wire contract.
  {
    name: "client/src",
    imports: [...contract, "proto/src/http2"],
    types: ["client/src/tracing/types.ts"],
  },
  {
    name: "client/src/tracing",
    imports: ["client/src/tracing/types.ts", "client/src/version.ts", "proto/src/words"],
  },
  { name: "client/src/tracing/types.ts", imports: [] },
  { name: "client/src/version.ts", imports: [] },
  { name: "client/src/cli", imports: ["client/src", "proto/src/program", ...contract] },
  {
    name: "client/src/cli/local",
    imports: ["client/src/cli", "operator/src/local.ts", "proto/src/program"],
  },
  {
    name: "client/src/cli/certificates",
    imports: ["client/src/cli", "proto/src/certificates", "proto/src/program", "proto/src/words"],
  },
  {
    name: "client/src/cli/backup",
    imports: [
      "client/src",
      "client/src/cli",
      "proto/src/backup",
      "proto/src/backup/recovery-plan.ts",
      "proto/src/http2",
      "proto/src/program",
      "proto/src/program/absolute-targets.ts",
      ...contract,
    ],
  },
  { name: "client/src/cli/debug", imports: ["client/src", "client/src/cli", ...contract] },
  // Loaded only when it is needed.
  {
    name: "client/src/cli/local-commands.ts",
    imports: ["client/src/cli", "operator/src/local.ts", "proto/src/words/limits.ts"],
  },
  {
    name: "client/src/testing",
    imports: ["client/src", "client/src/cli", "proto/src/backup", "proto/testing/ports.ts", ...contract],
  },
  { name: "client/scripts", imports: ["replica/src/console/assets.ts"] },
  { name: "client/bench", imports: ["client/src", "client/src/testing", ...contract] },

  // The part of the operator that the command line uses. It excludes Kubernetes.
  { name: "operator/src/local.ts", imports: ["operator/src/platform/process"], types: ["operator/src/plan"] },
  { name: "operator/src/kube", imports: ["proto/src/words/shortened.ts"] },
  {
    name: "operator/src/certificates",
    imports: ["proto/src/certificates", "proto/src/program", "proto/src/words"],
  },
  { name: "operator/src/api", imports: ["proto/src/words/limits.ts"] },
  {
    name: "operator/src/plan",
    imports: ["operator/src/api", "proto/src/backup/recovery-plan.ts", "proto/src/words/limits.ts"],
    pure: true,
  },
  { name: "operator/testing", imports: ["operator/src", "proto"] },
  {
    name: "operator/src/status",
    imports: ["operator/src/api", "operator/src/plan", "proto/src/words/shortened.ts"],
    pure: true,
  },
  {
    name: "operator/src/member",
    imports: ["operator/src/api", ...contract, "proto/src/http2"],
    types: ["operator/src/plan"],
  },
  {
    name: "operator/src/platform",
    imports: ["operator/src/api", "operator/src/member"],
    types: ["operator/src/plan"],
  },
  {
    name: "operator/src/platform/kubernetes",
    imports: [
      "operator/src/api",
      "operator/src/certificates",
      "operator/src/kube",
      "operator/src/member",
      "operator/src/platform",
      "proto/src/program",
      "proto/src/words",
      "proto/src/words/shortened.ts",
    ],
    types: ["operator/src/plan"],
  },
  // The client's command line imports this folder, so it must not depend on Kubernetes.
  {
    name: "operator/src/platform/process",
    imports: [
      "operator/src/api",
      "operator/src/certificates",
      "operator/src/member",
      "operator/src/plan",
      "operator/src/platform",
      "operator/src/status",
      "proto/src/program",
      "proto/src/words",
    ],
  },
  { name: "operator/src/messages", imports: ["proto/src/program"] },
  { name: "operator/src/log.ts", imports: ["operator/src/messages", "proto/src/program"] },
  { name: "operator/src/version.ts", imports: [] },
  {
    name: "operator/src/settings.ts",
    imports: ["operator/src/log.ts", "operator/src/version.ts", "proto/src/program"],
  },
  {
    name: "operator/src/metrics",
    imports: [
      "operator/src/api",
      "operator/src/kube",
      "operator/src/member",
      ...contract,
      "proto/src/program",
    ],
    types: ["operator/src/plan"],
  },
  {
    name: "operator/src/controller",
    imports: [
      "operator/src/api",
      "operator/src/metrics",
      "operator/src/kube",
      "operator/src/log.ts",
      "operator/src/member",
      "operator/src/plan",
      "operator/src/platform",
      "operator/src/platform/kubernetes",
      "operator/src/status",
      "operator/src/version.ts",
      "proto/src/program",
      "proto/src/program/absolute-targets.ts",
      "proto/src/words/shortened.ts",
    ],
    types: ["operator/src/settings.ts"],
  },
  {
    name: "operator/src/main.ts",
    imports: [
      "operator/src/controller",
      "operator/src/kube",
      "operator/src/log.ts",
      "operator/src/settings.ts",
      "operator/src/version.ts",
      "proto/src/program",
    ],
  },
  { name: "charts/monitoring", imports: [] },
  { name: "charts/scripts", imports: ["charts/monitoring"] },
  { name: "operator/scripts", imports: ["operator/src/api", "client/scripts/lmdb-module.ts"] },

  // Programs of others: they know only the client library.
  { name: "examples", imports: ["client/src/index.ts"] },
  { name: "examples/chat/server", imports: ["client/src/index.ts", "examples/chat/gen"] },
  { name: "examples/chat/page", imports: ["examples/chat/gen"] },
  { name: "examples/chat/gen", imports: [] },

  {
    name: "test",
    imports: [
      "examples/chat/gen",
      "charts/monitoring",
      "client/src",
      "client/src/cli",
      "client/src/tracing",
      "operator/src/api",
      "operator/src/controller",
      "operator/src/kube",
      "operator/src/log.ts",
      "operator/src/member/committed-configuration.ts",
      "operator/src/member/has-caught-up.ts",
      "operator/src/member/reported-problems.ts",
      "operator/src/messages",
      "operator/src/metrics",
      "operator/src/plan",
      "operator/src/settings.ts",
      "operator/src/status",
      "operator/src/platform/process",
      "operator/testing",
      "proto/src",
      "proto/testing/is-running.ts",
      "proto/testing/own-packages.ts",
      "proto/testing/ports.ts",
      "proto/testing/seeded-random.ts",
      "proto/testing/skips.ts",
      "proto/testing/test-authority.ts",
      "replica/src",
    ],
  },
];
