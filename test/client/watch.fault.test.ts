import { type Client, RstoreError, textFrom } from "@rstore/client";
import { expect, it } from "vitest";
import { clusterForTest } from "../cluster/use-cluster.ts";

/** Writes one key after another until it is stopped, despite all failures. */
function writeOn(client: Client): () => Promise<number> {
  let isOver = false;
  const done = (async () => {
    let written = 0;
    while (!isOver) {
      await client.put(`k/${written % 7}`, String(written)).catch((error: unknown) => {
        if (error instanceof RstoreError && error.reason === "closed") isOver = true;
      });
      written++;
    }
    return written;
  })();
  return () => {
    isOver = true;
    return done;
  };
}

it("a watch misses and repeats nothing while replicas are killed, restarted and suspended", async () => {
  const cluster = await clusterForTest(3);
  const client = cluster.client();
  // Every change of the store is in the prefix, so the revisions must have no gap.
  const watch = client.watch({ prefix: "k/" });
  const start = await watch.started();
  const revisions: bigint[] = [];
  const reading = (async () => {
    for await (const { key, revision } of watch) {
      revisions.push(revision);
      if (textFrom(key) === "k/end") return;
    }
  })();
  const stop = writeOn(client);
  for (const fault of ["SIGKILL", "SIGSTOP", "SIGKILL"] as const) {
    const seen = revisions.length;
    await expect.poll(() => revisions.length).toBeGreaterThan(seen + 20);
    for (const replica of cluster.replicas) {
      if (fault === "SIGKILL") await replica.kill();
      else replica.pause();
      const before = revisions.length;
      await expect.poll(() => revisions.length).toBeGreaterThan(before + 20);
      if (fault === "SIGKILL") await replica.start();
      else replica.resume();
      await cluster.leader();
    }
  }
  await stop();
  await client.put("k/end", "");
  await reading;
  expect(revisions).toEqual(revisions.map((_, at) => start + BigInt(at)));
});
