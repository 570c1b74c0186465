import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { type Keyspace, PrefixCache, textFrom } from "@rstore/client";

/** People who were connected to a server that was killed are shown as online for this time. */
const ttlMs = 5_000;

/**
 * Who is online, and which servers run. Each key has a lease, which ends when its server dies:
 *
 *     live/people/ada/<id of the stream>
 *     live/servers/http://127.0.0.1:8080
 */
export class Presence {
  readonly #store: Keyspace;
  readonly #cache: PrefixCache;
  #people: ReadonlySet<string> = new Set();
  #peopleAt = 0n;

  private constructor(store: Keyspace, cache: PrefixCache) {
    this.#store = store;
    this.#cache = cache;
  }

  static async open(store: Keyspace): Promise<Presence> {
    const live = store.prefix("live/");
    return new Presence(live, await PrefixCache.open(live));
  }

  /** The person is online until the signal is aborted. */
  addPerson(name: string, signal: AbortSignal): Promise<void> {
    return this.#hold(`people/${name}/${randomUUID()}`, signal);
  }

  addServer(url: string, signal: AbortSignal): Promise<void> {
    return this.#hold(`servers/${url}`, signal);
  }

  isOnline(name: string): boolean {
    if (this.#peopleAt !== this.#cache.revision) {
      this.#peopleAt = this.#cache.revision;
      this.#people = new Set(this.#keys("people/").map((key) => key.split("/")[0]!));
    }
    return this.#people.has(name);
  }

  get servers(): string[] {
    return this.#keys("servers/").sort();
  }

  #keys(prefix: string): string[] {
    const keys = [...this.#cache.values()].map(({ key }) => textFrom(key));
    return keys.filter((key) => key.startsWith(prefix)).map((key) => key.slice(prefix.length));
  }

  async #hold(key: string, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        const lease = await this.#store.lease({ ttlMs });
        try {
          await this.#store.put(key, "", { lease });
          const ended = AbortSignal.any([signal, lease.signal]);
          if (!ended.aborted) await once(ended, "abort");
        } finally {
          // A put that failed may have been applied, and the client renews a lease until it is revoked.
          await lease.revoke();
        }
      } catch {
        // The store does not answer at the moment.
        await pause(1_000);
      }
    }
  }
}
