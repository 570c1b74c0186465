import { existsSync } from "node:fs";
import { CliError } from "./exit-codes.ts";

/** Exit codes as shells use them. */
const notFoundCode = 127;
const notExecutableCode = 126;

/** The error for a user's command that could not be started. */
export function startFailure(program: string, cause: NodeJS.ErrnoException): CliError {
  if (program === "")
    return new CliError(notFoundCode, "can't run the command: its name is empty", { cause });
  const code = cause.code === "ENOENT" ? notFoundCode : notExecutableCode;
  return new CliError(code, `can't run ${program}: ${causeText(program, cause)}`, { cause });
}

function causeText(program: string, { code, message }: NodeJS.ErrnoException): string {
  if (code === "EACCES") return "it is not an executable file, or you may not run it (EACCES)";
  if (code !== "ENOENT") return message;
  const isPath = program.includes("/");
  if (existsSync(program)) {
    return isPath
      ? "the file exists, but its interpreter does not (ENOENT): check its first line, which must not end with CRLF"
      : `not found in PATH (ENOENT): for the file in this folder, write ./${program}`;
  }
  if (/[\s=]/.test(program)) return "not found (ENOENT): no shell reads the command, so use sh -c 'COMMAND'";
  return isPath ? "no such file (ENOENT)" : "not found in PATH (ENOENT)";
}
