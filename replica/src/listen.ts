import type { Server } from "node:net";
import { listen as begin, type ListenAddress, ListenError } from "@rstore/proto/program/listen";
import { FatalError } from "./errors.ts";

export type { ListenAddress };

/** Opens a port of this replica. Rejects with a FatalError if that fails. */
export async function listen(
  server: Server,
  address: ListenAddress,
  purpose: string,
): Promise<ListenAddress> {
  return begin(server, address, purpose).catch((error: unknown) => {
    if (!(error instanceof ListenError)) throw error;
    throw new FatalError(error.reason, error.message, { cause: error.cause });
  });
}
