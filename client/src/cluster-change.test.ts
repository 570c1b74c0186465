import { create } from "@bufbuild/protobuf";
import { OperationSchema, TxnResponseSchema } from "@rstore/proto/rstore/v1/kv";
import { expect, test } from "vitest";
import { runCli } from "./testing/cli-run.ts";
import { clientOf, failure, replica } from "./testing/client-harness.ts";
import { FakeStore } from "./testing/fake-store.ts";
import type { Transaction } from "./transact.ts";

/** All stores have the same revisions, so every compare holds. A transaction has one put. */
function storeOf(value: string, hasSessions: boolean): FakeStore {
  const store = new FakeStore();
  store.hasSessions = hasSessions;
  const apply = store.apply.bind(store);
  for (const key of ["p/a", "p/b", "p/c"]) {
    const put = { key: Buffer.from(key), value: Buffer.from(value) };
    apply(create(OperationSchema, { operation: { case: "put", value: put } }));
  }
  store.apply = (one) => {
    if (one.operation.case !== "txn") return apply(one);
    const { success, requestId } = one.operation.value;
    Object.assign(success[0]!.operation.value!, { requestId });
    const result = apply(success[0]!);
    if (result.case === "error") return result;
    return { case: "txn", value: create(TxnResponseSchema, { succeeded: true }) };
  };
  return store;
}

/** A client with a session. After `change`, its address leads to another cluster. */
async function twoClusters(hasSessions = true) {
  const fake = await replica({}, storeOf("old", hasSessions));
  const other = storeOf("new", hasSessions);
  const client = clientOf([fake]);
  await client.delete("none");
  const change = (): undefined => {
    fake.clusterId = 0xc2n;
    fake.store = other;
  };
  return { fake, client, change };
}

const changed = /began in cluster \w+, and now cluster 0+c2 answers/;

test("transact does not overwrite a value that it has read in another cluster", async () => {
  const { client, change } = await twoClusters();
  await client.transact(async (tx) => {
    tx.put("p/a", `${await tx.getText("p/a")}+`);
    change();
  });
  expect(await client.getText("p/a")).toBe("new+");
});

test("transact does not mix the reads of two clusters", async () => {
  const { client, change } = await twoClusters();
  const values = await client.transact(async (tx) => {
    const first = await tx.getText("p/a");
    change();
    return [first, await tx.getText("p/b")];
  });
  expect(values).toEqual(["new", "new"]);
});

test("transact names the other cluster if no attempt is left", async () => {
  const { client, change } = await twoClusters();
  const work = async (tx: Transaction) => {
    tx.put("p/a", `${await tx.getText("p/a")}+`);
    change();
  };
  const error = await failure(client.transact(work, { attemptsMax: 1 }));
  expect(error).toMatchObject({ reason: "compare-failed", outcome: "not-applied" });
  expect(error.message).toMatch(changed);
});

test("deletePages deletes nothing in another cluster than that of its read", async () => {
  const { fake, client, change } = await twoClusters();
  fake.hooks.batch = change;
  expect((await failure(client.deletePages({ prefix: "p/" }).next())).message).toMatch(changed);
  expect((await client.range()).count).toBe(3n);
});

test("deletePages without a session fails after a step in another cluster", async () => {
  const { fake, client, change } = await twoClusters(false);
  fake.hooks.batch = change;
  const steps = client.deletePages({ prefix: "p/" });
  await steps.next();
  expect((await failure(steps.next())).message).toMatch(changed);
});

test("deletePages can begin in a new cluster while the client has a session of the old one", async () => {
  const { client, change } = await twoClusters();
  change();
  expect((await client.deletePages({ prefix: "p/" }).next()).value?.deleted).toBe(3n);
});

test("del stops when another cluster answers between its steps", async () => {
  const { fake, client, change } = await twoClusters(false);
  const { store } = fake;
  const { revision } = store;
  store.deleteMaxKeys = 2;
  const header = fake.header.bind(fake);
  fake.header = () => {
    if (store.revision > revision) change();
    return header();
  };
  const run = await runCli(["--endpoints", fake.url, "--timeout", "40s", "del", "p/", "--prefix"]);
  expect(run.stderr).toMatch(changed);
  expect(run.stderr).toMatch(/2 keys were deleted.*#two-clusters/);
  expect(run.code).not.toBe(0);
  expect((await client.range()).count).toBe(3n);
});
