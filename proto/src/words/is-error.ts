/** Unlike `instanceof`, recognizes an error from another JavaScript realm. In Jest, all errors of Node.js are such errors. */
export function isError(value: unknown): value is Error {
  return value instanceof Error || Object.prototype.toString.call(value) === "[object Error]";
}

/** The message of an error, or the text of another value that was thrown. */
export function messageOf(thrown: unknown): string {
  return isError(thrown) ? thrown.message : String(thrown);
}
