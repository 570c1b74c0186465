import type { Command } from "commander";
import { countFrom, example, revisionFrom } from "./arguments.ts";
import { type CliIo, CommandContext } from "./context.ts";
import { decodeArgument, withEncoding } from "./encoding.ts";
import { addFromEtcdOptions, type FromEtcdFlags, maybeImportFromEtcd } from "./from-etcd-options.ts";

const standardOutputNames = ["-", "/dev/stdout", "/dev/fd/1", "/proc/self/fd/1"];

interface ExportFlags {
  readonly prefix?: string;
  readonly revision?: bigint;
  readonly serializable?: boolean;
  readonly resume?: boolean;
}

interface ImportFlags extends FromEtcdFlags {
  readonly prefix?: string;
  readonly destPrefix?: string;
  readonly skipExisting?: boolean;
  readonly withLeases?: boolean;
  readonly fromLine?: number;
  readonly dryRun?: boolean;
}

/** The modules that export and import keys are loaded only when they are needed. */
export function addCopyCommands(program: Command, io: CliIo): void {
  withEncoding(program.command("export"))
    .description("write all keys and values at one revision, as a line of JSON each")
    .argument("[file]", "a new file, compressed if its name ends with .gz; standard output without it")
    .option("--prefix <prefix>", "only keys that begin with this")
    .option("--revision <n>", "the state at this revision, not the newest", revisionFrom)
    .option("--serializable", "the answering member's own state, which may be stale; needs no majority")
    .option("--resume", "continue an interrupted export to this file")
    .addHelpText(
      "after",
      `
The store keeps serving during the export. History is not exported. --encoding applies to --prefix.
${example("rstore export keys.jsonl", "kubectl exec example-0 -- rstore export > keys.jsonl")}`,
    )
    .action(async (file: string | undefined, flags: ExportFlags, command: Command) => {
      const context = new CommandContext(io, command);
      const { encoding } = context.options;
      const { exportKeys } = await import("./copy/export.ts");
      await exportKeys(context, {
        file: file === undefined || standardOutputNames.includes(file) ? undefined : file,
        resume: flags.resume ?? false,
        prefix: flags.prefix === undefined ? undefined : decodeArgument(flags.prefix, encoding),
        revision: flags.revision,
        serializable: flags.serializable ?? false,
      });
    });
  addImport(program, io);
}

function addImport(program: Command, io: CliIo): void {
  const command = withEncoding(program.command("import"))
    .description("put the keys of an export, or of a running etcd, into the store")
    .argument("[file]", "may be compressed by gzip; standard input without it")
    .option("--prefix <prefix>", "only keys that begin with this")
    .option("--dest-prefix <prefix>", "write keys with this prefix, which replaces --prefix")
    .option("--skip-existing", "do not change keys that exist")
    .option("--with-leases", "also import keys that had a lease, as permanent keys")
    .option("--from-line <n>", "continue an interrupted import at this line", countFrom)
    .option("--dry-run", "only check every line, and write nothing");
  addFromEtcdOptions(command)
    .addHelpText(
      "after",
      `
It also accepts the output of \`rstore range -o json\`, of \`etcdctl get "" --prefix -w json\`, and of
\`consul kv export | jq -c '.[]'\`. Each key is a separate change, which stays if the import fails, also with code 4 or 6.
If the import is interrupted, run it again. --encoding applies to the prefixes.

With --from-etcd it writes the keys that differ from the etcd, and compares both at the end. It never writes to the etcd.
If rstore has keys under the prefix already, writing needs --overwrite, and deleting needs --delete-extra.
${example(
  "rstore import keys.jsonl",
  "kubectl exec -i example-0 -- rstore import < keys.jsonl",
  "rstore import --from-etcd 127.0.0.1:2379 --follow",
)}`,
    )
    .action(async (file: string | undefined, flags: ImportFlags, command: Command) => {
      const context = new CommandContext(io, command);
      const { encoding } = context.options;
      const prefix = decodeArgument(flags.prefix ?? "", encoding);
      const destination =
        flags.destPrefix === undefined ? prefix : decodeArgument(flags.destPrefix, encoding);
      const dryRun = flags.dryRun ?? false;
      if (await maybeImportFromEtcd(context, file, flags, { prefix, destination, dryRun })) return;
      const { importKeys } = await import("./copy/import.ts");
      await importKeys(context, {
        file: file === "-" ? undefined : file,
        prefix,
        destination,
        skipExisting: flags.skipExisting ?? false,
        withLeases: flags.withLeases ?? false,
        fromLine: flags.fromLine ?? 1,
        dryRun,
      });
    });
}
