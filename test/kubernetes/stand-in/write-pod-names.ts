import { renameSync, writeFileSync } from "node:fs";

/** Replaces the file of addresses in one step, because pod-names.ts reads it in running replicas. */
export function writePodNames(file: string, addresses: ReadonlyMap<string, string>): void {
  const draft = `${file}.new`;
  writeFileSync(draft, JSON.stringify(Object.fromEntries(addresses)));
  renameSync(draft, file);
}
