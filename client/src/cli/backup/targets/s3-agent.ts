import { readFileSync } from "node:fs";
import { Agent, type AgentOptions } from "node:https";
import type { Duplex } from "node:stream";
import { TLSSocket } from "node:tls";
import { serverNameOf } from "@rstore/proto/http2/server-name";
import { decodePem, firstCertificate } from "@rstore/proto/program/pem-files";
import { connectionFailure, isWithoutIssuer } from "@rstore/proto/words/connection-failure";
import { maskedAddress } from "../../../masked-address.ts";
import { CliError, exitCodes } from "../../exit-codes.ts";

/** Returns a variable of the environment; undefined if it is missing or empty. */
export type ReadVariable = (name: string) => string | undefined;

type TunnelError = NodeJS.ErrnoException & { readonly statusCode?: number };

/** The agent for connections to S3 with TLS. Undefined if the SDK's own agent is sufficient. */
export function agentFor(
  endpoint: string | undefined,
  read: ReadVariable,
  connectMaxMs: number,
): Agent | undefined {
  const bundle = read("AWS_CA_BUNDLE");
  const proxyEnv = endpoint !== undefined && /^http:/i.test(endpoint) ? undefined : proxyFrom(read, endpoint);
  const hasFinalDot = endpoint !== undefined && new URL(endpoint).hostname.endsWith(".");
  if (bundle === undefined && proxyEnv === undefined && !hasFinalDot) return undefined;
  const agent = bundle === undefined ? new NamingAgent({ proxyEnv }) : new BundleAgent(bundle, { proxyEnv });
  if (proxyEnv !== undefined) superviseTunnels(agent, connectMaxMs);
  return agent;
}

/**
 * Converts HTTPS_PROXY and NO_PROXY from the forms that curl accepts. Node.js needs a scheme in the proxy's URL, and a
 * leading dot to match the hosts of a domain.
 */
function proxyFrom(read: ReadVariable, endpoint: string | undefined): AgentOptions["proxyEnv"] {
  const name = ["https_proxy", "HTTPS_PROXY"].find((name) => read(name) !== undefined);
  if (name === undefined) return undefined;
  const hosts = (read("no_proxy") ?? read("NO_PROXY"))?.split(/[\s,]+/).filter(Boolean) ?? [];
  const text = read(name)!;
  const url = text.includes("://") ? text : `http://${text}`;
  // "/", "?" and "#" end the host of a URL. So "ada:123/ss@proxy" would connect to the host "ada" at port 123.
  const isLoginUnescaped = /^https?:\/\/.*[/?#].*@/is.test(url);
  if (isLoginUnescaped || !/^https?:/i.test(url) || !URL.canParse(url)) {
    // An unsupported proxy, such as a SOCKS proxy for curl, is no error if NO_PROXY excludes the S3 server.
    if (hosts.some((host) => coversEndpoint(host, endpoint))) return undefined;
    const problem = isLoginUnescaped
      ? 'write "/", "?" and "#" in the user or the password as %2F, %3F and %23'
      : `"${maskedAddress(text)}" is not the URL of an HTTP proxy, such as http://proxy.example:3128`;
    throw new CliError(exitCodes.usage, `${name}: ${problem}`);
  }
  const { href, username, password } = new URL(url);
  try {
    decodeURIComponent(`${username}:${password}`);
  } catch {
    throw new CliError(exitCodes.usage, `${name}: write "%" in the user or the password as %25`);
  }
  const NO_PROXY = hosts.flatMap((host) => [host, `.${host}`]).join(",");
  return { HTTPS_PROXY: href, NO_PROXY };
}

/** Whether an entry of NO_PROXY names the host of the endpoint, or one of its domains. */
function coversEndpoint(entry: string, endpoint: string | undefined): boolean {
  if (entry === "*") return true;
  const domain = entry.toLowerCase().replace(/^\*?\./, "");
  return endpoint !== undefined && `.${new URL(endpoint).hostname}`.endsWith(`.${domain}`);
}

/**
 * Names the proxy in errors, and closes a tunnel that does not open in time. A request has no socket until then, so its
 * own timeout would leave the connection open. Node.js calls the callback only for a tunnel.
 */
function superviseTunnels(agent: Agent, connectMaxMs: number): void {
  const connect = agent.createConnection.bind(agent);
  agent.createConnection = (options, callback) => {
    const socket = connect(options, (error: TunnelError | null, tunnel) => {
      clearTimeout(timer);
      callback?.(error && tunnelError(error, socket), tunnel);
      // Node.js leaves the connection open after a refusal by the proxy.
      if (error) socket.destroy();
    })!;
    const timer = setTimeout(() => {
      const error = new Error("no connection in time: check the server's address, HTTPS_PROXY and NO_PROXY");
      socket.destroy(Object.assign(error, { code: "ETIMEDOUT" }));
    }, connectMaxMs);
    socket.once("close", () => clearTimeout(timer));
    socket.once("secureConnect", () => {
      // With an https proxy this event comes before the tunnel is open, so the timer must keep running.
      // Only a direct connection to S3 is in `agent.sockets` at this point.
      const isDirect = Object.values(agent.sockets)
        .flat()
        .some((listed) => listed === socket);
      if (isDirect) clearTimeout(timer);
    });
    return socket;
  };
}

/** The error for the SDK when a tunnel does not open. `socket` is the connection to the proxy. */
function tunnelError(error: TunnelError, socket: Duplex): Error {
  // With NODE_TLS_REJECT_UNAUTHORIZED=0, `authorizationError` is also set when the tunnel fails for another reason.
  if (socket instanceof TLSSocket && String(socket.authorizationError) === error.code) {
    const advice = "name its authority's file in NODE_EXTRA_CA_CERTS";
    const reason = isWithoutIssuer(error.code ?? "")
      ? `its certificate is not from a trusted authority: ${advice}`
      : connectionFailure(error);
    // The new error has no code and no cause. Otherwise `s3Problem` would blame the S3 server's certificate.
    return new Error(`the proxy in HTTPS_PROXY can't be used: ${reason}`);
  }
  if (error.syscall === "connect" || error.syscall === "getaddrinfo")
    error.message = `can't reach the proxy in HTTPS_PROXY: ${error.message}`;
  // Make the SDK retry if the proxy answers 5xx or closes the connection: the SDK retries errors with the code ECONNRESET.
  if (error.code === "ERR_PROXY_TUNNEL" && (error.statusCode ?? 500) >= 500) error.code = "ECONNRESET";
  return error;
}

/** Sends the TLS server name without a final dot, which TLS does not allow. */
class NamingAgent extends Agent {
  override createConnection(...[options, callback]: Parameters<Agent["createConnection"]>) {
    return super.createConnection({ ...options, servername: serverNameOf(options.host ?? "") }, callback);
  }
}

/** Reads the authority of the server for each connection, since its file may be replaced. */
class BundleAgent extends NamingAgent {
  readonly #path: string;
  #authority: Buffer;

  constructor(path: string, options: AgentOptions) {
    super(options);
    this.#path = path;
    try {
      this.#authority = decodePem(readFileSync(path));
      firstCertificate(this.#authority, path);
    } catch (cause) {
      throw new CliError(exitCodes.usage, `AWS_CA_BUNDLE: ${(cause as Error).message}`, { cause });
    }
  }

  override createConnection(...[options, callback]: Parameters<Agent["createConnection"]>) {
    try {
      this.#authority = decodePem(readFileSync(this.#path));
    } catch {
      // The file is being replaced.
    }
    return super.createConnection({ ...options, ca: this.#authority }, callback);
  }
}
