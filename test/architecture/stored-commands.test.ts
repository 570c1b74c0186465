import type { AccessChange } from "@rstore/replica/internal/apply/access-change";
import { encodeCommandBatch } from "@rstore/replica/internal/apply/command";
import type { WriteOperation, WriteResult } from "@rstore/replica/internal/apply/operation";
import { isKnownToAll } from "@rstore/replica/internal/apply/operation-version";
import { encodeResult } from "@rstore/replica/internal/apply/result-codec";
import { expect, it } from "vitest";

/** The fields of a command, the first cluster version that has it, and its bytes. */
type Sample<Fields> = readonly [fields: Fields, version: number, hex: string];
type Samples<Union extends Record<Tag, string>, Tag extends string> = {
  readonly [Command in Union as Command[Tag]]: Sample<Omit<Command, Tag>>;
};

const [key, value] = [Uint8Array.of(0xaa), Uint8Array.of(0xbb)];
const range = { start: key, end: value };
const read = {
  ...range,
  type: "range",
  revision: 1n,
  limit: 2,
  keysOnly: true,
  countOnly: false,
  sort: { by: "value", descending: true },
  minModRevision: 3n,
  maxModRevision: 4n,
  minCreateRevision: 5n,
  maxCreateRevision: 6n,
} as const;
const compare = { ...range, relation: "less", target: "lease", operand: 7n } as const;

/** A new command needs a sample here, and a new cluster version if the newest one is released (ADR 15). */
const operations: Samples<Exclude<WriteOperation, { type: "access" }>, "type"> = {
  put: [
    { key, value, lease: 0n, previous: true, expectedModRevision: 1n },
    1,
    "010301aa01bb0000000000000001",
  ],
  delete: [{ ...range, previous: true, expectedModRevision: undefined }, 1, "020901aa01bb"],
  compact: [{ revision: 1n }, 1, "03000000000000000001"],
  txn: [
    { compares: [compare], success: [read], failure: [] },
    3,
    "04000103040101aa01bb000000000000000701ff0b01aa01bb0204010304050600",
  ],
  "lease-grant": [{ lease: 1n, ttlMs: 2 }, 3, "0500000000000000000102"],
  "lease-renew": [{ lease: 1n }, 3, "06000000000000000001"],
  "lease-revoke": [{ lease: 1n }, 3, "07000000000000000001"],
  "session-open": [{ session: 1n, ttlMs: 2 }, 3, "0800000000000000000102"],
  "session-close": [{ session: 1n }, 3, "09000000000000000001"],
  expire: [{ kind: "session", id: 1n }, 3, "0a00010000000000000001"],
  "raise-revision": [{ revision: 1n }, 3, "0b000000000000000001"],
};

const accessChanges: Samples<AccessChange, "action"> = {
  enable: [{ tokenKey: key }, 3, "0c000001aa"],
  disable: [{}, 3, "0c0001"],
  "add-user": [{ user: "u", password: "p" }, 3, "0c000201750170"],
  "set-password": [{ user: "u", password: "p" }, 3, "0c000301750170"],
  "delete-user": [{ user: "u" }, 3, "0c00040175"],
  "grant-role": [{ user: "u", role: "r" }, 3, "0c000501750172"],
  "revoke-role": [{ user: "u", role: "r" }, 3, "0c000601750172"],
  "add-role": [{ role: "r" }, 3, "0c00070172"],
  "delete-role": [{ role: "r" }, 3, "0c00080172"],
  "grant-keys": [{ role: "r", permission: { ...range, right: "readwrite" } }, 3, "0c0009017202020101aa01bb"],
  "revoke-keys": [{ role: "r", range }, 3, "0c000a017202000101aa01bb"],
  "set-issuer": [{ issuer: "i", audience: "a", keys: "k" }, 3, "0c000b01690161016b"],
  "delete-issuer": [{ issuer: "i" }, 3, "0c000c0169"],
};

type OptionalFields<Command> = Command extends unknown
  ? { [Field in keyof Command]-?: object extends Pick<Command, Field> ? Field : never }[keyof Command]
  : never;

/** The digest is not stored, and a lease of 0 is left out. */
type StoredOption = Exclude<OptionalFields<WriteOperation>, "digest"> | "lease";

