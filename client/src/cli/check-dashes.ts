import type { Command } from "commander";

/** Options that prevent changes. In `--prefix $EMPTY --dry-run`, the parser would take `--dry-run` for the prefix. */
const safeguards = ["--dry-run", "--skip-existing"];

/**
 * Refuses words that the parser would silently take for options of rstore, although they are data:
 *
 * - Options after a command to run. `rstore lock a mysqldump -h db` would print the help and end with code 0.
 * - A word such as `-Vx9`, or `-V` after a key or as the value of an option, which would print the version and end with code 0.
 *
 * Also refuses a safeguard as the value of an option.
 */
export function checkDashes(program: Command, argv: readonly string[]): void {
  const words = argv.includes("--") ? argv.slice(0, argv.indexOf("--")) : argv;
  let command = program;
  const operands: string[] = [];
  for (const [at, word] of words.entries()) {
    const before = words[at - 1];
    if (safeguards.includes(word) && takesValue(command, before) && hasOption(command, word)) {
      command.error(`error: option '${before}' needs a value before ${word}`);
    }
    // The program reads its own options first, also from the values of a command's options.
    if (takesValue(program, before)) continue;
    const isValue = takesValue(command, before);
    const isVersion = word === "-V" || word === "--version";
    if (/^-V./.test(word) || (isValue && isVersion)) command.error(`error: unknown option '${word}'`);
    if (isValue) continue;
    const toRun = operands[1];
    if (!/^-./.test(word)) {
      const inner = command.commands.find((one) => one.name() === word);
      if (inner === undefined) operands.push(word);
      else command = inner;
    } else if (toRun !== undefined && runsCommand(command, words)) {
      command.error(
        `error: '${word}' may be an option of ${toRun}: put -- before ${toRun}, and the options of rstore before the --`,
      );
    } else if (operands.length > 0 && isVersion) {
      command.error(`error: unknown option '${word}'`);
    }
  }
}

function takesValue({ options }: Command, word: string | undefined): boolean {
  return (
    word !== undefined &&
    options.some(({ required, long, short }) => required && [long, short].includes(word))
  );
}

function hasOption({ options }: Command, word: string): boolean {
  return options.some(({ long }) => long === word);
}

/** `watch` runs a command only with `--exec`. */
function runsCommand(command: Command, words: readonly string[]): boolean {
  const hasCommand = command.registeredArguments[1]?.name() === "command";
  return hasCommand && (command.name() !== "watch" || words.includes("--exec"));
}
