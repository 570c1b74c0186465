/**
 * The position of a key's history: its newest event, with pointers to earlier ones.
 *
 * The events of a key form a chain from the newest to the oldest. An event at depth d (the first has depth 1) points,
 * for each level i with {@link CHAIN_BASE}^i < d, to the event whose depth is the largest multiple of CHAIN_BASE^i
 * below d. So level 0 is the previous event. A search for the event at a revision takes at most CHAIN_BASE - 1 steps on
 * each level, whatever the number of events, and needs no further index. A new chain begins when a key is created whose
 * last deletion has been compacted. This depends only on replicated state, so chains are equal on every member.
 */
export const CHAIN_BASE = 16;

export class KeyState {
  /** Revision of the newest event. */
  main: number;
  sub: number;
  /** The revision that created the key; 0 if it is deleted. */
  create: number;
  /** The number of changes since its creation; 0 if it is deleted. */
  version: number;
  lease: bigint;
  /** The number of events in the chain up to this one; at least 1. */
  depth: number;
  /** Level 0: the previous event; 0 if depth is 1. */
  previousMain: number;
  previousSub: number;
  /** Levels from 1 on: main and sub revision of each target. Shared with earlier states. */
  skips: readonly number[];

  constructor(revision: Revision, life: Life, chain: Chain) {
    this.main = revision.main;
    this.sub = revision.sub;
    this.create = life.create;
    this.version = life.version;
    this.lease = life.lease;
    this.depth = chain.depth;
    this.previousMain = chain.previousMain;
    this.previousSub = chain.previousSub;
    this.skips = chain.skips;
  }

  /**
   * Changes the state in place. Only the slot of a key may do this. It avoids millions of short-lived objects, which
   * would cost more than everything else.
   */
  become(next: KeyState): void {
    this.main = next.main;
    this.sub = next.sub;
    this.create = next.create;
    this.version = next.version;
    this.lease = next.lease;
    this.depth = next.depth;
    this.previousMain = next.previousMain;
    this.previousSub = next.previousSub;
    this.skips = next.skips;
  }

  get deleted(): boolean {
    return this.version === 0;
  }
}

export interface Revision {
  readonly main: number;
  readonly sub: number;
}

export interface Life {
  readonly create: number;
  readonly version: number;
  readonly lease: bigint;
}

export interface Chain {
  readonly depth: number;
  readonly previousMain: number;
  readonly previousSub: number;
  readonly skips: readonly number[];
}

export const DELETED: Life = { create: 0, version: 0, lease: 0n };

const FIRST: Chain = { depth: 1, previousMain: 0, previousSub: 0, skips: [] };

/** The chain of the event after `before`; of the first event if that is undefined. */
export function chainAfter(before: KeyState | undefined): Chain {
  if (before === undefined) return FIRST;
  const { depth, main, sub } = before;
  const skips = depth % CHAIN_BASE === 0 ? skipsAfter(before) : before.skips;
  return { depth: depth + 1, previousMain: main, previousSub: sub, skips };
}

function skipsAfter({ depth, main, sub, skips }: KeyState): number[] {
  const next: number[] = [];
  for (let span = CHAIN_BASE; span <= depth; span *= CHAIN_BASE) {
    if (depth % span === 0) next.push(main, sub);
    else next.push(skips[next.length]!, skips[next.length + 1]!);
  }
  return next;
}

/** The number of levels above 0 that an event at this depth has. */
export function skipLevels(depth: number): number {
  let levels = 0;
  for (let span = CHAIN_BASE; span < depth; span *= CHAIN_BASE) levels++;
  return levels;
}

/**
 * The state after the newest event at or before `revision`, or undefined if the key did not exist then. `readState` is
 * called only for events that a compaction at or below `revision` keeps.
 */
export function stateAt(
  newest: KeyState,
  revision: number,
  readState: (main: number, sub: number) => KeyState,
): KeyState | undefined {
  let state = newest;
  while (state.main > revision) {
    const { skips, previousMain, previousSub } = state;
    const at = farthestSkipAfter(skips, revision);
    if (at >= 0) {
      state = readState(skips[at]!, skips[at + 1]!);
    } else {
      if (state.depth === 1) return undefined;
      // The event before a creation is a tombstone. It need not be read, and compaction may have removed it.
      if (state.version === 1 && previousMain <= revision) return undefined;
      state = readState(previousMain, previousSub);
    }
  }
  return state.deleted ? undefined : state;
}

/**
 * The main revision of the newest event at or before `revision`, which may be a tombstone. Reads only later events.
 * Returns 0 if the chain begins later, or if one of these events is missing.
 */
export function lastChangeAt(
  newest: KeyState,
  revision: number,
  findState: (main: number, sub: number) => KeyState | undefined,
): number {
  if (newest.main <= revision) return newest.main;
  let state: KeyState | undefined = newest;
  while (state !== undefined && state.previousMain > revision) {
    const { skips, previousMain, previousSub }: KeyState = state;
    const at = farthestSkipAfter(skips, revision);
    state = at >= 0 ? findState(skips[at]!, skips[at + 1]!) : findState(previousMain, previousSub);
  }
  return state?.previousMain ?? 0;
}

/** The position in `skips` of the oldest target after `revision`; negative if there is none. */
function farthestSkipAfter(skips: readonly number[], revision: number): number {
  let at = skips.length - 2;
  while (at >= 0 && skips[at]! <= revision) at -= 2;
  return at;
}
