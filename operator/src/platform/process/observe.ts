import { get } from "node:http";
import type { MemberId } from "../../api/v1alpha1/types.ts";
import { type ObservedReplica, observeConfiguration, observeReplica } from "../../member/observe-members.ts";
import type { CallerTls, ReplicaAddress } from "../../member/replica-client.ts";
import type { Handover, PlanInput, Replica, Report, Slot } from "../../plan/observation.ts";
import { forgetHandedOver } from "../handovers.ts";
import { type Outages, reportOf } from "../outages.ts";
import { planSpec } from "../plan-spec.ts";
import type { ReplicaSet } from "./replica-set.ts";
import { slotOfName } from "./slot-address.ts";
import type { StoredResource } from "./status-file.ts";

export interface ObserveParts {
  readonly resource: StoredResource;
  readonly replicas: ReplicaSet;
  /** For calls to the replicas; undefined: they have no TLS. */
  readonly tls: CallerTls | undefined;
  readonly wantedHash: string;
  readonly outages: Outages;
  /** Removed ids, with the index of their removal, from refused changes. */
  readonly removed: ReadonlyMap<MemberId, bigint>;
  /** Recent requests to hand over leadership. */
  readonly handovers: Handover[];
  readonly nowMs: number;
  readonly drawnClusterId: string;
}

export interface Observation {
  readonly input: PlanInput;
  /** Addresses of the running replicas, by slot. */
  readonly addresses: ReadonlyMap<number, ReplicaAddress>;
  /** Version of the replicas, if all have the same. */
  readonly version: string | undefined;
}

type Asked = ObservedReplica & { readonly address: ReplicaAddress; readonly ready: boolean };

const readyTimeoutMs = 1_000;

/** Asks the replicas, and combines their answers with directories and processes. */
export async function observe(parts: ObserveParts): Promise<Observation> {
  const { resource, replicas, tls, wantedHash, nowMs, drawnClusterId } = parts;
  const asked = await askAll(replicas, tls);
  const configuration = await observeConfiguration([...asked.values()], slotOfName, resource.status);
  forgetHandedOver(parts.handovers, configuration?.leader);
  forgetEndedProcesses(parts);
  const removed = [...parts.removed].map(([id, index]) => ({ id, index }));
  const input: PlanInput = {
    now: nowMs,
    generation: resource.metadata.generation,
    deleting: false,
    spec: planSpec(resource.spec),
    status: resource.status,
    slots: replicas.slots().map((slot) => slotFrom(parts, slot, asked.get(slot))),
    configuration: configuration && { ...configuration, removed },
    template: { wanted: wantedHash, current: replicas.templateHash },
    budget: replicas.budget,
    handovers: parts.handovers,
    drawnClusterId,
  };
  const versions = new Set([...asked.values()].flatMap(({ status }) => status?.version ?? []));
  return {
    input,
    addresses: new Map([...asked].map(([slot, { address }]) => [slot, address])),
    version: versions.size === 1 ? [...versions][0] : undefined,
  };
}

/** Asks only ports of running processes: another program may listen on the others. */
async function askAll(replicas: ReplicaSet, tls: CallerTls | undefined): Promise<Map<number, Asked>> {
  const running = replicas.slots().filter((slot) => replicas.process(slot)?.isRunning === true);
  const answers = await Promise.all(
    running.map(async (slot): Promise<[number, Asked]> => {
      const { metricsUrl, name, ...urls } = replicas.address(slot);
      const address = { clientUrl: urls.clientUrl, peerUrl: urls.peerUrl, tls };
      const [observed, ready] = await Promise.all([
        observeReplica(address, { name, peerUrl: address.peerUrl }),
        isReady(metricsUrl),
      ]);
      if (observed.answer !== undefined) replicas.process(slot)?.noteAnswer();
      return [slot, { ...observed, address, ready }];
    }),
  );
  return new Map(answers);
}

function slotFrom(parts: ObserveParts, index: number, asked: Asked | undefined): Slot {
  const { replicas } = parts;
  const uid = replicas.claim(index);
  const process = replicas.process(index);
  return {
    index,
    kept: index < replicas.kept,
    // A local directory can only be lost by deletion, and then there is no claim.
    ...(uid === undefined
      ? {}
      : { claim: { uid, deleting: false, lost: false, attachableElsewhere: false } }),
    ...(process === undefined ? {} : { replica: replicaFrom(process, asked) }),
    node: { state: "ok" },
    report: reportAt(parts, index, asked),
  };
}

type Process = NonNullable<ReturnType<ReplicaSet["process"]>>;

function replicaFrom(process: Process, asked: Asked | undefined): Replica {
  const waiting = process.waiting ?? (process.hasAnswered ? undefined : "Starting");
  return {
    uid: process.uid,
    madeAt: process.madeAt,
    ready: process.isRunning && asked?.ready === true,
    deleting: process.isStopping,
    templateHash: process.templateHash,
    ...(waiting === undefined ? {} : { waiting }),
  };
}

function reportAt(
  { replicas, outages, nowMs }: ObserveParts,
  index: number,
  asked: Asked | undefined,
): Report {
  const process = replicas.process(index);
  return reportOf(outages, {
    uid: outageKey(replicas, index),
    observed: asked,
    damage: process?.damage,
    unreadySince: asked?.ready === true ? undefined : 0,
    nowMs,
  });
}

/** From the readiness probe. */
function isReady(metricsUrl: string): Promise<boolean> {
  return new Promise((resolve) => {
    const request = get(`${metricsUrl}/readyz`, { agent: false, timeout: readyTimeoutMs }, (response) => {
      response.resume();
      resolve(response.statusCode === 200);
    });
    request.on("timeout", () => request.destroy());
    request.on("error", () => resolve(false));
  });
}

function outageKey(replicas: ReplicaSet, index: number): string {
  return replicas.process(index)?.uid ?? `slot ${index}`;
}

/** Removes outdated entries. Otherwise a slot whose process has ended would count as silent since an earlier outage. */
function forgetEndedProcesses({ replicas, outages }: ObserveParts): void {
  const known = new Set(replicas.slots().map((index) => outageKey(replicas, index)));
  for (const key of outages.keys()) if (!known.has(key)) outages.delete(key);
}
