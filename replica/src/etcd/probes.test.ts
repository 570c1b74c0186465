import { expect, it } from "vitest";
import { FakeReplica } from "../rpc/fake-replica.ts";
import type { EtcdParts } from "./etcd-parts.ts";
import { createProbes } from "./probes.ts";

function startProbes() {
  const api = new FakeReplica();
  const disk = { isFull: false };
  const probes = createProbes({ api, isFull: () => disk.isFull } as unknown as EtcdParts);
  const ask = (url: string) => {
    const [path = "", query] = url.split("?");
    const { status, body } = probes.get(path)!(new URLSearchParams(query));
    return { status, body };
  };
  return { api, disk, ask };
}

it("passes every probe of etcd while the replica serves", () => {
  const { ask } = startProbes();
  expect(ask("/health").status).toBe(200);
  for (const path of ["/livez", "/livez/serializable_read", "/readyz", "/readyz/data_corruption"])
    expect(ask(path)).toEqual({ status: 200, body: "ok" });
  expect(ask("/livez?verbose").body).toBe("[+]serializable_read ok\nok");
});

it("stays live without a leader, and is not ready", () => {
  const { api, ask } = startProbes();
  api.state = { ...api.state, leaderId: 0n };
  api.notReady = ["there is no leader"];
  expect(ask("/livez").status).toBe(200);
  expect(ask("/health").status).toBe(503);
  expect(ask("/health?serializable=true").status).toBe(200);
  const { status, body } = ask("/readyz");
  expect(status).toBe(503);
  expect(body).toContain("[-]linearizable_read failed: there is no leader\n[+]non_learner ok");
  expect(ask("/readyz/serializable_read").status).toBe(200);
  expect(ask("/readyz?exclude=linearizable_read").status).toBe(200);
});

it("is not healthy while it knows a leader but has not caught up", () => {
  const { api, ask } = startProbes();
  api.notReady = ["has not caught up since its start"];
  expect(ask("/health")).toMatchObject({ status: 503, body: expect.stringContaining("has not caught up") });
  expect(ask("/health?serializable=true").status).toBe(200);
});

it("is not ready as a learner or before it has a cluster", () => {
  const { api, ask } = startProbes();
  api.role = "learner";
  expect(ask("/readyz").status).toBe(503);
  api.role = "follower";
  api.state = { ...api.state, clusterId: 0n };
  expect(ask("/readyz/serializable_read").status).toBe(503);
  expect(ask("/livez").status).toBe(200);
});

it("can leave a full disk out of its health, as probes of pods do", () => {
  const { disk, ask } = startProbes();
  disk.isFull = true;
  expect(ask("/health").status).toBe(503);
  expect(ask("/health?exclude=NOSPACE&serializable=true").status).toBe(200);
  expect(ask("/readyz").status).toBe(200);
});
