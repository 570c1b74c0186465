/**
 * Returns the answers in the order of the requests. Up to `aheadMax()` requests are in progress at the same time. The first
 * failed answer ends the stream with its error. An abort of `signal` ends the stream with the reason of the abort.
 */
export async function* answerAhead<Request, Answer>(
  requests: AsyncIterable<Request>,
  answer: (request: Request) => Promise<Answer>,
  aheadMax: () => number,
  signal?: AbortSignal,
): AsyncGenerator<Answer, void, undefined> {
  const iterator = requests[Symbol.asyncIterator]();
  const begun: Promise<Answer>[] = [];
  let next: Promise<IteratorResult<Request>> | undefined = iterator.next();
  let interrupt: ((reason: unknown) => void) | undefined;
  const abort = (): void => interrupt?.(signal?.reason);
  signal?.addEventListener("abort", abort);
  try {
    while (next !== undefined || begun.length > 0) {
      signal?.throwIfAborted();
      // One promise for the whole stream would keep every race in memory.
      const aborted = new Promise<never>((_, reject) => {
        interrupt = reject;
      });
      const [first] = begun;
      const arrival = begun.length < aheadMax() ? next?.then((request) => ({ request })) : undefined;
      const answered = first?.then((value) => ({ value }));
      const event = await Promise.race([arrival, answered, aborted].filter((one) => one !== undefined));
      if ("value" in event) {
        void begun.shift();
        yield event.value;
      } else if (event.request.done === true) next = undefined;
      else {
        const started = answer(event.request.value);
        begun.push(started);
        next = iterator.next();
        // Both promises are awaited later, which reports their errors. An unhandled rejection would end the process.
        started.catch(() => {});
        next.catch(() => {});
      }
    }
  } finally {
    signal?.removeEventListener("abort", abort);
    next?.catch(() => {});
    // Not awaited, because it may wait for a request.
    iterator.return?.()?.catch(() => {});
  }
}
