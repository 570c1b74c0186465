import { randomBytes } from "node:crypto";
import type { Change } from "@rstore/proto/backup/changes";
import type { BackupLease } from "@rstore/proto/backup/sections";
import type { AccessCopy } from "../apply/access-copy.ts";
import { Applier } from "../apply/applier.ts";
import { CLUSTER_VERSION_SUPPORTED } from "../apply/cluster-version.ts";
import { encodeMemberRecords } from "../apply/member-records.ts";
import type { FatalError } from "../errors.ts";
import { decodeConfiguration, encodeConfiguration } from "../raft/confchange/codec.ts";
import type { ReplicaConfig } from "../runtime/config.ts";
import { openDataDirectory } from "../storage/open-data-directory.ts";
import type { DataDirectory } from "../storage/types.ts";
import { handOver } from "./hand-over.ts";
import { RestoreMark } from "./restore-mark.ts";
import { SeenKeys } from "./seen-keys.ts";

/** A lease that had ended since the restored revision. Its keys are deleted when this time has passed. */
const ENDED_LEASE_TTL_MS = 10_000;

/**
 * The index of the configuration with which the new cluster begins. The log begins after it, so that a member that joins
 * needs a snapshot.
 */
const FIRST_INDEX = 1n;

/** The key that signs tokens, as for a cluster that switches access control on. */
const TOKEN_KEY_BYTES = 32;

const COMPACT_STEP = { maxRecords: 10_000, maxBytes: 16 * 1024 * 1024 };

/** The data directory of the first member of a new cluster. It belongs to no cluster until `finish`. */
export class RestoredDirectory {
  readonly clusterId: bigint;
  readonly #directory: DataDirectory;
  readonly #mark: RestoreMark;
  readonly #applier: Applier;
  readonly #seen = new SeenKeys();
  #flushing: Promise<void> | undefined;

  private constructor(directory: DataDirectory, mark: RestoreMark, applier: Applier, clusterId: bigint) {
    this.#directory = directory;
    this.#mark = mark;
    this.#applier = applier;
    this.clusterId = clusterId;
  }

  /** Throws a FatalError if the directory is in use or contains anything. */
  static async create(
    config: Pick<ReplicaConfig, "dataDir" | "name" | "peerAdvertise" | "clientAdvertise">,
    failed: (error: FatalError) => void,
  ): Promise<RestoredDirectory> {
    const mark = await RestoreMark.set(config.dataDir);
    const directory = await openDataDirectory(config.dataDir, {
      randomBytes,
      decodeConfiguration,
      onFatal: failed,
      segmentLog: true,
    });
    const { memberId } = directory.identity;
    const clusterId = randomBytes(8).readBigUInt64LE() || 1n;
    const { name, peerAdvertise: peerUrl, clientAdvertise: clientUrl } = config;
    const record = { id: memberId, name, peerUrl, clientUrl, joinedIndex: FIRST_INDEX };
    const data = encodeConfiguration({
      voters: [memberId],
      outgoing: [],
      learners: [],
      learnersNext: [],
      context: encodeMemberRecords([record], CLUSTER_VERSION_SUPPORTED),
    });
    const applier = new Applier({ backend: directory.store, clusterId, decodeConfiguration });
    applier.apply([{ index: FIRST_INDEX, term: 1n, type: "configuration", data }]);
    return new RestoredDirectory(directory, mark, applier, clusterId);
  }

  get memberId(): bigint {
    return this.#directory.identity.memberId;
  }

  get keys(): number {
    return this.#applier.store.totalKeys;
  }

  /** Returns a promise only if changes must be flushed first. */
  add({ revision: main, createRevision: create, ...change }: Change): Promise<void> | undefined {
    const isNew = this.#seen.add(change.key);
    this.#applier.store.adopt({ ...change, main, create }, isNew);
    return this.#maybeFlush();
  }

  async addLease({ id, ttlMs }: BackupLease): Promise<void> {
    this.#applier.operations.leases.adopt(id, ttlMs);
    await this.#maybeFlush();
  }

  /** Users and roles may need most of a batch, so they get one of their own. */
  async setAccess(copy: AccessCopy): Promise<void> {
    await this.#flush();
    this.#applier.operations.access.adopt(copy, randomBytes(TOKEN_KEY_BYTES));
    await this.#flush();
  }

  /**
   * Raises the revision, compacts everything below it, and makes the directory that of a member. If root runs this, the directory
   * gets the owner of `ownedLike`.
   */
  async finish(revision: bigint, ownedLike = this.#directory.path): Promise<void> {
    const { store, operations } = this.#applier;
    for (let lease = store.leaseKeys.leaseAfter(0n); lease !== undefined;) {
      operations.leases.adopt(lease, ENDED_LEASE_TTL_MS);
      await this.#maybeFlush();
      lease = store.leaseKeys.leaseAfter(lease);
    }
    store.raiseRevision(revision);
    store.compact(revision, true);
    while (store.compactStep(COMPACT_STEP)) await this.#maybeFlush();
    await this.#flush();
    await this.#flushing;
    const { log } = this.#directory;
    await log.append({ hardState: { term: 1n, vote: this.memberId, commit: 0n }, entries: [] });
    await log.reset({ index: FIRST_INDEX, term: 1n });
    await this.#directory.markJoined(FIRST_INDEX);
    // Before the directory belongs to the cluster: from then on a replica may start on it, and no restore removes it.
    await handOver(this.#directory.path, ownedLike);
    await this.#directory.stampCluster(this.clusterId);
    await this.#directory.close();
    await handOver(this.#directory.path, ownedLike);
    await this.#mark.remove();
  }

  /** Leaves the directory unusable. Another restore removes what is there. */
  async abort(): Promise<void> {
    await this.#flushing?.catch(() => {});
    await this.#directory.close();
  }

  /** Must follow every change, because the storage limits the size of a batch. */
  #maybeFlush(): Promise<void> | undefined {
    return this.#applier.freezeDue || this.#applier.overlayFull ? this.#flush() : undefined;
  }

  /** One batch is written while the next one fills. */
  async #flush(): Promise<void> {
    await this.#flushing;
    const batch = this.#applier.freeze();
    if (batch === undefined) return;
    this.#flushing = this.#directory.store.commit(batch.writes).then(() => this.#applier.release());
    this.#flushing.catch(() => {});
    if (this.#applier.overlayFull) await this.#flushing;
  }
}
