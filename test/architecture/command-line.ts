import { PassThrough } from "node:stream";
import { createProgram } from "../../client/src/cli/program.ts";

export type Command = ReturnType<typeof createProgram>;

/** The commands and options of `rstore`. */
export function program(): Command {
  const stream = () => new PassThrough();
  return createProgram({ stdin: stream(), stdout: stream(), stderr: stream(), env: {}, cwd: "/" });
}

const root = program();

/** Returns the first subcommand or option that `rstore` does not have. The check ends at a placeholder such as COMMAND. */
export function unknownWord(words: readonly string[]): string | undefined {
  let current = root;
  let isValue = false;
  for (const word of words) {
    // After `--` follows a command of the user.
    if (word === "--") return undefined;
    if (isValue) {
      isValue = false;
    } else if (/^--?[a-z]/.test(word)) {
      const [name, value] = word.split("=");
      const option = [...current.options, ...root.options].find(({ long, short }) =>
        [long, short].includes(name),
      );
      if (option === undefined && name !== "--help" && name !== "-h") return word;
      isValue = option?.required === true && value === undefined;
    } else if (current.commands.length > 0) {
      if (/[$…]|^[A-Z]+$/.test(word)) return undefined;
      const next = current.commands.find((command) => command.name() === word);
      if (next === undefined) return word;
      current = next;
    }
  }
  return undefined;
}
