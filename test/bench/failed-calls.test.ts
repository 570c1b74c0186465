import { once } from "node:events";
import { createServer, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { announced, missingProgram } from "@rstore/proto/testing/skips";
import { expect, it, onTestFinished, vi } from "vitest";
import { clusterForTest } from "../cluster/use-cluster.ts";
import { h2load } from "./compare/h2load.ts";
import { measureCalls } from "./throughput.ts";

const briefly = { seconds: 0.2, warmUpSeconds: 0 };

it("a measurement with failed calls names the first error, and makes the command fail", async () => {
  const cluster = await clusterForTest(1);
  const printed = vi.spyOn(console, "error").mockImplementation(() => {});
  onTestFinished(() => {
    printed.mockRestore();
    process.exitCode = undefined;
  });
  const client = cluster.client();
  vi.spyOn(client, "put").mockRejectedValueOnce(new Error("the store is full"));
  const options = { ...briefly, keys: 1, keyOrder: "random", valueBytes: 1 } as const;
  await measureCalls(cluster, [client], { workload: "put", callers: 1, options });
  expect(printed).toHaveBeenCalledWith(expect.stringMatching(/1 of the calls failed.*the store is full/));
  expect(process.exitCode).toBe(1);
});

it.skipIf(announced(missingProgram("h2load")))(
  "a store that refuses the calls of h2load gets no figures",
  async () => {
    const server = createServer().on("stream", (stream: ServerHttp2Stream) => {
      const refusal = { ":status": 200, "grpc-status": "8", "grpc-message": "no space" };
      stream.on("error", () => {}).resume();
      stream.on("end", () => stream.destroyed || stream.respond(refusal, { endStream: true }));
    });
    onTestFinished(() => void server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const call = { path: "/etcdserverpb.KV/Put", message: new Uint8Array(1) };
    await expect(h2load(url, call, { ...briefly, callers: 1 })).rejects.toThrow("status 8: no space");
  },
);
