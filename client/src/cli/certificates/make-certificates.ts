import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync, statSync } from "node:fs";
import { isIP } from "node:net";
import { join, resolve } from "node:path";
import { setTimeout } from "node:timers/promises";
import { createAuthority, type Issued, issueCertificate } from "@rstore/proto/certificates/issue";
import { certificateOfKey, decodePem } from "@rstore/proto/program/pem-files";
import { shellWord } from "@rstore/proto/program/shell-word";
import { ADMINISTRATORS } from "@rstore/proto/words/administrators";
import type { CliIo, CommandContext } from "../context.ts";
import { makeDurableFolder } from "../durable-folder.ts";
import { CliError, exitCodes } from "../exit-codes.ts";
import { checkName } from "../script-values.ts";
import { typedCommand } from "../typed-commands.ts";
import { type NewFile, writeNewFiles } from "../write-new-files.ts";

export interface CertificatesOptions {
  /** One text for each replica: a host, or several names of it separated by commas. */
  readonly hosts: readonly string[];
  /** Names of clients. */
  readonly clients: readonly string[];
  /** Names of persons and programs that may change the members. */
  readonly administrators: readonly string[];
  readonly folder: string;
  readonly days: number;
}

interface Wanted {
  readonly name: string;
  /** Empty for a client or an administrator. */
  readonly hosts: readonly string[];
  readonly organization?: string;
  readonly certFile: string;
  readonly keyFile: string;
}

interface Authority extends Issued {
  /** Whether this command has created it. */
  readonly isNew: boolean;
}

const DAY_MS = 86_400_000;
const AUTHORITY_DAYS = 3650;
/** The clocks of other machines may be late. */
const CLOCKS_DIFFER_MS = 3_600_000;
/** How long to wait for the certificate of an authority whose key another process has just written. */
const AUTHORITY_WAIT_MS = 1000;
const AUTHORITY_POLL_MS = 20;
/** Programs on the host of a replica may call it by these names. */
const ownNames = ["localhost", "127.0.0.1", "::1"];
/** RFC 1123 forbids underscores, but names of containers have them, and resolvers and TLS clients accept them. */
const hostName = /^(\*\.)?\w([\w-]*\w)?(\.\w([\w-]*\w)?)*$/;
const clientName = /^[\w.@-]{1,64}$/;

/** Writes the certificates, and the authority if the folder has none. Checks everything before it writes a file. */
export async function makeCertificates(context: CommandContext, options: CertificatesOptions): Promise<void> {
  checkName("--folder", options.folder);
  const folder = resolve(context.io.cwd, options.folder);
  const wanted = [
    ...options.hosts.map((text) => forReplica(folder, text)),
    ...options.clients.map((name) => forClient(folder, name, "--client")),
    ...options.administrators.map((name) => ({
      ...forClient(folder, name, "--admin"),
      organization: ADMINISTRATORS,
    })),
  ];
  if (wanted.length === 0)
    throw usage("name the hosts of the replicas, such as `rstore certificates a.example`");
  const caFile = join(folder, "ca.crt");
  const files = [caFile, ...wanted.flatMap(({ certFile, keyFile }) => [certFile, keyFile])];
  const twice = files.find((file, at) => files.indexOf(file) !== at);
  if (twice !== undefined) throw usage(`two certificates would have the file ${twice}: give another name`);
  const present = files.find((file) => file !== caFile && existsSync(file));
  if (present !== undefined) {
    throw usage(`${present} exists and is not overwritten: move it and its key away to get a new one`);
  }
  await makeDurableFolder(folder);
  const startsMs = Date.now() - CLOCKS_DIFFER_MS;
  const authority = await authorityIn(folder, startsMs);
  const endsMs = endWithin(context, authority, { caFile, days: options.days });
  const issued: NewFile[] = [];
  for (const { certFile, keyFile, ...request } of wanted) {
    issued.push(
      ...filesOf(await issueCertificate(authority, { ...request, startsMs, endsMs }), certFile, keyFile),
    );
  }
  await write(folder, issued);
  const until = new Date(endsMs).toISOString();
  await context.print({ caFile, until, certificates: wanted }, () => {
    const lines = wanted.map(
      ({ name, certFile }) => `${name}: ${certFile}, valid until ${until.slice(0, 10)}`,
    );
    const made = `${authority.isNew ? "new authority" : "authority"}: ${caFile}`;
    return [...lines, made, ...nextSteps(context, wanted, folder)].join("\n");
  });
}

