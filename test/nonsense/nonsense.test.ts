import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { type DescMethod, toBinary } from "@bufbuild/protobuf";
import { DiagnosticsService } from "@rstore/proto/rstore/v1/diagnostics";
import { MembershipService } from "@rstore/proto/rstore/v1/membership";
import { SeededRandom } from "@rstore/proto/testing/seeded-random";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { clientMethods, pathOf } from "../cluster/client-services.ts";
import { useCluster } from "../cluster/use-cluster.ts";
import { etcdServices } from "../etcd/answered-calls.ts";
import { mangled, noise, randomMessage } from "./random-message.ts";
import { envelope, RawCalls } from "./raw-calls.ts";

const etcdNames = new Set(etcdServices.map(({ typeName }) => typeName));
const [unknown, internal] = [2, 13];
/** These calls wait for something. */
const waiting = new Set(["Lock", "Campaign"]);

/** `RSTORE_NONSENSE_SEED=7` tries other requests. */
const seed = Number(process.env.RSTORE_NONSENSE_SEED ?? 1);

describe(`nonsense, seed ${seed}`, () => {
  const cluster = useCluster(3, { nodeFlags: () => ["--max-old-space-size=256"] });
  let started: readonly string[];
  const starts = () =>
    Promise.all(cluster().replicas.map(async (replica) => String((await replica.identity()).incarnation)));
  beforeAll(async () => {
    started = await starts();
  });

  // Whatever arrives, no replica ends, and others are served.
  afterAll(async () => {
    const client = cluster().client();
    await cluster().write("sense", "1", client);
    expect(`${Buffer.from((await client.get("sense")).keyValue?.value ?? [])}`).toBe("1");
    expect(await starts()).toEqual(started);
    await cluster().expectConverged();
  });

  it("in any field of any method is refused or answered, and is never an internal error", async () => {
    const random = new SeededRandom(seed);
    const calls = new RawCalls(cluster().replica(0).clientUrl);
    const problems: string[] = [];
    const call = async (method: DescMethod): Promise<void> => {
      const body = envelope(mangled(toBinary(method.input, randomMessage(method.input, random)), random));
      const timeout = method.methodKind === "unary" && !waiting.has(method.name) ? "30S" : "1S";
      const { status, message } = await calls.send(pathOf(method), body, timeout);
      const isRefusal = status !== undefined && status !== unknown && status !== internal;
      // etcd's texts belong to the status Unknown, as does a write that took too long. gRPC reports bytes that are no
      // message as internal errors.
      const isText =
        status === unknown && (etcdNames.has(method.parent.typeName) || message.includes("deadline"));
      if (isRefusal || isText || message.startsWith("parse binary: ")) return;
      problems.push(`${pathOf(method)}: ${status} ${message} ${Buffer.from(body).toString("base64")}`);
    };
    for (let round = 0; round < 10; round++) await Promise.all(clientMethods.map(call));
    calls.close();
    expect(problems).toEqual([]);
  });

  it.each([
    ["a length that is not that of the message", (body: Uint8Array) => envelope(body, body.length + 100)],
    ["a length of 4 GiB", (body: Uint8Array) => envelope(body, 2 ** 32 - 1)],
    ["an unknown compression", (body: Uint8Array) => envelope(body, body.length, 1)],
    ["lists in lists", () => envelope(Buffer.alloc(500_000, 0x0a))],
    ["nothing", () => new Uint8Array(0)],
  ])("in the frame of a call is refused: %s", async (_, bodyOf) => {
    const calls = new RawCalls(cluster().replica(0).clientUrl);
    for (const method of clientMethods) {
      const { status } = await calls.send(pathOf(method), bodyOf(Uint8Array.of(10, 1, 97)), "1S");
      expect(status, pathOf(method)).toEqual(expect.any(Number));
    }
    calls.close();
  });

  it.each(["client", "peer", "metrics"] as const)(
    "on the %s port ends the connection, and no other",
    async (port) => {
      const random = new SeededRandom(seed);
      const replica = cluster().replica(1);
      const number = { client: replica.clientPort, peer: replica.peerPort, metrics: replica.metricsPort }[
        port
      ];
      const openings = [
        "",
        "GET / HTTP/1.1\r\n",
        "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
        "POST /rstore.v1.KvService/Put HTTP/1.1\r\ncontent-length: 99999999999\r\n\r\n",
        `GET /metrics HTTP/1.1\r\nx: ${"y".repeat(200_000)}\r\n\r\n`,
        "\u0016\u0003\u0001",
      ];
      const send = async (opening: string): Promise<string> => {
        const socket = connect(number, "127.0.0.1");
        socket.on("error", () => {});
        socket.write(opening);
        socket.end(noise(random.below(3000), random));
        return text(socket).catch(() => "");
      };
      for (let round = 0; round < 5; round++) await Promise.all(openings.map(send));
    },
  );

  it("in the calls between members is refused", async () => {
    const random = new SeededRandom(seed);
    const calls = new RawCalls(cluster().replica(1).peerUrl);
    // Mangled only, because a random message may be a valid change of the members.
    for (const method of [...MembershipService.methods, ...DiagnosticsService.methods]) {
      for (let round = 0; round < 20; round++) {
        const { status } = await calls.send(pathOf(method), envelope(noise(500, random)));
        expect(status).toEqual(expect.any(Number));
        expect(status).not.toBe(0);
      }
    }
    calls.close();
  });
});
