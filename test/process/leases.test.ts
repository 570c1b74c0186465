import { describe, expect, it } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { kvAt, leaseAt } from "../cluster/services.ts";
import { useCluster } from "../cluster/use-cluster.ts";

const encode = (text: string) => new TextEncoder().encode(text);
const TTL_MS = 8000;

describe("leases and sessions of a cluster", () => {
  const cluster = useCluster(3);

  /** The cluster version is raised shortly after the start. */
  const grant = () =>
    eventually("a lease is granted", async () => {
      const { clientUrl } = await cluster().follower();
      return leaseAt(clientUrl).grant({ ttlMs: BigInt(TTL_MS) });
    });

  const isThere = async (key: string) => {
    const { clientUrl } = await cluster().leader();
    return (await kvAt(clientUrl).get({ key: encode(key) })).keyValue !== undefined;
  };

  it("a renewed lease survives its leader, and lasts at least its TTL after the last renewal", async () => {
    const { lease } = await grant();
    const follower = await cluster().follower();
    await kvAt(follower.clientUrl).put({ key: encode("held"), lease });
    const first = await cluster().leader();
    await first.kill();
    const renewedMs = await eventually("the lease is renewed with the next leader", async () => {
      const askedMs = performance.now();
      const { ttlMs } = await leaseAt(follower.clientUrl).keepAlive({ leases: [lease] });
      expect(ttlMs).toEqual([BigInt(TTL_MS)]);
      return askedMs;
    });
    expect(await isThere("held")).toBe(true);
    for (const { clientUrl } of cluster().running) {
      const { remainingMs } = await leaseAt(clientUrl).getLease({ lease });
      const leastMs = TTL_MS - (performance.now() - renewedMs);
      expect(Number(remainingMs)).toBeGreaterThanOrEqual(leastMs - 1000);
      expect(Number(remainingMs)).toBeLessThanOrEqual(TTL_MS);
    }
    await eventually("the key goes with its lease", async () => !(await isThere("held")), {
      intervalMs: 100,
    });
    expect(performance.now() - renewedMs).toBeGreaterThanOrEqual(TTL_MS);
    await first.start();
  });

  it("a lease without renewals ends, although its leader was killed", async () => {
    const { lease } = await grant();
    const grantedMs = performance.now();
    const { clientUrl } = await cluster().follower();
    await kvAt(clientUrl).put({ key: encode("left"), lease });
    const leader = await cluster().leader();
    await leader.kill();
    await eventually("the key goes with its lease", async () => !(await isThere("left")), {
      intervalMs: 100,
    });
    // The response arrives shortly after the leader has granted the lease.
    expect(performance.now() - grantedMs).toBeGreaterThanOrEqual(TTL_MS - 1000);
    await leader.start();
  });

  it("a repeated write gets its first answer, from another member and after a restart of all members", async () => {
    await grant();
    const { clientUrl } = await cluster().follower();
    const { session } = await kvAt(clientUrl).openSession({});
    const request = {
      success: [{ operation: { case: "put", value: { key: encode("once"), value: encode("1") } } as const }],
      requestId: { session, sequence: 1n, floor: 1n },
    };
    const first = await kvAt(clientUrl).txn(request);
    await kvAt(clientUrl).put({ key: encode("once"), value: encode("2") });
    const expectFirstAnswer = async () => {
      for (const replica of cluster().running) {
        const again = await eventually("the write is answered", () => kvAt(replica.clientUrl).txn(request));
        expect(again).toMatchObject({ revision: first.revision, results: first.results });
      }
      const { keyValue } = await kvAt((await cluster().leader()).clientUrl).get({ key: encode("once") });
      expect(keyValue).toMatchObject({ value: encode("2"), version: 2n });
    };
    await expectFirstAnswer();
    const replicas = [...cluster().running];
    await Promise.all(replicas.map((replica) => replica.kill()));
    await Promise.all(replicas.map((replica) => replica.start()));
    await cluster().leader();
    await expectFirstAnswer();
  });
});
