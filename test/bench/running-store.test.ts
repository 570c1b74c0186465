import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { clusterForTest } from "../cluster/use-cluster.ts";

const benchmark = fileURLToPath(new URL("../../client/bench/exactly-once.ts", import.meta.url));

it("the benchmark of sessions leaves the keys of a running store as they were", async () => {
  const cluster = await clusterForTest(1);
  const client = cluster.client();
  await client.put("bench/0", "mine");
  await promisify(execFile)(process.execPath, [benchmark, cluster.replica(0).clientUrl, "1", "0.1"]);
  const left: string[] = [];
  for await (const { value } of client.scan()) left.push(Buffer.from(value).toString());
  expect(left).toEqual(["mine"]);
});
