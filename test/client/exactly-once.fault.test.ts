import { expect, it } from "vitest";
import { clusterForTest } from "../cluster/use-cluster.ts";

it("every write is applied once and answered while leaders are killed and suspended (D9)", async () => {
  const cluster = await clusterForTest(3);
  const client = cluster.client({ timeoutMs: 60_000 });
  let isOver = false;
  const written = new Map<string, number>();
  const write = async (key: string) => {
    while (!isOver) {
      await client.put(key, "");
      written.set(key, (written.get(key) ?? 0) + 1);
    }
  };
  const writing = Promise.all(Array.from({ length: 20 }, (_, at) => write(`k/${at}`)));
  const total = () => [...written.values()].reduce((sum, count) => sum + count, 0);
  for (const fault of ["kill", "pause", "kill", "pause"] as const) {
    const before = total();
    await expect.poll(total).toBeGreaterThan(before + 100);
    const leader = await cluster.leader();
    if (fault === "kill") await leader.kill();
    else leader.pause();
    const during = total();
    await expect.poll(total).toBeGreaterThan(during + 100);
    if (fault === "kill") await leader.start();
    else leader.resume();
  }
  isOver = true;
  await writing;
  const versions = new Map<string, number>();
  for await (const { key, version } of client.scan({ prefix: "k/" })) {
    versions.set(new TextDecoder().decode(key), Number(version));
  }
  expect(versions).toEqual(new Map([...written].toSorted()));
});
