/** Errors of file systems for which Node.js has no code, by its `errno` on Linux. */
const unnamed: ReadonlyMap<unknown, { readonly code: string; readonly text: string }> = new Map([
  [-74, { code: "EBADMSG", text: "a checksum of the file system is wrong" }],
  [-116, { code: "ESTALE", text: "stale file handle" }],
  [-117, { code: "EUCLEAN", text: "the file system needs a repair" }],
  [-122, { code: "EDQUOT", text: "disk quota exceeded" }],
]);

interface SystemError {
  readonly code?: unknown;
  readonly errno?: unknown;
  readonly cause?: unknown;
}

/** The `code` of an error. Unlike that field, it can be EDQUOT or ESTALE. */
export function systemCodeOf(error: unknown): unknown {
  const { code, errno } = (error ?? {}) as SystemError;
  return unnamed.get(errno)?.code ?? code;
}

/**
 * Replaces Node.js's texts for unknown errors in a message. The text of a synchronous write has no number, so the number is
 * taken from `error` or its causes.
 */
export function nameSystemErrors(message: string, error?: unknown): string {
  const unknown = /Unknown system error (-\d+): Unknown system error \1|UNKNOWN: unknown error/g;
  return message.replace(unknown, (found, number: string | undefined) => {
    const known = unnamed.get(number === undefined ? errnoOf(error) : Number(number));
    return known === undefined ? found : `${known.code}: ${known.text}`;
  });
}

function errnoOf(error: unknown): unknown {
  const { errno, cause } = (error ?? {}) as SystemError;
  return errno ?? (cause === undefined ? undefined : errnoOf(cause));
}
