import type { V1Pod } from "@rstore/operator/internal/kube/objects";
import { expect } from "vitest";
import { eventually } from "../../cluster/eventually.ts";
import type { ProxiedCall } from "../api-proxy.ts";
import { Site, settleMs } from "../site.ts";
import type { World } from "../world.ts";

/**
 * Each operator is killed after its first change took effect, before the answer; or it gets the first answer and is
 * killed before its second change.
 */
type Moment = "before the answer" | "before the next change";

/** Kills each operator at the chosen moment and starts the next one at once. */
class Killer {
  kills = 0;
  readonly #site: Site;
  readonly #moment: Moment;
  #isOver = false;
  #next: Promise<void> = Promise.resolve();

  constructor(site: Site, moment: Moment) {
    this.#site = site;
    this.#moment = moment;
  }

  async start(): Promise<void> {
    const way = await this.#site.addWay();
    const versions = new Map<ProxiedCall, string | undefined>();
    let hasChanged = false;
    let isDead = false;
    const kill = (): "hang" => {
      if (isDead) return "hang";
      isDead = true;
      this.kills += 1;
      void operator.cut();
      this.#next = this.start();
      return "hang";
    };
    way.audit.interference = {
      before: async (call) => {
        if (isDead) return "hang";
        if (this.#isOver || !call.isWrite) return "pass";
        if (this.#moment === "before the next change" && hasChanged) return kill();
        versions.set(call, await this.#versionAt(call));
        return "pass";
      },
      after: (call, { status, body }) => {
        if (isDead) return "hang";
        const isChange = call.isWrite && status < 300 && versionOf(body) !== versions.get(call);
        if (this.#isOver || !isChange) return "pass";
        if (this.#moment === "before the answer") return kill();
        hasChanged = true;
        return "pass";
      },
    };
    const operator = await this.#site.runOperator(way);
  }

  /** Stops killing. */
  async end(): Promise<void> {
    this.#isOver = true;
    await this.#next;
  }

  /** The present version of the object in a call. */
  async #versionAt({ method, path }: ProxiedCall): Promise<string | undefined> {
    if (method === "POST") return undefined;
    try {
      const object = await this.#site.world.admin.call<object>("GET", path.replace(/\?.*/, ""));
      return versionOf(JSON.stringify(object));
    } catch {
      return undefined;
    }
  }
}

function versionOf(body: string): string | undefined {
  return (JSON.parse(body) as { metadata?: { resourceVersion?: string } }).metadata?.resourceVersion ?? body;
}

/** The whole life of a store, with an operator that is killed at each change (E3). */
export function survivesItsOperators(world: World, moment: Moment): Promise<void> {
  return Site.use(world, `killed-${moment.replaceAll(" ", "-")}`, {}, (site) => survive(site, moment));
}

async function survive(site: Site, moment: Moment): Promise<void> {
  const killer = new Killer(site, moment);
  const counts: Record<string, number> = {};
  const phase = async (name: string, wait: () => Promise<unknown>) => {
    const before = killer.kills;
    await wait();
    counts[name] = killer.kills - before;
  };
  await killer.start();
  const storage = { size: "1Gi", storageClassName: "standard", whenDeleted: "Delete" } as const;
  await site.apply({ replicas: 3, storage });
  await phase("create", () => site.settled(3));
  await site.write("a");
  await site.scale(5);
  await phase("3 to 5", () => site.expectWhole(5));
  await site.write("b");
  await site.scale(3);
  await phase("5 to 3", () => site.expectWhole(3));
  await site.write("c");
  await phase("replace", async () => {
    await loseVolume(site, 1);
    await site.expectWhole(3);
  });
  await site.world.kubectl.run("delete", "rstore", site.store, "-n", site.namespace, "--wait=false");
  await phase("delete", () => nothingIsLeft(site));
  await killer.end();
  console.log(`operators killed ${moment}: ${JSON.stringify(counts)}`);
  for (const [name, kills] of Object.entries(counts)) expect(kills, name).toBeGreaterThan(0);
}

/** One member is enough: each operator only knows what it has seen itself of the pods that speak TLS. */
export function changesOverToTls(world: World): Promise<void> {
  return Site.use(world, "killed-tls", {}, async (site) => {
    const killer = new Killer(site, "before the answer");
    await killer.start();
    await site.apply({ replicas: 1, tls: { members: "Disabled" } });
    await site.settled(1);
    await site.write("a");
    const before = killer.kills;
    await site.apply({ replicas: 1, tls: { members: "Required" } });
    await site.settled(1);
    expect((await site.pods()).map(requiresTls)).toEqual([true]);
    await site.expectWhole(1);
    await killer.end();
    expect(killer.kills - before).toBeGreaterThan(5);
  });
}

function requiresTls({ spec }: V1Pod): boolean {
  const settings = spec?.containers[0]?.env ?? [];
  return settings.some(({ name, value }) => name === "RSTORE_PEER_TLS" && value === "required");
}

/** Deletes the claim and pod of a slot, and waits for the new member. */
export async function loseVolume(site: Site, slot: number): Promise<void> {
  const member = (await site.read()).status?.members?.find((candidate) => candidate.slot === slot);
  const { kubectl } = site.world;
  const name = `${site.store}-${slot}`;
  await kubectl.run("delete", "pvc", `data-${name}`, "-n", site.namespace, "--wait=false");
  await kubectl.run("delete", "pod", name, "-n", site.namespace, "--wait=false");
  await eventually(
    "the lost member to be another one",
    async () => {
      const { status } = await site.read();
      const now = status?.members?.find(
        (candidate) => candidate.slot === slot && candidate.role !== "Learner",
      );
      return now !== undefined && now.id !== member?.id;
    },
    { timeoutMs: settleMs, intervalMs: 200 },
  );
}

async function nothingIsLeft(site: Site): Promise<void> {
  const { admin } = site.world;
  await eventually(
    "the store and everything of it to be gone",
    async () => {
      const place = { namespace: site.namespace, name: site.store };
      const stores = await admin.read("replicatedstores", place);
      const sets = await admin.list("statefulsets", site.namespace);
      const budgets = await admin.list("poddisruptionbudgets", site.namespace);
      const services = await admin.list("services", site.namespace);
      const left = [...(await site.pods()), ...(await site.claims()), ...sets, ...budgets, ...services];
      if (stores === undefined && left.length === 0) return true;
      throw new Error(left.map(({ metadata }) => metadata?.name).join(", "));
    },
    { timeoutMs: settleMs, intervalMs: 200 },
  );
}
