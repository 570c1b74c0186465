import { Client } from "../../client.ts";
import { diagnose } from "../../diagnose.ts";
import type { Member, ReplicaStatus, TlsOptions } from "../../types.ts";
import type { Identity } from "../context.ts";
import { knownMembers } from "../known-members.ts";
import { countersFrom, type ReplicaCounters } from "./replica-counters.ts";

/** The state of one replica at one moment. */
export interface MemberSample {
  readonly name: string;
  readonly endpoint: string;
  readonly atMs: number;
  /** Undefined if it did not answer. */
  readonly status: ReplicaStatus | undefined;
  /** The duration of a linearizable read through this member; undefined if it failed. */
  readonly readMs: number | undefined;
  /** Undefined if the peer port is unreachable. */
  readonly counters: ReplicaCounters | undefined;
}

type Asked = Pick<Member, "name" | "clientUrl" | "peerUrl">;

export interface SamplerOptions {
  readonly endpoints: readonly string[];
  readonly identity: Identity;
  readonly peerTls: TlsOptions | undefined;
  /** The URL at which to call a member that advertises `url`. */
  readonly memberUrl: (url: string) => string;
}

/** Polls the members of a cluster over permanent connections. */
export class Sampler {
  readonly #endpoints: readonly string[];
  #timeoutMs: number;
  readonly #identity: Identity;
  readonly #peerTls: TlsOptions | undefined;
  readonly #memberUrl: (url: string) => string;
  readonly #clients = new Map<string, Client>();
  #members: readonly Asked[] = [];

  constructor({ endpoints, identity, peerTls, memberUrl }: SamplerOptions, timeoutMs: number) {
    this.#endpoints = endpoints;
    this.#timeoutMs = timeoutMs;
    this.#identity = identity;
    this.#peerTls = peerTls;
    this.#memberUrl = memberUrl;
  }

  /**
   * Finds the members, and rejects if no endpoint returns them within `timeoutMs`. If that was slow, the cluster may be
   * far away, so the calls of samples get more time.
   */
  async start(timeoutMs: number): Promise<void> {
    const beganMs = performance.now();
    const client = newClient(this.#endpoints, timeoutMs, this.#identity);
    await this.#findMembers(client).finally(() => void client.close());
    this.#timeoutMs = Math.min(timeoutMs, Math.max(this.#timeoutMs, 2 * (performance.now() - beganMs)));
  }

  async #findMembers(client: Client): Promise<void> {
    const { members } = await knownMembers(client);
    const known = members
      .map((member) => ({ ...member, clientUrl: this.#memberUrl(member.clientUrl) }))
      .filter(({ clientUrl }) => clientUrl !== "");
    // A member and the one that replaces it on the same host share a URL until the change ends.
    const replicas = [...new Map(known.map((member) => [member.clientUrl, member])).values()];
    const given = this.#endpoints.map((clientUrl) => ({ name: "", clientUrl, peerUrl: "" }));
    this.#members = replicas.length > 0 ? replicas : given;
  }

  async sample(): Promise<MemberSample[]> {
    // If the cluster is unreachable, the last known members are shown.
    await this.#findMembers(this.#client(this.#endpoints.join())).catch(() => {});
    return Promise.all(this.#members.map((member) => this.#ask(member)));
  }

  close(): void {
    for (const client of this.#clients.values()) client.close();
  }

  async #ask({ name, clientUrl: endpoint, peerUrl }: Asked): Promise<MemberSample> {
    const client = this.#client(endpoint);
    const timeoutMs = this.#timeoutMs;
    const beganMs = performance.now();
    const orUndefined = () => undefined;
    const [status, readMs, counters] = await Promise.all([
      client.status({ endpoint, timeoutMs }).catch(orUndefined),
      // Like a read of a key this needs a majority, but this member itself answers it.
      client.listMembers({ endpoint, timeoutMs }).then(() => performance.now() - beganMs, orUndefined),
      peerUrl === "" ? undefined : this.#counters(peerUrl),
    ]);
    const atMs = performance.now();
    return { name: name || (status?.name ?? ""), endpoint, atMs, status, readMs, counters };
  }

  async #counters(peerUrl: string): Promise<ReplicaCounters | undefined> {
    try {
      const documents = await diagnose(peerUrl, this.#timeoutMs, this.#peerTls);
      const metrics = documents.find(({ name }) => name === "metrics.txt");
      return metrics && countersFrom(metrics.content);
    } catch {
      return undefined;
    }
  }

  #client(urls: string): Client {
    const known = this.#clients.get(urls);
    if (known !== undefined) return known;
    // Status and members need no user, and a member that has lost its store or its leader can't check one.
    const { auth: _, ...anonymous } = this.#identity;
    const client = newClient(urls.split(","), this.#timeoutMs, anonymous);
    this.#clients.set(urls, client);
    return client;
  }
}

function newClient(endpoints: readonly string[], timeoutMs: number, identity: Identity): Client {
  return new Client({ endpoints, timeoutMs, discover: false, exactlyOnce: false, ...identity });
}
