import type * as z from "zod";
import type { specSchema } from "./spec-schema.ts";
import type { statusSchema } from "./status-schema.ts";

type Immutable<T> = T extends readonly (infer E)[]
  ? readonly Immutable<E>[]
  : T extends object
    ? { readonly [K in keyof T]: Immutable<T[K]> }
    : T;

/** 16 lower-case hexadecimal digits, as replicas print their ids. */
export type MemberId = string;
export type ClusterId = string;
/** RFC 3339 in UTC. */
export type Timestamp = string;

/** The spec of a `ReplicatedStore` as users write it. Absent fields have defaults. */
export type ReplicatedStoreSpec = Immutable<z.input<typeof specSchema>>;
export type ClaimPolicy = "Retain" | "Delete";
export type ReplacementMode = "Automatic" | "Manual";
/** Who sets the user and groups of pods. */
export type RunAs = "Fixed" | "Platform";

export type ReplicatedStoreStatus = Immutable<z.output<typeof statusSchema>>;
type StatusField<K extends keyof ReplicatedStoreStatus> = NonNullable<ReplicatedStoreStatus[K]>;

export type BootstrapStatus = StatusField<"bootstrap">;
export type DiskConflict = StatusField<"diskConflict">;
export type RestoreStatus = StatusField<"restore">;
export type RecoveryStatus = StatusField<"recovery">;
export type ResolvedImage = StatusField<"image">;
export type ScaleOutStatus = StatusField<"scaleOut">;

export type MemberStatus = StatusField<"members">[number];
export type MemberHealth = MemberStatus["health"];
export type MemberRole = MemberStatus["role"];

/** A disruptive step. Written before the step, and cleared when its effect is observed. */
export type Change = StatusField<"change">;
export type ChangeKind = Change["kind"];

export type Condition = StatusField<"conditions">[number];
export type ConditionType = Condition["type"];
export type ConditionStatus = Condition["status"];

export interface ReplicatedStore {
  readonly apiVersion: "rstore.dev/v1alpha1";
  readonly kind: "ReplicatedStore";
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly uid?: string;
    readonly generation?: number;
    readonly resourceVersion?: string;
    readonly deletionTimestamp?: Timestamp;
    readonly finalizers?: readonly string[];
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly managedFields?: readonly { readonly fieldsV1?: object }[];
  };
  readonly spec: ReplicatedStoreSpec;
  readonly status?: ReplicatedStoreStatus;
}
