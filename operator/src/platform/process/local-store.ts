import { unwatchFile, watchFile } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import type { MemberId } from "../../api/v1alpha1/types.ts";
import { drawClusterId } from "../../member/member-id.ts";
import { ReplicaCallError } from "../../member/replica-error.ts";
import type { Handover, PlanInput } from "../../plan/observation.ts";
import { type Plan, plan } from "../../plan/plan.ts";
import type { Step } from "../../plan/step.ts";
import { membersAt, viewFromInput } from "../../plan/view.ts";
import { notObservedStatus } from "../../status/not-observed.ts";
import { statusFrom } from "../../status/status.ts";
import type { Outages } from "../outages.ts";
import type { StatusChange } from "../status-change.ts";
import { StepOutdatedError } from "../step-outdated-error.ts";
import { type ActContext, act } from "./act.ts";
import type { KeeperFile } from "./keeper-file.ts";
import { localAdvice } from "./local-advice.ts";
import { LocalCertificates } from "./local-certificates.ts";
import { type Observation, observe } from "./observe.ts";
import { ReplicaSet } from "./replica-set.ts";
import type { SlotAddress } from "./slot-address.ts";
import { SpecFollower } from "./spec-follower.ts";
import { type StoredResource, withSpec, writeStatusFile } from "./status-file.ts";
import { storeFilePath } from "./store-file.ts";
import { templateFrom } from "./template.ts";

export interface LocalStoreEvents {
  readonly onReplicaLine: (address: SlotAddress, line: string) => void;
  readonly onReplicaNote: (address: SlotAddress, text: string) => void;
  readonly onStep: (step: Step) => void;
  /** A reconcile has ended, and status is written. */
  readonly onTurn: (resource: StoredResource, plan: Plan, input: PlanInput) => void;
  /** A step or a reconcile failed and will be retried. */
  readonly onFailure: (why: string) => void;
  readonly onSpecRefused: (problems: readonly string[]) => void;
  readonly onSpecChanged: (resource: StoredResource, unused: readonly string[]) => void;
}

export interface LocalStoreOptions {
  /** The folder of the store's files and data directories. */
  readonly folder: string;
  readonly resource: StoredResource;
  readonly keeper: KeeperFile;
  /** The script that starts a replica. */
  readonly launcher: string;
  readonly logLevel: string;
  readonly events: LocalStoreEvents;
}

/** Local reconciles are cheap and a person waits, so they follow sooner than on a cluster. */
const actedAgainMs = 100;
const busyAgainMs = 300;
const idleAgainMs = 2_000;
const fileIntervalMs = 250;

/** Reconciles a ReplicatedStore whose replicas are processes on this machine. */
export class LocalStore {
  readonly #options: LocalStoreOptions;
  readonly #replicas: ReplicaSet;
  readonly #spec: SpecFollower;
  readonly #certificates: LocalCertificates | undefined;
  readonly #outages: Outages = new Map();
  readonly #removed = new Map<MemberId, bigint>();
  readonly #handovers: Handover[] = [];
  #resource: StoredResource;
  #running = false;
  #loop: Promise<void> = Promise.resolve();
  #wake: (() => void) | undefined;

