import { replaceFile } from "../../cluster/replace-file.ts";

/** Writes the file of addresses that pod-names.ts reads in running replicas. */
export function writePodNames(file: string, addresses: ReadonlyMap<string, string>): void {
  replaceFile(file, JSON.stringify(Object.fromEntries(addresses)));
}
