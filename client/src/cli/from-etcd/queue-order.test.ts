import { expect, test } from "vitest";
import { QueueOrder } from "./queue-order.ts";

/** The keys that must be created again if etcd has created them in this order, and rstore in the reverse one. */
function misplacedOf(...names: string[]): string[] {
  const queues = new QueueOrder();
  for (const [at, name] of names.entries()) {
    const [key, lease, revision] = [Buffer.from(name), BigInt(name.at(-1)!), BigInt(at + 1)];
    queues.add({ key, value: key, lease, createRevision: revision, modRevision: revision }, 100n - revision);
  }
  return [...queues.misplaced()].map(({ key }) => Buffer.from(key).toString());
}

test("the holders of unrelated locks are not created again", () => {
  expect(misplacedOf("db/1", "db2/2", "a/b/3", "a/c/4", "db/5")).toEqual(["db/5"]);
});

test.each([
  [["db/users/1", "db/2"], ["db/2"]],
  [["db/1", "db/users/2"], ["db/users/2"]],
  [
    ["db/a/x/1", "other/2", "db/b/3", "db/a/4", "db/5"],
    ["db/b/3", "db/a/4", "db/5"],
  ],
])("a lock shares its order with the locks under its name: %j", (names, misplaced) => {
  expect(misplacedOf(...names)).toEqual(misplaced);
});
