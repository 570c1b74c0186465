import { expect, test } from "vitest";
import type { Status } from "../raft/status.ts";
import { limits } from "./limits.ts";
import { StoreRenewal } from "./store-renewal.ts";

type Parts = ConstructorParameters<typeof StoreRenewal>[0];

const RENEWAL_MS = limits.storeRenewalMs;

/** A leader whose store leaks pages. `others` returns its view of the other voters at a time. */
class Harness {
  readonly events: string[] = [];
  isLeader = true;
  others: (nowMs: number) => readonly object[] = () => [{}, {}];
  joint = false;
  #nowMs = 0;
  readonly #renewal = new StoreRenewal({
    limits,
    isLeader: () => this.isLeader,
    log: { record: (id: string) => this.events.push(id) },
    directory: {
      snapshots: { storeLeaksPages: true },
      giveUpStore: () => this.events.push(`given up at ${this.#nowMs}`),
    },
    status: () => this.#status(),
    handOver: async () => {
      this.events.push("hands over");
      this.isLeader = false;
    },
  } as unknown as Parts);

  #status(): Status {
    const members = [{}, ...this.others(this.#nowMs)].map((change, i) => ({
      ...{ id: BigInt(i + 1), recentActive: true, state: "replicate" },
      ...change,
    }));
    const configuration = { configuration: { voters: members.map(({ id }) => id) } };
    const status = { id: 1n, members, configuration, joint: this.joint, configurationCommitted: true };
    return status as unknown as Status;
  }

  async run(ms: number): Promise<readonly string[]> {
    for (const untilMs = this.#nowMs + ms; this.#nowMs < untilMs;) {
      this.#nowMs += 1000;
      await this.#renewal.tick(this.#nowMs);
      if (this.events.at(-1)?.startsWith("given up")) break;
    }
    return this.events;
  }
}

test("a leader whose store leaks pages transfers leadership before it drops the store", async () => {
  const given = `given up at ${RENEWAL_MS + 1000}`;
  expect(await new Harness().run(2 * RENEWAL_MS)).toEqual(["store.leaks", "hands over", given]);
});

test("no store is dropped while another member is silent, behind, or fetches its own", async () => {
  for (const change of [{ recentActive: false }, { state: "snapshot" }, { state: "probe" }]) {
    const harness = new Harness();
    harness.others = () => [{}, change];
    expect(await harness.run(3 * RENEWAL_MS)).toEqual(["store.leaks"]);
  }
});

test("a new leader does not count the former leader, which fetches its store, as healthy", async () => {
  const harness = new Harness();
  harness.others = (nowMs) => [{}, { recentActive: nowMs < RENEWAL_MS / 2 || nowMs > 2 * RENEWAL_MS }];
  const given = `given up at ${3 * RENEWAL_MS + 1000}`;
  expect(await harness.run(4 * RENEWAL_MS)).toEqual(["store.leaks", "hands over", given]);
});

test("clusters of one or two voters and joint configurations cannot spare a member", async () => {
  for (const others of [[], [{}]]) {
    const harness = new Harness();
    harness.others = () => others;
    expect(await harness.run(3 * RENEWAL_MS)).toEqual(["store.leaks"]);
  }
  const changing = new Harness();
  changing.joint = true;
  expect(await changing.run(3 * RENEWAL_MS)).toEqual(["store.leaks"]);
});

test("a leader that cannot transfer leadership keeps its store", async () => {
  const harness = new Harness();
  Object.defineProperty(harness, "isLeader", { get: () => true, set: () => {} });
  const events = await harness.run(RENEWAL_MS + 5000);
  expect(events).toEqual(["store.leaks", "hands over"]);
});
