import type { AddressInfo, Server } from "node:net";

export interface ListenAddress {
  /** A host name or an address without brackets. `::` means every address of the machine, including IPv4. */
  readonly host: string;
  /** 0 means any free port. */
  readonly port: number;
}

/** A port that could not be opened. The message contains the reason and advice. */
export class ListenError extends Error {
  readonly reason: "addressInUse" | "invalidConfiguration" | "internal";

  constructor(reason: ListenError["reason"], message: string, cause: unknown) {
    super(message, { cause });
    this.name = "ListenError";
    this.reason = reason;
  }
}

/** Errors of the system if IPv6 is disabled in the kernel or for a container. */
const NO_IPV6 = ["EAFNOSUPPORT", "EADDRNOTAVAIL"];

/** Opens a port, or rejects with a {@link ListenError}. `purpose` describes the port in messages, such as "clients". */
export async function listen(
  server: Server,
  address: ListenAddress,
  purpose: string,
): Promise<ListenAddress> {
  const { port } = address;
  let { host } = address;
  try {
    await begin(server, { host, port }).catch((error: NodeJS.ErrnoException) => {
      if (host !== "::" || !NO_IPV6.includes(error.code ?? "")) throw error;
      host = "0.0.0.0";
      return begin(server, { host, port });
    });
  } catch (error) {
    throw listenError(error as NodeJS.ErrnoException, address, purpose);
  }
  return { host, port: (server.address() as AddressInfo).port };
}

function begin(server: Server, address: ListenAddress): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    server.listen(address, () => {
      server.off("error", reject);
      resolve();
    });
  });
}

function listenError(
  error: NodeJS.ErrnoException,
  { host, port }: ListenAddress,
  purpose: string,
): ListenError {
  const where = host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
  const failed = (reason: ListenError["reason"], message: string): ListenError =>
    new ListenError(reason, message, error);
  switch (error.code) {
    case "EADDRINUSE":
      return failed(
        "addressInUse",
        `${where} for ${purpose} is used by another process; stop it or choose another port`,
      );
    case "EADDRNOTAVAIL":
    case "EAFNOSUPPORT":
    case "ENOTFOUND":
      return failed("invalidConfiguration", `${where} for ${purpose} is not an address of this machine`);
    case "EAI_AGAIN":
      return failed(
        "invalidConfiguration",
        `${where} for ${purpose} can't be resolved, because no name server answers; try again, or give an IP address`,
      );
    case "EACCES":
      return failed(
        "invalidConfiguration",
        `${where} for ${purpose} is not allowed to this user; choose a port from 1024 on, or give the process CAP_NET_BIND_SERVICE`,
      );
    default:
      return failed("internal", `cannot listen on ${where} for ${purpose}: ${error.message}`);
  }
}
