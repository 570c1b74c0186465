// Other runtimes imitate `process`. In the edge runtime of Next.js, its `nextTick` throws.
const node = globalThis.process?.versions?.node === undefined ? undefined : globalThis.process;

/**
 * Runs a function at the end of the current turn of the event loop. In Node.js it runs after all pending promise
 * callbacks, which may make more calls.
 */
export const afterTurn: (run: () => void) => void =
  typeof node?.nextTick === "function"
    ? (run) => node.nextTick(run)
    : (run) => queueMicrotask(() => queueMicrotask(run));
