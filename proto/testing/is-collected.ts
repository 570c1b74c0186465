import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;

/** Whether nothing keeps the object in memory. */
export async function isCollected(reference: WeakRef<object>): Promise<boolean> {
  // A WeakRef keeps its target until the end of the turn in which it was last used.
  await setImmediate();
  collectGarbage();
  return reference.deref() === undefined;
}
