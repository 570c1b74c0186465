import { existsSync } from "node:fs";
import { resolve } from "node:path";

const misreadings: readonly (readonly [pattern: RegExp, what: string])[] = [
  [/\uFFFD/, "is not valid UTF-8: encode it in UTF-8"],
  [/^['"“”‘’]|['"“”‘’]$/, "has quotation marks in its name: remove them"],
  [/^\s|\s$/, "begins or ends with white space: remove it"],
  [/^~(\/|$)|\$\w|\$\{/, "contains a variable that only a shell replaces: write the full path"],
  // The files of variables of systemd and Docker keep a comment after a value as a part of the value.
  // A number, as in "replica #1", is no comment.
  [/\s#(?!\d)/, "does not exist, and has a comment in its name: move the comment to a line of its own"],
];

/**
 * Returns why a path is probably a mistake, or undefined. With a wrong path, a new directory would be created, and the
 * data would seem to be lost. A path that exists is accepted.
 */
export function misreadPath(path: string, cwd = "."): string | undefined {
  if (path.trim() === "")
    return 'is empty: use a directory, such as "." for the current one, or remove the setting';
  const what = misreadings.find(([pattern]) => pattern.test(path))?.[1];
  return what === undefined || existsSync(resolve(cwd, path)) ? undefined : `${JSON.stringify(path)} ${what}`;
}

/** `LS0tLS1CRUdJT` is `-----BEGIN` in base64. A JSON Web Token begins with `{"` in base64. */
const secrets: readonly (readonly [pattern: RegExp, what: string])[] = [
  [/-----BEGIN |^\W*LS0tLS1CRUdJT/, "a key or certificate"],
  [/^\W*eyJ[\w-]+\.[\w-]+\.[\w-]+\W*$/, "a token"],
  [/^\s*[0-9a-f]{64}\s*$/i, "an encryption key"],
];

/**
 * Returns a message if `path` is the contents of a secret file instead of its name. The message leaves the value out, whereas
 * the error of a failed read would copy it into logs and mails. A path that exists is accepted.
 */
export function secretAsPath(path: string, cwd = "."): string | undefined {
  const what = secrets.find(([pattern]) => pattern.test(path))?.[1];
  if (what === undefined || existsSync(resolve(cwd, path))) return undefined;
  return `the value is ${what}, not the path of a file: write it to a file, and give the path`;
}

/** Explains why the file of an option could not be read. An empty path would otherwise be reported as `EISDIR`. */
export function unreadFile(path: string, cause: unknown, cwd = "."): string {
  if (path === "") return "the value is empty: give the path of a file";
  const { code, message } = cause as NodeJS.ErrnoException;
  // The error of the system hides a carriage return, so it would seem to name a file that exists.
  const misread = code === "ENOENT" && path.trim() !== "" ? misreadPath(path, cwd) : undefined;
  return secretAsPath(path, cwd) ?? misread ?? message;
}
