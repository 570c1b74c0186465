/** The number of items that one step sorts. Merging needs fewer comparisons for each item. */
const RUN_ITEMS = 2048;
const MERGE_STEP_ITEMS = 8 * RUN_ITEMS;

type Compare<T> = (a: T, b: T) => number;

/** A stable merge sort in place, which yields between steps of bounded work. A short list needs no break. */
export function* sortInSteps<T>(items: T[], compare: Compare<T>): Generator<void> {
  if (items.length <= RUN_ITEMS) {
    items.sort(compare);
    return;
  }
  const right = items.splice(items.length >> 1);
  const left = items.splice(0);
  for (const half of [left, right]) {
    yield* sortInSteps(half, compare);
    yield;
  }
  let inLeft = 0;
  let inRight = 0;
  while (inLeft < left.length || inRight < right.length) {
    const isLeftNext =
      inRight === right.length || (inLeft < left.length && compare(left[inLeft]!, right[inRight]!) <= 0);
    items.push(isLeftNext ? left[inLeft++]! : right[inRight++]!);
    if (items.length % MERGE_STEP_ITEMS === 0) yield;
  }
}
