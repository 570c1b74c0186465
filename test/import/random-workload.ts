import type { SeededRandom } from "@rstore/proto/testing/seeded-random";
import type { EtcdApi } from "./etcd-server.ts";

/** Makes random changes below a prefix: puts, deletes, transactions, leases and keys of a lock. */
export class RandomWorkload {
  readonly #api: EtcdApi;
  readonly #prefix: string;
  readonly #random: SeededRandom;
  readonly #leases: bigint[] = [];
  #nextId = 1_000n;

  constructor(api: EtcdApi, prefix: string, random: SeededRandom) {
    this.#api = api;
    this.#prefix = prefix;
    this.#random = random;
  }

  async run(changes: number): Promise<void> {
    for (let at = 0; at < changes; at++) await this.#change();
  }

  #change(): Promise<unknown> {
    const [api, random] = [this.#api, this.#random];
    const key = Buffer.from(`${this.#prefix}${random.below(30)}`);
    const value = Buffer.from(String(random.below(3)));
    const at = random.below(8);
    const lease = this.#leases[at];
    if (lease === undefined) return this.#grant();
    const lockKey = Buffer.from(`${this.#prefix}lock/${lease.toString(16)}`);
    const changes = [
      () => api.put(key, value),
      () => api.put(key, value, lease),
      () => api.put(lockKey, "", lease),
      () => api.kv.deleteRange({ key: random.chance(0.5) ? key : lockKey }),
      () => api.kv.deleteRange({ key, rangeEnd: Buffer.from(`${key}5`) }),
      () => api.lease.leaseRevoke({ ID: this.#leases.splice(at, 1)[0]! }),
      () =>
        api.kv.txn({
          success: [
            { request: { case: "requestDeleteRange", value: { key } } },
            { request: { case: "requestPut", value: { key: lockKey, value, lease } } },
          ],
        }),
    ];
    return changes[random.below(changes.length)]!();
  }

  async #grant(): Promise<void> {
    const ID = this.#nextId++ * (this.#random.chance(0.5) ? 1n : -1n);
    await this.#api.lease.leaseGrant({ ID, TTL: 3_600n });
    this.#leases.push(ID);
  }
}
