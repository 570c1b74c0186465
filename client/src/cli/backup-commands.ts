import { Argument, type Command, InvalidArgumentError, Option } from "commander";
import { example, longDurationMsFrom, revisionFrom } from "./arguments.ts";
import type { CreateFlags } from "./backup/create-command.ts";
import type { RecoverFlags } from "./backup/recover-command.ts";
import { RAISE_REVISION_DEFAULT } from "./backup/replica-flags.ts";
import type { RestoreFlags } from "./backup/restore-command.ts";
import { timeFrom } from "./backup/time-from.ts";
import { type CliIo, CommandContext } from "./context.ts";
import { valueFrom } from "./script-values.ts";

const placeHelp = "a folder, a file that ends with .backup, or s3://bucket/prefix";

const s3Help = `
For S3 the keys and the region come from the environment, the AWS configuration files or the identity of the pod, as for
the AWS command line. AWS_ENDPOINT_URL_S3 names another server, and AWS_CA_BUNDLE the authority of its certificate.`;

/** The modules that read and write backups are loaded only when they are needed. */
export function addBackupCommands(program: Command, io: CliIo): void {
  const backup = program
    .command("backup")
    .description("copy the whole store to a safe place, and check the copies");
  addCreate(backup, io);
  backup
    .command("list")
    .description("list the backups in a place")
    .addArgument(placeArgument(io))
    .addHelpText("after", example("rstore backup list s3://backups/prod"))
    .action(async (place: string, _flags: object, command: Command) => {
      const { listBackups } = await import("./backup/list-command.ts");
      await listBackups(new CommandContext(io, command), place);
    });
  withKey(backup.command("verify"))
    .description("read backups completely, and tell what a restore would make of them")
    .addArgument(placeArgument(io))
    .option("--cluster <id>", "the backups of this cluster (default: the one with the newest backup)")
    .addHelpText("after", example("rstore backup verify /backups"))
    .action(async (place: string, flags: object, command: Command) => {
      const { verifyBackups } = await import("./backup/verify-command.ts");
      await verifyBackups(new CommandContext(io, command), place, flags);
    });
  backup
    .command("delete")
    .description("delete backups by name, or all that are no longer needed")
    .argument("<place>", "a folder or s3://bucket/prefix")
    .argument("[names...]", "names from `rstore backup list PLACE`")
    .option(
      "--keep <duration>",
      "keep what a restore to any time within this duration needs, such as 30d; m is minutes",
      longDurationMsFrom,
    )
    .option("--dry-run", "only tell what would be deleted")
    .addHelpText("after", example("rstore backup delete /backups --keep 30d"))
    .action(async (place: string, names: readonly string[], flags: object, command: Command) => {
      const { deleteBackups } = await import("./backup/delete-command.ts");
      await deleteBackups(new CommandContext(io, command), place, names, flags);
    });
  addRestore(program, io);
  addRecover(program, io);
  addSalvage(program, io);
}

/** The pod that keeps a store's backups has their place in its environment. */
function placeArgument({ env }: CliIo): Argument {
  const { RSTORE_BACKUP_PLACE: known = "" } = env;
  return known === ""
    ? new Argument("<place>", placeHelp)
    : new Argument("[place]", placeHelp).default(known);
}

function addCreate(backup: Command, io: CliIo): void {
  withKey(backup.command("create"))
    .description("write the state of the store at its newest revision")
    .addArgument(placeArgument(io))
    .option("--incremental", "only the changes since the newest backup there, if it has a full copy")
    .option("--follow", "continue with increments until a signal arrives")
    .addOption(durationOption("--every <duration>", "with --follow: the time between two increments", "10s"))
    .addOption(
      durationOption("--full-every <duration>", "with --follow: the time between two full copies", "1d"),
    )
    .addOption(
      durationOption(
        "--keep <duration>",
        "with --follow: delete what no restore to a time within this duration needs, such as 30d; m is minutes",
      ),
    )
    .option(
      "--status-listen <host:port>",
      "with --follow: serve /status, /metrics and /readyz about the backups, such as 127.0.0.1:4301",
      addressFrom,
    )
    .addOption(
      new Option(
        "--unencrypted",
        "write without a key although the backups there are encrypted (or RSTORE_UNENCRYPTED=true)",
      ).conflicts("encryptionKeyFile"),
    )
    .option("--serializable", "the answering member's own state, which may be stale; needs no majority")
    .addOption(new Option("--compression <method>", "by default zstd").choices(["zstd", "gzip", "none"]))
    .addHelpText(
      "after",
      `
The store keeps serving. A backup appears in its place only when it is complete. See also docs/guide/backup.md.
${s3Help}
${example("rstore backup create /backups", "rstore backup create s3://backups/prod --follow --every 10s --keep 30d")}`,
    )
    .action(async (place: string, flags: CreateFlags, command: Command) => {
      if (flags.follow !== true) refuseFollowOptions(command);
      const { runCreate } = await import("./backup/create-command.ts");
      await runCreate(new CommandContext(io, command), place, flags);
    });
}

/** A single backup would ignore these options. With `--keep`, the old backups would fill the disk unnoticed. */
function refuseFollowOptions(command: Command): void {
  for (const name of ["keep", "every", "fullEvery", "statusListen"]) {
    if (command.getOptionValueSource(name) !== "cli") continue;
    const flag = command.options.find((option) => option.attributeName() === name)?.long;
    const advice =
      name === "keep" ? ": after a single backup, run `rstore backup delete PLACE --keep DURATION`" : "";
    command.error(`error: option '${flag}' needs --follow${advice}`);
  }
}