  constructor(options: LocalStoreOptions) {
    const { folder, keeper, launcher, logLevel, events } = options;
    this.#options = options;
    this.#resource = options.resource;
    this.#spec = new SpecFollower(folder, keeper);
    this.#certificates = keeper.tls === true ? new LocalCertificates(folder) : undefined;
    this.#replicas = new ReplicaSet({
      folder,
      keeper,
      launcher,
      logLevel,
      certificates: this.#certificates,
      template: templateFrom(options.resource.spec),
      onLine: events.onReplicaLine,
      onNote: (address, text) => {
        events.onReplicaNote(address, text);
        this.#wake?.();
      },
    });
  }

  /** @param onFailure called when the loop itself fails, which is a bug */
  start(onFailure: (error: unknown) => void): void {
    this.#running = true;
    watchFile(storeFilePath(this.#options.folder), { interval: fileIntervalMs }, this.#fileChanged);
    this.#loop = this.#run().catch(onFailure);
  }

  /** Stops all replicas in order, and waits for them. */
  async stop(): Promise<void> {
    this.#end();
    await Promise.all([this.#replicas.stop(), this.#loop]);
  }

  /** Kills all replicas. */
  kill(): void {
    this.#end();
    this.#replicas.kill();
  }

  #end(): void {
    this.#running = false;
    unwatchFile(storeFilePath(this.#options.folder), this.#fileChanged);
    this.#wake?.();
  }

  readonly #fileChanged = (): void => this.#wake?.();

  async #run(): Promise<void> {
    while (this.#running) {
      const againMs = await this.#guardedTurn();
      if (this.#running) await this.#pause(againMs);
    }
  }

  /** An error of the file system, such as a full disk, ends the reconcile but not the replicas. */
  async #guardedTurn(): Promise<number> {
    try {
      return await this.#turn();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
      const { message } = error as Error;
      this.#options.events.onFailure(message);
      this.#writeNotObserved(message);
      return idleAgainMs;
    }
  }

  /** Otherwise the last status, which may be from an earlier run, would pass for the present one. */
  #writeNotObserved(why: string): void {
    const { metadata, status } = this.#resource;
    const { readyReplicas: _readyReplicas, ready: _ready, ...kept } = status;
    try {
      this.#replaceStatus(
        notObservedStatus(kept, { generation: metadata.generation, nowMs: Date.now(), why }),
      );
    } catch {
      // The disk may be full. The failure of the reconcile is already reported.
    }
  }

  async #turn(): Promise<number> {
    const isFileFresh = this.#followSpec();
    // Replicas need the files when they start.
    const tls = await this.#certificates?.administrator(Date.now());
    this.#replicas.tend();
    const wanted = templateFrom(this.#resource.spec);
    const observation = await observe({
      resource: this.#resource,
      replicas: this.#replicas,
      tls,
      wantedHash: wanted.hash,
      outages: this.#outages,
      removed: this.#removed,
      handovers: this.#handovers,
      nowMs: Date.now(),
      drawnClusterId: drawClusterId(),
    });
    if (!this.#running) return 0;
    const { input, version } = observation;
    this.#dropBlankOnNothing(input);
    const planned = this.#plan(input);
    const isDone = await this.#carryOut(planned, observation);
    if (!this.#running) return 0;
    this.#replaceStatus({ ...statusFrom(input, planned, this.#resource.status), version });
    this.#options.events.onTurn(this.#resource, planned, input);
    if (!isDone || isFileFresh) return busyAgainMs;
    if (planned.steps.length > 0) return actedAgainMs;
    return Math.min(planned.requeueAfterSeconds > 2 ? idleAgainMs : busyAgainMs, idleAgainMs);
  }

  #plan(input: PlanInput): Plan {
    const advice = localAdvice({
      folder: this.#options.folder,
      slots: input.slots,
      leader: input.configuration?.leader,
      dataDir: (slot: number) => this.#replicas.address(slot).dataDir,
      clientUrl: (slot: number) => this.#replicas.address(slot).clientUrl,
    });
    return plan({ ...input, advice });
  }

  /** Returns whether the file has just been written and has to be read again soon. */
  #followSpec(): boolean {
    const { events, folder } = this.#options;
    const seen = this.#spec.read(Date.now(), this.#resource.spec);
    if (seen.kind === "refused") events.onSpecRefused(seen.problems);
    if (seen.kind === "changed") {
      const next = withSpec(this.#resource, seen.spec);
      writeStatusFile(folder, next);
      this.#resource = next;
      events.onSpecChanged(next, seen.unused);
    }
    return seen.kind === "fresh";
  }

  /** Restarts a blank replica whose data directory was deleted: everything that it receives would be lost. */
  #dropBlankOnNothing({ slots }: PlanInput): void {
    for (const { index, claim, replica, report } of slots) {
      if (claim !== undefined || replica === undefined || replica.deleting || report.kind !== "blank")
        continue;
      this.#replicas.restart(index, replica.uid, "delete");
    }
  }

  /** Takes the steps in order. A failure ends them, since later steps were planned on the success of earlier ones. */
  async #carryOut({ steps }: Plan, { input, addresses }: Observation): Promise<boolean> {
    const wanted = templateFrom(this.#resource.spec);
    const { events } = this.#options;
    const context: ActContext = {
      input,
      addresses,
      replicas: this.#replicas,
      wanted,
      removed: this.#removed,
      handovers: this.#handovers,
      memberIn: (slot) => {
        const { name, peerUrl, clientUrl } = this.#replicas.address(slot);
        return { name, peerUrl, clientUrl };
      },
      membersAt: (slot) => membersAt(viewFromInput(input), slot),
      writeStatus: (change) => this.#writeStatus(change),
    };
    for (const step of steps) {
      if (!this.#running) return true;
      events.onStep(step);
      try {
        await act(step, context);
      } catch (error) {
        if (!(error instanceof ReplicaCallError || error instanceof StepOutdatedError)) throw error;
        if (this.#running) events.onFailure(error.message);
        return false;
      }
    }
    return true;
  }

  #writeStatus(change: StatusChange): void {
    this.#replaceStatus({ ...this.#resource.status, ...change });
  }

  #replaceStatus(whole: StatusChange): void {
    const status = JSON.parse(JSON.stringify(whole)) as StatusChange;
    if (isDeepStrictEqual(status, this.#resource.status)) return;
    const next = { ...this.#resource, status } as StoredResource;
    writeStatusFile(this.#options.folder, next);
    this.#resource = next;
  }

  async #pause(ms: number): Promise<void> {
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, ms);
      this.#wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
    this.#wake = undefined;
  }
}
