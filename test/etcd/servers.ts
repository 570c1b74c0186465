import { EtcdCluster } from "../bench/compare/etcd.ts";
import { Cluster } from "../cluster/cluster.ts";

/** An empty cluster whose members answer the etcd API. */
export interface Contestant {
  readonly urls: readonly string[];
  readonly dispose: () => Promise<void>;
}

export async function bootEtcd(program: string): Promise<Contestant> {
  const nothing = new Uint8Array();
  const cluster = await EtcdCluster.boot(program, 1, { key: nothing, value: nothing }, ["--unsafe-no-fsync"]);
  return { urls: [await cluster.leaderUrl()], dispose: () => cluster.dispose() };
}

export async function bootRstore(count: number): Promise<Contestant> {
  const cluster = await Cluster.boot(count);
  return { urls: cluster.replicas.map(({ clientUrl }) => clientUrl), dispose: () => cluster.dispose() };
}
