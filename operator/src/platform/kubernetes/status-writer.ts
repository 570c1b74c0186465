import { isDeepStrictEqual } from "node:util";
import type { ReplicatedStore, ReplicatedStoreStatus } from "../../api/v1alpha1/types.ts";
import type { CustomObject, KubeClient } from "../../kube/kube-client.ts";
import { isKubeError } from "../../kube/kube-error.ts";
import type { StatusChange } from "../status-change.ts";

/**
 * Writes the status of one resource on top of the version that was read. After a conflict the store has to be
 * observed again (E17).
 */
export class StatusWriter {
  readonly #client: KubeClient;
  readonly #written: (droppedField: string | undefined) => void;
  #resource: ReplicatedStore;

  /** @param written called after each write, with a field that the API server dropped, since it has an old definition */
  constructor(
    client: KubeClient,
    resource: ReplicatedStore,
    written: (droppedField: string | undefined) => void = () => {},
  ) {
    this.#client = client;
    this.#resource = resource;
    this.#written = written;
  }

  get current(): ReplicatedStoreStatus {
    return this.#resource.status ?? {};
  }

  /** With the status as it was last written. */
  get resource(): ReplicatedStore {
    return this.#resource;
  }

  /** Whether the status differs in more than the times of the observation and of backups. */
  isNews(whole: StatusChange): boolean {
    const { lastObservedTime, backup } = this.current;
    return !isDeepStrictEqual(plain({ ...whole, lastObservedTime, backup }), this.current);
  }

  /** Keeps the other fields. Rejects with a conflict if the resource changed since it was read. */
  write(change: StatusChange): Promise<void> {
    return this.replace({ ...this.current, ...change });
  }

  /**
   * Replaces the whole status. Rejects like `write`, and with unknown-field if the definition lacks a field of the
   * spec: the API server would remove it with this write.
   */
  async replace(whole: StatusChange): Promise<void> {
    let status = plain(whole);
    if (isDeepStrictEqual(status, this.current)) return;
    const resource = await this.#send(status, { isStrict: true }).catch((error: unknown) => {
      const isOfStatus = isKubeError(error, "unknown-field") && !/"spec\./.test((error as Error).message);
      if (!isOfStatus) throw error;
      status = withEarlierRecords(status, this.current);
      return this.#send(status, { isStrict: false });
    });
    this.#written(findDropped(status, resource.status, "status"));
    // With dropped fields, so that a store at rest is not written each time.
    this.#resource = { ...resource, status };
  }

  async #send(status: ReplicatedStoreStatus, options: { isStrict: boolean }): Promise<ReplicatedStore> {
    const object = { ...this.#resource, status } as unknown as CustomObject;
    return (await this.#client.replaceStatus(object, options)) as unknown as ReplicatedStore;
  }
}

/**
 * An older definition drops the slots of conflicting disks, so only the claims that an earlier operator recorded still
 * protect these disks. That definition also refuses a `diskConflict` without `claims`.
 */
function withEarlierRecords(
  next: ReplicatedStoreStatus,
  before: ReplicatedStoreStatus,
): ReplicatedStoreStatus {
  const { foreignSlots, diskConflict } = next;
  const claims =
    before.diskConflict?.reason === diskConflict?.reason ? before.diskConflict?.claims : undefined;
  return plain({
    ...next,
    ...(foreignSlots !== undefined && { foreignClaims: before.foreignClaims }),
    ...(diskConflict !== undefined && { diskConflict: { ...diskConflict, claims: claims ?? [] } }),
  });
}

/** The path of the first field of `sent` that `kept` lacks. */
function findDropped(sent: unknown, kept: unknown, path: string): string | undefined {
  if (kept === undefined) return path;
  if (typeof sent !== "object" || sent === null) return undefined;
  for (const [key, value] of Object.entries(sent)) {
    const part = Array.isArray(sent) ? `${path}[${key}]` : `${path}.${key}`;
    const found = findDropped(value, (kept as Record<string, unknown>)[key], part);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** As the API server returns it. */
function plain(status: StatusChange): ReplicatedStoreStatus {
  return JSON.parse(JSON.stringify(status)) as ReplicatedStoreStatus;
}
