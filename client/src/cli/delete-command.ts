import { type Command, Option } from "commander";
import type { Client } from "../client.ts";
import { isDeleteLimit } from "../delete-pages.ts";
import { RstoreError } from "../errors.ts";
import { isOtherCluster } from "../same-cluster.ts";
import type { DeletePagesOptions, DeleteResult, KeyValue } from "../types.ts";
import { example, revisionFrom } from "./arguments.ts";
import { type CliIo, CommandContext } from "./context.ts";
import { decodeArgument, jsonFromKeyValue, printable, withEncoding } from "./encoding.ts";
import { CliError, exitCodes } from "./exit-codes.ts";
import { plural } from "./plural.ts";

interface DeleteFlags {
  readonly prefix?: boolean;
  readonly end?: string;
  readonly toEnd?: boolean;
  readonly ifRevision?: bigint;
  readonly previous?: boolean;
}

export function addDelete(program: Command, io: CliIo): void {
  withEncoding(program.command("del"))
    .alias("delete")
    .description("delete a key, or a range of keys")
    .argument("<key>", "the key, the first key, or with --prefix the prefix")
    .addOption(
      new Option("--prefix", "all keys that begin with it").conflicts(["end", "toEnd", "ifRevision"]),
    )
    .addOption(
      new Option("--end <key>", "from the key up to but not including this").conflicts(["ifRevision"]),
    )
    .addOption(
      new Option("--to-end", "from the key to the end of the store").conflicts(["end", "ifRevision"]),
    )
    .option("--if-revision <n>", "only if the key's mod revision is this (compare-and-delete)", revisionFrom)
    .option("--previous", "show what was deleted")
    .addHelpText(
      "after",
      `
All keys are deleted in one change. Before cluster version 3, and with --previous, more than 10,000 keys are deleted in
several steps, each a separate change. With --previous, so are keys with more than 4 MiB in total. In the meantime other
clients see the range partly deleted, and a key that they write may remain.
If the command is interrupted, run it again.
${example("rstore del greeting", "rstore del users/ --prefix")}`,
    )
    .action(async (keyText: string, flags: DeleteFlags, command: Command) => {
      const context = new CommandContext(io, command);
      const { encoding } = context.options;
      const key = decodeArgument(keyText, encoding);
      const rangeEnd = flags.end === undefined ? undefined : decodeArgument(flags.end, encoding);
      const { deleted, revision, previous } = await context.withClient(async (client) => {
        try {
          return await client.delete(key, {
            prefix: flags.prefix ?? false,
            toEnd: flags.toEnd ?? false,
            previous: flags.previous ?? false,
            ...(rangeEnd !== undefined && { rangeEnd }),
            ...(flags.ifRevision !== undefined && { expectedModRevision: flags.ifRevision }),
          });
        } catch (error) {
          if (!isDeleteLimit(error)) throw error;
          const end = rangeEnd === undefined ? { toEnd: flags.toEnd ?? false } : { rangeEnd };
          const keys = flags.prefix === true ? { prefix: key } : { key, ...end };
          return deleteInSteps(client, { ...keys, previous: flags.previous ?? false }, context);
        }
      });
      const gone = previous.map((keyValue) => jsonFromKeyValue(keyValue, encoding));
      await context.print({ deleted, revision, ...(flags.previous === true && { previous: gone }) }, () =>
        [
          ...previous.map(({ key, value }) => `${printable(key, encoding)}\t${printable(value, encoding)}`),
          `deleted ${deleted} ${plural(deleted, "key")}, revision ${revision}`,
        ].join("\n"),
      );
      if (deleted > 0n) return;
      const end = rangeEnd === undefined ? "" : printable(rangeEnd, encoding);
      throw new CliError(exitCodes.keyNotFound, noMatchText(flags, printable(key, encoding), end));
    });
}

function noMatchText(flags: DeleteFlags, key: string, end: string): string {
  if (flags.prefix === true) return `no key begins with ${key}`;
  if (flags.toEnd === true) return `no key from ${key} on`;
  return end === "" ? `no key ${key}` : `no key from ${key} up to ${end}`;
}

const progressIntervalMs = 2_000;

/** The totals of all steps, with the revision of the last step. */
async function deleteInSteps(
  client: Client,
  options: DeletePagesOptions,
  context: CommandContext,
): Promise<Pick<DeleteResult, "deleted" | "revision" | "previous">> {
  context.progress("too many keys for one change: deleting them in several steps");
  let deleted = 0n;
  let revision = 0n;
  const previous: KeyValue[] = [];
  let toldMs = performance.now();
  try {
    for await (const step of client.deletePages(options)) {
      if (deleted === 0n && step.deleted > 0n) {
        context.progress(
          `the first step has revision ${step.revision}: to undo the delete, export revision ${step.revision - 1n}`,
        );
      }
      deleted += step.deleted;
      revision = step.revision;
      for (const keyValue of step.previous) previous.push(keyValue);
      if (performance.now() - toldMs < progressIntervalMs) continue;
      toldMs = performance.now();
      context.progress(`${deleted} ${plural(deleted, "key")} deleted so far`);
    }
  } catch (error) {
    if (deleted === 0n || !(error instanceof RstoreError)) throw error;
    const advice = isOtherCluster(error)
      ? "See docs/guide/backup.md#two-clusters"
      : "Run the command again to delete the rest";
    const message = `${deleted} keys were deleted, then it failed: ${error.message}. ${advice}`;
    throw new CliError(exitCodes.outcomeUnknown, message, { cause: error });
  }
  return { deleted, revision, previous };
}
