import type { X509Certificate } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { resolve } from "node:path";
import type { Readable, Writable } from "node:stream";
import { isEnding } from "@rstore/proto/program/certificate-end";
import { unreadFile } from "@rstore/proto/program/misread-path";
import { certificateOfKey, decodePem, firstCertificate } from "@rstore/proto/program/pem-files";
import { decodeText } from "@rstore/proto/program/text-file";
import { nameSystemErrors } from "@rstore/proto/words/system-errors";
import type { Command } from "commander";
import type { Client } from "../client.ts";
import { maskedAddress } from "../masked-address.ts";
import { memberUrl, normalUrl } from "../normal-url.ts";
import type { Auth, TlsOptions } from "../types.ts";
import { clearProgressBar } from "./copy/progress-bar.ts";
import type { Encoding } from "./encoding.ts";
import { CliError, exitCodes } from "./exit-codes.ts";
import { json } from "./output.ts";
import { readPassword } from "./read-password.ts";

/** The options with which a client identifies itself to replicas, and replicas to it. */
export interface Identity {
  readonly tls?: TlsOptions;
  readonly auth?: Auth;
}

/** The parts of the process that the command line uses. Tests provide their own. */
export interface CliIo {
  readonly stdin: Readable & { readonly isTTY?: boolean };
  readonly stdout: Writable & { readonly isTTY?: boolean };
  readonly stderr: Writable & { readonly isTTY?: boolean; readonly columns?: number };
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly cwd: string;
  /** Keeps the command running when its standard output can't be written. */
  readonly outliveOutput?: () => void;
}

export interface GlobalOptions {
  readonly endpoints: string;
  readonly timeout: number;
  readonly output: "table" | "json";
  readonly encoding: Encoding;
  readonly caFile?: string;
  readonly certFile?: string;
  readonly keyFile?: string;
  readonly user?: string;
  readonly tokenFile?: string;
}

export const defaultEndpoint = "http://127.0.0.1:4001";

/** After this time without an answer, the user sees which endpoints the command is waiting for. */
const silentReplicaMs = 1_000;

/** The options, the client and the output of a command. */
export class CommandContext {
  readonly io: CliIo;
  readonly options: GlobalOptions;
  /** Asked for once. */
  #password: Promise<string> | undefined;
  /** The contents of pipes by path. A pipe can be read only once. Regular files are read again, because they may be renewed. */
  readonly #piped = new Map<string, Buffer>();
  /** The lines "no answer yet" that were printed. Each is printed once, although some commands ask a replica repeatedly. */
  readonly #silenceNotices = new Set<string>();
  #isEndReported = false;

  constructor(io: CliIo, command: Command) {
    this.io = io;
    this.options = command.optsWithGlobals<GlobalOptions>();
  }

  get endpoints(): string[] {
    const list = this.options.endpoints.split(",").map((text) => text.trim());
    return list
      .filter((text) => text !== "")
      .map((text) => {
        const url = normalUrl(text);
        if (url === "") {
          const message = `--endpoints: "${maskedAddress(text)}" is not an http URL, such as http://a.example:4001 or http://[::1]:4001`;
          throw new CliError(exitCodes.usage, message);
        }
        return url;
      });
  }

