/** A violated condition makes the command fail after all measurements. */
export function check(holds: boolean, message: string): void {
  if (holds) return;
  console.error(`bench: ${message}`);
  process.exitCode = 1;
}

/** Without a single answer a rate is 0, and its ratios are NaN or Infinity. */
export function checkAnswered(answers: number, what: string): void {
  check(answers > 0, `${what}: no call succeeded during the measurement; try more --seconds`);
}
