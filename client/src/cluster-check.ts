import { create, fromBinary } from "@bufbuild/protobuf";
import {
  ClusterService,
  ListMembersRequestSchema,
  ListMembersResponseSchema,
} from "@rstore/proto/rstore/v1/cluster";
import { Consistency } from "@rstore/proto/rstore/v1/kv";
import { AttemptError, attemptErrorFrom } from "./attempt-error.ts";
import { idText } from "./bytes.ts";
import { encode } from "./encode.ts";
import { noAnswerText } from "./error-texts.ts";
import { nextRequestId } from "./request-id.ts";
import type {
  Channel,
  CloseCause,
  Connect,
  LastRequest,
  ReplicaConnection,
  StreamedAnswer,
  StreamOptions,
} from "./transport.ts";

/** How long a caller waits for the check. In a browser this is also the wait for an address that drops connections. */
const waitMaxMs = 2_000;
/** The check outlasts its callers. Otherwise the client would ask a slow member again and again, and never use it. */
const checkMaxMs = 5_000;

/**
 * Connections that check the cluster before the first call if its members advertised the address. From where the client
 * runs, another store may be at that address, such as `127.0.0.1:4001` of another machine.
 */
export function connectToCluster(connect: Connect): Connect {
  return (url, onSilent, clusterOf) => {
    const connection = connect(url, onSilent);
    return clusterOf === undefined ? connection : new CheckedConnection(url, connection, clusterOf);
  };
}

class CheckedConnection implements ReplicaConnection {
  readonly #url: string;
  readonly #connection: ReplicaConnection;
  readonly #clusterOf: () => bigint | undefined;
  /** The channel that is checked, and the result. */
  #channel: Channel | undefined;
  #check: Promise<void> | undefined;
  #isChecked = false;

  constructor(url: string, connection: ReplicaConnection, clusterOf: () => bigint | undefined) {
    this.#url = url;
    this.#connection = connection;
    this.#clusterOf = clusterOf;
  }

  get inflight(): number {
    return this.#connection.inflight;
  }

  get ready(): Channel | undefined {
    const { ready } = this.#connection;
    return this.#isChecked && ready === this.#channel ? ready : undefined;
  }

  async open(): Promise<Channel> {
    const channel = await this.#connection.open();
    if (channel !== this.#channel) {
      this.#channel = channel;
      this.#isChecked = false;
      this.#check = this.#expectCluster(channel);
    }
    if (!this.#isChecked) await this.#waitForCheck();
    return channel;
  }

  async #waitForCheck(): Promise<void> {
    const late = Promise.withResolvers<never>();
    const timer = setTimeout(() => {
      late.reject(new AttemptError("deadline-exceeded", noAnswerText(this.#url, false), { applied: "no" }));
    }, waitMaxMs);
    try {
      await Promise.race([this.#check, late.promise]);
    } finally {
      clearTimeout(timer);
    }
  }

  async #expectCluster(channel: Channel): Promise<void> {
    try {
      const expected = this.#clusterOf() ?? 0n;
      const found = expected === 0n ? expected : await clusterAt(channel);
      if (found !== expected) throw this.#wrongCluster(found, expected);
      if (channel === this.#channel) this.#isChecked = true;
    } catch (error) {
      if (channel === this.#channel) this.#channel = undefined;
      throw attemptErrorFrom(error).notApplied();
    }
  }

  #wrongCluster(found: bigint, expected: bigint): AttemptError {
    const message = `${this.#url}, which a member of cluster ${idText(expected)} advertises, belongs to cluster ${idText(found)}: give each replica a --client-advertise that leads to it from here`;
    return new AttemptError("unavailable", message, { applied: "no", endpointFailed: true });
  }

  async stream(path: string, body: Uint8Array, options: StreamOptions): Promise<StreamedAnswer> {
    await this.open();
    return this.#connection.stream(path, body, options);
  }

  endSilence(failure: string): void {
    this.#connection.endSilence(failure);
  }

  close(last: readonly LastRequest[] = [], cause?: CloseCause): Promise<void> {
    return this.#connection.close(this.ready === undefined ? [] : last, cause);
  }
}

/** The cluster of a replica, also without a leader and for callers without a login. */
async function clusterAt(channel: Channel): Promise<bigint> {
  const { listMembers } = ClusterService.method;
  const request = create(ListMembersRequestSchema, { consistency: Consistency.SERIALIZABLE });
  const answer = await channel.call(
    `/${ClusterService.typeName}/${listMembers.name}`,
    encode(ListMembersRequestSchema, request),
    {
      timeoutMs: checkMaxMs,
      serverTimeoutMs: checkMaxMs,
      requestId: nextRequestId(),
    },
  );
  return fromBinary(ListMembersResponseSchema, answer).header?.clusterId ?? 0n;
}
