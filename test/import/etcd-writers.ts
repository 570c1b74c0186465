import { setTimeout as timer } from "node:timers/promises";
import { eventually } from "../cluster/eventually.ts";
import { lightLoad } from "../process/writers.ts";
import type { EtcdApi } from "./etcd-server.ts";

/** Four loops that put and delete 50 keys of an etcd until they are stopped. */
export class EtcdWriters {
  readonly #api: EtcdApi;
  readonly #lanes: Promise<void>[];
  #isOver = false;
  writes = 0;

  constructor(api: EtcdApi) {
    this.#api = api;
    this.#lanes = [1, 2, 3, 4].map((lane) => this.#run(lane));
  }

  async #run(lane: number): Promise<void> {
    // Outlives the tests, which compare the keys.
    const { ID: lease } = await this.#api.lease.leaseGrant({ TTL: 3_600n });
    for (let at = 0; !this.#isOver; at++) {
      const key = `work/${(at * lane * 7) % 50}`;
      const kind = at % 7;
      if (kind === 3) await this.#api.kv.deleteRange({ key: Buffer.from(key) });
      else if (kind === 5) await this.#api.put(key, `leased ${lane}.${at}`, lease);
      else await this.#api.put(key, `${lane}.${at}`);
      this.writes++;
      await timer(lightLoad.pauseMs);
    }
  }

  async reach(more: number): Promise<void> {
    const wanted = this.writes + more;
    await eventually(`${more} more writes`, () => this.writes >= wanted);
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#lanes);
  }
}
