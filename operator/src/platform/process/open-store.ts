import { existsSync } from "node:fs";
import { join } from "node:path";
import { claimUid, removeDeletedClaims } from "./claim.ts";
import { type KeeperFile, keeperFilePath, readKeeperFile, writeKeeperFile } from "./keeper-file.ts";
import { hasForeignAuthority, lacksForeignKey, tlsFiles } from "./local-certificates.ts";
import { LocalError } from "./local-error.ts";
import { checkPortRanges, checkPortsFree } from "./ports.ts";
import { type Ports, slotAddress, slotAddresses, slotsMax } from "./slot-address.ts";
import {
  readStatusFile,
  type StoredResource,
  statusFilePath,
  withSpec,
  writeStatusFile,
} from "./status-file.ts";
import { readStoreFile, storeFilePath, writeNewStoreFile, writeReplicas } from "./store-file.ts";
import { localCommand } from "./store-folder.ts";

/** Options of the command line; undefined: not given. */
export interface AskedSettings {
  readonly replicas?: number;
  readonly clientPort?: number;
  readonly peerPort?: number;
  readonly metricsPort?: number;
  /** 0: none, also if there was one. */
  readonly etcdPort?: number;
  readonly tls?: boolean;
}

export interface OpenedStore {
  readonly keeper: KeeperFile;
  readonly resource: StoredResource;
  /** Fields of spec that have no effect on one machine. */
  readonly unused: readonly string[];
}

const defaultReplicas = 3;
const defaultPorts: Ports = { clientPort: 4001, peerPort: 4101, metricsPort: 4201 };
const flags = {
  clientPort: "--client-port",
  peerPort: "--peer-port",
  metricsPort: "--metrics-port",
} as const;
const earlierFile = "cluster.json";

/**
 * Reads the files of a store and creates missing ones. Needs the folder's lock. An invalid spec is accepted if there
 * is a last valid one: it is reported while the store runs.
 * @param patienceMs how long to wait for ports, since replicas of a killed run need a moment to end
 */
export async function openStore(
  folder: string,
  asked: AskedSettings,
  patienceMs: number,
): Promise<OpenedStore> {
  if (existsSync(join(folder, earlierFile))) {
    throw new LocalError(
      `${folder} has a cluster of an earlier version (${earlierFile}), which this version can't use: choose another folder with --data, or delete it with "${localCommand("wipe", folder)}"`,
    );
  }
  removeDeletedClaims(folder);
  const before = readKeeperFile(folder);
  const keeper = settleKeeper(folder, before, asked);
  if (keeper.tls === true && lacksForeignKey(folder)) {
    const { ca, caKey } = tlsFiles(folder);
    throw new LocalError(
      `this cluster has not made the authority ${ca}, and ${caKey} is missing: add that key, move the folder tls away, or choose another folder with --data`,
    );
  }
  const { resource, unused } = settleResource(folder, asked);
  const addresses = slotAddresses(Math.max(keeper.kept, resource.spec.replicas), keeper, folder);
  checkPortRanges(addresses);
  const isRemembered = before !== undefined;
  await checkPortsFree(addresses, { patienceMs, remembered: isRemembered });
  // Written last, so that a person can still choose other ports after an error.
  if (keeper !== before) writeKeeperFile(folder, keeper);
  return { keeper, resource, unused };
}

function settleKeeper(folder: string, remembered: KeeperFile | undefined, asked: AskedSettings): KeeperFile {
  if (remembered === undefined) return newKeeper(folder, asked);
  for (const [key, flag] of Object.entries(flags) as [keyof typeof flags, string][]) {
    const port = asked[key];
    if (port !== undefined && port !== remembered[key]) {
      const message = `the cluster in this folder was created with ${flag} ${remembered[key]}, and its members know each other by that port`;
      throw new LocalError(`${message}: omit the flag, or choose another folder with --data`);
    }
  }
  const { etcdPort = remembered.etcdPort ?? 0, tls = false } = asked;
  const keeper = tls && remembered.tls !== true ? { ...remembered, tls } : remembered;
  return etcdPort === (remembered.etcdPort ?? 0) ? keeper : withEtcdPort(keeper, etcdPort);
}

function withEtcdPort({ etcdPort: _before, ...keeper }: KeeperFile, etcdPort: number): KeeperFile {
  return etcdPort === 0 ? keeper : { ...keeper, etcdPort };
}

/** If the file is missing but data directories exist, each of them gets a process. */
function newKeeper(
  folder: string,
  { clientPort, peerPort, metricsPort, etcdPort = 0, tls = false }: AskedSettings,
): KeeperFile {
  const ports: Ports = {
    clientPort: clientPort ?? defaultPorts.clientPort,
    peerPort: peerPort ?? defaultPorts.peerPort,
    metricsPort: metricsPort ?? defaultPorts.metricsPort,
  };
  const claimed = Array.from({ length: slotsMax }, (_, slot) => slot).filter(
    (slot) => claimUid(slotAddress(slot, ports, folder).dataDir) !== undefined,
  );
  const kept = Math.max(-1, ...claimed) + 1;
  return withEtcdPort({ version: 1, ...ports, kept, ...(tls && { tls }) }, etcdPort);
}

function settleResource(
  folder: string,
  { replicas }: AskedSettings,
): { readonly resource: StoredResource; readonly unused: readonly string[] } {
  const before = readStatusFile(folder);
  if (readStoreFile(folder).kind === "absent") {
    writeNewStoreFile(folder, { replicas: replicas ?? before?.spec.replicas ?? defaultReplicas });
  } else if (replicas !== undefined) {
    writeReplicas(folder, replicas);
  }
  const file = readStoreFile(folder);
  if (file.kind === "valid") {
    const resource = withSpec(before, file.spec);
    if (resource !== before) writeStatusFile(folder, resource);
    return { resource, unused: file.unused };
  }
  if (before !== undefined) return { resource: before, unused: [] };
  const problems = file.kind === "refused" ? file.problems.join("; ") : "it is gone";
  throw new LocalError(`${storeFilePath(folder)} is refused: ${problems}`);
}

/** The files that a store makes in its folder, without data directories. */
export function storeFiles(folder: string): string[] {
  const names = ["store.yaml", "run.json", earlierFile].map((name) => join(folder, name));
  const certificates = hasForeignAuthority(folder) ? [] : Object.values(tlsFiles(folder));
  return [...names, statusFilePath(folder), keeperFilePath(folder), ...certificates];
}
