import net from "node:net";
import { afterEach, describe, expect, test } from "vitest";
import { peerLimits } from "./limits.ts";
import { refuseSecondProcess } from "./other-process.ts";
import {
  connect,
  heartbeat,
  linked,
  RecordingHandler,
  TestNetwork,
  testClock,
  until,
} from "./transport-harness.ts";

const network = new TestNetwork();
afterEach(() => network.close());

/** Short times, so that the tests wait briefly. */
const quick = { deadPeerMs: 200, stallTimeoutMs: 1_000, backoffMaxMs: 50 };

describe("a second process of a member is refused", () => {
  test.each([
    ["a newer incarnation", { incarnation: 5n }],
    ["the same incarnation", { incarnation: 4n, startedMs: 2n }],
  ])("with %s, while the first one answers", async (_, second) => {
    const two = await network.member(2n, { limits: quick });
    const original = await network.member(1n, { limits: quick, incarnation: 4n });
    const copy = await network.member(1n, { limits: quick, ...second });
    await connect(original, two);
    copy.transport.setPeers([{ memberId: 2n, peerUrl: two.url }]);
    await until("refusals", () => copy.handler.refusals.length >= 3);
    expect(copy.handler.refusals[0]!.refusal).toMatchObject({
      reason: "already-running",
      message: expect.stringMatching(/^another process of this member answers.*stop the refused process/),
    });
    expect(two.handler.disconnects).toEqual([]);
    original.transport.send([heartbeat(1n, 2n, 4n)]);
    await until("the original's heartbeat", () => two.handler.received.length > 0);
    expect(two.handler.received).toEqual([heartbeat(1n, 2n, 4n)]);
    // The refusal is not final: the member may have been moved.
    await original.close();
    await linked(copy, two);
  });

  test("that connects first to a member that has just started, from another address than the configured one", async () => {
    const original = await network.member(1n, { limits: quick, incarnation: 4n });
    const copy = await network.member(1n, { limits: quick, incarnation: 5n });
    copy.handler.peerUrl = copy.url;
    const two = await network.member(2n, { limits: { ...quick, deadPeerMs: 1_000 } });
    // The connection to the original is only possible after the copy has sent its hello.
    const { promise: isHeard, resolve: heard } = Promise.withResolvers<void>();
    const { hello } = copy.handler;
    copy.handler.hello = (to) => {
      testClock.after(100, heard);
      return hello.call(copy.handler, to);
    };
    const way = net.createServer(async (from) => {
      from.on("error", () => {});
      await isHeard;
      const to = net.connect(original.server.port, "127.0.0.1").on("error", () => {});
      from.pipe(to).pipe(from);
    });
    await new Promise<void>((resolve) => way.listen(0, "127.0.0.1", resolve));
    const { port } = way.address() as net.AddressInfo;
    two.transport.setPeers([{ memberId: 1n, peerUrl: `http://127.0.0.1:${port}` }]);
    copy.transport.setPeers([{ memberId: 2n, peerUrl: two.url }]);
    await until("a refusal", () => copy.handler.refusals.length > 0);
    expect(copy.handler.refusals[0]!.refusal.reason).toBe("already-running");
    expect(two.handler.admitted).toEqual([]);
    way.close();
  });

  test("while the first one is connected only by an outgoing stream", async () => {
    const two = await network.member(2n, { limits: quick });
    const original = await network.member(1n, { limits: quick, incarnation: 4n });
    const copy = await network.member(1n, { limits: quick, incarnation: 5n });
    await connect(two, original);
    copy.transport.setPeers([{ memberId: 2n, peerUrl: two.url }]);
    await until("refusals", () => copy.handler.refusals.length >= 2);
    const { refusal } = copy.handler.refusals[0]!;
    expect(refusal).toMatchObject({ message: expect.stringContaining(original.url) });
  });

  test("if this member is paused while the answer of the first one is under way", async () => {
    const timers: (() => void)[] = [];
    const after = (_: number, callback: () => void) => {
      timers.push(callback);
      return () => {};
    };
    const pong = Promise.withResolvers<boolean>();
    const first = { process: { incarnation: 4n, startedMs: 1n }, peerUrl: "", ping: () => pong.promise };
    const links = {
      firstDial: () => undefined,
      otherProcesses: () => [first],
      noteRefused: () => {},
      refusedAtMs: () => undefined,
    };
    const parts = { links, clock: { after, nowMs: () => 0 }, limits: peerLimits() };
    const refusal = refuseSecondProcess(parts as never, new RecordingHandler(1n).hello(2n));
    // After a pause, Node.js runs the timers before it reads the sockets.
    for (const callback of timers.splice(0)) callback();
    await new Promise((resolve) => setImmediate(resolve));
    pong.resolve(true);
    await expect(refusal).resolves.toMatchObject({ reason: "already-running" });
  });

  test("that was refused before, while the first one is paused", async () => {
    const limits = { ...quick, stallTimeoutMs: 60_000 };
    const two = await network.member(2n, { limits });
    const original = await network.member(1n, { limits, incarnation: 4n });
    const copy = await network.member(1n, { limits: quick, incarnation: 5n });
    const proxy = await network.proxy(two);
    await connect(original, two, proxy.url);
    copy.transport.setPeers([{ memberId: 2n, peerUrl: two.url }]);
    await until("a refusal", () => copy.handler.refusals.length > 0);
    proxy.swallow = true;
    const before = copy.handler.refusals.length;
    await until("further refusals", () => copy.handler.refusals.length >= before + 3);
    proxy.swallow = false;
    await linked(original, two);
    expect(copy.transport.stats()[0]!.connected).toBe(false);
  });
});