const put = { type: "put", key, value, lease: 0n, previous: false, expectedModRevision: undefined } as const;

/** A new optional field needs a sample here. */
const options: Record<StoredOption, Sample<WriteOperation>> = {
  lease: [{ ...put, lease: 1n }, 3, "010401aa01bb0000000000000001"],
  request: [
    { ...put, request: { session: 1n, sequence: 3, floor: 2 } },
    3,
    "01100000000000000001030201aa01bb",
  ],
  caller: [{ ...put, caller: { user: "u", permissionsRevision: 2 } }, 3, "012001750201aa01bb"],
  keepValue: [{ ...put, value: new Uint8Array(), keepValue: true }, 3, "014001aa00"],
  keepLease: [{ ...put, keepLease: true }, 3, "018001aa01bb"],
};

const commands = [
  ...Object.entries(options).map(([field, [operation, version, hex]]) => {
    return { name: `${operation.type} with ${field}`, operation, version, hex };
  }),
  ...Object.entries(operations).map(([type, [fields, version, hex]]) => {
    return { name: type, operation: { type, ...fields } as WriteOperation, version, hex };
  }),
  ...Object.entries(accessChanges).map(([action, [fields, version, hex]]) => {
    const change = { action, ...fields } as AccessChange;
    return { name: action, operation: { type: "access", change } as const, version, hex };
  }),
];

const keepBytes =
  "Stored data and older replicas use these bytes. Add new names at the end of a list, and write new fields only from a new cluster version on (docs/adr/0015-cluster-version.md)";

const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");
const headerBytes = encodeCommandBatch({ originTimeMs: 0, operations: [] }).length;

it.each(commands)("a command keeps its bytes in the log: $name", ({ operation, hex }) => {
  const entry = encodeCommandBatch({ originTimeMs: 0, operations: [operation] });
  expect(hexOf(entry.subarray(headerBytes)), keepBytes).toBe(hex);
});

it.each(commands)(
  "a command is proposed only from its cluster version on: $name",
  ({ operation, version }) => {
    const advice = "An older replica ends at this command. Correct replica/src/apply/operation-version.ts";
    if (version > 1) expect(isKnownToAll([operation], version - 1), advice).toBe(false);
    expect(isKnownToAll([operation], version)).toBe(true);
  },
);

/** The forms in which the command of a client reaches the log. */
function formsOf(operation: WriteOperation): Record<string, WriteOperation> {
  const forms = {
    "in a session": { ...operation, request: options.request[0].request },
    "of a user": { ...operation, caller: options.caller[0].caller },
  };
  if (operation.type !== "put" && operation.type !== "delete" && operation.type !== "txn") return forms;
  const txn = { type: "txn", compares: [], success: [], failure: [] } as const;
  return {
    ...forms,
    "in the success steps of a transaction": { ...txn, success: [operation] },
    "in the failure steps of a transaction": { ...txn, failure: [operation] },
    ...(operation.type === "put" && { "with a lease": { ...operation, lease: 1n } }),
  };
}

it("an older feature of a command does not hide the cluster version of a newer one", () => {
  const tooEarly = commands.flatMap(({ name, operation, version }) =>
    Object.entries(formsOf(operation))
      .filter(([, form]) => isKnownToAll([form], version - 1))
      .map(([how]) => `${name} ${how}`),
  );
  const advice =
    "An older replica ends at these commands. In replica/src/apply/operation-version.ts, look for the newest feature first, also in the steps of a transaction";
  expect(tooEarly, advice).toEqual([]);
});

// Names are stored by their position in a list. These are the last ones of cluster version 3, so an insertion moves them.
it.each<[WriteResult, string]>([
  [{ type: "access", accessRevision: 1 }, "0d01"],
  [{ type: "refused", refusal: { reason: "access", problem: "issuer-not-found" } }, "0c0d09"],
  [{ type: "refused", refusal: { reason: "limit", subject: "access_max_bytes", limit: 1 } }, "0c090501"],
])("a result keeps its bytes in a session: %j", (result, hex) => {
  expect(hexOf(encodeResult(result)), keepBytes).toBe(hex);
});
