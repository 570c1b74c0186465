import type { Permission } from "../apply/access-change.ts";
import { KeySet } from "./key-set.ts";
import type { Need } from "./needs.ts";

/** The role that may do everything, as in etcd. The user of the same name can't lose it while access control is on. */
export const ROOT = "root";

export interface LeasedKeys {
  /** Whether the set has every key that is attached to the lease. */
  areWithin(lease: bigint, keys: KeySet): boolean;
}

/** What one user may do. */
export class Rights {
  readonly #user: string;
  readonly #roles: ReadonlySet<string>;
  readonly #read: KeySet;
  readonly #write: KeySet;

  constructor(user: string, roles: readonly string[], permissions: readonly Permission[]) {
    this.#user = user;
    this.#roles = new Set(roles);
    this.#read = new KeySet(permissions.filter(({ right }) => right !== "write"));
    this.#write = new KeySet(permissions.filter(({ right }) => right !== "read"));
  }

  get isRoot(): boolean {
    return this.#roles.has(ROOT);
  }

  /** The first right that the user lacks; undefined if there is none. */
  missing(needs: readonly Need[], leased: LeasedKeys): Need | undefined {
    return needs.find((need) => !this.#has(need, leased));
  }

  #has(need: Need, leased: LeasedKeys): boolean {
    if (need.type === "replica") return false;
    if (this.isRoot) return true;
    switch (need.type) {
      case "read":
        return this.#read.includes(need.range);
      case "write":
        return this.#write.includes(need.range);
      case "write-leased":
        return leased.areWithin(need.lease, this.#write);
      case "user":
        return need.name === this.#user;
      case "role":
        return this.#roles.has(need.name);
      case "root":
        return false;
    }
  }
}
