import { resolve } from "node:path";

/** Resolves a path from the command line. npm starts scripts in the package's folder, and INIT_CWD is the user's folder. */
export function typedPath(path: string): string {
  return resolve(process.env.INIT_CWD ?? process.cwd(), path);
}

/** The same for a program. A name without a slash is looked up in the PATH. */
export function typedProgram(path: string): string {
  return path.includes("/") ? typedPath(path) : path;
}