  /** The contents of the files for TLS. Undefined if none is given. */
  get tls(): TlsOptions | undefined {
    const { caFile, certFile, keyFile } = this.options;
    if ((certFile === undefined) !== (keyFile === undefined)) {
      throw new CliError(exitCodes.usage, "give --cert-file and --key-file together");
    }
    if (caFile === undefined && certFile === undefined) return undefined;
    return {
      ...(caFile !== undefined && this.#authority(caFile)),
      ...(certFile !== undefined && keyFile !== undefined && this.#certificate(certFile, keyFile)),
    };
  }

  /** The same for peer ports. In the container of a replica, its own certificate is used unless another one is given. */
  get peerTls(): TlsOptions | undefined {
    const files = ["CA", "CERT", "KEY"].map((name) => this.io.env[`RSTORE_PEER_TLS_${name}_FILE`] ?? "");
    if (this.options.certFile !== undefined || files.includes("")) return this.tls;
    const [ca, cert, key] = files.map((path) => this.#file("the certificate of this replica", path));
    return { ca: ca!, cert: cert!, key: key! };
  }

  /** The user, from a flag or variable. Undefined if none is given. */
  async auth(): Promise<Auth | undefined> {
    const { tokenFile } = this.options;
    if (tokenFile !== undefined) return { token: () => this.#token(tokenFile) };
    const user = withoutLineEnd(this.options.user);
    if (user === "") return undefined;
    const colon = user.indexOf(":");
    if (colon >= 0) return { user: user.slice(0, colon), password: user.slice(colon + 1) };
    const given = withoutLineEnd(this.io.env.RSTORE_PASSWORD);
    this.#password ??= given === "" ? this.#askPassword(user) : Promise.resolve(given);
    return { user, password: await this.#password };
  }

  /** Only a terminal is asked: other standard input may be the data of the command. */
  async #askPassword(user: string): Promise<string> {
    const typed = this.io.stdin.isTTY === true ? await readPassword(this.io, `password of ${user}`) : "";
    if (typed !== "") return typed;
    throw new CliError(
      exitCodes.usage,
      this.io.stdin.isTTY === true
        ? `there is no password of ${user}: type it, or set RSTORE_PASSWORD`
        : `there is no password of ${user}: set RSTORE_PASSWORD, because standard input is not a terminal`,
    );
  }

  /** The options with which the client reaches the replicas. A password is typed before any deadline begins. */
  async identity(): Promise<Identity> {
    const { tls } = this;
    const auth = await this.auth();
    return { ...(tls !== undefined && { tls }), ...(auth !== undefined && { auth }) };
  }

  /** The URL at which to call a member that advertises `url`. */
  memberUrl(url: string): string {
    return this.tls === undefined ? url : memberUrl(url, this.endpoints);
  }

  #token(tokenFile: string): string {
    const token = decodeText(this.#file("--token-file", tokenFile)).trim();
    if (/^[!-~]+$/.test(token)) return token;
    const flaw = token === "" ? "is empty" : "must contain one token and nothing else";
    throw new CliError(exitCodes.usage, `--token-file: ${tokenFile} ${flaw}`);
  }

  #authority(caFile: string): TlsOptions {
    const ca = decodePem(this.#file("--ca-file", caFile));
    checked("--ca-file", () => firstCertificate(ca, caFile));
    return { ca };
  }

  #certificate(certFile: string, keyFile: string): TlsOptions {
    const cert = decodePem(this.#file("--cert-file", certFile));
    const key = decodePem(this.#file("--key-file", keyFile));
    const own = checked("--cert-file and --key-file", () =>
      certificateOfKey({ cert, certFile, key, keyFile }),
    );
    this.#warnOfEnd(own, certFile);
    return { cert, key };
  }

  /** Replicas don't report the end of a caller's certificate. After the end, their refusal names it. */
  #warnOfEnd({ validFromDate, validToDate }: X509Certificate, certFile: string): void {
    const leftMs = validToDate.getTime() - Date.now();
    const lifeMs = validToDate.getTime() - validFromDate.getTime();
    if (this.#isEndReported || leftMs <= 0 || !isEnding(leftMs, lifeMs)) return;
    this.#isEndReported = true;
    this.progress(
      `warning: the certificate ${certFile} expires at ${validToDate.toISOString()}: have a new one issued`,
    );
  }

  #file(flag: string, path: string): Buffer {
    const absolute = resolve(this.io.cwd, path);
    const piped = this.#piped.get(absolute);
    if (piped !== undefined) return piped;
    try {
      const isRegular = statSync(absolute, { throwIfNoEntry: false })?.isFile() === true;
      const contents = readFileSync(absolute);
      if (!isRegular) this.#piped.set(absolute, contents);
      return contents;
    } catch (cause) {
      throw new CliError(exitCodes.usage, `${flag}: ${unreadFile(path, cause, this.io.cwd)}`, { cause });
    }
  }

  async withClient<T>(
    call: (client: Client) => Promise<T>,
    {
      endpoints = this.endpoints,
      timeoutMs = this.options.timeout,
      /**
       * For work that may take longer than a replica runs: it continues at other members, and sends a write again if
       * its response was lost.
       */
      isLong = false,
      /** Also uses members that the endpoints name. */
      discover = false,
      /** Calls only the given endpoints, even if a response names another member as the leader. */
      isOnlyGiven = false,
      withoutUser = false,
      /** Resolves when the work first calls the store. It may wait for its input before that. */
      firstCall = Promise.resolve(),
    } = {},
  ): Promise<T> {
    if (endpoints.length === 0) throw new CliError(exitCodes.usage, "--endpoints is empty");
    const { auth, ...anonymous } = await this.identity();
    const identity = { ...anonymous, ...(auth !== undefined && !withoutUser && { auth }) };
    const { Client } = await import("../client.ts");
    const options = { endpoints, timeoutMs, discover: discover || isLong, exactlyOnce: isLong };
    const { onlyGiven } = await import("../endpoints.ts");
    const client = new Client({ ...options, ...identity, ...(isOnlyGiven && { [onlyGiven]: true }) });
    const reportSilence = (): void => {
      // Every response of a working cluster contains the leader.
      if (this.io.stderr.isTTY !== true || client.leaderUrl !== undefined) return;
      const notice = `rstore: no answer yet from ${endpoints.join(", ")}, trying for ${timeoutMs / 1_000} s`;
      if (!this.#silenceNotices.has(notice)) this.progress(notice);
      this.#silenceNotices.add(notice);
    };
    let timer: NodeJS.Timeout | undefined;
    void firstCall.then(() => {
      timer = setTimeout(reportSilence, silentReplicaMs);
    });
    try {
      return await call(client);
    } finally {
      clearTimeout(timer);
      client.close();
    }
  }

  /** Prints the result: `value` as JSON for programs, or `text` for people. */
  async print(value: unknown, text: () => string | Promise<string>): Promise<void> {
    this.io.stdout.write(`${this.options.output === "json" ? json(value) : await text()}\n`);
  }

  /** Prints a progress line to standard error. */
  progress(line: string): void {
    clearProgressBar();
    this.io.stderr.write(`${nameSystemErrors(line)}\n`);
  }
}

/** Names the flags in the error of a check. */
function checked<T>(flags: string, check: () => T): T {
  try {
    return check();
  } catch (cause) {
    throw new CliError(exitCodes.usage, `${flags}: ${(cause as Error).message}`, { cause });
  }
}

/** Variables from a Secret that was made of a file end with a line feed. No password does: it is typed, or one line. */
function withoutLineEnd(text = ""): string {
  return text.replace(/\r?\n?$/, "");
}

/** After this time without input, the user sees that the command is waiting for standard input. */
const silentInputMs = 2_000;

export async function readInput({ stdin, stderr }: CliIo): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  const timer = setTimeout(() => stderr.write("rstore: waiting for standard input\n"), silentInputMs);
  try {
    for await (const chunk of stdin) {
      clearTimeout(timer);
      chunks.push(typeof chunk === "string" ? new TextEncoder().encode(chunk) : (chunk as Uint8Array));
    }
  } finally {
    clearTimeout(timer);
  }
  return Buffer.concat(chunks);
}
