/** Files that are started by the test runner, by a person or by another process, so no import refers to them. */
export const entryPoints: readonly RegExp[] = [
  /\.test\.ts$/,
  /\.bench\.ts$/,
  /(^|\/)vitest\.config\.ts$/,
  /^(test|proto|client|replica|operator|charts)\/scripts\/[^/]+\.ts$/,
  /^(replica|client)\/bench\/[^/]+\.ts$/,
  /^(replica|client|operator)\/bin\/[^/]+\.js$/,
  /^(replica|operator)\/src\/main\.ts$/,
  // Loaded by a browser.
  /^replica\/src\/console\/page\/main\.ts$/,
  // Started in a separate process, or preloaded into one.
  /^test\/simulation\/museum\/(run-museum|hunt|mutated-source)\.ts$/,
  /^client\/src\/(index|browser)\.ts$/,
  /^client\/src\/tracing\/open-telemetry\.ts$/,
  /^test\/simulation\/cli\/(main|worker)\.ts$/,
  /^test\/etcd\/clients\/node\/program\.ts$/,
  /^examples\/chat\/(server|page)\/main\.ts$/,
  /^examples\/sharded\/(main|entry)\.ts$/,
];

/** Production files that only tests import, on purpose. */
export const testSupport: readonly RegExp[] = [
  /^test\//,
  /^proto\/src\/gen\//,
  /\/testing\//,
  /\/fake-[^/]+\.ts$/,
  /-harness\.ts$/,
  /^replica\/src\/raft\/(schedule|timed|transcript|solo)[^/]*\.ts$/,
  /^replica\/src\/raft\/memory-storage\.ts$/,
  // The groups of docs/reference/metrics.md.
  /^operator\/src\/metrics\/definitions\.ts$/,
];

export const generated: readonly RegExp[] = [/^proto\/src\/gen\//, /^examples\/chat\/gen\//];
