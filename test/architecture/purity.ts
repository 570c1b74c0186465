/** Text that some code must not contain, and what to do instead. */
interface BannedToken {
  readonly token: RegExp;
  readonly instead: string;
}

const timeAndChance: readonly BannedToken[] = [
  { token: /(?<![.\w$])(?:Date|performance|Temporal)\b/g, instead: "take the time as an argument" },
  { token: /\bMath\s*\.\s*random\b/g, instead: "take `random` as an argument" },
];

/** Tokens that are forbidden in pure folders, with alternatives. */
export const impureTokens: readonly BannedToken[] = [
  ...timeAndChance,
  { token: /(?<![.\w$])crypto\s*\./g, instead: "take chance and digests as arguments" },
  {
    token: /(?<![.\w$])(?:setTimeout|setInterval|setImmediate|queueMicrotask)\b/g,
    instead: "count ticks that the caller gives",
  },
  {
    token: /(?<![.\w$])(?:Promise|async|await|Atomics)\b/g,
    instead: "return what there is to do as data and let the runtime wait for it",
  },
  { token: /(?<![.\w$])(?:process|globalThis)\s*\./g, instead: "take settings as arguments" },
  { token: /(?<![.\w$])(?:fetch|require|import)\s*\(/g, instead: "do I/O in the runtime" },
  { token: /(?<![.\w$])console\b/g, instead: "return what there is to say as data" },
];

/**
 * Simulated code runs unchanged. It gets time, random numbers, files and timers from outside (Clock, Machine). Promises
 * are allowed, because they need no real time.
 */
export const simulated = {
  places: [
    "replica/src/raft",
    "replica/src/mvcc",
    "replica/src/apply",
    "replica/src/storage",
    "replica/src/runtime",
    "replica/src/transport",
  ],
  /** These files provide the real implementations, and the settings, which are read before anything runs. */
  except: [
    "replica/src/storage/system",
    "replica/src/storage/testing",
    "replica/src/runtime/clock.ts",
    "replica/src/runtime/config.ts",
    "replica/src/runtime/config-file.ts",
    "replica/src/runtime/lone-member-harness.ts",
    // Formats a time that it gets as an argument.
    "replica/src/transport/describe-time.ts",
    "replica/src/transport/http2",
    "replica/src/transport/transport-harness.ts",
  ],
  tokens: [
    ...timeAndChance,
    {
      // Hashes of node:crypto are allowed, and so is a parameter that is named `randomBytes`.
      token:
        /(?<![.\w$])crypto\s*\.|\b(?:random(?:Bytes|Fill|Int|UUID)\w*|getRandomValues)(?<=\bimport\s*\{[^}]*)/g,
      instead: "take random numbers as an argument",
    },
    {
      token: /(?<![.\w$])(?:setTimeout|setInterval|setImmediate)\b/g,
      instead: "use the clock that is handed in",
    },
    { token: /(?<![.\w$])process\s*\./g, instead: "take it as an argument" },
  ] satisfies BannedToken[],
  modules:
    /^node:(fs|fs\/promises|timers|timers\/promises|child_process|net|http|http2|os|worker_threads|sqlite)$/,
};

/** The Node.js modules that pure folders may import: types of bytes. */
export const pureNodeModules = ["node:buffer"];
