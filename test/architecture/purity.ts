/** Text that some code must not contain, and what to do instead. */
interface BannedToken {
  readonly token: RegExp;
  readonly instead: string;
}

/** Matches a global, also after `...`, but no property of the same name. */
function bare(name: RegExp): RegExp {
  return new RegExp(String.raw`(?<![\w$]|(?<!\.\.)\.)(?:${name.source})`, "g");
}

/** Their results differ between processes or runs. */
const unrepeatable: readonly BannedToken[] = [
  { token: bare(/(?:Date|performance|Temporal)\b/), instead: "take the time as an argument" },
  { token: /\bMath\s*\.\s*random\b/g, instead: "take `random` as an argument" },
  { token: bare(/(?:process|globalThis|global)\s*\./), instead: "take it as an argument" },
  {
    token: /\b(?:localeCompare|toLocale\w+|Intl)\b/g,
    instead: "locales differ between machines, so compare and format without one",
  },
];

const timers = bare(/(?:setTimeout|setInterval|setImmediate|AbortSignal\s*\.\s*timeout)\b/);

/** Tokens that are forbidden in pure folders, with alternatives. */
export const impureTokens: readonly BannedToken[] = [
  ...unrepeatable,
  { token: bare(/crypto\s*\./), instead: "take chance and digests as arguments" },
  { token: timers, instead: "count ticks that the caller gives" },
  {
    token: bare(/(?:Promise|async|await|Atomics|queueMicrotask)\b/),
    instead: "return what there is to do as data and let the runtime wait for it",
  },
  { token: bare(/(?:fetch|require|import)\s*\(/), instead: "do I/O in the runtime" },
  { token: bare(/console\b/), instead: "return what there is to say as data" },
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
    ...unrepeatable,
    {
      // Hashes of node:crypto are allowed, and so is a parameter that is named `randomBytes`.
      token: bare(/crypto\s*\.|(?:random(?:Bytes|Fill|Int|UUID)\w*|getRandomValues)(?<=\bimport\s*\{[^}]*)/),
      instead: "take random numbers as an argument",
    },
    { token: timers, instead: "use the clock that is handed in" },
  ] satisfies BannedToken[],
  /** The Node.js modules that simulated code may import. */
  modules: ["node:buffer", "node:crypto", "node:path", "node:util", "node:zlib"],
};

/** The Node.js modules that pure folders may import: types of bytes. */
export const pureNodeModules = ["node:buffer"];
