import { expect, test } from "vitest";
import { RstoreError } from "../errors.ts";
import type { Keyspace } from "../keyspace.ts";
import { Queue } from "./queue.ts";

/** Has the job 1, and grants its claim. The next transaction fails. */
function storeFailingWith(failure: RstoreError): Keyspace {
  const job = { key: Buffer.from("job/1"), value: Buffer.from("mail") };
  let isClaimed = false;
  const store = {
    prefix: () => store,
    watch: expect.unreachable,
    lease: async () => ({ ttlMs: 10_000, signal: new AbortController().signal, revoke: async () => {} }),
    range: async ({ prefix }: { prefix: string }) => ({ keyValues: prefix === "job/" ? [job] : [] }),
    txn: async () => {
      if (isClaimed) throw failure;
      isClaimed = true;
      return { succeeded: true, revision: 5n, results: [{}, { keyValue: job }] };
    },
  };
  return store as unknown as Keyspace;
}

test.each(["not-applied", "unknown"] as const)(
  "take says that the task is done if the removal of its job fails with the outcome %s",
  async (outcome) => {
    const facts = { requestId: "7" };
    const queue = new Queue(
      storeFailingWith(new RstoreError("no-leader", "no leader", { outcome, facts })),
      "q",
    );
    await expect(queue.take(() => {})).rejects.toMatchObject({
      reason: "no-leader",
      outcome,
      facts,
      message: expect.stringMatching(/task of job 1 is done.*may be repeated: no leader/),
    });
  },
);
