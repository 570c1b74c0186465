import { EventEmitter, once } from "node:events";
import type { ServerResponse } from "node:http";
import { connect, type Socket } from "node:net";
import { create } from "@bufbuild/protobuf";
import { Maintenance, SnapshotResponseSchema } from "@rstore/proto/etcd/rpc";
import { expect, it, onTestFinished } from "vitest";
import { MIB } from "../runtime/setting-types.ts";
import type { ClientApi } from "./client-api.ts";
import { connectErrorFromReplicaError } from "./errors.ts";
import { envelope, startHarness, until } from "./rpc-harness.ts";
import { STOPPED_SWEEPS, StalledReaders } from "./stalled-readers.ts";

/** Each connection has 1 MiB unsent. Two stalled ones may stay when memory is short. */
function setUp() {
  const memory = { memoryBytes: 16 * MIB, anonymousBytes: 8 * MIB };
  const readers = new StalledReaders(() => memory, undefined);
  const closed: string[] = [];
  const open = (name: string) => {
    const destroy = (): void => {
      closed.push(name);
      socket.emit("close");
    };
    const socket = Object.assign(new EventEmitter(), { bytesWritten: MIB, writableLength: MIB, destroy });
    readers.add(socket as unknown as Socket);
    return socket;
  };
  const sweep = (times: number, unaryBytes = 0): void => {
    for (let count = 0; count < times; count++) readers.sweep(() => 0, unaryBytes);
  };
  return { memory, closed, open, sweep };
}

it("closes connections only when memory is short: first the stopped ones, and then the newest", () => {
  const { memory, closed, open, sweep } = setUp();
  open("stopped");
  sweep(STOPPED_SWEEPS);
  for (const name of ["old", "middle", "new"]) {
    open(name);
    sweep(1);
  }
  memory.anonymousBytes = memory.memoryBytes;
  sweep(1, 2 * MIB);
  expect(closed).toEqual([]);
  sweep(2);
  expect(closed).toEqual(["stopped", "new"]);
});

it("keeps connections that take their data, although more always waits for them", () => {
  const { memory, closed, open, sweep } = setUp();
  memory.anonymousBytes = memory.memoryBytes;
  const sockets = ["a", "b", "c"].map(open);
  for (let count = 0; count < 3; count++) {
    for (const socket of sockets) socket.bytesWritten += MIB / 32;
    sweep(1);
  }
  expect(closed).toEqual([]);
});

/** Has a stream for each version of HTTP, whose message is larger than the buffers of a socket. */
function largeStreams(ended: () => void): ClientApi {
  const blob = Buffer.alloc(32 * MIB);
  async function* run() {
    yield create(SnapshotResponseSchema, { blob });
    ended();
  }
  return {
    services: [],
    routes: () => {},
    errorFrom: connectErrorFromReplicaError,
    hotCalls: [],
    longCalls: [],
    hotStreams: [{ method: Maintenance.method.snapshot, run }],
    plain: () => (_path, _request, response) => {
      (response as ServerResponse).on("close", ended).write(blob);
      return true;
    },
  };
}

it.each(["1.1", "2"])("closes a connection of HTTP/%s that does not read its stream", async (version) => {
  let anonymousBytes = 0;
  let isEnded = false;
  const harness = await startHarness({
    apis: [
      largeStreams(() => {
        isEnded = true;
      }),
    ],
    timeouts: { sweepIntervalMs: 10 },
    memoryUse: () => ({ memoryBytes: MIB, anonymousBytes }),
  });
  onTestFinished(() => harness.close());
  if (version === "2") {
    const path = "/etcdserverpb.Maintenance/Snapshot";
    const call = harness
      .session()
      .request({ ":method": "POST", ":path": path, "content-type": "application/grpc" });
    await once(call.on("error", () => {}).end(envelope(Buffer.alloc(0))), "response");
  } else {
    const socket = connect(harness.port, "127.0.0.1").on("error", () => {});
    onTestFinished(() => void socket.destroy());
    socket.write("GET /stream HTTP/1.1\r\nHost: localhost\r\n\r\n");
    await once(socket, "readable");
  }
  expect(isEnded).toBe(false);
  anonymousBytes = MIB;
  await until(() => isEnded, "the stream ends");
});
