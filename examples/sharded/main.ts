import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Client } from "@rstore/client";
import { explainListenError, httpUrl } from "./address.ts";
import { followLabel, ownCluster } from "./kubernetes.ts";
import { Mover } from "./mover.ts";
import { readOptions } from "./options.ts";
import { routes } from "./routes.ts";
import { ShardMap } from "./shard-map.ts";
import { ShardedKeys } from "./sharded-keys.ts";
import { stopServer } from "./stop-server.ts";
import { Stores } from "./stores.ts";

/** Longer than a request waits for its store. */
const stopGraceMs = 10_000;

const options = readOptions();
let stop = async () => {};
// Before the wait for the store, because the first process of a container ignores signals without a handler.
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => void stop().then(() => process.exit()));
}
const hint = setTimeout(() => console.log(`Waiting for the store at ${options.map} (npm start)`), 2_000);
const map = await ShardMap.open(new Client({ endpoints: options.map.split(",") }).prefix("sharded/map/"));
clearTimeout(hint);
const stores = new Stores();
const mover = new Mover(map, stores);
const noStores =
  options.label === undefined
    ? "there is no list of stores: put their addresses into the key sharded/map/stores"
    : `no ReplicatedStore with the label ${options.label} was found: see the log of the gateway`;
const handle = routes(new ShardedKeys(map, stores), () => ({
  ...map.describe(),
  problem: map.stores.length === 0 ? noStores : mover.problem,
}));

const server = createServer(handle);
server.maxConnections = 1_000;
try {
  await once(server.listen(Number(options.port), options.host), "listening");
} catch (error) {
  console.error(explainListenError(error as Error));
  process.exit(1);
}
const { address, port } = server.address() as AddressInfo;
console.log(`The gateway is at ${httpUrl(address, port)}`);
// Another gateway finishes the moves.
stop = () => stopServer(server, stopGraceMs);
await Promise.all([
  mover.run(),
  options.label === undefined ? undefined : followLabel(map, await ownCluster(), options.label),
]);
