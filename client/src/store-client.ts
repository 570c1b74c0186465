import type { DescMessage } from "@bufbuild/protobuf";
import { ClusterService } from "@rstore/proto/rstore/v1/cluster";
import { KvService } from "@rstore/proto/rstore/v1/kv";
import { MaintenanceService } from "@rstore/proto/rstore/v1/maintenance";
import { revisionField } from "./call-fields.ts";
import { refuseNullOptions } from "./call-options.ts";
import { type BackgroundOptions, Calls } from "./calls.ts";
import { type ClientOptions, urlField } from "./client-options.ts";
import { connectToCluster } from "./cluster-check.ts";
import { asyncDispose, dispose } from "./disposal.ts";
import { KeyScope } from "./key-scope.ts";
import { Keyspace } from "./keyspace.ts";
import { connectAs } from "./login.ts";
import { memberListFrom, statusFrom } from "./members.ts";
import { consistencyFrom, headerFrom } from "./operations.ts";
import type { Connect, TransportTraits } from "./transport.ts";
import type {
  AnswerHeader,
  CallOptions,
  HashResult,
  MemberList,
  ReadOptions,
  ReplicaStatus,
} from "./types.ts";
import type { UnaryOptions } from "./unary.ts";

/** Also for calls that the client library doesn't have. */
export function connectFor({ auth }: Pick<ClientOptions, "auth">, connect: Connect): Connect {
  const checked = connectToCluster(connect);
  return auth === undefined ? checked : connectAs(auth, checked);
}

type ListOptions = CallOptions & Pick<ReadOptions, "consistency"> & { readonly endpoint?: string };

/** The methods of a client that do not depend on its environment. */
export class StoreClient extends Keyspace {
  /** @internal */
  constructor(options: ClientOptions, connect: Connect, traits: TransportTraits = {}) {
    const discover = (given?: Pick<CallOptions, "signal">): Promise<unknown> =>
      this.#listMembers({ ...given, consistency: "serializable", isBackground: true }, false);
    const calls = new Calls(options, connectFor(options, connect), discover, traits);
    super(calls, new KeyScope(new Uint8Array(0)));
  }

  /** The known endpoints, given and learned. */
  get endpoints(): readonly string[] {
    return this.calls.endpoints.urls;
  }

  /** The client URL of the leader, if known. */
  get leaderUrl(): string | undefined {
    return this.calls.endpoints.leaderUrl;
  }

  /** Deletes the history before a revision. The newest value of each key remains. */
  async compact(revision: bigint, options: CallOptions = {}): Promise<AnswerHeader> {
    const response = await this.calls.unary(
      KvService.method.compact,
      { revision: revisionField(revision, "revision") },
      {
        ...options,
        write: true,
        unknownAdvice: "the history may have been compacted",
        pick: (nowMs) => this.calls.endpoints.forLeader(nowMs),
        header: ({ header }) => header,
      },
    );
    return headerFrom(response.header);
  }

  /** The state of the replica at `endpoint`, or of any replica. */
  async status(options: CallOptions & { readonly endpoint?: string } = {}): Promise<ReplicaStatus> {
    refuseNullOptions(options, "status");
    const response = await this.calls.unary(
      MaintenanceService.method.status,
      {},
      { ...options, write: false, ...this.#at(options.endpoint), header: ({ header }) => header },
    );
    return statusFrom(response);
  }

  /**
   * A checksum of a replica's data. Replicas with the same data return the same hash for the same revision and
   * compacted revision.
   */
  async hash(
    options: CallOptions & { readonly endpoint?: string; readonly revision?: bigint } = {},
  ): Promise<HashResult> {
    refuseNullOptions(options, "hash");
    const response = await this.calls.unary(
      MaintenanceService.method.hash,
      { revision: revisionField(options.revision ?? 0n, "revision") },
      { ...options, write: false, ...this.#at(options.endpoint), header: ({ header }) => header },
    );
    const { hash, revision, compactedRevision, appliedIndex, header } = response;
    return { header: headerFrom(header), hash, revision, compactedRevision, appliedIndex };
  }

  /** If possible the leader answers, because only the leader knows the progress of the others. */
  async listMembers(options: ListOptions = {}): Promise<MemberList> {
    refuseNullOptions(options, "listMembers");
    return this.#listMembers(options, false);
  }

  /** `asked` is true if a follower has already answered and named the leader. */
  async #listMembers(options: ListOptions & BackgroundOptions, asked: boolean): Promise<MemberList> {
    const { endpoint } = options;
    const at = endpoint === undefined ? { pick: this.calls.pickRead(options) } : this.#at(endpoint);
    const response = await this.calls.unary(
      ClusterService.method.listMembers,
      { consistency: consistencyFrom(options) },
      { ...options, write: false, ...at, header: ({ header }) => header },
    );
    const list = memberListFrom(response);
    const { leaderId, memberId, clusterId } = list.header;
    const urls = list.members.map(({ clientUrl }) => clientUrl);
    this.calls.endpoints.learn({ clusterId, configurationIndex: list.configurationIndex, urls });
    const anywhere = endpoint === undefined && options.consistency !== "serializable";
    if (!anywhere || asked || leaderId === 0n || leaderId === memberId) return list;
    return this.#listMembers(options, true);
  }

  /** Closes all connections. Calls in progress fail. Leases that are not revoked end after their TTL. */
  close(): void {
    void this.calls.close();
  }

  /** For `using`: the same as `close()`. */
  [dispose](): void {
    this.close();
  }

  /**
   * For `await using`: like `close()`, and waits up to a second until the store has closed the client's session. It does
   * not wait for calls in progress.
   */
  async [asyncDispose](): Promise<void> {
    await this.calls.close();
  }

  #at(endpoint: string | undefined): Pick<UnaryOptions<DescMessage>, "pick" | "only"> {
    const { endpoints } = this.calls;
    if (endpoint === undefined) return { pick: (nowMs) => endpoints.any(nowMs) };
    const url = urlField(endpoint, "endpoint");
    return { pick: () => endpoints.at(url), only: true };
  }
}
