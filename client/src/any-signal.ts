/**
 * `AbortSignal.any` for all runtimes and signals. Older browsers and the edge runtime of Next.js lack that function.
 * Others refuse the signal of a polyfill, or never notice its abort.
 *
 * The caller must abort one of the sources when its work has ended. Until then, each source may keep a listener.
 */
export function anySignal(sources: AbortSignal[]): AbortSignal {
  if (AbortSignal.any !== undefined && sources.every((source) => source instanceof AbortSignal)) {
    return AbortSignal.any(sources);
  }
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
