import type { V1Lease } from "@kubernetes/client-node";
import { beforeEach, describe, expect, it } from "vitest";
import { FakeClock } from "../../testing/fake-clock.ts";
import { FakeKubeClient } from "../../testing/fake-kube-client.ts";
import { KubeError } from "./kube-error.ts";
import { LeaderElection } from "./leader-election.ts";

let clock: FakeClock;
let client: FakeKubeClient;

beforeEach(() => {
  clock = new FakeClock();
  client = new FakeKubeClient();
});

interface Candidate {
  readonly election: LeaderElection;
  readonly events: string[];
}

function candidate(identity: string, of: FakeKubeClient = client): Candidate {
  const events: string[] = [];
  const election = new LeaderElection({
    client: of,
    clock,
    namespace: "rstore",
    name: "operator",
    identity,
    leaseMs: 15_000,
    renewDeadlineMs: 10_000,
    retryMs: 2000,
    started: () => events.push("started"),
    lost: (why) => events.push(`lost: ${why}`),
    log: () => {},
  });
  return { election, events };
}

const lease = () => [...client.objects.values()][0] as V1Lease;

async function giveLeaseTo(holderIdentity: string): Promise<void> {
  await client.replace({ ...lease(), spec: { ...lease().spec, holderIdentity } });
}

