import { readdirSync, readFileSync } from "node:fs";

interface Started {
  readonly parent: number;
  readonly group: number;
  /** Tells a process from a later one with the same id. */
  readonly time: string;
}

/** What a process has started, directly or not. Only Linux has /proc: elsewhere none is found. */
export class Descendants {
  /** The processes found so far. A process whose parent ends gets another parent, so it must be remembered. */
  readonly #times = new Map<number, string>();
  readonly #root: number;

  constructor(root: number) {
    this.#root = root;
    const started = startedFrom(String(root));
    if (started !== undefined) this.#times.set(root, started.time);
  }

  /** Finds new descendants, and returns the ids of all that still run. */
  findRunning(): readonly number[] {
    const all = startedProcesses();
    for (const [pid, time] of this.#times) if (all.get(pid)?.time !== time) this.#times.delete(pid);
    for (let before = -1; before < this.#times.size;) {
      before = this.#times.size;
      for (const [pid, { parent, time }] of all) if (this.#times.has(parent)) this.#times.set(pid, time);
    }
    return [...this.#times.keys()].filter((pid) => pid !== this.#root);
  }
}

/** The ids of the processes that run in a process group. Only Linux has /proc: elsewhere none is found. */
export function runningInGroup(id: number): readonly number[] {
  return [...startedProcesses()].filter(([, { group }]) => group === id).map(([pid]) => pid);
}

function startedProcesses(): ReadonlyMap<number, Started> {
  const all = new Map<number, Started>();
  try {
    for (const name of readdirSync("/proc")) {
      if (!/^\d+$/.test(name)) continue;
      const started = startedFrom(name);
      if (started !== undefined) all.set(Number(name), started);
    }
  } catch {
    // There is no /proc.
  }
  return all;
}

/** Undefined if the process has ended. */
function startedFrom(pid: string): Started | undefined {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, "utf8");
    // The second field is the name in parentheses, which may contain any character.
    const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
    // An orphan stays a zombie in a container whose first process does not collect it. A process whose main thread has
    // ended is shown as a zombie too, while its other threads run.
    const [state, threads] = [fields[0], Number(fields[17])];
    if (state === "Z" && threads <= 1) return undefined;
    return { parent: Number(fields[1]), group: Number(fields[2]), time: fields[19]! };
  } catch {
    return undefined;
  }
}
