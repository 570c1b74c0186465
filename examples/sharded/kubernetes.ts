import { readFile } from "node:fs/promises";
import { setTimeout as pause } from "node:timers/promises";
import type { ShardMap } from "./shard-map.ts";

const intervalMs = 5_000;
const account = "/var/run/secrets/kubernetes.io/serviceaccount";

export interface Cluster {
  /** The URL of the API server. */
  readonly api: string;
  readonly namespace: string;
  readonly token: () => Promise<string>;
}

/** The cluster of this pod. */
export async function ownCluster(): Promise<Cluster> {
  const { KUBERNETES_SERVICE_HOST: host = "", KUBERNETES_SERVICE_PORT: port } = process.env;
  return {
    api: `https://${host.includes(":") ? `[${host}]` : host}:${port}`,
    namespace: await readFile(`${account}/namespace`, "utf8"),
    // Kubernetes replaces it every hour.
    token: () => readFile(`${account}/token`, "utf8"),
  };
}

/** Keeps the list of stores equal to the ReplicatedStores with a label. */
export async function followLabel(map: ShardMap, cluster: Cluster, label: string): Promise<never> {
  for (;;) {
    await adoptStores(map, cluster, label).catch((error: unknown) => {
      // `fetch` only says that it failed. The reason, such as an unknown authority, is in the cause.
      console.error(`the ReplicatedStores can't be listed: ${(error as Error).cause ?? error}`);
    });
    await pause(intervalMs);
  }
}

export async function adoptStores(map: ShardMap, cluster: Cluster, label: string): Promise<void> {
  const stores = await storesWithLabel(cluster, label);
  // An empty list is more likely a mistake in the label than a wish to remove all stores.
  if (stores.length === 0)
    console.error(`no ReplicatedStore has the label ${label}: the list of stores stays as it is`);
  else if (stores.join() !== map.stores.join()) await map.setStores(stores);
}

async function storesWithLabel({ api, namespace, token }: Cluster, label: string): Promise<string[]> {
  const path = `/apis/rstore.dev/v1alpha1/namespaces/${namespace}/replicatedstores`;
  const response = await fetch(`${api}${path}?labelSelector=${encodeURIComponent(label)}`, {
    headers: { authorization: `Bearer ${await token()}` },
    signal: AbortSignal.timeout(intervalMs),
  });
  if (!response.ok) throw new Error(`${response.status} ${await response.text()}`);
  const { items } = (await response.json()) as { items: { metadata: { name: string } }[] };
  return items.map(({ metadata }) => `http://${metadata.name}.${namespace}.svc:4001`).sort();
}
