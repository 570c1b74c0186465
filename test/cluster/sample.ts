import { createHash } from "node:crypto";

/** `count` of the items, chosen by a text such as a commit's hash. Over many texts every item is chosen. */
export function sampleBy<T>(
  by: string,
  items: readonly T[],
  count: number,
  nameOf: (item: T) => string,
): T[] {
  const rank = (item: T) =>
    createHash("sha256")
      .update(`${by}\n${nameOf(item)}`)
      .digest("hex");
  return items.toSorted((a, b) => (rank(a) < rank(b) ? -1 : 1)).slice(0, count);
}

/**
 * Some of many scenarios, chosen by RSTORE_SAMPLE_BY. CI sets it to the commit's hash, so that over the commits all of them
 * run. Without it all run each time. Prints the names of the others.
 */
export function sample<T>(
  items: readonly T[],
  count: number,
  nameOf: (item: T) => string = String,
): readonly T[] {
  const by = process.env.RSTORE_SAMPLE_BY;
  if (by === undefined) return items;
  const chosen = new Set(sampleBy(by, items, count, nameOf));
  const others = items.filter((item) => !chosen.has(item)).map(nameOf);
  if (others.length > 0) console.warn(`NOT RUN (unset RSTORE_SAMPLE_BY to run them): ${others.join("; ")}`);
  return items.filter((item) => chosen.has(item));
}

/** A quarter of the files of each top folder, and at least one, so that each area is tested for each commit. */
export function sampleFiles(files: readonly string[]): readonly string[] {
  const folders = Map.groupBy(files, (file) => file.split("/")[0]);
  return [...folders.values()].flatMap((ofFolder) => sample(ofFolder, Math.ceil(ofFolder.length / 4)));
}
