import { type DescMethod, isMessage, type Message } from "@bufbuild/protobuf";
import { Auth, KV, Lease, TxnRequestSchema } from "@rstore/proto/etcd/rpc";
import { Election } from "@rstore/proto/etcd/v3election";
import { Lock } from "@rstore/proto/etcd/v3lock";
import type { ReplicaApi } from "../runtime/replica-api.ts";
import { etcdError } from "./errors.ts";
import { isSerializableTxn } from "./kv-calls.ts";

const CHECK_EVERY_MS = 100;

const writes: ReadonlySet<DescMethod> = new Set([
  KV.method.put,
  KV.method.deleteRange,
  KV.method.compact,
  Lease.method.leaseGrant,
  Lease.method.leaseRevoke,
  Lock.method.unlock,
  Election.method.proclaim,
  Election.method.resign,
]);

/**
 * Refuses a unary call that requires a leader if the member knows none. Two cases have the grace period of a stream:
 * - The member is starting, and the call is a write or a transaction that waits for the leader. Unlike an etcd, a replica
 *   accepts connections before it knows the leader.
 *   Reads have no grace period: Go's client retries them, and a serializable read would return old data without waiting.
 * - The call is a login. Go's client logs in whenever a watch connects again, and ends the watch if the login fails.
 */
export function assertLeader(
  api: Pick<ReplicaApi, "answerState" | "isLongCutOff" | "isStarting">,
  method: DescMethod,
  request: Message,
): void {
  if (api.answerState().leaderId !== 0n) return;
  const goesToLeader = isMessage(request, TxnRequestSchema)
    ? !isSerializableTxn(request)
    : writes.has(method);
  const hasGrace = (api.isStarting() && goesToLeader) || method === Auth.method.authenticate;
  if (!hasGrace || api.isLongCutOff()) throw etcdError("noLeader");
}

/** Aborts streams that require a leader when the member has had none for three election timeouts, as etcd does. */
export class LeaderCheck {
  readonly #api: Pick<ReplicaApi, "isLongCutOff">;
  readonly #streams = new Set<AbortController>();
  /** Runs while there are streams. */
  #timer: NodeJS.Timeout | undefined;

  constructor(api: Pick<ReplicaApi, "isLongCutOff">) {
    this.#api = api;
  }

  /** Throws if the member is already cut off. */
  add(stream: AbortController): void {
    if (this.#api.isLongCutOff()) throw etcdError("noLeader");
    this.#streams.add(stream);
    this.#timer ??= setInterval(() => this.#check(), CHECK_EVERY_MS).unref();
  }

  delete(stream: AbortController): void {
    this.#streams.delete(stream);
    if (this.#streams.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #check(): void {
    if (!this.#api.isLongCutOff()) return;
    const error = etcdError("noLeader");
    for (const stream of this.#streams) stream.abort(error);
  }
}
