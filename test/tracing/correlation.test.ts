import { Client } from "@rstore/client";
import { describe, expect, it } from "vitest";
import { useCluster } from "../cluster/use-cluster.ts";

/** The log lines of a replica with this request id, by message id. */
function linesOf(log: string, request: string): Map<string, Readonly<Record<string, unknown>>> {
  const lines = log
    .split("\n")
    .filter((line) => line.startsWith("{") && line.includes(request))
    .map((line) => JSON.parse(line) as Record<string, unknown>);
  return new Map(lines.map((line) => [String(line.msgId), line]));
}

describe("the id of a request", { timeout: 60_000 }, () => {
  // The first test needs the same leader throughout, also on a busy machine.
  const settings = { logLevel: "debug", logFormat: "json", electionTimeoutMs: 10_000 } as const;
  const cluster = useCluster(3, { settings });

  it("is in the logs from the client's call through a follower to the apply on the leader", async () => {
    const [leader, follower] = [await cluster().leader(), await cluster().follower()];
    // Without a session: the response that opens one names the leader, which would then get the write directly.
    const client = new Client({ endpoints: [follower.clientUrl], discover: false, exactlyOnce: false });
    const secret = "a-value-that-no-log-holds";
    await client.put("a-key-that-no-log-holds", secret, { requestId: "order-17" });
    client.close();
    // The last line is logged after the response.
    await expect
      .poll(() => [...linesOf(follower.log(), "order-17").keys()])
      .toEqual(["request.received", "request.forwarded", "request.answered"]);
    const led = linesOf(leader.log(), "order-17");
    expect([...led.keys()]).toEqual(["request.accepted", "request.proposed", "request.applied"]);
    expect(led.get("request.applied")!.index).toBe(led.get("request.proposed")!.index);
    for (const { log } of cluster().replicas.map((replica) => ({ log: replica.log() }))) {
      expect(log).not.toContain("that-no-log-holds");
    }
  });

  it("is in the error that the caller receives", async () => {
    const client = cluster().client();
    await client.put("k", "v");
    const wrong = client.put("k", "w", { expectedModRevision: 0n, requestId: "order-18" });
    await expect(wrong).rejects.toMatchObject({ reason: "compare-failed", facts: { requestId: "order-18" } });
    const unnamed = client.put("k", "w", { expectedModRevision: 0n });
    const error = await unnamed.catch((caught: unknown) => caught as { facts: { requestId?: string } });
    const { requestId } = (error as { facts: { requestId?: string } }).facts;
    const logs = () => cluster().replicas.map((replica) => replica.log());
    expect(logs().some((log) => linesOf(log, requestId!).has("request.received"))).toBe(true);
  });

  it("is refused by the client if it has invalid characters", async () => {
    const call = cluster().client().put("k", "v", { requestId: 'a"\nb' });
    await expect(call).rejects.toMatchObject({ reason: "invalid-argument", facts: { subject: "requestId" } });
  });
});
