import { describe, expect, test } from "vitest";
import type { MemberId } from "../raft/types.ts";
import { Backoff } from "./backoff.ts";
import { type InboundLink, PeerLinks } from "./peer-links.ts";
import type { PeerHello } from "./types.ts";

function setUp() {
  const disconnects: MemberId[] = [];
  const closed: string[] = [];
  const starts: MemberId[] = [];
  const links = new PeerLinks({
    disconnected: (peer) => disconnects.push(peer),
    started: (peer) => starts.push(peer),
  });
  const inbound = (kind: InboundLink["kind"], incarnation = 1n): InboundLink => ({
    hello: hello(incarnation),
    kind,
    remoteAddress: undefined,
    bytesRead: () => 0,
    ping: async () => true,
    close: () => closed.push(`${kind} ${incarnation}`),
  });
  return { links, disconnects, starts, closed, inbound };
}

function hello(incarnation: bigint): PeerHello {
  const support = { clusterVersionSupported: 1, clusterVersionMax: 0 };
  const identity = { clusterId: 9n, from: 2n, to: 1n, incarnation, protocolVersion: 1 };
  return {
    ...identity,
    durableTerm: 1n,
    durableLastIndex: 1n,
    peerUrl: "",
    startedMs: 0n,
    clientUrl: "",
    name: "",
    ...support,
  };
}

test("a start is reported once, so that members whose streams fail don't dial each other in a loop", () => {
  const { links, starts, inbound } = setUp();
  for (const kind of ["control", "bulk", "control"] as const) links.opened(inbound(kind));
  expect(starts).toEqual([2n]);
  links.opened(inbound("control", 2n));
  expect(starts).toEqual([2n, 2n]);
});

describe("losses", () => {
  test("of all connections to an ended process are reported once", () => {
    const { links, disconnects } = setUp();
    const tokens = [1, 2, 3, 4].map(() => links.established(2n));
    for (const token of tokens) links.lost(token);
    expect(disconnects).toEqual([2n]);
  });

  test("are reported again for connections that were established later", () => {
    const { links, disconnects } = setUp();
    const [old, older] = [links.established(2n), links.established(2n)];
    links.lost(old);
    const fresh = links.established(2n);
    links.lost(older);
    expect(disconnects).toEqual([2n]);
    links.lost(fresh);
    expect(disconnects).toEqual([2n, 2n]);
  });
});

describe("streams from a peer", () => {
  test("of an older incarnation end when a newer one connects, which is a loss (A14)", () => {
    const { links, disconnects, closed, inbound } = setUp();
    links.opened(inbound("control"));
    links.opened(inbound("bulk"));
    links.opened(inbound("control", 2n));
    expect(closed).toEqual(["control 1", "bulk 1"]);
    expect(disconnects).toEqual([2n]);
    expect(links.isCurrent(hello(1n))).toBe(false);
    expect(links.isAdmitted(hello(1n))).toBe(false);
    expect(links.isAdmitted(hello(2n))).toBe(true);
  });

  test("replace earlier ones of the same process, which is no loss", () => {
    const { links, disconnects, closed, inbound } = setUp();
    const first = inbound("control");
    links.opened(first);
    links.opened(inbound("control"));
    links.closed(first);
    expect(closed).toEqual(["control 1"]);
    expect(disconnects).toEqual([]);
    expect(links.isAdmitted(hello(1n))).toBe(true);
  });

  test("end when the member is no longer a peer", () => {
    const { links, disconnects, closed, inbound } = setUp();
    const token = links.opened(inbound("control"));
    links.forget(2n);
    links.lost(token);
    expect(closed).toEqual(["control 1"]);
    expect(disconnects).toEqual([]);
    expect(links.isAdmitted(hello(1n))).toBe(false);
  });
});

describe("backoff", () => {
  test("doubles up to its maximum, is half random, and starts again after a success", () => {
    let chance = 0;
    const backoff = new Backoff({ minMs: 10, maxMs: 100, random: () => chance });
    expect([1, 2, 3, 4, 5, 6].map(() => backoff.nextDelayMs())).toEqual([5, 10, 20, 40, 50, 50]);
    chance = 0.999;
    for (let i = 0; i < 2_000; i++) expect(backoff.nextDelayMs()).toBeLessThanOrEqual(100);
    backoff.succeeded();
    chance = 0;
    expect(backoff.nextDelayMs()).toBe(5);
  });
});

test("a peer is sought where it last answered, until its hello states an address", () => {
  const { links, inbound } = setUp();
  links.dials(3n, "http://third");
  links.searchFor(2n, "http://own");
  expect(links.heardAt(2n)).toEqual(["http://own", "http://third"]);
  links.foundAt(2n, "http://first");
  links.foundAt(2n, "http://second");
  expect(links.heardAt(2n)).toEqual(["http://second"]);
  for (let refusals = 0; refusals < 2; refusals++) links.searchFor(2n, "http://own");
  links.foundAt(2n, "http://second");
  expect(links.heardAt(2n)).toEqual(["http://second", "http://own", "http://third"]);

  links.opened({ ...inbound("control"), hello: { ...hello(1n), peerUrl: "http://stated" } });
  links.foundAt(2n, "http://copy");
  expect(links.heardAt(2n)).toEqual(["http://stated"]);
});
