interface Status {
  readonly configurationIndex: bigint;
  readonly commitIndex: bigint;
}

/** `configurationIndex` for a member's report. Left out until the configuration is committed: a later leader could replace it. */
export function committedConfiguration({ configurationIndex, commitIndex }: Status): {
  readonly configurationIndex?: bigint;
} {
  return configurationIndex > 0n && configurationIndex <= commitIndex ? { configurationIndex } : {};
}
