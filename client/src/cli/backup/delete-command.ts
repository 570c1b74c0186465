import type { CommandContext } from "../context.ts";
import { CliError, exitCodes } from "../exit-codes.ts";
import { plural } from "../plural.ts";
import { entryJson } from "./create-command.ts";
import { neededBy } from "./needed-by.ts";
import { futureWarning, keptSince, outdated } from "./outdated.ts";
import { replacementCheck } from "./replacement-check.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import { openTarget } from "./targets/open-target.ts";

interface DeleteFlags {
  readonly keep?: number;
  readonly dryRun?: boolean;
}

export async function deleteBackups(
  context: CommandContext,
  place: string,
  names: readonly string[],
  { keep, dryRun = false }: DeleteFlags,
): Promise<void> {
  if (names.length > 0 === (keep !== undefined)) {
    throw new CliError(exitCodes.usage, "give the names of backups, or --keep with a duration such as 30d");
  }
  const target = await openTarget(context.io, place);
  const entries = await target.list();
  const warning = keep === undefined ? undefined : futureWarning(entries);
  if (warning !== undefined) context.progress(warning);
  const isUsable = replacementCheck(target, { say: (line) => context.progress(line) });
  const chosen =
    keep === undefined ? named(entries, names) : await outdated(entries, keptSince(entries, keep), isUsable);
  // Increments go first, so that an interruption leaves nothing that needs a missing copy.
  if (!dryRun) for (const { name } of [...chosen].reverse()) await target.delete(name);
  await context.print(
    { deleted: dryRun ? [] : chosen.map(entryJson), ...(dryRun && { would: chosen.map(entryJson) }) },
    () =>
      [
        ...chosen.map(({ name }) => name),
        `${dryRun ? "would delete" : "deleted"} ${chosen.length} ${plural(chosen.length, "backup")}`,
      ].join("\n"),
  );
}

function named(entries: readonly BackupEntry[], names: readonly string[]): readonly BackupEntry[] {
  const chosen = entries.filter(({ name }) => names.includes(name));
  const missing = names.find((name) => !chosen.some((entry) => entry.name === name));
  if (missing !== undefined) throw new CliError(exitCodes.usage, `there is no backup ${missing}`);
  const increment = neededBy(entries, chosen);
  if (increment !== undefined) {
    const message = `${increment.name} can't be restored without these backups: delete the increments after them as well, or use --keep`;
    throw new CliError(exitCodes.usage, message);
  }
  return chosen;
}
