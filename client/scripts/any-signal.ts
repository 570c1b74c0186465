/**
 * AbortSignal.any for the browser build: older browsers and the edge runtime of Next.js do not have it. There, each
 * source keeps the result in memory until one of the sources is aborted.
 */
export function anySignal(sources: AbortSignal[]): AbortSignal {
  // The build replaces each `AbortSignal.any`, also in this file.
  const Signal: Partial<typeof AbortSignal> = AbortSignal;
  if (Signal.any !== undefined) return Signal.any(sources);
  const result = new AbortController();
  const follow = (): void => {
    const first = sources.find(({ aborted }) => aborted);
    if (first === undefined) return;
    for (const source of sources) source.removeEventListener("abort", follow);
    result.abort(first.reason);
  };
  for (const source of sources) source.addEventListener("abort", follow);
  follow();
  return result.signal;
}
