import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { ReplicaClient } from "../../member/replica-client.ts";
import { replicaAddresses } from "./replica-addresses.ts";
import { storeFrom } from "./store.ts";

/** The deadlines that a replica of such a store is told for its identity, its status and the members. */
async function deadlinesOfQuestions(electionTimeoutSeconds: number): Promise<number[]> {
  const deadlinesMs: number[] = [];
  const server = createServer((request, response) => {
    deadlinesMs.push(Number(request.headers["connect-timeout-ms"]));
    response.writeHead(200, { "content-type": "application/proto" }).end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const addresses = replicaAddresses({
    store: storeFrom({
      apiVersion: "rstore.dev/v1alpha1",
      kind: "ReplicatedStore",
      metadata: { name: "demo", namespace: "shop", uid: "u-1" },
      spec: { raft: { electionTimeoutSeconds } },
    }),
    objects: { pods: new Map([[0, { status: { podIP: "127.0.0.1" } }]]) },
    addressOf: () => ({ clientUrl: url, peerUrl: url }),
  });
  const replica = new ReplicaClient(addresses.get(0)!);
  await Promise.all([replica.identity(), replica.status(), replica.listMembers()]);
  return deadlinesMs;
}

it.each([
  [1, 2000],
  [2.0004, 2000],
  [4, 4000],
  [60, 5000],
])("with an election timeout of %d s, a replica has %d ms to answer", async (seconds, deadlineMs) => {
  expect(await deadlinesOfQuestions(seconds)).toEqual([deadlineMs, deadlineMs, deadlineMs]);
});