function addRestore(program: Command, io: CliIo): void {
  withReplica(withKey(program.command("restore")), "data directory, name and URLs")
    .description("make the data directory of a new cluster from a backup, or from a snapshot of etcd")
    .argument("<place>", "a folder, a file, or s3://bucket/prefix")
    .option("--revision <n>", "the state at this revision, not the newest", revisionFrom)
    .option("--time <time>", "the state at this time, such as 2026-05-04T10:00:00Z", timeFrom)
    .option("--cluster <id>", "the backups of this cluster; needed if the place has those of several")
    .option("--without <names...>", "leave out these backups, such as a damaged one, and use those before it")
    .option(
      "--if-needed",
      "do nothing if the data directory, or a replica in the setting join, belongs to a cluster",
    )
    .addHelpText(
      "after",
      `
The new cluster has its own id. Its revision is raised, and all history is compacted, so that clients of the old cluster
start anew. The store that was backed up is not changed. Settings of the replica may also come from its environment.
${s3Help}
${example("rstore restore /backups --data-dir /var/lib/rstore", "rstore restore etcd-snapshot.db --data-dir /var/lib/rstore")}`,
    )
    .action(async (place: string, flags: RestoreFlags, command: Command) => {
      const { restoreBackup } = await import("./backup/restore-command.ts");
      await restoreBackup(new CommandContext(io, command), place, flags);
    });
}

function addRecover(program: Command, io: CliIo): void {
  withReplica(program.command("recover"), "name and URLs")
    .description("make a new cluster from what is left when the majority of the disks is lost for good")
    .addArgument(foldersArgument(io))
    .option("--confirm <plan>", "carry out the plan with this id")
    .option("--in-place", "put the new data directory in the place of the old one, which moves into it")
    .option("--if-needed", "with --in-place: end with success if that was done before")
    .addHelpText(
      "after",
      `
Without --confirm it only shows what each disk has, and the plan. The old data is always kept. If the folders are on
several hosts, run it on each, and confirm the plan with the highest term, and then the highest index.
Leave out disks that were restored from old copies, even if their term is higher.
${example("rstore recover /var/lib/rstore")}`,
    )
    .action(async (folders: readonly string[], flags: RecoverFlags, command: Command) => {
      const { recoverCluster } = await import("./backup/recover-command.ts");
      await recoverCluster(new CommandContext(io, command), folders, flags);
    });
}

function addSalvage(program: Command, io: CliIo): void {
  program
    .command("salvage")
    .description("save the keys of a damaged data directory to files, when no intact disk is left")
    .argument("<folder>", "the damaged data directory, which is only read", valueFrom)
    .argument("<destination>", "a new or empty folder, on another disk if possible", valueFrom)
    .addHelpText(
      "after",
      `
It writes three files. "rstore import" reads the first two:
  keys.jsonl       keys with verified values
  uncertain.jsonl  keys that may have been changed or deleted later, with the newest value that was found
  lost.jsonl       keys without a readable value
Users, roles, leases and history are not saved. The exit code is 8 if keys or writes may be missing from keys.jsonl.
${example("rstore salvage /var/lib/rstore /srv/salvaged")}`,
    )
    .action(async (folder: string, destination: string, _flags: object, command: Command) => {
      const { salvageKeys } = await import("./backup/salvage-command.ts");
      await salvageKeys(new CommandContext(io, command), folder, destination);
    });
}

/** In a pod, the replica's own directory is known. */
function foldersArgument({ env }: CliIo): Argument {
  const help = "the data directories that are left, of replicas that don't run";
  const { RSTORE_DATA_DIR: known } = env;
  return known === undefined
    ? new Argument("<folders...>", help)
    : new Argument("[folders...]", help).default([known]);
}

/** The data directory of the new cluster's first replica, and its settings. `fromConfig` names those that `--config` gives. */
function withReplica(command: Command, fromConfig: string): Command {
  return command
    .option(
      "--data-dir <folder>",
      "an empty folder, on which the first replica of the new cluster then starts",
      valueFrom,
    )
    .addOption(
      new Option("--raise-revision <n>", "how far the new revision is above the newest known one")
        .argParser(raiseFrom)
        .default(RAISE_REVISION_DEFAULT, String(RAISE_REVISION_DEFAULT)),
    )
    .option("--config <file>", `the settings of the replica, for its ${fromConfig}`)
    .option("--name <name>", "the name of the replica", valueFrom)
    .option("--peer-advertise <url>", "its URL for other members")
    .option("--client-advertise <url>", "its URL for clients");
}

function withKey(command: Command): Command {
  return command.addOption(
    new Option(
      "--encryption-key-file <file>",
      "a key of 32 bytes in 64 hexadecimal digits, which you keep",
    ).env("RSTORE_ENCRYPTION_KEY_FILE"),
  );
}

function durationOption(flags: string, description: string, fallback?: string): Option {
  const option = new Option(flags, description).argParser(longDurationMsFrom);
  return fallback === undefined ? option : option.default(longDurationMsFrom(fallback), fallback);
}

/** Revisions end at 2⁵³, and the new cluster needs most of them. */
function raiseFrom(text: string): bigint {
  const raise = revisionFrom(text);
  if (raise > 10n ** 15n) throw new InvalidArgumentError("Give at most 1000000000000000.");
  return raise;
}

function addressFrom(text: string): NonNullable<CreateFlags["statusListen"]> {
  const [, host = "", port = ""] = /^(?:\[?([^\]]*?)\]?:)?(\d{1,5})$/.exec(text) ?? [];
  if (host === "" || Number(port) > 65_535) {
    throw new InvalidArgumentError("Give an address and a port, such as 127.0.0.1:4301 or [::]:4301.");
  }
  return { host, port: Number(port) };
}
