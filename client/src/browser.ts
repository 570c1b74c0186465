import { type ClientOptions as AllOptions, checkIsObject } from "./client-options.ts";
import { connectByFetch } from "./fetch-connection.ts";
import { StoreClient } from "./store-client.ts";

export * from "./public-exports.ts";

/** The browser controls TLS and connections. */
export type ClientOptions = Omit<AllOptions, "tls" | "connectTimeoutMs">;

/**
 * A client of one rstore cluster, in a browser. The replicas must allow the page's origin: see their setting
 * `allowed-origins`.
 */
export class Client extends StoreClient {
  constructor(options: ClientOptions) {
    checkIsObject(options);
    super(options, connectByFetch, { mayResend: true, lacksPings: true });
  }
}
