import type { RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { Code, ConnectError, cors, createContextValues } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { Client } from "@rstore/client";
import { ChatService } from "../gen/chat/v1/chat_pb.ts";
import { Accounts } from "./accounts.ts";
import { explainListenError, httpUrl } from "./address.ts";
import { explainFailures } from "./explain-failures.ts";
import { listen } from "./listen.ts";
import { Messages } from "./messages.ts";
import { readOptions } from "./options.ts";
import { servePage } from "./page.ts";
import { Presence } from "./presence.ts";
import { chatService, remoteAddress } from "./service.ts";

const options = readOptions();
let stop = async () => {};
// Before the wait for the store, because the first process of a container ignores signals without a handler.
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => void stop().then(() => process.exit()));
}
const client = new Client({ endpoints: options.store.split(",") });
const store = client.prefix("chat/");
const stopping = new AbortController();
const hint = setTimeout(() => console.log(`Waiting for the store at ${options.store} (npm start)`), 2_000);
const [presence, page] = await Promise.all([Presence.open(store), servePage()]);
clearTimeout(hint);
const service = chatService({
  accounts: new Accounts(store),
  messages: new Messages(store),
  presence,
  stopping: stopping.signal,
});
const handleCall = connectNodeAdapter({
  routes: (router) => router.service(ChatService, service),
  fallback: page as Parameters<typeof connectNodeAdapter>[0]["fallback"] & {},
  interceptors: [explainFailures],
  readMaxBytes: 64 * 1024,
  contextValues: ({ socket }) => createContextValues().set(remoteAddress, socket.remoteAddress ?? ""),
});

const handle: RequestListener = (request, response) => {
  // If a caller disconnects, the adapter may stop listening before the error is emitted. That would end the process.
  request.on("error", () => {});
  // When a server fails, its pages call the others. Any page may, because a browser sends no token by itself.
  response.setHeader("access-control-allow-origin", "*");
  response.setHeader("access-control-allow-headers", ["authorization", ...cors.allowedHeaders].join());
  response.setHeader("access-control-max-age", 7_200);
  if (request.method === "OPTIONS") response.writeHead(204).end();
  else handleCall(request, response);
};

const ports =
  options.port === undefined ? Array.from({ length: 20 }, (_, at) => 8080 + at) : [Number(options.port)];
const server = await listen(handle, options.host, ports).catch((error: Error) => {
  console.error(explainListenError(error));
  process.exit(1);
});
const { address, port } = server.address() as AddressInfo;
const isOnAllAddresses = address === "0.0.0.0" || address === "::";
const url = options.url ?? httpUrl(isOnAllAddresses ? "127.0.0.1" : options.host, port);
const registered = presence.addServer(url, stopping.signal);
console.log(`The chat is at ${url}`);
if (isOnAllAddresses && options.url === undefined) {
  console.error(
    "Pages on other machines can't move here when their server fails: give --url, or one address as --host",
  );
}

stop = async () => {
  server.close();
  stopping.abort(new ConnectError("the server stops", Code.Unavailable));
  await registered;
};
