import { numberText } from "../copy/progress-bar.ts";
import { plural } from "../plural.ts";
import type { Follower } from "./follow.ts";

const reportEveryMs = 10_000;

/** Returns a function that prints how far a follower is behind. It prints only news, at most once in an interval. */
export function followReporter(follower: Follower, print: (text: string) => void): () => void {
  // At first the follower knows only the revision of the copy, which may be minutes old.
  let reported = { atMs: performance.now(), revision: 0n, isCaughtUp: true };
  return () => {
    const nowMs = performance.now();
    const { newest, behind, changes, problem } = follower;
    const isCaughtUp = problem === undefined && behind === 0n;
    const hasNews = !isCaughtUp || !reported.isCaughtUp || newest > reported.revision;
    if (!hasNews || nowMs - reported.atMs <= reportEveryMs) return;
    reported = { atMs: nowMs, revision: newest, isCaughtUp };
    print(
      problem === undefined
        ? `following etcd, which is at revision ${newest}; rstore is ${behind} behind; ${numberText(changes)} ${plural(changes, "change")} copied`
        : `the import can't follow etcd: ${problem}. Trying again`,
    );
  };
}
