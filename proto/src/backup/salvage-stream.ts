/* `rstore salvage` sends a request to the replica's program. That prints parts and then a result, as one line of JSON each. */

export interface SalvageRequest {
  /** An empty folder for temporary files. The caller removes it. */
  readonly scratch: string;
}

/** `verified`: the key had this value at the salvaged revision. `uncertain`: it had this value at some time. */
export type Certainty = "verified" | "uncertain" | "lost";

/** Key and value are base64, and the lease is decimal. A lost key has an empty value. */
export interface SalvagedKey {
  readonly certainty: Certainty;
  readonly key: string;
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: string;
}

/** `begin` precedes all keys. */
export type SalvagePart =
  | { readonly type: "progress"; readonly records: number }
  | { readonly type: "begin"; readonly revision: number; readonly clusterId: string }
  | { readonly type: "keys"; readonly keys: readonly SalvagedKey[] };

export interface SalvageResult {
  /** The number of keys that the store had at the salvaged revision. Absent if that record is lost. */
  readonly expectedKeys?: number;
  /** Why writes after the salvaged revision may be missing. */
  readonly laterWrites?: string;
}
