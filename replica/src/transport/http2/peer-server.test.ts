import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import http2 from "node:http2";
import net from "node:net";
import { Code, type ConnectRouter, createClient } from "@connectrpc/connect";
import { createConnectTransport, createGrpcTransport } from "@connectrpc/connect-node";
import { KvService } from "@rstore/proto/rstore/v1/kv";
import { MembershipService } from "@rstore/proto/rstore/v1/membership";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { FatalError } from "../../errors.ts";
import { connect, linked, startMember, TestNetwork, testClock, until } from "../transport-harness.ts";
import { abandonPipelined, answersAfterCancelled, cutOffCalls } from "./cancelled-calls-harness.ts";
import { createPeerServer } from "./peer-server.ts";

const network = new TestNetwork();
afterEach(() => network.close());

describe("the peer port", () => {
  const services = (router: ConnectRouter) =>
    router.service(MembershipService, {
      getIdentity: () => ({ memberId: 7n, name: "seven" }),
      bootstrap: async ({ clusterId }) => ({ configurationIndex: clusterId }),
    });

  test("serves further services with Connect, gRPC, and JSON over HTTP/1.1", async () => {
    const member = await network.member(1n, { services });
    for (const httpVersion of ["1.1", "2"] as const) {
      const client = createClient(
        MembershipService,
        createConnectTransport({ baseUrl: member.url, httpVersion }),
      );
      expect((await client.getIdentity({})).memberId).toBe(7n);
    }
    const grpc = createClient(MembershipService, createGrpcTransport({ baseUrl: member.url }));
    expect((await grpc.getIdentity({})).name).toBe("seven");
    const response = await fetch(`${member.url}/rstore.v1.MembershipService/Bootstrap`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ clusterId: "5", memberId: "1" }),
    });
    expect(await response.json()).toEqual({ configurationIndex: "5" });
  });

  test("refers callers of gRPC and of plain HTTP to the client port", async () => {
    const member = await network.member(1n, { services });
    const advice = "which is for members; clients use the client port";
    const grpc = createClient(KvService, createGrpcTransport({ baseUrl: member.url }));
    await expect(grpc.put({})).rejects.toMatchObject({
      code: Code.Unimplemented,
      message: expect.stringContaining(advice),
    });
    const response = await fetch(`${member.url}/health`);
    expect(response.status).toBe(404);
    expect(await response.text()).toContain(advice);
  });

  test.each(["::1:4101", "["])(
    "accepts the Host header %j, which is no valid host of a URL",
    async (name) => {
      const member = await network.member(1n, { services });
      const path = "/rstore.v1.MembershipService/GetIdentity";
      const session = http2.connect(member.url);
      const stream = session.request({
        ":method": "POST",
        ":path": path,
        ":authority": name,
        "content-type": "application/json",
      });
      stream.end("{}");
      const body = Buffer.concat(await stream.toArray()).toString();
      session.destroy();
      expect(JSON.parse(body)).toMatchObject({ name: "seven" });
      const socket = net.connect(member.server.port, "127.0.0.1");
      const head = `host: ${name}\r\ncontent-type: application/json\r\nconnection: close\r\ncontent-length: 2`;
      socket.end(`POST ${path} HTTP/1.1\r\n${head}\r\n\r\n{}`);
      expect(Buffer.concat(await socket.toArray()).toString()).toContain('"seven"');
    },
  );

  test("refuses requests over the limit and continues to work (C9)", async () => {
    const member = await network.member(1n, { services, limits: { requestMaxBytes: 10_000 } });
    const post = (bytes: number) =>
      fetch(`${member.url}/rstore.v1.MembershipService/Bootstrap`, {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify({ clusterId: "5", memberId: "1" }) + " ".repeat(bytes),
      });
    expect((await post(100_000)).status).toBe(429);
    expect((await post(1)).status).toBe(200);
  });

  test("releases the streams of refused calls whose bodies it has not read", async () => {
    const member = await network.member(1n, { services, limits: { requestMaxBytes: 10_000 } });
    const streams: http2.Http2Stream[] = [];
    const onStream = (message: unknown) => streams.push((message as { stream: http2.Http2Stream }).stream);
    subscribe("http2.server.stream.created", onStream);
    onTestFinished(() => void unsubscribe("http2.server.stream.created", onStream));
    const session = http2.connect(member.url);
    onTestFinished(() => session.destroy());
    const path = "/rstore.v1.MembershipService/Bootstrap";
    for (let call = 0; call < 3; call++) {
      const request = session.request({
        ":method": "POST",
        ":path": path,
        "content-type": "application/grpc",
      });
      const [trailers] = await once(request.end(Buffer.alloc(200_000, 1)).resume(), "trailers");
      expect(trailers["grpc-status"]).toBe(String(Code.ResourceExhausted));
    }
    await vi.waitFor(() => expect(streams.filter(({ destroyed }) => destroyed).length).toBe(3), 10_000);
  });

  test("keeps a connection on which many calls were cancelled", async () => {
    const member = await network.member(1n, { services });
    expect(await answersAfterCancelled(member.server.port, 1800)).toBe(true);
  });

  // An exception in a listener would end the replica. Here it fails the run as an unhandled error.
  test.each([
    ["Stream", "application/connect+proto"],
    ["FetchSnapshot", "application/connect+proto"],
    ["Forward", "application/proto"],
    ["Stream", "text/plain"],
  ])("keeps working after calls of %s as %s that are cut off at once (C10)", async (method, type) => {
    const member = await network.member(1n);
    await cutOffCalls(
      member.server.port,
      `/rstore.peer.v1.PeerService/${method}`,
      { "content-type": type },
      Buffer.alloc(5),
    );
    await connect(await network.member(2n), member);
  });

  test("keeps working after a caller has sent several requests at once and disconnected (C10)", async () => {
    const member = await network.member(1n, { services });
    await abandonPipelined(member.server.port, "/rstore.v1.MembershipService/GetIdentity");
    await connect(await network.member(2n), member);
  });

  test("does not take the start of a request for the whole request (C10)", async () => {
    const bootstrap = vi.fn(() => ({}));
    const member = await network.member(1n, {
      services: (router) => router.service(MembershipService, { bootstrap }),
    });
    const path = "/rstore.v1.MembershipService/Bootstrap";
    await cutOffCalls(member.server.port, path, { "content-type": "application/proto" });
    const transport = createConnectTransport({ baseUrl: member.url, httpVersion: "1.1" });
    await createClient(MembershipService, transport).bootstrap({ clusterId: 5n });
    expect(bootstrap).toHaveBeenCalledExactlyOnceWith(
      expect.objectContaining({ clusterId: 5n }),
      expect.anything(),
    );
  });

  test("ends connections that send nothing, half a hello, or too large a length (C9)", async () => {
    const member = await network.member(1n, { limits: { helloTimeoutMs: 100 } });
    const silent = net.connect(member.server.port, "127.0.0.1");
    const slow = net.connect(member.server.port, "127.0.0.1");
    slow.write("PRI * HT");
    const slower = net.connect(member.server.port, "127.0.0.1");
    slower.write("POST / HTTP/1.1\r\nhost: a\r\nx-slow");
    const sockets = [silent, slow, slower].map((socket) => socket.on("error", () => {}).resume());
    // A connection ends with a reset if the server has not read its bytes yet.
    await until("all are closed", () => sockets.every(({ closed }) => closed));
    const session = http2.connect(member.url);
    const headers = { ":method": "POST", ":path": "/rstore.peer.v1.PeerService/Stream" };
    const contentType = { "content-type": "application/connect+proto" };
    const speechless = session.request({ ...headers, ...contentType });
    const boastful = session.request({ ...headers, ...contentType });
    boastful.write(Buffer.from([0, 0x00, 0xff, 0xff, 0xff]));
    const ends = await Promise.all(
      [speechless, boastful].map(async (stream) => Buffer.concat(await stream.toArray()).toString()),
    );
    expect(ends[0]).toContain("deadline_exceeded");
    expect(ends[1]).toContain("out_of_range");
    const [answer] = await once(session.request(headers), "response");
    expect(answer[":status"]).toBe(415);
    session.destroy();
    const peer = await network.member(2n);
    await connect(peer, member);
  });

  test("ends silent connections unless they wait for a response (C9)", async () => {
    const limits = { deadPeerMs: 50, stallTimeoutMs: 100 };
    let answer: (() => void) | undefined;
    const slow = (router: ConnectRouter) =>
      router.service(MembershipService, {
        getIdentity: () =>
          new Promise((resolve) => {
            answer = () => resolve({ name: "late" });
          }),
      });
    const member = await network.member(1n, { services: slow, limits });
    const waiting = createClient(
      MembershipService,
      createConnectTransport({ baseUrl: member.url, httpVersion: "2" }),
    );
    const identity = waiting.getIdentity({});
    await until("the call", () => answer !== undefined);
    for (let at = 0; at < 2; at++) {
      const idle = http2.connect(member.url);
      await once(idle, "close");
    }
    answer?.();
    expect((await identity).name).toBe("late");
  });

  test("accepts no more connections than its limit", async () => {
    const member = await network.member(1n, { limits: { connectionsMax: 3, helloTimeoutMs: 60_000 } });
    const sockets = Array.from({ length: 6 }, () => net.connect(member.server.port, "127.0.0.1"));
    let closed = 0;
    for (const socket of sockets)
      socket
        .on("error", () => {})
        .on("close", () => closed++)
        .resume();
    await until("three closed", () => closed === 3);
    for (const socket of sockets) socket.destroy();
  });

  test("reports that its port is in use", async () => {
    const member = await network.member(1n);
    const listen = { host: "127.0.0.1", port: member.server.port };
    const opening = createPeerServer({
      handler: member.handler,
      links: member.transport.links,
      clock: testClock,
      listen,
    });
    await expect(opening).rejects.toBeInstanceOf(FatalError);
    await expect(opening).rejects.toMatchObject({ reason: "addressInUse" });
  });

  test("lets calls in progress finish when it closes, and ends its peers' streams at once", async () => {
    let answer: (() => void) | undefined;
    const slow = (router: ConnectRouter) =>
      router.service(MembershipService, {
        getIdentity: () =>
          new Promise((resolve) => {
            answer = () => resolve({ name: "late" });
          }),
      });
    const member = await startMember(1n, { services: slow });
    const peer = await network.member(2n);
    await connect(peer, member);
    const clients = (["1.1", "2"] as const).map((httpVersion) =>
      createClient(MembershipService, createConnectTransport({ baseUrl: member.url, httpVersion })),
    );
    const answers: Promise<{ name: string }>[] = [];
    const finish: (() => void)[] = [];
    for (const client of clients) {
      answer = undefined;
      answers.push(client.getIdentity({}));
      await until("the call", () => answer !== undefined);
      finish.push(answer!);
    }
    const closing = member.server.close(20_000);
    await until("the peer is notified", () => peer.handler.disconnects.length > 0);
    for (const one of finish) one();
    for (const one of answers) expect((await one).name).toBe("late");
    await closing;
    await member.transport.close();
    expect(peer.handler.disconnects).toEqual([1n]);
    expect(member.handler.disconnects).toEqual([]);
  });

  test("ends a half-open peer's streams without reporting a loss", async () => {
    // The peer pings every 500 ms, so it detects the dead connection later than this member.
    const member = await network.member(1n, { limits: { deadPeerMs: 100, stallTimeoutMs: 800 } });
    const peer = await network.member(2n, { limits: { deadPeerMs: 2_000 } });
    const proxy = await network.proxy(member);
    await connect(peer, member, proxy.url);
    const hello = peer.handler.hello(1n);
    expect(member.transport.links.isAdmitted(hello)).toBe(true);
    proxy.swallow = true;
    await until("the end", () => !member.transport.links.isAdmitted(hello));
    expect(member.handler.disconnects).toEqual([]);
  });

  test("accepts a restarted peer's streams while the old ones are half open", async () => {
    const member = await network.member(1n);
    const before = await network.member(2n);
    const proxy = await network.proxy(member);
    await connect(before, member, proxy.url);
    proxy.swallow = true;
    const after = await network.member(2n, { incarnation: 2n });
    after.transport.setPeers([{ memberId: 1n, peerUrl: member.url }]);
    await linked(after, member);
    expect(member.handler.disconnects).toEqual([2n]);
  });
});