describe("leader election (E17)", () => {
  it("has a second leader only after the lease has expired", async () => {
    const a = candidate("a");
    const b = candidate("b");
    a.election.start();
    await clock.advance(1);
    b.election.start();
    await clock.advance(60_000);
    expect([a.events, b.events]).toEqual([["started"], []]);
    // From here on operator a is frozen and does not renew its lease.
    client.before = (call) => {
      if (call === "replace" && a.election.leads) throw new KubeError("unavailable", "cut off");
    };
    await clock.advance(30_000);
    expect(a.events[1]).toMatch(/^lost: /);
    expect(b.events).toEqual(["started"]);
    expect(lease().spec?.holderIdentity).toBe("b");
  });

  it("ends leadership before another process can get it", async () => {
    const a = candidate("a");
    const b = candidate("b");
    a.election.start();
    await clock.advance(1);
    b.election.start();
    await clock.advance(5000);
    client.before = () => {
      if (a.election.leads) throw new KubeError("unavailable", "cut off");
    };
    const led: boolean[][] = [];
    for (let i = 0; i < 300; i += 1) {
      await clock.advance(100);
      led.push([a.election.leads, b.election.leads]);
    }
    expect(led.filter(([first, second]) => first && second)).toEqual([]);
    expect(led.at(-1)).toEqual([false, true]);
  });

  it("stops leading without any answer, by the clock alone", async () => {
    const a = candidate("a");
    a.election.start();
    await clock.advance(100);
    expect(a.election.leads).toBe(true);
    client.before = () => new Promise(() => {});
    await clock.advance(12_100);
    expect(a.election.leads).toBe(false);
    expect(a.events[1]).toMatch(/^lost: /);
  });

  it("does not lead after a process was frozen past its deadline, even before a timer runs (E17)", async () => {
    const a = candidate("a");
    a.election.start();
    await clock.advance(1);
    clock.jump(10_000);
    expect(a.election.leads).toBe(false);
  });

  it("renews with one call, and reads the lease only after another process has written it", async () => {
    const a = candidate("a");
    a.election.start();
    await clock.advance(1);
    const calls: string[] = [];
    client.before = (call) => void calls.push(call);
    await clock.advance(4000);
    expect(calls).toEqual(["replace", "replace"]);
    await client.mergePatch(
      { apiVersion: "", kind: "Lease", namespace: "rstore", name: "operator" },
      { metadata: { labels: { by: "somebody" } } },
    );
    await clock.advance(2000);
    expect(calls.slice(2)).toEqual(["patch", "replace", "read", "replace"]);
    expect(a.election.leads).toBe(true);
  });

  it("still leads when a renewal fails after half of the deadline", async () => {
    const a = candidate("a");
    a.election.start();
    await clock.advance(1);
    let calls = 0;
    client.before = () => {
      calls += 1;
      if (calls > 1) return;
      return new Promise((_, reject) => {
        clock.after(5000, () => reject(new KubeError("unavailable", "no answer")));
      });
    };
    await clock.advance(30_000);
    expect(a.events).toEqual(["started"]);
  });

  it("still leads when a slow API server stores a renewal and does not answer it", async () => {
    const a = candidate("a");
    a.election.start();
    await clock.advance(1);
    const ref = { apiVersion: "", kind: "Lease", namespace: "rstore", name: "operator" };
    // The stored renewal changes the version of the lease. The next one needs three calls: a write that is refused, a read, and a write.
    await client.mergePatch(ref, { metadata: { labels: { version: "next" } } });
    const after = (ms: number) => new Promise<void>((resolve) => void clock.after(ms, resolve));
    let calls = 0;
    client.before = async () => {
      calls += 1;
      if (calls > 1) return after(600);
      await after(5000);
      throw new KubeError("unavailable", "no answer");
    };
    await clock.advance(30_000);
    expect(a.events).toEqual(["started"]);
  });

  it("waits between renewals that fail at once", async () => {
    const a = candidate("a");
    a.election.start();
    await clock.advance(1);
    let calls = 0;
    client.before = () => {
      calls += 1;
      throw new KubeError("unavailable", "connection refused");
    };
    await clock.advance(7000);
    expect(calls).toBe(3);
  });

  it("releases a lease whose version has changed since the last answered renewal", async () => {
    const a = candidate("a");
    a.election.start();
    await clock.advance(1);
    await giveLeaseTo("a");
    await a.election.stop();
    expect(lease().spec?.holderIdentity).toBe("");
  });

  it("stops soon even if a call hangs", async () => {
    const a = candidate("a");
    a.election.start();
    await clock.advance(1);
    client.before = () => new Promise(() => {});
    await clock.advance(2500);
    let stopped = false;
    void a.election.stop().then(() => {
      stopped = true;
    });
    await clock.advance(6000);
    expect(stopped).toBe(true);
    expect(a.election.leads).toBe(false);
  });

  it("has one winner when two processes take the lease at once", async () => {
    const a = candidate("a");
    const b = candidate("b");
    a.election.start();
    b.election.start();
    await clock.advance(30_000);
    expect([...a.events, ...b.events]).toEqual(["started"]);
  });

  it("releases the lease when it stops, so that the next leader does not wait", async () => {
    const a = candidate("a");
    a.election.start();
    await clock.advance(1);
    await a.election.stop();
    // The API server refuses a duration of 0.
    expect(lease().spec?.leaseDurationSeconds).toBeGreaterThan(0);
    const b = candidate("b");
    b.election.start();
    await clock.advance(1);
    expect(b.events).toEqual(["started"]);
  });

  it("releases a lease that it acquires while it stops", async () => {
    const a = candidate("a");
    a.election.start();
    await a.election.stop();
    const b = candidate("b");
    b.election.start();
    await clock.advance(1);
    expect([a.events, b.events]).toEqual([[], ["started"]]);
  });

  it("does not release a lease that another process has taken", async () => {
    const a = candidate("a");
    a.election.start();
    await clock.advance(1);
    await giveLeaseTo("b");
    await a.election.stop();
    expect(lease().spec?.holderIdentity).toBe("b");
  });

  it("stops leading at the first renewal after another process has taken the lease", async () => {
    const a = candidate("a");
    a.election.start();
    await clock.advance(1);
    await giveLeaseTo("b");
    await clock.advance(2000);
    expect(a.election.leads).toBe(false);
    expect(a.events).toEqual(["started", "lost: b holds the lease"]);
  });

  it("counts changes of the holder, but not renewals", async () => {
    for (const [leaseTransitions, holderIdentity] of ["a", "b", "c"].entries()) {
      const { election } = candidate(holderIdentity);
      election.start();
      await clock.advance(5000);
      expect(lease().spec).toMatchObject({ holderIdentity, leaseTransitions });
      await election.stop();
    }
  });

  it("refuses durations with which two processes could lead", () => {
    const options = { client, clock, namespace: "n", name: "l", identity: "a" };
    const times = { leaseMs: 10_000, renewDeadlineMs: 10_000, retryMs: 2000 };
    const none = { started: () => {}, lost: () => {}, log: () => {} };
    expect(() => new LeaderElection({ ...options, ...times, ...none })).toThrow("must hold");
  });
});
