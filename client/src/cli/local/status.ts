import {
  type Ports,
  readKeeperFile,
  readStatusFile,
  readStoreFile,
  type StoredResource,
  slotAddress,
  slotAddresses,
  storeFilePath,
  storeFolder,
} from "@rstore/operator/local";
import type { CliIo } from "../context.ts";
import { table } from "../output.ts";
import { plural } from "../plural.ts";
import { noClusterError } from "./no-cluster.ts";
import { isUnlocked } from "./run-file.ts";

export interface LocalStatus {
  readonly running: boolean;
  readonly endpoints: readonly string[];
  readonly folder: string;
  /** The wanted number. */
  readonly replicas: number;
  readonly generation: number;
  readonly readyReplicas: number;
  readonly members: readonly {
    readonly id: string;
    readonly name: string;
    readonly role: string;
    readonly health: string;
    readonly since: string;
    readonly clientUrl: string | null;
  }[];
  /** Empty while the cluster does not run, because nothing updates the conditions. */
  readonly conditions: readonly {
    readonly type: string;
    readonly status: string;
    readonly reason: string;
    readonly message: string;
    readonly lastTransitionTime: string;
  }[];
  /** Why store.yaml was rejected. */
  readonly refused: readonly string[];
}

/** The state of the cluster in a folder. */
export function describeLocal(data: string, io: CliIo): LocalStatus {
  const folder = storeFolder(io.cwd, data);
  const keeper = readKeeperFile(folder);
  const resource = readStatusFile(folder);
  if (keeper === undefined || resource === undefined) throw noClusterError(folder);
  const running = !isUnlocked(folder);
  const { metadata, spec, status } = resource;
  const file = readStoreFile(folder);
  const problems =
    file.kind === "refused" ? file.problems : file.kind === "absent" ? ["the file is missing"] : [];
  const count = Math.max(keeper.kept, spec.replicas);
  return {
    running,
    endpoints: slotAddresses(count, keeper, folder).map(({ clientUrl }) => clientUrl),
    folder,
    replicas: spec.replicas,
    generation: metadata.generation,
    readyReplicas: running ? (status.readyReplicas ?? 0) : 0,
    members: membersFrom(resource, keeper, folder, running),
    conditions: running ? (status.conditions ?? []) : [],
    refused: problems,
  };
}

function membersFrom({ status }: StoredResource, ports: Ports, folder: string, running: boolean) {
  const bySlot = (status.members ?? []).toSorted((a, b) => (a.slot ?? 9) - (b.slot ?? 9));
  // A reconcile that fails leaves the members as they were last seen.
  const isCurrent = running && !isUnknown(status.conditions ?? []);
  return bySlot.map(({ id, name, role, health, since, slot }) => ({
    id,
    name,
    role: isCurrent ? role : role === "Leader" ? "Follower" : role,
    health: isCurrent || (running && health !== "Healthy") ? health : "Unknown",
    since,
    clientUrl: slot === undefined ? null : slotAddress(slot, ports, folder).clientUrl,
  }));
}

function isUnknown(conditions: LocalStatus["conditions"]): boolean {
  return conditions.some(({ type, status }) => type === "Available" && status === "Unknown");
}

function headline({ running, replicas, readyReplicas, conditions }: LocalStatus): string {
  const wanted = `${replicas} ${plural(replicas, "replica")} wanted`;
  if (!running) return `not running: ${wanted}`;
  if (readyReplicas === 0 && isUnknown(conditions)) return `running, state unknown: ${wanted}`;
  return `running: ${readyReplicas} of ${replicas} replicas ready`;
}

export async function localStatusText(described: LocalStatus): Promise<string> {
  const { members, conditions, refused, folder } = described;
  const parts = [`${headline(described)}, data in ${folder}`];
  if (members.length > 0) {
    parts.push(
      await table(
        ["name", "id", "role", "health", "since", "client url"],
        members.map(({ name, id, role, health, since, clientUrl }) => [
          name,
          id,
          role,
          health,
          since,
          clientUrl ?? "",
        ]),
      ),
    );
  }
  if (conditions.length > 0) {
    parts.push(
      await table(
        ["condition", "status", "reason", "message"],
        conditions.map(({ type, status, reason, message }) => [type, status, reason, message]),
      ),
    );
  }
  if (refused.length > 0) {
    parts.push(`${storeFilePath(folder)} is refused: ${refused.join("; ")}`);
  }
  return parts.join("\n\n");
}
