import { expect, it } from "vitest";
import { eventually } from "../../cluster/eventually.ts";
import { clusterForTest } from "../../cluster/use-cluster.ts";
import { EtcdApi } from "../../import/etcd-server.ts";
import { base64, type JsonKeyValue, post, text, watch } from "./json-client.ts";

const folder = { key: base64("/apisix/routes/"), range_end: base64("/apisix/routes0") };

it("a gateway like APISIX follows its configuration over JSON when the member that it watches is killed", async () => {
  const cluster = await clusterForTest(3);
  const urls = cluster.replicas.map(({ clientUrl }) => clientUrl);
  const first = await post(urls[0]!, "kv/range", folder);
  const configuration = new Map<string, JsonKeyValue>();
  const problems: unknown[] = [];
  const end = new AbortController();
  let next = BigInt(first.header.revision) + 1n;
  let watched = (await cluster.leader()).clientUrl;

  const follow = async (): Promise<void> => {
    let newest = 0n;
    for await (const { result } of watch(watched, { ...folder, start_revision: `${next}` }, end.signal)) {
      const revision = BigInt(result.header.revision);
      // APISIX reads everything again when the revision goes back.
      if (revision < newest) problems.push(`revision ${revision} after ${newest}`);
      newest = revision;
      for (const { kv } of result.events ?? []) {
        const before = configuration.get(text(kv.key));
        if (Number(kv.version) !== Number(before?.version ?? 0) + 1) problems.push({ before, kv });
        configuration.set(text(kv.key), kv);
        next = BigInt(kv.mod_revision) + 1n;
      }
    }
  };
  const following = (async () => {
    while (!end.signal.aborted) {
      await follow().catch((error) => {
        if (error instanceof SyntaxError) problems.push(error);
      });
      watched = urls[(urls.indexOf(watched) + 1) % urls.length]!;
    }
  })();

  const acknowledged = new Map<string, string>();
  const write = (n: number) => {
    const [key, value] = [`/apisix/routes/${n % 7}`, JSON.stringify({ uri: `/${n}` })];
    return eventually(`route ${n} is written`, async () => {
      await post(urls[n % urls.length]!, "kv/put", { key: base64(key), value: base64(value) });
      acknowledged.set(key, value);
      return true;
    });
  };
  for (let n = 0; n < 50; n++) await write(n);
  await eventually("the watch has begun", () => configuration.size === 7);
  const killed = cluster.replicas.find(({ clientUrl }) => clientUrl === watched)!;
  await killed.kill();
  const { clientUrl } = await cluster.leader();
  urls.splice(urls.indexOf(killed.clientUrl), 1);
  for (let n = 50; n < 100; n++) await write(n);

  const { kvs = [] } = await post(clientUrl, "kv/range", folder);
  expect(new Map(kvs.map(({ key, value }) => [text(key), text(value)]))).toEqual(acknowledged);
  await eventually("the watch has the last change", () =>
    kvs.every(({ key, mod_revision }) => configuration.get(text(key))?.mod_revision === mod_revision),
  );
  end.abort();
  await following;
  expect(problems).toEqual([]);
  for (const kv of kvs) expect(configuration.get(text(kv.key))).toEqual(kv);

  const create = {
    compare: [{ target: "CREATE", key: base64("/apisix/once"), createRevision: 0 }],
    success: [{ requestPut: { key: base64("/apisix/once"), value: base64("1") } }],
  };
  expect(await post(clientUrl, "kv/txn", create)).toMatchObject({ succeeded: true });
  expect(await post(clientUrl, "kv/txn", create)).not.toHaveProperty("succeeded");
});

it("a watch and an observer over JSON that need a leader end when their member has none", async () => {
  const cluster = await clusterForTest(3);
  const [watched, ...others] = cluster.replicas;
  const open = (path: string, request: object, hasLeader = "true"): Promise<Response> =>
    fetch(`${watched!.clientUrl}/v3/${path}`, {
      method: "POST",
      headers: { "grpc-metadata-hasleader": hasLeader },
      body: JSON.stringify(request),
      signal: AbortSignal.timeout(30_000),
    });
  const election = { name: base64("election") };
  await post(watched!.clientUrl, "election/campaign", election);
  const answers = [await open("watch", { create_request: folder }), await open("election/observe", election)];
  // Of a repeated header, the first value counts.
  answers.push(await open("watch", { create_request: folder }, "true, true"));
  for (const replica of others) await replica.kill();
  for (const answer of answers) expect(await answer.text()).toContain("etcdserver: no leader");
});

it("accepts a token in a header with the prefix Grpc-Metadata-, as clients for PHP send it", async () => {
  const cluster = await clusterForTest(1);
  const { auth, url } = new EtcdApi(cluster.replica(0).clientUrl);
  const root = { name: "root", password: "secret" };
  await auth.userAdd(root);
  await auth.userGrantRole({ user: "root", role: "root" });
  await auth.authEnable({});
  const { token } = await auth.authenticate(root);
  const answerTo = async (path: string, headers: Record<string, string>) => {
    const body = JSON.stringify({ key: base64("a"), ID: 1 });
    return (await fetch(`${url}/v3/${path}`, { method: "POST", headers, body })).json();
  };

  for (const name of ["Grpc-Metadata-Token", "Grpc-Metadata-Authorization"]) {
    expect(await answerTo("kv/range", { [name]: token })).toHaveProperty("header");
    expect(await answerTo("lease/keepalive", { [name]: token })).toHaveProperty("result");
    const message = "etcdserver: invalid auth token";
    expect(await answerTo("kv/range", { [name]: "wrong" })).toMatchObject({ message });
  }
});
