import type { Store } from "./store.ts";

/** How a user gives a member a new volume without losing the majority. */
export function replacementAdvice({ replicas }: Store["spec"]): string {
  return replicas < 3
    ? "To replace a member, first raise spec.replicas to 3: a smaller store can't spare a volume"
    : `To replace a member, wait until ${replicas} of ${replicas} voters are alive and caught up and nothing is in progress, then delete its claim and its pod`;
}
