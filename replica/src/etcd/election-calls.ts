import { Code, ConnectError } from "@connectrpc/connect";
import type {
  CampaignRequest,
  CampaignResponse,
  LeaderKey,
  LeaderRequest,
  LeaderResponse,
  ProclaimRequest,
  ProclaimResponse,
  ResignRequest,
  ResignResponse,
} from "@rstore/proto/etcd/v3election";
import type { CallOptions } from "../runtime/replica-api.ts";
import type { LongContext } from "./call-table.ts";
import { headerFrom, messageFromKeyValue } from "./convert.ts";
import type { EtcdParts } from "./etcd-parts.ts";
import { followChanges, isDeletion } from "./follow-changes.ts";
import { keyRangeFrom } from "./key-range.ts";
import type { KvCalls } from "./kv-calls.ts";
import { oldestOf, putIfCreatedAt, type Turns } from "./turns.ts";

/** The calls of etcd's Election service. */
export class ElectionCalls {
  readonly #parts: EtcdParts;
  readonly #kv: KvCalls;
  readonly #turns: Turns;

  constructor(parts: EtcdParts, kv: KvCalls, turns: Turns) {
    this.#parts = parts;
    this.#kv = kv;
    this.#turns = turns;
  }

  async campaign({ name, lease, value }: CampaignRequest, context: LongContext): Promise<CampaignResponse> {
    const turn = await this.#turns.take({ name, lease, value }, context);
    const leader: LeaderKey = {
      $typeName: "v3electionpb.LeaderKey",
      name,
      key: turn.key,
      rev: turn.revision,
      lease: turn.lease,
    };
    return { $typeName: "v3electionpb.CampaignResponse", header: this.#header(), leader };
  }

  async proclaim({ leader, value }: ProclaimRequest, call: CallOptions): Promise<ProclaimResponse> {
    const { key, rev, lease } = given(leader);
    const { succeeded, header } = await this.#kv.txn(putIfCreatedAt(key, rev, value, lease), call);
    if (!succeeded) throw electionError("not leader");
    return { $typeName: "v3electionpb.ProclaimResponse", header: header! };
  }

  async leader({ name }: LeaderRequest, call: CallOptions): Promise<LeaderResponse> {
    const { kvs, header } = await this.#kv.range(oldestOf(name), call);
    if (kvs[0] === undefined) throw electionError("no leader");
    return { $typeName: "v3electionpb.LeaderResponse", header: header!, kv: kvs[0] };
  }

  async resign({ leader }: ResignRequest, call: CallOptions): Promise<ResignResponse> {
    const { key, rev } = given(leader);
    const { header } = await this.#turns.leave({ key, revision: rev }, call);
    return { $typeName: "v3electionpb.ResignResponse", header: header! };
  }

  /** Yields the present leader, then each value that it proclaims, and then the following leaders. */
  async *observe({ name }: LeaderRequest, context: LongContext): AsyncGenerator<LeaderResponse> {
    const { api } = this.#parts;
    const request = oldestOf(name);
    const candidates = keyRangeFrom(request.key, request.rangeEnd);
    for (;;) {
      const { kvs, header } = await this.#turns.readQueue(request, context);
      const [kv] = kvs;
      if (kv !== undefined) yield { $typeName: "v3electionpb.LeaderResponse", header: header!, kv };
      const watched = kv === undefined ? candidates : { start: kv.key, end: undefined };
      for await (const event of followChanges(api, watched, header!.revision + 1n, context)) {
        if (kv === undefined || isDeletion(event)) break;
        const changed = messageFromKeyValue(event.keyValue);
        yield {
          $typeName: "v3electionpb.LeaderResponse",
          header: headerFrom(api.answerState(), changed.modRevision),
          kv: changed,
        };
      }
    }
  }

  #header() {
    return headerFrom(this.#parts.api.answerState());
  }
}

function given(leader: LeaderKey | undefined): LeaderKey {
  if (leader === undefined) throw new ConnectError('"leader" field must be provided', Code.Unknown);
  return leader;
}

function electionError(text: string): ConnectError {
  return new ConnectError(`election: ${text}`, Code.Unknown);
}
