import { CliError, exitCodes } from "../exit-codes.ts";

/** A backup can't be used. The message names the file and the reason. */
export class BackupError extends CliError {
  constructor(message: string, options?: { cause?: unknown }) {
    super(exitCodes.error, message, options);
    this.name = "BackupError";
  }
}

/** The backup may be intact, but it was encrypted with another key than the given one. */
export class WrongKeyError extends BackupError {}

/** The backup is encrypted, and no key was given. */
export class MissingKeyError extends CliError {
  constructor(backup: string) {
    super(exitCodes.usage, `${backup} is encrypted: give the key with --encryption-key-file`);
  }
}
