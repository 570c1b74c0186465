import { join } from "node:path";
import * as z from "zod";
import { readFileIfThere, writeFileDurably } from "./durable-file.ts";
import { LocalError } from "./local-error.ts";
import { slotsMax } from "./slot-address.ts";

const port = z.number().int().min(1).max(65_535);

const schema = z.strictObject({
  version: z.literal(1),
  /** Ports of slot 0. They never change, since members know each other's URLs. */
  clientPort: port,
  peerPort: port,
  metricsPort: port,
  /** The same for programs that expect an etcd. It may change. */
  etcdPort: port.optional(),
  /** Whether replicas require TLS of clients and members. It may be switched on later, but not off: members advertise https URLs then. */
  tls: z.boolean().optional(),
  /** Slots below this number have a process. */
  kept: z.number().int().min(0).max(slotsMax),
});

/** The state of the local counterpart of a StatefulSet, in `processes.json` of the store's folder. */
export type KeeperFile = z.output<typeof schema>;

export function keeperFilePath(folder: string): string {
  return join(folder, "processes.json");
}

/** undefined: there is none yet. */
export function readKeeperFile(folder: string): KeeperFile | undefined {
  const path = keeperFilePath(folder);
  const text = readFileIfThere(path);
  if (text === undefined) return undefined;
  try {
    return schema.parse(JSON.parse(text));
  } catch (cause) {
    const message = `${path} can't be read: restore it, or delete it and start the store with the ports that it had, and with --tls if it had TLS. The data stays. After a start with wrong ports, delete the file again`;
    throw new LocalError(message, { cause });
  }
}

export function writeKeeperFile(folder: string, file: KeeperFile): void {
  writeFileDurably(keeperFilePath(folder), `${JSON.stringify(file, null, 2)}\n`);
}
