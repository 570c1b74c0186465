import type { Command } from "commander";
import { countFrom, example } from "./arguments.ts";
import { type CliIo, CommandContext } from "./context.ts";
import { valueFrom } from "./script-values.ts";

interface CertificatesFlags {
  readonly folder: string;
  readonly client?: readonly string[];
  readonly admin?: readonly string[];
  readonly days: number;
}

function appended(name: string, names: readonly string[] = []): readonly string[] {
  return [...names, valueFrom(name)];
}

export function addCertificatesCommand(program: Command, io: CliIo): void {
  program
    .command("certificates")
    .description("make certificates for TLS, and an authority that issues them")
    .argument("[hosts...]", "host names or addresses of replicas; each gets a certificate")
    .option("--folder <folder>", "the folder of the files", valueFrom, "./certificates")
    .option("--client <name>", "also make a certificate that identifies a client; may be repeated", appended)
    .option(
      "--admin <name>",
      "also make a certificate for an administrator, who may change the members; may be repeated",
      appended,
    )
    .option("--days <n>", "how long the certificates are valid", countFrom, 365)
    .addHelpText(
      "after",
      `
The authority is made once, as ca.crt and ca.key, and issues all later certificates in this folder. Keep ca.key secret:
whoever has it can pose as any replica. Existing files are never overwritten. A certificate for a replica also names
localhost; a host with several names is given as a.example,10.0.0.1.
${example("rstore certificates a.example b.example c.example", "rstore certificates --admin alice", "rstore certificates --client backup")}`,
    )
    .action(async (hosts: readonly string[], flags: CertificatesFlags, command: Command) => {
      const { makeCertificates } = await import("./certificates/make-certificates.ts");
      const { folder, client: clients = [], admin: administrators = [], days } = flags;
      const context = new CommandContext(io, command);
      await makeCertificates(context, { hosts, clients, administrators, folder, days });
    });
}
