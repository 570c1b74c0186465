import { checkOptionValue, hasOption, takesValue } from "@rstore/proto/program/option-values";
import type { Command } from "commander";

/**
 * Refuses words that the parser would silently take for options of rstore, although they are data:
 *
 * - Options after a command to run. `rstore lock a mysqldump -h db` would print the help and end with code 0.
 * - A word such as `-Vx9`, or `-V` after a key or as the value of an option, which would print the version and end with code 0.
 *
 * Also refuses an option as the value of another. In `--prefix $EMPTY --dry-run`, the parser would take `--dry-run` for the prefix.
 */
export function checkDashes(program: Command, argv: readonly string[]): void {
  const words = argv.includes("--") ? argv.slice(0, argv.indexOf("--") + 1) : argv;
  let command = program;
  const operands: string[] = [];
  let awaitsValue: string | undefined;
  for (const [at, word] of words.entries()) {
    const before = words[at - 1];
    if (takesValue(program, before)) {
      checkOptionValue(program, before, word);
      checkOptionValue(command, before, word);
      continue;
    }
    const isVersion = word === "-V" || word === "--version";
    if (/^-V./.test(word) || (awaitsValue !== undefined && isVersion)) {
      command.error(`error: unknown option '${word}'`);
    }
    if (awaitsValue !== undefined) {
      checkOptionValue(command, awaitsValue, word);
      // The program takes its own options out first, also from between an option of the command and its value.
      if (!takesValue(program, word) && !hasOption(program, word)) awaitsValue = undefined;
      continue;
    }
    if (word === "--") return;
    if (command !== program && takesValue(command, word)) awaitsValue = word;
    const toRun = operands[1];
    if (!/^-./.test(word)) {
      const inner = command.commands.find((one) => [one.name(), ...one.aliases()].includes(word));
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

/** `watch` runs a command only with `--exec`. */
function runsCommand(command: Command, words: readonly string[]): boolean {
  const hasCommand = command.registeredArguments[1]?.name() === "command";
  return hasCommand && (command.name() !== "watch" || words.includes("--exec"));
}
