/**
 * Passes values on, but throws if the source is silent for `silenceMaxMs`. Time that the consumer needs does not count.
 * The source calls `onProgress` while a value is on its way, because a large one may take any time on a slow link.
 */
export async function* withinSilence<T>(
  start: (onProgress: () => void) => AsyncGenerator<T, void, undefined>,
  silenceMaxMs: number,
  error: () => Error,
): AsyncGenerator<T, void, undefined> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  /** Undefined while the consumer has the turn. */
  let fail: (() => void) | undefined;
  const restart = (): void => {
    clearTimeout(timer);
    if (fail !== undefined) timer = setTimeout(fail, silenceMaxMs);
  };
  const source = start(restart);
  try {
    for (;;) {
      const silence = Promise.withResolvers<never>();
      fail = () => silence.reject(error());
      restart();
      const next = await Promise.race([source.next(), silence.promise]).finally(() => {
        fail = undefined;
        clearTimeout(timer);
      });
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    // Not awaited, because the source may be waiting for a value. The creator of the source ends that wait.
    source.return().catch(() => {});
  }
}
