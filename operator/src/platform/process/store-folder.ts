import { resolve } from "node:path";
import { misreadPath } from "@rstore/proto/program/misread-path";
import { shellWord } from "@rstore/proto/program/shell-word";
import { LocalError } from "./local-error.ts";

/** Default folder of `rstore local`. */
const defaultFolder = "./.rstore";

/** The folder that `--data` names. */
export function storeFolder(cwd: string, data: string): string {
  const problem = misreadPath(data, cwd);
  if (problem !== undefined) throw new LocalError(`--data: ${problem}`);
  return resolve(cwd, data);
}

/** A command of `rstore local` for the store in a folder, quoted for a shell: `localCommand("up", folder)`. */
export function localCommand(words: string, folder: string): string {
  const data = folder === resolve(defaultFolder) ? "" : ` --data ${shellWord(folder)}`;
  return `rstore local ${words}${data}`;
}
