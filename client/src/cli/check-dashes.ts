import type { Command } from "commander";

/**
 * Refuses words that the parser would silently take for options of rstore, although they are data:
 *
 * - Options after a command to run. `rstore lock a mysqldump -h db` would print the help and end with code 0.
 * - A word such as `-Vx9`, or `-V` after a key or as the value of an option, which would print the version and end with code 0.
 */
export function checkDashes(program: Command, argv: readonly string[]): void {
  const words = argv.includes("--") ? argv.slice(0, argv.indexOf("--")) : argv;
  let command = program;
  const operands: string[] = [];
  for (const [at, word] of words.entries()) {
    // The program reads its own options first, also from the values of a command's options.
    if (takesValue(program, words[at - 1])) continue;
    const isValue = takesValue(command, words[at - 1]);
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

/** `watch` runs a command only with `--exec`. */
function runsCommand(command: Command, words: readonly string[]): boolean {
  const hasCommand = command.registeredArguments[1]?.name() === "command";
  return hasCommand && (command.name() !== "watch" || words.includes("--exec"));
}
