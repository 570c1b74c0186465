import { InvalidArgumentError } from "commander";
import { CliError, exitCodes } from "./exit-codes.ts";

/**
 * Refuses a name or a folder that begins with `--`. It is probably a misspelt option, as in `--name $EMPTY --lerner`.
 * `checkDashes` refuses only known options, because other values, such as keys, may begin with `--`.
 */
export function valueFrom(text: string): string {
  if (text.startsWith("--")) throw new InvalidArgumentError("The value is missing before this option.");
  return text;
}

/**
 * Refuses a name or a path that a script gives by mistake. An unset variable is empty, and an empty path would mean the
 * current folder. A script with CRLF adds an invisible character, which would make another folder or user.
 */
export function checkName(what: string, text: string): void {
  if (text === "") throw new CliError(exitCodes.usage, `${what} is empty`);
  if (text === text.trim()) return;
  const message = `${what} ${JSON.stringify(text)} begins or ends with white space: remove it`;
  throw new CliError(exitCodes.usage, message);
}