function forReplica(folder: string, text: string): Wanted {
  const hosts = text.split(",").map(bareHost);
  const wrong = hosts.find((host) => isIP(host) === 0 && !hostName.test(host));
  if (wrong !== undefined) throw usage(`"${wrong}" is not a host name or an address, such as a.example`);
  return { ...named(folder, hosts[0]!), hosts: [...new Set([...hosts, ...ownNames])] };
}

/** A certificate has neither the brackets of an IPv6 address nor the final dot of an absolute name. */
function bareHost(text: string): string {
  return text
    .trim()
    .replace(/^\[(.*)\]$/, "$1")
    .replace(/\.$/, "");
}

function forClient(folder: string, name: string, flag: string): Wanted {
  if (!clientName.test(name)) throw usage(`${flag}: "${name}" is not 1 to 64 letters, digits and ._@-`);
  return { ...named(folder, name), hosts: [] };
}

function named(folder: string, name: string): Omit<Wanted, "hosts"> {
  const file = join(folder, name.replace(/[*:]/g, "_"));
  return { name, certFile: `${file}.crt`, keyFile: `${file}.key` };
}

/** Several commands may run at once in a new folder, such as one for each host. All use the authority of the first. */
async function authorityIn(folder: string, startsMs: number): Promise<Authority> {
  const [certFile, keyFile] = [join(folder, "ca.crt"), join(folder, "ca.key")];
  if (!existsSync(certFile) && !existsSync(keyFile)) {
    const authority = await createAuthority("Certificate authority for rstore", {
      startsMs,
      endsMs: Date.now() + AUTHORITY_DAYS * DAY_MS,
    });
    try {
      await write(folder, filesOf(authority, certFile, keyFile));
      return { ...authority, isNew: true };
    } catch (error) {
      // A failed write removes its own files, so this key is that of another command.
      if (!existsSync(keyFile)) throw error;
    }
  }
  await waitForContent(certFile);
  const missing = [certFile, keyFile].find((file) => !existsSync(file));
  if (missing !== undefined) {
    throw usage(`${missing} is missing: put it back to issue certificates, or name another --folder`);
  }
  return { ...readAuthority(certFile, keyFile), isNew: false };
}

/** Returns when the file is not empty, or after `AUTHORITY_WAIT_MS`. */
async function waitForContent(file: string): Promise<void> {
  for (let waitedMs = 0; waitedMs < AUTHORITY_WAIT_MS; waitedMs += AUTHORITY_POLL_MS) {
    if (existsSync(file) && statSync(file).size > 0) return;
    await setTimeout(AUTHORITY_POLL_MS);
  }
}

/** After a change of the authority, a folder may have the new certificate beside the old key. */
function readAuthority(certFile: string, keyFile: string): Issued {
  try {
    const [cert, key] = [decodePem(readFileSync(certFile)), decodePem(readFileSync(keyFile))];
    return { cert: certificateOfKey({ cert, certFile, key, keyFile }).toString(), key: key.toString() };
  } catch (error) {
    throw usage(`${(error as Error).message}: name the --folder of the authority that is in use`);
  }
}

/** Nobody accepts a certificate after the end of its authority. */
function endWithin(
  context: CommandContext,
  authority: Issued,
  { caFile, days }: { readonly caFile: string; readonly days: number },
): number {
  const wantedMs = Date.now() + days * DAY_MS;
  const lastMs = Date.parse(new X509Certificate(authority.cert).validTo);
  if (wantedMs <= lastMs) return wantedMs;
  const end = new Date(lastMs).toISOString();
  const advice = 'see "A new authority" in docs/guide/tls.md';
  if (lastMs <= Date.now()) throw usage(`the authority ${caFile} expired at ${end}: ${advice}`);
  context.progress(`the certificates end with their authority, at ${end}: ${advice}`);
  return lastMs;
}

