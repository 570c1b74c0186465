import { RstoreError } from "./errors.ts";

type Values<T> = AsyncGenerator<T, void, undefined>;

/**
 * Makes `return` and `throw` of a generator take effect while it waits for a change. JavaScript queues them behind a
 * pending `next`, so the watch of a destroyed stream would stay open until its keys change. When `stopping` is aborted,
 * the generator must throw the reason.
 *
 * If several generators share the controller, `mayStop` returns whether this one may abort it.
 */
export function stoppable<T>(
  generator: Values<T>,
  stopping: AbortController,
  mayStop: () => boolean = () => true,
): Values<T> {
  const next = generator.next.bind(generator);
  const stopFirst =
    <Argument, Result>(method: (argument: Argument) => Result) =>
    (argument: Argument): Result => {
      if (mayStop()) stopping.abort(new RstoreError("canceled", "the loop has ended"));
      return method.call(generator, argument);
    };
  const endIfStopped = (error: unknown): IteratorReturnResult<void> => {
    if (!stopping.signal.aborted || error !== stopping.signal.reason) throw error;
    return { done: true, value: undefined };
  };
  const methods = {
    next: () => next().catch(endIfStopped),
    return: stopFirst(generator.return),
    throw: stopFirst(generator.throw),
  };
  // Not Object.assign, which throws if the application has frozen the prototype of generators.
  return Object.defineProperties(generator, Object.getOwnPropertyDescriptors(methods));
}
