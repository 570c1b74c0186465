import { readdirSync } from "node:fs";
import { join } from "node:path";
import type { Client, Lease } from "@rstore/client";
import { SeededRandom } from "@rstore/proto/testing/seeded-random";
import { describe, expect, it } from "vitest";
import type { Cluster } from "../cluster/cluster.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";
import { rstoreJson, stateOf } from "./commands.ts";

interface Entry {
  readonly name: string;
  readonly afterRevision: number;
  readonly revision: number;
}

/** Changes a few keys in every way, and records the state after each revision. */
class History {
  readonly states = new Map<number, readonly string[]>();
  readonly #client: Client;
  readonly #random: SeededRandom;
  readonly #leases: Lease[] = [];

  constructor(client: Client, seed: number) {
    this.#client = client;
    this.#random = new SeededRandom(seed);
  }

  get newest(): number {
    return Math.max(...this.states.keys());
  }

  #below(limit: number): number {
    return Math.floor(this.#random.next() * limit);
  }

  async run(steps: number): Promise<void> {
    for (let step = 0; step < steps; step++) {
      await this.#change(`k${this.#below(12)}`);
      const { revision } = await this.#client.range({ limit: 1, keysOnly: true });
      this.states.set(Number(revision), await stateOf(this.#client));
    }
  }

  async #change(key: string): Promise<void> {
    const client = this.#client;
    const kind = this.#below(10);
    if (kind === 0) await client.delete(key);
    else if (kind === 1) await client.delete("k3", { rangeEnd: "k7" });
    else if (kind === 2) {
      const lease = await client.lease({ ttlMs: 3_600_000 });
      this.#leases.push(lease);
      await client.put(key, "leased", { lease });
    } else if (kind === 3 && this.#leases.length > 0) {
      await this.#leases.splice(this.#below(this.#leases.length), 1)[0]!.revoke();
    } else await client.put(key, "v".repeat(this.#below(300)));
  }

  compact(revision: number): Promise<unknown> {
    return this.#client.compact(BigInt(revision));
  }
}

async function restored(target: string, flags: readonly string[]): Promise<Cluster> {
  const cluster = await clusterForTest(0);
  await rstoreJson(undefined, ["restore", target, "--data-dir", join(cluster.directory, "r1"), ...flags]);
  await (await cluster.addReplica()).ready();
  return cluster;
}

describe("a restored store", () => {
  it("has the state of the revision that was asked for, and clients start anew (D6)", async () => {
    const source = await clusterForTest(1);
    const history = new History(source.client(), 4711);
    const target = join(source.directory, "backups");
    const create = (...flags: string[]) => rstoreJson<Entry>(source, ["backup", "create", target, ...flags]);

    await history.run(40);
    await history.compact(history.newest - 10);
    await history.run(5);
    const full = await create();
    expect(full).toMatchObject({ afterRevision: 0, revision: history.newest });
    // `backup delete` takes this name.
    expect(readdirSync(target)).toEqual([full.name]);
    await history.run(25);
    expect(await create("--incremental")).toMatchObject({ afterRevision: full.revision });
    await history.run(25);
    await history.compact(history.newest - 5);
    // The changes after the last backup were compacted.
    const second = await create("--incremental");
    expect(second.afterRevision).toBe(0);
    await history.run(25);
    expect(await create("--incremental")).toMatchObject({ afterRevision: second.revision });

    const before = [...history.states.keys()].filter((revision) => revision > full.revision + 5);
    for (const revision of [before[0]!, second.revision, history.newest - 3]) {
      const at = [...history.states.keys()].findLast((known) => known <= revision)!;
      const cluster = await restored(target, ["--revision", `${at}`]);
      expect(await stateOf(cluster.client()), `revision ${at}`).toEqual(history.states.get(at));
    }
    const newest = await restored(target, []);
    expect(await stateOf(newest.client())).toEqual(history.states.get(history.newest));
    expect((await newest.client().put("next", "1")).revision).toBe(BigInt(history.newest) + 1_000_000_001n);
    await expect(stateOf(newest.client(), BigInt(history.newest))).rejects.toMatchObject({
      reason: "compacted",
    });
  });
});
