import type { MemberId } from "../api/v1alpha1/types.ts";
import type { Handover } from "../plan/observation.ts";
import { AppliedObjects } from "../platform/kubernetes/applied-objects.ts";
import type { BackupMemory } from "../platform/kubernetes/backup/keep-backup.ts";
import type { StoreCertificates } from "../platform/kubernetes/keep-certificates.ts";
import type { ReadPlaces } from "../platform/kubernetes/read-places.ts";
import type { StoreObjects } from "../platform/kubernetes/read-store-objects.ts";
import type { ReadEvents } from "../platform/kubernetes/read-warnings.ts";
import type { Store } from "../platform/kubernetes/store.ts";
import type { Outages } from "../platform/outages.ts";
import type { LeftAccessCheck } from "./access-left-on.ts";

export interface AccessCheck {
  readonly generation: number;
  readonly checkedMs: number;
  /** An attempt for this generation has succeeded. */
  readonly isApplied: boolean;
  /** Problems with `spec.access`, and since when each has lasted, in milliseconds since the epoch. */
  readonly problems: ReadonlyMap<string, number>;
}

export type StoreName = Pick<Store, "namespace" | "name">;

/** State of a store between reconciles. Losing it does no harm. */
export interface StoreMemory {
  readonly uid: string;
  readonly outages: Outages;
  readonly readEvents: ReadEvents;
  readPlaces?: ReadPlaces | undefined;
  readonly removed: Map<MemberId, bigint>;
  readonly handovers: Handover[];
  /** Every attempt of the latched step was refused. */
  isChangeRefused: boolean;
  readonly applied: AppliedObjects;
  /** Absent: the store has no certificates, or they were not read yet. */
  certificates?: StoreCertificates | undefined;
  /** Absent: the store has no backups. */
  backup?: BackupMemory | undefined;
  /** Certificate of the authority that clients trust; absent: it is unknown. */
  authority?: string | undefined;
  /** The last check of `spec.access`. */
  access?: AccessCheck | undefined;
  /** The last check of a store without `spec.access`. */
  leftAccess?: LeftAccessCheck | undefined;
  /** When all certificates were last checked. */
  securedMs: number;
  /** Pods whose peer port speaks TLS, by uid. */
  securePods: ReadonlySet<string>;
  /** Objects of the last reconcile, if it left nothing to do. */
  rest?: StoreObjects | undefined;
  /** A field of status that the API server dropped at the last write. */
  droppedField?: string | undefined;
  /** Error of the last reconcile. */
  failure?: string | undefined;
  /** Steps of the last reconcile. When they repeat, they are not reported again. */
  steps: ReadonlySet<string>;
}

/** The memory of each store. */
export class StoreMemories {
  readonly #memories = new Map<string, StoreMemory>();
  readonly #gone: (store: StoreName, uid: string) => void;

  /** @param gone called for each store that is forgotten */
  constructor(gone: (store: StoreName, uid: string) => void) {
    this.#gone = gone;
  }

  /** The memory of the resource that has the name now. */
  of(store: Pick<Store, "namespace" | "name" | "uid">): StoreMemory {
    const { uid } = store;
    const known = this.find(store);
    if (known?.uid === uid) return known;
    this.forget(store);
    const fresh: StoreMemory = {
      uid,
      outages: new Map(),
      readEvents: new Map(),
      removed: new Map(),
      handovers: [],
      isChangeRefused: false,
      applied: new AppliedObjects(),
      securedMs: Number.NEGATIVE_INFINITY,
      securePods: new Set(),
      steps: new Set(),
    };
    this.#memories.set(nameOf(store), fresh);
    return fresh;
  }

  find(store: StoreName): StoreMemory | undefined {
    return this.#memories.get(nameOf(store));
  }

  forget(store: StoreName): void {
    const before = this.find(store);
    if (before === undefined) return;
    this.#memories.delete(nameOf(store));
    this.#gone(store, before.uid);
  }
}

export function nameOf({ namespace, name }: StoreName): string {
  return `${namespace}/${name}`;
}
