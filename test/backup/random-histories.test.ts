import { createHash } from "node:crypto";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { SeededRandom } from "@rstore/proto/testing/seeded-random";
import { formatId } from "@rstore/proto/words/ids";
import { Applier } from "@rstore/replica/internal/apply/applier";
import type { Store } from "@rstore/replica/internal/mvcc/store";
import { decodeConfiguration } from "@rstore/replica/internal/raft/confchange/codec";
import { recover } from "@rstore/replica/internal/restore/recover";
import { restore } from "@rstore/replica/internal/restore/restore";
import type { ReplicaConfig } from "@rstore/replica/internal/runtime/config";
import type { StateReads } from "@rstore/replica/internal/runtime/replica-api";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { framesOf } from "../../client/src/cli/backup/restore-backup.ts";
import { openBackups } from "../../client/src/cli/backup/restore-command.ts";
import { runCli } from "../../client/src/testing/cli-run.ts";
import { removeScratch, scratchDirectory } from "../cluster/reaper.ts";
import { RandomStore } from "./random-store.ts";
import { serveBackups } from "./serve-backups.ts";
import { contentsOf, copyState } from "./store-contents.ts";

/** Set these variables to search longer or to repeat a failure. CI tries other histories for each commit. */
const { RSTORE_BACKUP_SEED, RSTORE_BACKUP_RUNS = "20", RSTORE_SAMPLE_BY = "" } = process.env;
const firstSeed = Number(
  RSTORE_BACKUP_SEED ?? createHash("sha256").update(RSTORE_SAMPLE_BY).digest().readUInt32BE(),
);
const runs = Number(RSTORE_BACKUP_RUNS);
const timeoutMs = Math.max(runs, 20) * 30_000;

const BEGAN_MS = Date.parse("2026-05-04T10:00:00Z");
const RAISED_BY = 1_000_000_000n;

/** The store notes its revision this often. */
const NOTED_EVERY_MS = 10_000;

const failed = (error: Error): never => {
  throw error;
};

const configOf = (dataDir: string) =>
  ({ dataDir, name: "a", peerAdvertise: "http://a:1", clientAdvertise: "http://a:2" }) as ReplicaConfig;

/** State that takes no revision. */
function unrevisedOf({ access, leases }: Pick<StateReads, "access" | "leases">) {
  const { isEnabled } = access;
  const rules = { isEnabled, users: access.users(), roles: access.roles(), issuers: access.issuers() };
  return { rules, leases: leases.list(0n, 1000) };
}

const tokenKeys = new Set<string>();

/** Expects a new signing key after each restore. Two stores with the same key would accept each other's tokens. */
function expectOwnTokenKey(rules: RandomStore["rules"]): void {
  if (rules?.isEnabled !== true) return;
  const { tokenKey } = rules;
  expect(tokenKey).toHaveLength(32);
  const key = Buffer.from(tokenKey).toString("hex");
  expect(tokenKeys).not.toContain(key);
  tokenKeys.add(key);
}

/** A backup as the command line reports it, and what the store had besides keys when it was made. */
interface Made {
  readonly unrevised: ReturnType<typeof unrevisedOf>;
  readonly name: string;
  readonly afterRevision: number;
  readonly revision: number;
  readonly timeMs: number;
}

/** A store and its backups, one after the other. */
class BackedUp {
  readonly store: RandomStore;
  made: readonly Made[] = [];
  readonly #random: SeededRandom;
  readonly #folder: string;

  constructor(store: RandomStore, random: SeededRandom, folder: string) {
    this.store = store;
    this.#random = random;
    this.#folder = folder;
  }

