import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { announced } from "@rstore/proto/testing/skips";
import { afterAll, expect, it } from "vitest";
import { clusterForTest } from "../cluster/use-cluster.ts";

const value = Buffer.alloc(1_000_000);

/** Makes a control group for the limit, and one in it for the replica. Undefined if the system does not allow that. */
function makeMemoryGroup(): string | undefined {
  try {
    const own = /^\d+:memory:(.*)$/m.exec(readFileSync("/proc/self/cgroup", "utf8"))?.[1];
    if (own === undefined) return undefined;
    const folder = join("/sys/fs/cgroup/memory", own, `rstore-test-${process.pid}`);
    mkdirSync(folder);
    mkdirSync(join(folder, "replica"));
    return folder;
  } catch {
    return undefined;
  }
}

const group = makeMemoryGroup();
afterAll(() => {
  if (group !== undefined) for (const folder of [join(group, "replica"), group]) rmdirSync(folder);
});

it.skipIf(announced(group === undefined && "a memory limit needs root, and control groups of version 1"))(
  "a replica refuses a list that would exceed its memory limit, alone or with unsent responses, and serves one that fits",
  async () => {
    writeFileSync(join(group!, "memory.limit_in_bytes"), "512M");
    const launcher = ["sh", "-c", 'echo $$ >"$0/replica/cgroup.procs" && exec "$@"', group!];
    const cluster = await clusterForTest(1, {
      launcher,
      settings: { requestTimeoutMs: 60_000, txnMaxOperations: 250 },
    });
    const client = cluster.client();
    await client.put("a", value, { timeoutMs: 60_000 });
    const read = (times: number): Promise<Response> => {
      const body = JSON.stringify({ success: Array(times).fill({ request_range: { key: btoa("a") } }) });
      return fetch(`${cluster.replica(0).clientUrl}/v3/kv/txn`, { method: "POST", body });
    };
    expect(await (await read(250)).text()).toContain("the list needs more than");
    const unread = await read(85);
    expect((await (await read(85)).text()).slice(0, 200)).toContain("the responses in progress need");
    expect((await unread.bytes()).length).toBeGreaterThan(85 * value.length);
  },
);
