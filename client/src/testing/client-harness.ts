import { setTimeout as timer } from "node:timers/promises";
import { freePort } from "@rstore/proto/testing/ports";
import { afterEach, expect } from "vitest";
import { Client } from "../client.ts";
import type { ClientOptions } from "../client-options.ts";
import { RstoreError } from "../errors.ts";
import { type FakeHooks, FakeReplica } from "./fake-replica.ts";
import type { FakeStore } from "./fake-store.ts";
import { TcpProxy } from "./tcp-proxy.ts";

/** Cleanup functions of a test. They run after the test in reverse order. */
export const ends: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
});

export async function replica(hooks: FakeHooks = {}, store?: FakeStore): Promise<FakeReplica> {
  const fake = await new FakeReplica(store, hooks).start();
  ends.push(() => fake.stop());
  return fake;
}

/** An address at which a new connection and a call take more than 2 s, because they need two round trips. */
export async function farUrlOf({ url }: FakeReplica): Promise<string> {
  const proxy = await new TcpProxy(url, { roundTripMs: 1_200 }).start();
  ends.push(() => proxy.stop());
  return proxy.url;
}

/** Makes a replica slow. */
export function answerAfter(ms: number): FakeHooks {
  return { batch: () => timer(ms, undefined) };
}

export function clientOf(
  endpoints: readonly (string | { readonly url: string })[],
  options: Partial<ClientOptions> = {},
): Client {
  const urls = endpoints.map((endpoint) => (typeof endpoint === "string" ? endpoint : endpoint.url));
  const client = new Client({ endpoints: urls, discover: false, ...options });
  ends.push(() => client.close());
  return client;
}

export async function failure(promise: Promise<unknown>): Promise<RstoreError> {
  const error = await promise.then(
    () => undefined,
    (reason: unknown) => reason,
  );
  expect(error).toBeInstanceOf(RstoreError);
  return error as RstoreError;
}

/** A URL with a port on which no process listens. */
export async function closedUrl(): Promise<string> {
  return `http://127.0.0.1:${await freePort()}`;
}
