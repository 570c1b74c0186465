import { usageHint } from "@rstore/proto/words/usage-hint";
import { Command, CommanderError, Option } from "commander";
import { version } from "../version.ts";
import { addAccessCommands } from "./access-commands.ts";
import { durationMsFrom } from "./arguments.ts";
import { addBackupCommands } from "./backup-commands.ts";
import { addCertificatesCommand } from "./certificates-command.ts";
import { checkDashes } from "./check-dashes.ts";
import { checkText } from "./check-text.ts";
import { addClusterCommands } from "./cluster-commands.ts";
import { type CliIo, defaultEndpoint } from "./context.ts";
import { addCopyCommands } from "./copy-commands.ts";
import { addDebugCommand } from "./debug-command.ts";
import { adviceFrom, CliError, exitCodeFrom, exitCodes, messageFrom } from "./exit-codes.ts";
import { addHints } from "./hint-unknown.ts";
import { addHoldCommands } from "./hold-commands.ts";
import { addKvCommands } from "./kv-commands.ts";
import { addLeaseCommands } from "./lease-commands.ts";
import { addLocalCommands } from "./local-commands.ts";
import { addMemberCommands } from "./member-commands.ts";
import { addTopCommand } from "./top-command.ts";
import { addTxnCommand } from "./txn-command.ts";
import { typedCommands } from "./typed-commands.ts";
import { addWatchCommand } from "./watch-command.ts";

export function createProgram(io: CliIo): Command {
  const program = new Command("rstore")
    .description("Reads and writes an rstore cluster, and manages its members.")
    .version(version, "-V, --version")
    .addOption(
      new Option("--endpoints <urls>", "client URLs of one or more replicas, separated by commas")
        .env("RSTORE_ENDPOINTS")
        .default(defaultEndpoint),
    )
    .addOption(
      new Option("--timeout <duration>", "the timeout of a request, including its retries")
        .env("RSTORE_TIMEOUT")
        .default(5_000, "5s")
        .argParser(durationMsFrom),
    )
    .addOption(
      new Option(
        "--ca-file <file>",
        "certificates of the authorities that verify replicas with https URLs",
      ).env("RSTORE_CA_FILE"),
    )
    .addOption(
      new Option("--cert-file <file>", "certificate that identifies you to the replicas").env(
        "RSTORE_CERT_FILE",
      ),
    )
    .addOption(new Option("--key-file <file>", "private key of that certificate").env("RSTORE_KEY_FILE"))
    .addOption(
      new Option(
        "--user <name[:password]>",
        "user of the store, if it has access control; without a password, RSTORE_PASSWORD or a prompt",
      ).env("RSTORE_USER"),
    )
    .addOption(
      new Option("--token-file <file>", "token of a Kubernetes service account, instead of a user")
        .env("RSTORE_TOKEN_FILE")
        .conflicts("user"),
    )
    .addOption(
      new Option("-o, --output <format>", "a table for people, or JSON for programs")
        .choices(["table", "json"])
        .default("table"),
    )
    .addHelpText(
      "after",
      `
Exit codes: 0 done, 1 error, 2 usage, 3 no such key, 4 not applied, 5 outcome unknown, 6 unavailable,
7 lock or leadership lost, 8 incomplete salvage.
The JSON output of every command: docs/reference/cli.md in the repository of rstore.`,
    )
    .showHelpAfterError(usageHint)
    .configureHelp({ showGlobalOptions: true });
  program.hook("preAction", (_program, command) => checkText(command, io));
  addKvCommands(program, io);
  addTxnCommand(program, io);
  addWatchCommand(program, io);
  addLeaseCommands(program, io);
  addHoldCommands(program, io);
  addCopyCommands(program, io);
  addBackupCommands(program, io);
  addClusterCommands(program, io);
  addCertificatesCommand(program, io);
  addTopCommand(program, io);
  addMemberCommands(program, io);
  addAccessCommands(program, io);
  addLocalCommands(program, io);
  addDebugCommand(program, io);
  const output = {
    writeOut: (text: string) => io.stdout.write(typedCommands(text, io.env)),
    writeErr: (text: string) => io.stderr.write(typedCommands(text, io.env)),
  };
  const visit = (command: Command): void => {
    // An empty variable means the default, as in the settings of a replica.
    for (const option of command.options) {
      if (option.envVar !== undefined && process.env[option.envVar] === "") delete option.envVar;
    }
    command.exitOverride().configureOutput(output);
    if (command !== program) command.copyInheritedSettings(program);
    command.commands.forEach(visit);
  };
  visit(program);
  addHints(program);
  return program;
}

/** Runs a command line and returns its exit code. */
export async function run(argv: readonly string[], io: CliIo): Promise<number> {
  try {
    const program = createProgram(io);
    checkDashes(program, argv);
    await program.parseAsync([...argv], { from: "user" });
    return exitCodes.ok;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? exitCodes.ok : exitCodes.usage;
    report(error, io);
    return exitCodeFrom(error);
  }
}

function report(error: unknown, io: CliIo): void {
  const message = messageFrom(error);
  if (message === "") return;
  for (const text of [message, adviceFrom(error)]) {
    if (text !== undefined) io.stderr.write(`rstore: ${typedCommands(text, io.env)}\n`);
  }
  if (exitCodeFrom(error) === exitCodes.error && error instanceof Error && !(error instanceof CliError)) {
    if (io.env.RSTORE_DEBUG !== undefined) io.stderr.write(`${error.stack}\n`);
  }
}
