import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { parseArgs } from "node:util";
import { Client } from "@rstore/client";
import { followLabel, ownCluster } from "./kubernetes.ts";
import { Mover } from "./mover.ts";
import { routes } from "./routes.ts";
import { ShardMap } from "./shard-map.ts";
import { ShardedKeys } from "./sharded-keys.ts";
import { Stores } from "./stores.ts";

const help = `Starts a gateway to several stores. Start as many as you like.

  --map URLS        replicas of the store that has the map, separated by commas (default: those of npm start)
  --label SELECTOR  in a pod: spread the keys over the ReplicatedStores with this label, such as shop=keys
  --host HOST       address to listen on (default: 127.0.0.1)
  --port PORT       default: 8000`;

const { values: options } = parseArgs({
  options: {
    map: { type: "string", default: "http://127.0.0.1:4001,http://127.0.0.1:4002,http://127.0.0.1:4003" },
    label: { type: "string" },
    host: { type: "string", default: "127.0.0.1" },
    port: { type: "string", default: "8000" },
    help: { type: "boolean", default: false },
  },
});
if (options.help) {
  console.log(help);
  process.exit();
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
server.once("error", ({ message }) => {
  console.error(`${message}: choose another --port`);
  process.exit(1);
});
server.listen(Number(options.port), options.host, () => {
  console.log(`The gateway is at http://${options.host}:${(server.address() as AddressInfo).port}`);
});
for (const signal of ["SIGINT", "SIGTERM"]) {
  // Another gateway finishes the moves.
  process.once(signal, () => server.close(() => process.exit()));
}
await Promise.all([
  mover.run(),
  options.label === undefined ? undefined : followLabel(map, await ownCluster(), options.label),
]);
