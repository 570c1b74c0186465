import { type Advised, FatalError, type FatalReason } from "../errors.ts";
import { isDenied } from "./io-error.ts";

/** Wrong permissions are no failure of the disk, and no bug. */
export function deniedError(cause: unknown): FatalError {
  const message = `the data directory cannot be used (${(cause as Error).message}): give it and all its files back to the replica's user (chown -R), with permission to write`;
  return new FatalError("directoryUnusable", message, { cause });
}

/**
 * Ends the process when storage fails. After the first failure every later commit is refused with the same error. While
 * the directory is being opened, errors are only thrown.
 */
export class FatalGate {
  readonly #onFatal: (error: FatalError) => void;
  #armed = false;
  #failure: FatalError | undefined;

  constructor(onFatal: (error: FatalError) => void) {
    this.#onFatal = onFatal;
  }

  arm(): void {
    this.#armed = true;
  }

  get failure(): FatalError | undefined {
    return this.#failure;
  }

  /** Returns the error to throw or reject with. */
  raise(reason: FatalReason, message: string | Advised, cause?: unknown): FatalError {
    if (this.#failure) return this.#failure;
    const error = isDenied(cause) ? deniedError(cause) : new FatalError(reason, message, { cause });
    if (this.#armed) {
      this.#failure = error;
      this.#onFatal(error);
    }
    return error;
  }
}
