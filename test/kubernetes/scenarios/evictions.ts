import type { V1Pod, V1PodDisruptionBudget } from "@rstore/operator/internal/kube/objects";
import { MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { Consistency } from "@rstore/proto/rstore/v1/kv";
import { expect } from "vitest";
import { eventually } from "../../cluster/eventually.ts";
import { clusterAt } from "../../cluster/services.ts";
import { AdminApiError } from "../admin-api.ts";
import { Site, settleMs } from "../site.ts";
import { isDeleting, isReady, uidOf } from "../stand-in/objects.ts";
import type { World } from "../world.ts";

/** Tries to evict all pods in turn without a pause, like drains of all nodes at once. */
class Evictor {
  readonly #site: Site;
  /** The time and pod of each eviction. */
  readonly evicted: string[] = [];
  /** Evictions that cost a half of the configuration its majority. */
  readonly violations: string[] = [];
  refused = 0;
  /** Evictions after which a member reported its configuration. */
  checked = 0;
  /**
   * A new member is evicted once with a mark and once without. The promotion needs all new members at the same time, so
   * evictions without a limit could prevent it for ever.
   */
  readonly #spared = new Set<string>();
  #outgoing = 0;
  #stopped = false;
  #work: Promise<void> = Promise.resolve();

  constructor(site: Site) {
    this.#site = site;
  }

  /** In a joint configuration the outgoing half has the slots below `outgoing`. */
  start(outgoing: number): void {
    this.#outgoing = outgoing;
    this.#spared.clear();
    this.#stopped = false;
    this.#work = this.#run();
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#work;
  }

  async #run(): Promise<void> {
    while (!this.#stopped) {
      for (const pod of await this.#site.pods()) if (!this.#stopped) await this.#evict(pod);
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  }

  async #evict(pod: V1Pod): Promise<void> {
    if (isDeleting(pod) || !isReady(pod)) return;
    const { name = "", namespace = "", resourceVersion, labels } = pod.metadata ?? {};
    const isMarked = labels?.["rstore.dev/voter"] === "true";
    const victim = isMarked ? name : `${name} (not marked)`;
    if (this.#spared.has(victim)) return;
    // The API server reads the labels of a pod once. No operator can stop an eviction that began before the mark.
    const deleteOptions = isMarked ? {} : { preconditions: { resourceVersion } };
    const eviction = {
      apiVersion: "policy/v1",
      kind: "Eviction",
      metadata: { name, namespace },
      deleteOptions,
    };
    try {
      await this.#site.world.admin.create("pods", eviction, "eviction");
    } catch (error) {
      if (!(error instanceof AdminApiError)) throw error;
      this.refused += 1;
      return;
    }
    this.evicted.push(`${new Date().toISOString()} ${victim}`);
    if (Number(name.split("-").at(-1)) >= this.#outgoing) this.#spared.add(victim);
    await this.#look(name);
  }

  /**
   * Each half must keep a majority. While the members are read, an evicted pod may come back and enable a change of
   * voters. So a pod that is ready afterwards counts, too.
   */
  async #look(victim: string): Promise<void> {
    const before = await this.#site.pods();
    const halves = await this.#halves(before);
    if (halves.length > 0) this.checked += 1;
    const pods = [...before, ...(await this.#site.pods()).filter(isReady)];
    const staying = new Set(pods.filter((pod) => !isDeleting(pod)).map(({ metadata }) => metadata?.name));
    for (const half of halves) {
      const left = half.filter((name) => staying.has(name)).length;
      if (left <= half.length / 2) this.violations.push(`${victim}: ${left} of ${half.join(", ")} left`);
    }
  }

  /** The latest configuration that a member knows. A linearizable read would fail when the majority is lost. */
  async #halves(pods: readonly V1Pod[]): Promise<readonly (readonly string[])[]> {
    const lists = await Promise.all(
      pods
        .filter((pod) => isReady(pod) && !isDeleting(pod))
        .map(({ status }) =>
          clusterAt(`http://${status?.podIP}:4001`)
            .listMembers({ consistency: Consistency.SERIALIZABLE })
            .catch(() => []),
        ),
    );
    const [list] = lists.flat().sort((a, b) => Number(b.configurationIndex - a.configurationIndex));
    if (list === undefined) return [];
    const incoming = list.members.filter(({ kind }) => kind === MemberKind.VOTER).map(({ name }) => name);
    const outgoing = Array.from({ length: this.#outgoing }, (_, slot) => `${this.#site.store}-${slot}`);
    return list.joint ? [incoming, outgoing] : [incoming];
  }
}

/** Evictions during every step of a scale-out and a scale-in never cost the majority (E18, E19). */
export function allowsNoEvictionTooMany(world: World): Promise<void> {
  return Site.use(world, "evicted", {}, async (site) => {
    await site.startOperator();
    await site.apply({ replicas: 3 });
    await site.settled(3);
    await site.write("before");
    const evictor = new Evictor(site);
    for (const [from, replicas] of [
      [3, 5],
      [5, 3],
    ] as const) {
      evictor.start(from);
      await site.scale(replicas);
      await site.membersAre(replicas);
      await site.write(`at-${replicas}`);
      await evictor.stop();
      await site.settled(replicas);
    }
    await site.expectWhole(3);
    expect(evictor.violations, `evictions: ${evictor.evicted.join(", ")}`).toEqual([]);
    expect(evictor.checked).toBeGreaterThan(0);
    expect(evictor.refused).toBeGreaterThan(0);
  });
}

async function healthyPods({ world, namespace }: Site): Promise<number | undefined> {
  const [budget] = await world.admin.list<V1PodDisruptionBudget>("poddisruptionbudgets", namespace);
  return budget?.status?.currentHealthy;
}

/** Without a leader no member is ready. The budget must not allow the eviction of all of them. */
export function keepsVotersWithoutLeader(world: World): Promise<void> {
  return Site.use(world, "leaderless", {}, async (site) => {
    await site.startOperator();
    await site.apply({ replicas: 3 });
    await site.settled(3);
    await site.write("before");
    const pods = await site.pods();
    const frozen = pods.slice(1).flatMap((pod) => world.standIn.replicaOf(pod)?.pid ?? []);
    expect(frozen).toHaveLength(2);
    for (const pid of frozen) process.kill(pid, "SIGSTOP");
    try {
      await eventually("no pod to be ready", async () => !(await site.pods()).some(isReady), {
        timeoutMs: settleMs,
        intervalMs: 200,
      });
      // The API server decides by the status of the budget, which follows the pods with a delay.
      await eventually("the budget to count no healthy pod", async () => (await healthyPods(site)) === 0, {
        timeoutMs: settleMs,
        intervalMs: 200,
      });
      for (const { metadata } of pods) {
        const { name = "", namespace = "" } = metadata ?? {};
        const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name, namespace } };
        await expect(world.admin.create("pods", eviction, "eviction")).rejects.toMatchObject({ status: 429 });
      }
    } finally {
      for (const pid of frozen) process.kill(pid, "SIGCONT");
    }
    await site.expectWhole(3);
    expect((await site.pods()).map(uidOf)).toEqual(pods.map(uidOf));
  });
}
