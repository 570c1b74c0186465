import { randomBytes } from "node:crypto";
import type { MessageInitShape } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { Client, type ClientOptions } from "@rstore/client";
import { type ListMembersResponse, MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { Consistency } from "@rstore/proto/rstore/v1/kv";
import { Role, type StatusResponse } from "@rstore/proto/rstore/v1/maintenance";
import type { TargetMemberSchema } from "@rstore/proto/rstore/v1/membership";
import { eventually } from "./eventually.ts";
import { Links } from "./links.ts";
import { removeScratch, scratchDirectory } from "./reaper.ts";
import { ReplicaProcess, type ReplicaSettings } from "./replica-process.ts";
import { type CallerCertificate, clusterAt, maintenanceAt } from "./services.ts";

export interface ClusterOptions {
  /** Settings of every replica. */
  readonly settings?: ReplicaSettings;
  /** Puts a proxy in front of each peer port, so that links can be cut. */
  readonly proxied?: boolean;
  /** Node.js flags for the replica with this name, such as --cpu-prof. */
  readonly nodeFlags?: (name: string) => readonly string[];
  /** A command that executes the Node.js of every replica, such as setpriv. */
  readonly launcher?: readonly string[];
  /** The program of every replica. By default that of this checkout. */
  readonly binary?: string;
  /** For calls to peer ports with TLS. */
  readonly administrator?: CallerCertificate;
}

type Target = MessageInitShape<typeof TargetMemberSchema>;

const changeTimeoutMs = 120_000;

/** A random id other than 0. */
export function drawClusterId(): bigint {
  return randomBytes(8).readBigUInt64BE() || 1n;
}

/** A cluster of real replica processes on the loopback interface. */
export class Cluster {
  readonly directory: string;
  readonly replicas: ReplicaProcess[] = [];
  readonly links: Links | undefined;
  readonly #options: ClusterOptions;
  readonly #clients: Client[] = [];

  constructor(options: ClusterOptions = {}) {
    this.#options = options;
    this.directory = scratchDirectory("cluster");
    this.links = options.proxied === true ? new Links() : undefined;
  }

  /** Creates a cluster of `count` voters and waits until it has a leader and the newest cluster version. */
  static async boot(count: number, options: ClusterOptions = {}): Promise<Cluster> {
    const cluster = new Cluster(options);
    try {
      await Promise.all(Array.from({ length: count }, () => cluster.addReplica()));
      // Members are added while the version rises, as in a new store of the operator.
      await cluster.#found(cluster.replica(0), drawClusterId());
      if (count > 1) await cluster.change({ add: cluster.replicas.slice(1) });
      await newestVersion(cluster.replicas);
      return cluster;
    } catch (error) {
      console.error(cluster.logTails());
      await cluster.dispose();
      throw error;
    }
  }

  replica(at: number): ReplicaProcess {
    const replica = this.replicas[at];
    if (replica === undefined) throw new Error(`there is no replica ${at}`);
    return replica;
  }

  named(name: string): ReplicaProcess {
    return this.replica(this.replicas.findIndex((replica) => replica.name === name));
  }

  get running(): ReplicaProcess[] {
    return this.replicas.filter(({ isRunning }) => isRunning);
  }

  /** Starts another blank replica. It becomes a member only by `change`. */
  async addReplica(settings: ReplicaSettings = {}): Promise<ReplicaProcess> {
    const { nodeFlags, launcher, binary, administrator } = this.#options;
    // The name is assigned before the first await, so that replicas that are added concurrently have different names.
    const name = `r${++this.#named}`;
    const replica = await ReplicaProcess.create({
      name,
      directory: this.directory,
      settings: { ...this.#options.settings, ...settings },
      ...(nodeFlags !== undefined && { nodeFlags: nodeFlags(name) }),
      ...(launcher !== undefined && { launcher }),
      ...(binary !== undefined && { binary }),
      ...(administrator !== undefined && { administrator }),
    });
    if (this.links !== undefined) replica.advertisePeerAt(await this.links.add(replica));
    this.replicas.push(replica);
    this.replicas.sort((a, b) => Number(a.name.slice(1)) - Number(b.name.slice(1)));
    return replica.start();
  }
  #named = 0;

  /** Called when the replica has left the cluster. Methods no longer wait for it, but `dispose` still kills it. */
  forget(replica: ReplicaProcess): void {
    const at = this.replicas.indexOf(replica);
    if (at >= 0) this.#forgotten.push(...this.replicas.splice(at, 1));
  }
  readonly #forgotten: ReplicaProcess[] = [];

  /** Creates the cluster on one replica and waits until it is the leader and has the newest cluster version. */
  async bootstrap(replica: ReplicaProcess, clusterId = drawClusterId()): Promise<bigint> {
    await this.#found(replica, clusterId);
    await newestVersion([replica]);
    return clusterId;
  }

  async #found(replica: ReplicaProcess, clusterId: bigint): Promise<void> {
    await replica.membership.bootstrap({ clusterId, memberId: await replica.memberId() });
    await this.leader();
  }

  /** The replica that reports itself as leader, if a majority of the others agrees. */
  async leader(timeoutMs = 60_000): Promise<ReplicaProcess> {
    return eventually("there is a leader", () => this.findLeader(), { timeoutMs });
  }

  async findLeader(): Promise<ReplicaProcess | undefined> {
    const statuses = await this.statuses();
    let found: { readonly replica: ReplicaProcess; readonly term: bigint } | undefined;
    for (const [replica, { role, header }] of statuses) {
      if (role !== Role.LEADER || (found !== undefined && header!.term <= found.term)) continue;
      found = { replica, term: header!.term };
    }
    return found?.replica;
  }

  /** A running replica that is not the leader. */
  async follower(): Promise<ReplicaProcess> {
    const leader = await this.leader();
    return this.running.find((replica) => replica !== leader)!;
  }

  /** The statuses of the replicas that answer. */
  async statuses(): Promise<Map<ReplicaProcess, StatusResponse>> {
    const entries = await Promise.all(
      this.running.map(async (replica) => [replica, await replica.status().catch(() => undefined)] as const),
    );
    return new Map(
      entries.filter((entry): entry is [ReplicaProcess, StatusResponse] => entry[1] !== undefined),
    );
  }

  /** A linearizable list from any replica that answers. */
  async listMembers(): Promise<ListMembersResponse> {
    let last: unknown = new Error("no replica runs");
    for (const replica of [await this.findLeader(), ...this.running]) {
      if (replica === undefined) continue;
      try {
        return await clusterAt(replica.clientUrl).listMembers(
          { consistency: Consistency.LINEARIZABLE },
          { timeoutMs: 5_000 },
        );
      } catch (error) {
        last = error;
      }
    }
    throw last;
  }

  /**
   * Adds replicas as learners. When they have caught up, they become voters and others leave in one joint change. This
   * is repeated until the configuration is in force or the deadline has passed, as an operator would do.
   */
  async change(
    { add = [], remove = [] }: { add?: readonly ReplicaProcess[]; remove?: readonly bigint[] },
    timeoutMs = changeTimeoutMs,
  ): Promise<ListMembersResponse> {
    const newcomers = await Promise.all(
      add.map(async (replica) => ({
        id: await eventually(`${replica.name} says who it is`, () => replica.memberId()),
        name: replica.name,
        peerUrl: replica.advertisedPeerUrl,
        clientUrl: replica.clientUrl,
      })),
    );
    const ids = new Set(newcomers.map(({ id }) => id));
    if (newcomers.length > 0) {
      await this.#reach(timeoutMs, (members) => {
        const known = new Set(members.map(({ id }) => id));
        const learners = newcomers.filter(({ id }) => !known.has(id));
        return [...members, ...learners.map((learner) => ({ ...learner, kind: MemberKind.LEARNER }))];
      });
    }
    return this.#reach(timeoutMs, (members) =>
      members
        .filter(({ id }) => !remove.includes(id!))
        .map((member) => (ids.has(member.id!) ? { ...member, kind: MemberKind.VOTER } : member)),
    );
  }

  /** Computes the target from the present list and sends it to the leader, until the target is in force. */
  #reach(timeoutMs: number, plan: (members: Target[]) => Target[]): Promise<ListMembersResponse> {
    return eventually(
      "the change of membership is in force",
      async () => {
        const list = await this.listMembers();
        if (list.joint || !list.committed) return undefined;
        const members = list.members.map(({ id, kind }): Target => ({ id, kind }));
        const target = plan(members);
        if (sameMembers(members, target)) return list;
        const leader = await this.#leaderOf(list);
        await leader.membership.changeMembership(
          { expectedConfigurationIndex: list.configurationIndex, members: target },
          { timeoutMs: 10_000 },
        );
        return undefined;
      },
      { timeoutMs, intervalMs: 100 },
    );
  }

  async #leaderOf(list: ListMembersResponse): Promise<ReplicaProcess> {
    const record = list.members.find(({ id }) => id === list.header!.leaderId);
    const leader = this.running.find(({ clientUrl }) => clientUrl === record?.clientUrl);
    if (leader === undefined) throw new Error("the leader is not known");
    return leader;
  }

  async transferLeadership(target?: ReplicaProcess): Promise<void> {
    const leader = await this.leader();
    await leader.membership.transferLeadership({ targetId: (await target?.memberId()) ?? 0n });
  }

  /** A client of the cluster. It is closed with the cluster. */
  client(options: Partial<ClientOptions> = {}): Client {
    const client = new Client({ endpoints: this.replicas.map(({ clientUrl }) => clientUrl), ...options });
    this.#clients.push(client);
    return client;
  }

  /**
   * Writes until the write is acknowledged. The client never repeats a write with an unknown outcome, and any call may
   * fail because of an election or a lost connection.
   */
  async write(key: string, value: string, client = this.client()): Promise<void> {
    await eventually(`${key} is written`, () => client.put(key, value), { timeoutMs: 120_000 });
  }

  /**
   * Waits until the replicas have applied the same index, then compares the hashes of their history at that revision.
   * Returns the revision. There must be no concurrent writes.
   */
  async expectConverged(replicas: readonly ReplicaProcess[] = this.running): Promise<bigint> {
    await eventually(
      `${replicas.map(({ name }) => name).join(", ")} have applied the same index`,
      async () => {
        const statuses = await Promise.all(replicas.map((replica) => replica.status()));
        const furthest = highest(statuses.map(({ commitIndex }) => commitIndex));
        const behind = statuses.filter(({ appliedIndex }) => appliedIndex !== furthest);
        if (behind.length === 0) return true;
        throw new Error(behind.map((s) => `${s.name} is at ${s.appliedIndex} of ${furthest}`).join(", "));
      },
      { timeoutMs: 120_000 },
    );
    const hashes = await Promise.all(
      replicas.map((replica) => maintenanceAt(replica.clientUrl).hash({}, { timeoutMs: 30_000 })),
    );
    const [first] = hashes;
    for (const [at, { hash, revision, compactedRevision }] of hashes.entries()) {
      if (
        hash === first!.hash &&
        revision === first!.revision &&
        compactedRevision === first!.compactedRevision
      )
        continue;
      const name = replicas[at]!.name;
      throw new Error(
        `${name} differs: hash ${hash} at revision ${revision} (compacted ${compactedRevision}), ` +
          `${replicas[0]!.name}: ${first!.hash} at ${first!.revision} (compacted ${first!.compactedRevision})`,
      );
    }
    return first!.revision;
  }

  logTails(lines = 30): string {
    return this.replicas.map((replica) => replica.logTail(lines)).join("\n");
  }

  /** Ends everything. Rejects if a replica crashed at any time, also if the test started it again. */
  async dispose(): Promise<void> {
    const replicas = [...this.replicas, ...this.#forgotten];
    for (const client of this.#clients) client.close();
    await Promise.all(replicas.map((replica) => replica.kill()));
    this.links?.close();
    removeScratch(this.directory);
    const crashes = replicas.flatMap((replica) => replica.crashes);
    if (crashes.length > 0) throw new Error(crashes.join("\n"));
  }
}

/**
 * A new cluster begins with version 1. Until it has the newest one, it may refuse leases, transactions and users, and its
 * leader writes configurations of its own. Replicas of 0.1.0 report 0 for both numbers.
 */
async function newestVersion(replicas: readonly ReplicaProcess[]): Promise<void> {
  await eventually("every member has the newest cluster version", async () => {
    const statuses = await Promise.all(replicas.map((replica) => replica.status()));
    return statuses.every(
      ({ clusterVersion, clusterVersionSupported }) => clusterVersion === clusterVersionSupported,
    );
  });
}

function highest(positions: readonly bigint[]): bigint {
  let found = 0n;
  for (const position of positions) if (position > found) found = position;
  return found;
}

function sameMembers(a: readonly Target[], b: readonly Target[]): boolean {
  const kinds = new Map(a.map(({ id, kind }) => [id, kind]));
  return a.length === b.length && b.every(({ id, kind }) => kinds.get(id) === kind);
}

/** The error of a call that must fail, as a ConnectError. */
export async function refusal(call: Promise<unknown>): Promise<ConnectError> {
  try {
    await call;
  } catch (error) {
    return ConnectError.from(error);
  }
  throw new ConnectError("the call was not refused", Code.Unknown);
}
