/** Returns a function that schedules the callback, unless it is scheduled already. The callback may schedule itself again. */
export function oncePending(schedule: (run: () => void) => void, callback: () => void): () => void {
  let isPending = false;
  const run = (): void => {
    isPending = false;
    callback();
  };
  return () => {
    if (isPending) return;
    isPending = true;
    schedule(run);
  };
}
