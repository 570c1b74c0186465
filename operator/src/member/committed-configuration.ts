interface Status {
  readonly configurationIndex: bigint;
  readonly commitIndex: bigint;
}

/** The field of a member's report for its configuration. Empty if a later leader could still replace that configuration. */
export function committedConfiguration({ configurationIndex, commitIndex }: Status): {
  readonly configurationIndex?: bigint;
} {
  return configurationIndex > 0n && configurationIndex <= commitIndex ? { configurationIndex } : {};
}
