/** Messages of mdb_strerror, and of strerror in glibc and musl, with their codes. */
const codes: readonly (readonly [text: RegExp, code: number])[] = [
  [/^MDB_INCOMPATIBLE/, -30784],
  [/^MDB_INVALID/, -30793],
  [/^MDB_CORRUPTED/, -30796],
  [/^MDB_PAGE_NOTFOUND/, -30797],
  [/^no space left on device/i, 28],
  [/^(disk )?quota exceeded/i, 122],
  [/^file too large/i, 27],
  [/^(input\/output|i\/o) error/i, 5],
  [/^resource temporarily unavailable/i, 11],
  [/^(cannot allocate|out of) memory/i, 12],
  [/^(too many open files|no file descriptors available)/i, 24],
];

/** Adds the error code to an error that only has a message, such as that of lmdb-js' `backup`. */
export function withCode(error: Error): Error {
  const code = codes.find(([text]) => text.test(error.message))?.[1];
  return code === undefined ? error : Object.assign(error, { code });
}
