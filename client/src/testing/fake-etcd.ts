import * as http2 from "node:http2";
import type { AddressInfo } from "node:net";
import type { MessageInitShape } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { Event_EventType, type EventSchema, type KeyValueSchema } from "@rstore/proto/etcd/kv";
import {
  KV,
  Lease,
  Maintenance,
  type RangeRequest,
  Watch,
  type WatchRequest,
  type WatchResponseSchema,
} from "@rstore/proto/etcd/rpc";

type KeyValue = MessageInitShape<typeof KeyValueSchema> & { readonly key: Uint8Array };
type Response = MessageInitShape<typeof WatchResponseSchema>;

/** An etcd in memory with its whole history. A watch sends events when its caller requests the progress. */
export class FakeEtcd {
  /** The change of each revision, from revision 2. */
  readonly #events: { readonly type: Event_EventType; readonly kv: KeyValue }[] = [];
  readonly #server: http2.Http2Server;
  readonly #sessions = new Set<http2.ServerHttp2Session>();
  readonly leases = new Set<bigint>();
  compacted = 0n;
  /** Runs before each answer to a range. */
  onRange: (request: RangeRequest) => unknown = () => {};
  /** Runs before a watch is created. */
  onWatch: () => unknown = () => {};
  /** Returns the errors in the status of the member, such as its alarms. */
  statusErrors: () => string[] = () => [];
  /** Like etcd 3.5.7, answers a progress request before it sends the events. */
  isEarly = false;

  constructor() {
    const adapter = connectNodeAdapter({
      routes: (router) => {
        router.service(KV, { range: (request) => this.#range(request) });
        router.service(Lease, {
          leaseTimeToLive: ({ ID }) => ({ ID, TTL: this.leases.has(ID) ? 60n : -1n, grantedTTL: 60n }),
        });
        router.service(Maintenance, { status: () => ({ errors: this.statusErrors() }) });
        router.service(Watch, { watch: (requests) => this.#watch(requests) });
      },
    });
    this.#server = http2.createServer(adapter);
    this.#server.on("session", (session) => this.#sessions.add(session));
  }

  async start(): Promise<this> {
    await new Promise<void>((resolve) => this.#server.listen(0, "127.0.0.1", resolve));
    return this;
  }

  async stop(): Promise<void> {
    for (const session of this.#sessions) session.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  get revision(): bigint {
    return BigInt(this.#events.length) + 1n;
  }

  put(key: string, value: string, lease = 0n): void {
    this.#add(Event_EventType.PUT, { key: Buffer.from(key), value: Buffer.from(value), lease });
  }

  delete(key: string): void {
    this.#add(Event_EventType.DELETE, { key: Buffer.from(key) });
  }

  #add(type: Event_EventType, kv: KeyValue): void {
    this.#events.push({ type, kv: { ...kv, modRevision: this.revision + 1n } });
  }

  async #range({ key, rangeEnd, revision, limit, keysOnly }: RangeRequest) {
    await this.onRange({ key, rangeEnd, revision, limit } as RangeRequest);
    const header = { revision: this.revision };
    if (revision !== 0n && revision < this.compacted) {
      throw new ConnectError("mvcc: required revision has been compacted", Code.OutOfRange);
    }
    const keys = new Map<string, KeyValue>();
    for (const { type, kv } of this.#events.slice(0, Number(revision || this.revision) - 1)) {
      const id = Buffer.from(kv.key).toString("latin1");
      if (type === Event_EventType.PUT) keys.set(id, kv);
      else keys.delete(id);
    }
    const [first, end] = [key, rangeEnd].map((bytes) => Buffer.from(bytes));
    const isToEnd = end!.equals(Buffer.of(0));
    const all = [...keys.values()]
      .filter((kv) => Buffer.compare(kv.key, first!) >= 0 && (isToEnd || Buffer.compare(kv.key, end!) < 0))
      .sort((a, b) => Buffer.compare(a.key, b.key));
    const page = limit === 0n ? all : all.slice(0, Number(limit));
    // etcd 3.7 leaves out the leases with the values.
    const kvs = keysOnly ? page.map((kv) => ({ ...kv, value: new Uint8Array(0), lease: 0n })) : page;
    return { header, kvs, more: kvs.length < all.length, count: BigInt(all.length) };
  }

  async *#watch(requests: AsyncIterable<WatchRequest>): AsyncGenerator<Response, void, undefined> {
    await this.onWatch();
    let next = 0n;
    for await (const { requestUnion } of requests) {
      const header = { revision: this.revision };
      if (requestUnion.case === "createRequest") {
        next = requestUnion.value.startRevision;
        yield { header, created: true };
      }
      if (next <= this.compacted) {
        yield { header, canceled: true, compactRevision: this.compacted, cancelReason: "compacted" };
        return;
      }
      if (requestUnion.case !== "progressRequest") continue;
      const events: MessageInitShape<typeof EventSchema>[] = this.#events.slice(Number(next) - 2);
      next = this.revision + 1n;
      if (this.isEarly) yield { header };
      if (events.length > 0) yield { header, events };
      if (!this.isEarly) yield { header };
    }
  }
}
