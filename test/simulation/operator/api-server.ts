import type { ReplicatedStoreStatus } from "@rstore/operator/internal/api/v1alpha1/types";
import type { PlanSpec } from "@rstore/operator/internal/plan/observation";
import { CallFailed, type SimResource } from "./types.ts";

/** The number of old versions of the resource that can still be read. */
const HISTORY = 12;

interface Kept {
  readonly atUs: number;
  readonly resource: SimResource;
}

/** Stores the resource. A write must be based on the present version. */
export class ApiServer {
  readonly #now: () => number;
  #resource: SimResource;
  #history: Kept[] = [];
  /** Every version, for restores. */
  readonly #backups: Kept[] = [];
  /** How often the resource was restored. */
  restores = 0;
  /** Called after a change outside of status. */
  onEdit: () => void = () => {};

  constructor(nowUs: () => number, spec: PlanSpec, wantedTemplate: string) {
    this.#now = nowUs;
    this.#resource = { uid: "store-1", generation: 1, spec, status: {}, version: 1, wantedTemplate };
    this.#keep();
  }

  get resource(): SimResource {
    return this.#resource;
  }

  /** The resource at an earlier time, if that version is still stored. */
  resourceAt(atUs: number): SimResource {
    return (this.#history.findLast((kept) => kept.atUs <= atUs) ?? this.#history[0]!).resource;
  }

  /** Throws {@link CallFailed} on a conflict. */
  writeStatus(version: number, status: ReplicatedStoreStatus): SimResource {
    if (version !== this.#resource.version) throw new CallFailed("conflict: the resource was written since");
    const plain = JSON.parse(JSON.stringify(status)) as ReplicatedStoreStatus;
    this.#write({ status: plain });
    return this.#resource;
  }

  editSpec(spec: PlanSpec): void {
    this.#write({ spec, generation: this.#resource.generation + 1 });
    this.onEdit();
  }

  editTemplate(wantedTemplate: string): void {
    this.#write({ wantedTemplate, generation: this.#resource.generation + 1 });
    this.onEdit();
  }

  /** The resource is deleted and created again, without a status. */
  recreate(spec: PlanSpec): void {
    const uid = `store-${this.#resource.version + 1}`;
    this.#write({ spec, uid, generation: 1, status: {} });
    this.#history = [];
    this.#keep();
    this.onEdit();
  }

  /** Sets spec and status back to an earlier time. Versions from before the restore can't be read any more. */
  restore(atUs: number): void {
    this.restores += 1;
    this.#write((this.#backups.findLast((kept) => kept.atUs <= atUs) ?? this.#backups[0]!).resource);
    this.#history = this.#history.slice(-1);
    this.onEdit();
  }

  #write(change: Partial<SimResource>): void {
    this.#resource = { ...this.#resource, ...change, version: this.#resource.version + 1 };
    this.#keep();
  }

  #keep(): void {
    const kept = { atUs: this.#now(), resource: this.#resource };
    this.#backups.push(kept);
    this.#history.push(kept);
    if (this.#history.length > HISTORY) this.#history.shift();
  }
}