  /** Makes copies and increments at random moments, while the store changes. */
  async live(): Promise<void> {
    const { store } = this;
    await serveBackups(store, async (url) => {
      for (let left = 2 + this.#random.below(5); left > 0; left--) {
        // Empty stores and increments without changes take other paths through a restore.
        store.change(this.#random.chance(0.3) ? 0 : this.#random.below(60));
        await this.#backUp(url);
        if (this.#random.chance(0.2)) await this.#tidy(1 + this.#random.below(600));
      }
      store.change(this.#random.below(10));
    });
  }

  async #backUp(url: string): Promise<void> {
    // Two backups of a millisecond would have the same name.
    this.store.nowMs += 1;
    vi.setSystemTime(this.store.nowMs);
    const state = { timeMs: this.store.nowMs, unrevised: unrevisedOf(this.store) };
    const kind = this.#random.chance(0.8) ? ["--incremental"] : [];
    const words = ["--endpoints", url, "-o", "json", "backup", "create", this.#folder, ...kind];
    const { stdout, stderr } = await runCli(words);
    expect(stderr).toMatch(/^(no changes can follow revision \d+ .*\n)?$/);
    this.made = [...this.made, { ...(JSON.parse(stdout) as Made), ...state }];
  }

  /** What is left begins with a full copy from before the time that is kept. */
  async #tidy(keptSeconds: number): Promise<void> {
    const words = ["-o", "json", "backup", "delete", this.#folder, "--keep", `${keptSeconds}s`];
    const { deleted } = JSON.parse((await runCli(words)).stdout) as { readonly deleted: readonly Made[] };
    const left = this.made.filter(({ name }) => !deleted.some((one) => name.endsWith(one.name)));
    expect(this.made.length - left.length).toBe(
      deleted.filter(({ name }) => name.startsWith(formatId(this.store.clusterId))).length,
    );
    const own = readdirSync(this.#folder).filter((name) => name.startsWith(formatId(this.store.clusterId)));
    expect(own.sort()).toEqual(left.map(({ name }) => name).sort());
    if (left.length === this.made.length) return;
    this.made = left;
    expect(left[0]).toMatchObject({ afterRevision: 0 });
    expect(left[0]!.timeMs).toBeLessThanOrEqual(this.store.nowMs - keptSeconds * 1000);
  }

  /** The first and the last revision that can be restored from each full copy and its increments. */
  get #chains(): readonly (readonly [from: number, to: number])[] {
    return this.made.flatMap(({ afterRevision, revision }, at) => {
      if (afterRevision > 0) return [];
      const next = this.made.findIndex((one, later) => later > at && one.afterRevision === 0);
      return [[revision, this.made.at(next === -1 ? -1 : next - 1)!.revision] as const];
    });
  }

  /** Restores a random state, compares it, and returns it as the first state of another store. */
  async restoreSome(dataDir: string): Promise<RandomStore> {
    const { store } = this;
    const random = this.#random;
    const [from, to] = this.#chains[random.below(this.#chains.length)]!;
    const asked = from + random.below(to - from + 1);
    const beganMs = this.made[0]!.timeMs;
    const time = beganMs + random.below(store.nowMs - beganMs + 20_000);
    const goal = [{}, { revision: BigInt(asked) }, { time }][random.below(3)]!;

    const said: string[] = [];
    const context = { io: { cwd: "/", env: {} }, progress: (line: string) => said.push(line) };
    const flags = { cluster: formatId(store.clusterId), raiseRevision: RAISED_BY, ...goal };
    const source = await openBackups(context as never, this.#folder, flags);
    const { revision } = source;
    if ("revision" in goal) expect(revision).toBe(asked);
    else if ("time" in goal) this.#expectTime(revision, goal.time, said);
    else expect(revision).toBe(this.made.at(-1)!.revision);

    const raised = BigInt(source.newest) + RAISED_BY;
    const chunks = (async function* () {
      for await (const frame of framesOf(source.parts, raised)) yield* frame;
    })();
    await restore(configOf(dataDir), chunks, failed);
    const wanted = { revision, ...("time" in goal && { timeMs: goal.time }) };
    if (random.chance(0.7)) return this.#compare(dataDir, { ...wanted, raised });

    // A recovery from the restored disk changes nothing but the revision.
    const recovered = `${dataDir}-recovered`;
    await recover(configOf(recovered), { from: dataDir, raiseRevision: String(RAISED_BY) }, failed);
    return this.#compare(recovered, { ...wanted, raised: raised + RAISED_BY });
  }

  /** No change after the time is there, and it is said if one is missing that came more than some seconds before it. */
  #expectTime(revision: number, timeMs: number, said: readonly string[]): void {
    const { proposedMs } = this.store;
    expect(proposedMs.get(revision) ?? 0).toBeLessThanOrEqual(timeMs);
    const missingMs = proposedMs.get(revision + 1) ?? Number.POSITIVE_INFINITY;
    if (missingMs < timeMs - NOTED_EVERY_MS)
      expect(said.join()).toContain("no backup has the changes between");
  }

  async #compare(
    dataDir: string,
    { raised, ...goal }: { raised: bigint; revision: number; timeMs?: number },
  ): Promise<RandomStore> {
    const { clusterId, base } = await copyState(dataDir);
    const { store } = new Applier({ backend: base.fork(), clusterId, decodeConfiguration });
    expect([store.revision, store.compactedRevision]).toEqual([raised, raised]);
    const restored = new RandomStore(this.#random, { clusterId, nowMs: this.store.nowMs, base });
    this.#compareUnrevised(restored, store, goal);
    expectOwnTokenKey(restored.rules);
    expect(contentsOf(store, raised)).toEqual(this.store.at(goal.revision));
    return restored;
  }

  /** Users and leases have no revisions. A restore takes them from the last backup that it reads, if possible before the time. */
  #compareUnrevised(
    restored: RandomStore,
    store: Store,
    { revision, timeMs: wantedMs = Number.POSITIVE_INFINITY }: { revision: number; timeMs?: number },
  ): void {
    const used = this.made.filter(
      (one) => one.revision >= revision && (one.afterRevision > 0 || one.revision === revision),
    );
    const end = Math.min(...used.map((one) => one.revision));
    const possible = used.filter((one) => one.revision === end);
    const last = possible.findLast(({ timeMs }) => timeMs <= wantedMs) ?? possible[0]!;
    const keys = [...store.live({ start: new Uint8Array(0), end: new Uint8Array(0) })];
    const attached = keys.map(({ state }) => state.lease).filter((lease) => lease !== 0n);
    const leases = [...new Set([...last.unrevised.leases, ...attached])].sort();
    expect(unrevisedOf(restored)).toEqual({ ...last.unrevised, leases });
    for (const lease of leases) {
      const own = keys.filter(({ state }) => state.lease === lease).map(({ key }) => Buffer.from(key));
      expect(restored.leases.keys(lease, new Uint8Array(0), 1000).map(Buffer.from)).toEqual(own);
    }
  }
}

async function live(seed: number): Promise<void> {
  const random = new SeededRandom(seed);
  const folder = scratchDirectory("histories");
  const backups = join(folder, "backups");
  let store = new RandomStore(random, { clusterId: 0xc1n, nowMs: BEGAN_MS });
  for (const generation of ["first", "second"]) {
    const backedUp = new BackedUp(store, random, backups);
    await backedUp.live();
    for (let at = 0; at < 3; at++) store = await backedUp.restoreSome(join(folder, `${generation}-${at}`));
  }
  removeScratch(folder);
}

beforeEach(() => void vi.useFakeTimers({ toFake: ["Date"] }));
afterEach(() => void vi.useRealTimers());

test(
  `a restored store equals the source at its revision, whatever happened in it and during its backups (first seed ${firstSeed})`,
  async () => {
    for (let run = 0; run < runs; run++) {
      const seed = firstSeed + run;
      await live(seed).catch((error: Error) => {
        const command = "npx vitest run --root test backup/random-histories.test.ts";
        error.message += `\nrepeat with: RSTORE_BACKUP_SEED=${seed} RSTORE_BACKUP_RUNS=1 ${command}`;
        throw error;
      });
    }
  },
  timeoutMs,
);
