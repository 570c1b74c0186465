import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { announced, missingProgram } from "@rstore/proto/testing/skips";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { Metrics } from "../../metrics.ts";
import type { KeyValue, RangeStep } from "../../mvcc/types.ts";
import { createClientServer } from "../../rpc/client-server.ts";
import { testLimits } from "../../rpc/fake-replica.ts";
import { createEtcdApi } from "../etcd-api.ts";
import { type Etcd, run, startEtcd } from "./testing/etcd-programs.ts";
import { openSavedStore, put, remove, type SavedStore, together } from "./testing/saved-store.ts";

let store: SavedStore;
beforeEach(async () => {
  store = await openSavedStore();
});
afterEach(() => store.close());

interface Answer {
  readonly header: { readonly revision: number };
  readonly kvs?: readonly {
    readonly key: string;
    readonly value?: string;
    readonly create_revision: number;
    readonly mod_revision: number;
    readonly version: number;
    readonly lease?: number;
  }[];
}

const restored = (): string => join(store.dataDir, "restored");

async function saveTo(file: string): Promise<string> {
  writeFileSync(file, await store.save());
  return file;
}

async function restore(): Promise<Etcd> {
  const file = await saveTo(join(store.dataDir, "snapshot.db"));
  await run("etcdutl", "snapshot", "restore", file, "--data-dir", restored());
  const etcd = await startEtcd(restored());
  onTestFinished(() => etcd.stop());
  return etcd;
}

/** Returns all keys of the store in the format of etcdctl. */
function keysOfStore(): Answer["kvs"] {
  const limits = { reverse: false, keysOnly: false, countOnly: false, maxKeys: 1000, maxBytes: 2 ** 30 };
  const keyValues: KeyValue[] = [];
  let left: RangeStep["next"] = { start: new Uint8Array(0), end: new Uint8Array(0) };
  // A step also has a time limit.
  while (left !== undefined) {
    const step: RangeStep = store.api.rangeStep({ ...left, ...limits, revision: undefined });
    keyValues.push(...step.keyValues);
    left = step.next;
  }
  return keyValues.map(({ key, value, createRevision, modRevision, version, lease }) => ({
    key: Buffer.from(key).toString("base64"),
    create_revision: Number(createRevision),
    mod_revision: Number(modRevision),
    version: Number(version),
    ...(value.length > 0 && { value: Buffer.from(value).toString("base64") }),
    ...(lease !== 0n && { lease: Number(lease) }),
  }));
}

describe.skipIf(announced(missingProgram("etcd", "etcdctl", "etcdutl")))("etcd", () => {
  it("serves every key of a restored snapshot with its revisions, version and lease", async () => {
    await store.write(
      { type: "lease-grant", lease: 7n, ttlMs: 600_000 },
      { type: "lease-grant", lease: 8n, ttlMs: 300_000 },
      put("a", "1"),
      put("leased", "", 7n),
      together(put("z", "2"), put("a", "2"), put("m", "2")),
      put("large", Buffer.alloc(300_000, "v")),
      ...Array.from({ length: 500 }, (_, i) => put(`many/${i % 300}`, `${i}`)),
      remove("many/1", "many/2"),
    );
    const { revision } = store.api.answerState();
    const etcd = await restore();
    const answer = await etcd.ask<Answer>("get", "", "--prefix");
    expect(answer.kvs).toEqual(keysOfStore());
    expect(answer.header.revision).toBe(Number(revision));
    expect(await etcd.ask("lease", "timetolive", "7", "--keys")).toMatchObject({
      "granted-ttl": 600,
      keys: [Buffer.from("leased").toString("base64")],
    });
    expect(await etcd.ask("lease", "list")).toMatchObject({ leases: [{ id: 8 }, { id: 7 }] });
  });

  it("continues at the revision of the snapshot and refuses reads before it", async () => {
    await store.write(put("a", "1"), put("b", "1"), put("a", "2"), remove("b"));
    const etcd = await restore();
    expect(await etcd.ask("get", "a", "--rev", "5")).toMatchObject({ kvs: [{ mod_revision: 4 }] });
    await expect(etcd.ask("get", "a", "--rev", "4")).rejects.toThrow(/revision has been compacted/);
    expect(await etcd.ask("put", "a", "3")).toMatchObject({ header: { revision: 6 } });
    expect(await etcd.ask("get", "a")).toMatchObject({ kvs: [{ create_revision: 2, version: 3 }] });
  });

  it("deletes and compacts most keys of a restored snapshot without damage", async () => {
    for (let at = 0; at < 20_000; at += 2000) {
      const keys = Array.from({ length: 2000 }, (_, i) => `${i % 10}/${at + i}`);
      await store.write(...keys.map((key) => put(key, Buffer.alloc(100, key))));
    }
    const etcd = await restore();
    for (const prefix of ["1", "2", "3", "4", "5", "6", "7"]) {
      const { header } = await etcd.ask<Answer>("del", `${prefix}/`, "--prefix");
      // The compaction changes pages that the snapshot has written.
      await etcd.ctl("compact", `${header.revision}`, "--physical");
    }
    expect((await etcd.ask<Answer>("get", "", "--prefix", "--keys-only")).kvs).toHaveLength(6000);
    await etcd.stop();
    const database = join(restored(), "member", "snap", "db");
    const status = JSON.parse(await run("etcdutl", "snapshot", "status", database, "-w", "json"));
    expect(status).toMatchObject({ totalKey: 6000 });
  });

  it("accepts writes after the snapshot of an empty store was restored", async () => {
    const etcd = await restore();
    expect(await etcd.ask("put", "a", "1")).toMatchObject({ header: { revision: 2 } });
  });

  it("saves a snapshot that a replica sends", async () => {
    await store.write(put("a", "1"), put("large", Buffer.alloc(1_000_000, "v")));
    const { api, dataDir } = store;
    const metrics = new Metrics({ processMetrics: false });
    const config = { dataDir, reserveBytes: 0 };
    const etcdApi = createEtcdApi({ api, config, isFull: () => false, limits: testLimits, metrics });
    const listen = { host: "127.0.0.1", port: 0 };
    const server = await createClientServer({ api, apis: [etcdApi], limits: testLimits, metrics, listen });
    onTestFinished(() => server.close(0));
    const file = join(dataDir, "snapshot.db");
    await run("etcdctl", "--endpoints", `127.0.0.1:${server.address.port}`, "snapshot", "save", file);
    expect(readFileSync(file)).toEqual(await store.save());
  });

  it("checks a snapshot and counts its keys", async () => {
    await store.write(put("a", "1"), put("b", "1"), remove("b"));
    const file = await saveTo(join(store.dataDir, "snapshot.db"));
    const status = JSON.parse(await run("etcdutl", "snapshot", "status", file, "-w", "json"));
    expect(status).toMatchObject({ revision: 4, totalKey: 1, version: "3.6.0" });
  });
});
