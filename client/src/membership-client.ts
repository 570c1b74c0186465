import type { DescMessage, DescMethodUnary, MessageInitShape, MessageShape } from "@bufbuild/protobuf";
import { MemberKind as WireMemberKind } from "@rstore/proto/rstore/v1/cluster";
import { MembershipService } from "@rstore/proto/rstore/v1/membership";
import { connectWith } from "./connection.ts";
import { Endpoints } from "./endpoints.ts";
import { callablePeerUrl, normalPeerUrl, peerPortError, pickPeerPort, requiresTls } from "./peer-url.ts";
import type { CallOptions, TlsOptions } from "./types.ts";
import { callUnary, type UnaryOptions } from "./unary.ts";

/** The identity of a replica, from its disk. */
export interface Identity {
  readonly memberId: bigint;
  /** 0n if it belongs to no cluster. */
  readonly clusterId: bigint;
  readonly name: string;
  readonly peerUrl: string;
  readonly clientUrl: string;
  /** How often this member was started on this disk. */
  readonly incarnation: bigint;
  readonly removed: boolean;
  /** With `removed`: the index of the committed configuration that no longer contains the member. */
  readonly removedIndex: bigint;
  readonly version: string;
}

/** A member of the requested configuration. */
export interface TargetMember {
  readonly id: bigint;
  /** An empty name or URL keeps the present value. */
  readonly name: string;
  readonly peerUrl: string;
  readonly clientUrl: string;
  readonly kind: "voter" | "learner";
}

/** Covers the time to catch up and to commit two configurations. */
const changeTimeoutMs = 30_000;
const defaultTimeoutMs = 5_000;

/** Administrative calls to the peer port of one replica. */
export class MembershipClient {
  readonly peerUrl: string;
  readonly #endpoints: Endpoints;
  readonly #pick: UnaryOptions<DescMessage>["pick"];
  readonly #timeoutMs: number;

  /** For `givenUrl` see {@link pickPeerPort}. */
  constructor(
    peerUrl: string,
    { timeoutMs, tls, connectTimeoutMs }: PeerCallOptions = {},
    givenUrl = peerUrl,
  ) {
    this.peerUrl = normalPeerUrl(peerUrl);
    this.#endpoints = new Endpoints(
      [this.peerUrl],
      connectWith({ ...(tls && { tls }), ...(connectTimeoutMs && { connectTimeoutMs }) }),
    );
    this.#pick = pickPeerPort(this.#endpoints, givenUrl, this.peerUrl);
    this.#timeoutMs = timeoutMs ?? defaultTimeoutMs;
  }

  async identity(options: CallOptions = {}): Promise<Identity> {
    const answer = await this.#call(MembershipService.method.getIdentity, {}, options, false);
    const { $typeName: _typeName, $unknown: _unknown, bootstrapping: _bootstrapping, ...identity } = answer;
    return identity;
  }

  /** Creates a cluster on this blank replica. Repeating the call with the same ids succeeds. */
  async bootstrap(clusterId: bigint, memberId: bigint, options: CallOptions = {}): Promise<void> {
    const request = { clusterId, memberId };
    await this.#call(MembershipService.method.bootstrap, request, { ...options, isIdempotent: true }, true);
  }

  /**
   * Only the leader accepts it. It is not retried, because another member may lead by then. Returns the index of the
   * configuration then in force.
   */
  async changeMembership(
    expectedConfigurationIndex: bigint,
    target: readonly TargetMember[],
    options: CallOptions = {},
  ): Promise<bigint> {
    const members = target.map(({ kind, ...member }) => ({
      ...member,
      kind: kind === "voter" ? WireMemberKind.VOTER : WireMemberKind.LEARNER,
    }));
    const answer = await this.#call(
      MembershipService.method.changeMembership,
      { expectedConfigurationIndex, members },
      { ...options, timeoutMs: options.timeoutMs ?? changeTimeoutMs, isRetried: false },
      true,
    );
    return answer.configurationIndex;
  }

  /**
   * Permits one more replica to join with the token of this SHA-256. Only the leader accepts it. Returns whether its
   * cluster asks replicas for a token.
   */
  async invite(tokenDigest: Uint8Array, ttlMs: number, options: CallOptions = {}): Promise<boolean> {
    const request = { tokenDigest, ttlMs: BigInt(Math.ceil(ttlMs)) };
    const answer = await this.#call(
      MembershipService.method.invite,
      request,
      { ...options, isAtLeader: true },
      false,
    );
    return answer.needed;
  }

  /** Transfers leadership. If `targetId` is 0n, the voter with the most complete log becomes leader. */
  async transferLeadership(
    targetId: bigint,
    options: CallOptions = {},
  ): Promise<{ readonly leaderId: bigint; readonly term: bigint }> {
    const { leaderId, term } = await this.#call(
      MembershipService.method.transferLeadership,
      { targetId },
      { ...options, isAtLeader: true },
      true,
    );
    return { leaderId, term };
  }

  /** Sets aside the data of a removed member. Returns the new id of the replica. */
  async reset(
    clusterId: bigint,
    memberId: bigint,
    removedIndex: bigint,
    options: CallOptions = {},
  ): Promise<bigint> {
    const request = { clusterId, memberId, removedIndex };
    const answer = await this.#call(MembershipService.method.reset, request, options, true);
    return answer.memberId;
  }

  close(): void {
    void this.#endpoints.close();
  }

  #call<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    options: CallOptions & Pick<UnaryOptions<O>, "isIdempotent" | "isRetried" | "isAtLeader">,
    write: boolean,
  ): Promise<MessageShape<O>> {
    return callUnary(this.#endpoints, method, request, {
      ...options,
      timeoutMs: options.timeoutMs ?? this.#timeoutMs,
      write,
      unknownAdvice: "it may still be done: look at the members before you repeat it",
      pick: this.#pick,
      only: true,
      header: () => undefined,
    });
  }
}

export interface PeerCallOptions {
  readonly timeoutMs?: number;
  readonly tls?: TlsOptions | undefined;
  readonly connectTimeoutMs?: number;
}

/** Calls one replica and then closes the connection. With options for TLS, it uses TLS if the port speaks it. */
export async function withMembershipClient<T>(
  peerUrl: string,
  call: (client: MembershipClient) => Promise<T>,
  options: PeerCallOptions = {},
): Promise<T> {
  const { timeoutMs = defaultTimeoutMs, tls } = options;
  const url = await callablePeerUrl(peerUrl, tls, timeoutMs);
  const client = new MembershipClient(url, options, peerUrl);
  try {
    if (tls === undefined) await expectPlainPort(client, timeoutMs);
    return await call(client);
  } catch (error) {
    throw peerPortError(error);
  } finally {
    client.close();
  }
}

/** A port that requires TLS refuses every attempt. Without this check a call would be repeated until its deadline. */
async function expectPlainPort(client: MembershipClient, timeoutMs: number): Promise<void> {
  try {
    await client.identity({ timeoutMs: Math.min(timeoutMs, 1_000) });
  } catch (error) {
    // After other errors the call itself gives the reason.
    if (requiresTls(error)) throw error;
  }
}
