/** Describes the damage if a read of the whole state has found too few keys (B7). */
export function missingKeysText(foundKeys: number, expectedKeys: number): string | undefined {
  const missing = expectedKeys - foundKeys;
  return missing > 0 ? `it lacks ${missing} of its ${expectedKeys} keys` : undefined;
}

/** The refusal of a backup or a snapshot. */
export function damagedStoreText(damage: string): string {
  return `the store of this member is damaged (${damage}): use another member`;
}
