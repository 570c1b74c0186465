import { type Command, InvalidArgumentError, Option } from "commander";
import { revisionFrom } from "./arguments.ts";
import type { CommandContext } from "./context.ts";
import { CliError, exitCodes } from "./exit-codes.ts";

/** Flags of `rstore import --from-etcd`. */
export interface FromEtcdFlags {
  readonly fromEtcd?: string;
  readonly follow?: boolean;
  readonly untilRevision?: bigint;
  readonly deleteExtra?: boolean;
  readonly overwrite?: boolean;
  readonly etcdCacert?: string;
  readonly etcdCert?: string;
  readonly etcdKey?: string;
  readonly etcdUser?: string;
}

const forFiles = ["skipExisting", "withLeases", "fromLine"];
const needEtcd = {
  follow: "--follow",
  untilRevision: "--until-revision",
  deleteExtra: "--delete-extra",
  overwrite: "--overwrite",
};

/** etcd would read its newest revision for 0. */
function etcdRevisionFrom(text: string): bigint {
  const revision = revisionFrom(text);
  if (revision === 0n) throw new InvalidArgumentError("Give a revision above 0.");
  return revision;
}

export function addFromEtcdOptions(command: Command): Command {
  return command
    .addOption(
      new Option("--from-etcd <endpoints>", "copy the keys of a running etcd instead of a file").conflicts(
        forFiles,
      ),
    )
    .option("--follow", "then copy all changes of the etcd until Ctrl-C")
    .addOption(
      new Option("--until-revision <n>", "follow until rstore has this revision of the etcd")
        .argParser(etcdRevisionFrom)
        .implies({ follow: true }),
    )
    .option("--delete-extra", "delete keys in rstore that the etcd does not have")
    .option("--overwrite", "write although rstore has keys already, and undo what programs changed there")
    .option("--etcd-cacert <file>", "CA certificates that verify the etcd")
    .option("--etcd-cert <file>", "client certificate for the etcd")
    .option("--etcd-key <file>", "private key of the client certificate")
    .addOption(new Option("--etcd-user <name:password>", "user of the etcd").env("RSTORE_ETCD_USER"));
}

/** Runs the import if `--from-etcd` is given, and returns whether it is. */
export async function maybeImportFromEtcd(
  context: CommandContext,
  file: string | undefined,
  flags: FromEtcdFlags,
  keys: { readonly prefix: Uint8Array; readonly destination: Uint8Array; readonly dryRun: boolean },
): Promise<boolean> {
  if (flags.fromEtcd === undefined) {
    const flag = Object.entries(needEtcd).find(([name]) => flags[name as keyof FromEtcdFlags] !== undefined);
    if (flag !== undefined) throw new CliError(exitCodes.usage, `${flag[1]} is for --from-etcd`);
    return false;
  }
  if (file !== undefined) throw new CliError(exitCodes.usage, "give a file or --from-etcd, not both");
  const { importFromEtcd } = await import("./from-etcd/import-from-etcd.ts");
  await importFromEtcd(context, {
    ...keys,
    endpoints: flags.fromEtcd,
    cacert: flags.etcdCacert,
    cert: flags.etcdCert,
    key: flags.etcdKey,
    user: flags.etcdUser,
    follow: flags.follow ?? false,
    untilRevision: flags.untilRevision,
    deleteExtra: flags.deleteExtra ?? false,
    overwrite: flags.overwrite ?? false,
  });
  return true;
}