/** Only the owner may read the key. */
function filesOf({ cert, key }: Issued, certFile: string, keyFile: string): NewFile[] {
  return [
    { path: keyFile, content: key, mode: 0o600 },
    { path: certFile, content: cert, mode: 0o644 },
  ];
}

async function write(folder: string, files: readonly NewFile[]): Promise<void> {
  try {
    await writeNewFiles(files);
  } catch (cause) {
    const message = `can't write the certificates to ${folder}: ${(cause as Error).message}`;
    throw new CliError(exitCodes.error, message, { cause });
  }
}

function nextSteps({ io }: CommandContext, wanted: readonly Wanted[], folder: string): string[] {
  const { name, hosts } = wanted[0]!;
  const { caFile, certFile, keyFile } = pathsForShell(folder, wanted[0]!);
  if (hosts.length === 0) {
    const flags = `--ca-file ${caFile} --cert-file ${certFile} --key-file ${keyFile}`;
    return ["", "Next:", `  ${typedCommand("rstore status", io.env)} --endpoints https://… ${flags}`];
  }
  const [host, anyAddress] = isIP(name) === 6 ? [`[${name}]`, "[::]"] : [name, "0.0.0.0"];
  const isLocal = ownNames.includes(name);
  const clientUrl = `--client-listen ${anyAddress}:4001 --client-advertise https://${host}:4001`;
  const peerUrl = `--peer-listen ${anyAddress}:4101 --peer-advertise http://${host}:4101`;
  return [
    "",
    `Next, start the replica${isLocal ? "" : ` on ${name}`} with these settings in addition to its others:`,
    `  ${typedCommand("rstore-replica", io.env)} --client-tls required${isLocal ? "" : ` ${clientUrl}`} \\`,
    `    --client-tls-cert-file ${certFile} --client-tls-key-file ${keyFile} \\`,
    `    --peer-tls required${isLocal ? "" : ` ${peerUrl}`} \\`,
    `    --peer-tls-cert-file ${certFile} --peer-tls-key-file ${keyFile} --peer-tls-ca-file ${caFile}`,
    "Then call it:",
    `  ${typedCommand("rstore status", io.env)} --endpoints https://${host}:4001 --ca-file ${caFile}`,
    ...administratorSteps(
      io,
      wanted.find(({ organization }) => organization === ADMINISTRATORS),
      { host, folder },
    ),
  ];
}

function administratorSteps(
  { env }: CliIo,
  administrator: Wanted | undefined,
  { host, folder }: { host: string; folder: string },
): string[] {
  if (administrator === undefined) {
    // Without --folder the command could create a second authority, which the replicas don't trust.
    return [
      "To create a cluster and to change its members, make a certificate for an administrator:",
      `  ${typedCommand("rstore certificates", env)} --folder ${shellWord(folder)} --admin NAME`,
    ];
  }
  const { caFile, certFile, keyFile } = pathsForShell(folder, administrator);
  return [
    `Commands that create a cluster or change its members take the certificate of ${administrator.name}:`,
    `  ${typedCommand("rstore bootstrap", env)} --peer-url http://${host}:4101 --ca-file ${caFile} \\`,
    `    --cert-file ${certFile} --key-file ${keyFile}`,
  ];
}

function pathsForShell(folder: string, wanted: Wanted): Record<"caFile" | "certFile" | "keyFile", string> {
  return {
    caFile: shellWord(join(folder, "ca.crt")),
    certFile: shellWord(wanted.certFile),
    keyFile: shellWord(wanted.keyFile),
  };
}

function usage(message: string): CliError {
  return new CliError(exitCodes.usage, message);
}
