import type { CliIo } from "../context.ts";
import { plural } from "../plural.ts";

const drawEveryMs = 200;
const barCharacters = 24;

/** The terminal whose last line is a bar. */
let drawnOn: CliIo["stderr"] | undefined;

/** Clears the line of the bar, if one is drawn, for other output. */
export function clearProgressBar(): void {
  drawnOn?.write("\r\x1b[K");
  drawnOn = undefined;
}

/** Shows the progress of an export or import in one line of a terminal. */
export class ProgressBar {
  readonly #io: Pick<CliIo, "stderr">;
  readonly #verb: string;
  readonly #beganMs = performance.now();
  #drawnMs = Number.NEGATIVE_INFINITY;

  readonly isShown: boolean;

  /** `isHidden`: the terminal shows other output. */
  constructor(io: Pick<CliIo, "stderr">, verb: string, isHidden = false) {
    this.#io = io;
    this.#verb = verb;
    this.isShown = io.stderr.isTTY === true && !isHidden;
  }

  /** `part` is the completed fraction, from 0 to 1. By default it is `keys / total`. */
  show(keys: number, total?: number, part = total === undefined ? undefined : keys / total): void {
    const nowMs = performance.now();
    if (!this.isShown || nowMs - this.#drawnMs < drawEveryMs) return;
    this.#drawnMs = nowMs;
    const { stderr } = this.#io;
    drawnOn = stderr;
    const text = barText(this.#verb, keys, part, (nowMs - this.#beganMs) / 1_000);
    // A carriage return does not go back to the start of a wrapped line.
    stderr.write(`\r${stderr.columns ? text.slice(0, stderr.columns - 1) : text}\x1b[K`);
  }

  clear(): void {
    clearProgressBar();
  }
}

function barText(verb: string, keys: number, part: number | undefined, seconds: number): string {
  const rate = `${numberText(keys)} ${plural(keys, "key")}, ${numberText(Math.round(keys / Math.max(seconds, 0.001)))}/s`;
  if (part === undefined) return `${verb}: ${rate}`;
  const whole = Math.min(1, Math.max(0, part));
  const filled = Math.round(whole * barCharacters);
  const bar = `${"█".repeat(filled)}${"░".repeat(barCharacters - filled)}`;
  const left = whole === 0 ? "" : `, ${durationText((seconds * (1 - whole)) / whole)} left`;
  return `${verb} ${bar} ${Math.floor(whole * 100)} %: ${rate}${left}`;
}

export function numberText(count: number | bigint): string {
  return count.toLocaleString("en-US");
}

function durationText(seconds: number): string {
  const whole = Math.ceil(seconds);
  return whole < 60 ? `${whole} s` : `${Math.floor(whole / 60)} min ${whole % 60} s`;
}
