import type { ResponseHeader } from "@rstore/proto/rstore/v1/kv";
import { idText } from "../../bytes.ts";
import type { Client } from "../../client.ts";
import { CliError, exitCodes } from "../exit-codes.ts";

/**
 * Keeps an import in the cluster that answers first. One address, such as that of a load balancer, may lead to several.
 * Another cluster refuses the writes of the client's session, and the client is closed before it can use a new one.
 */
export class ImportCluster {
  readonly #client: Client;
  #clusterId: bigint | undefined;
  #failure: CliError | undefined;

  private constructor(client: Client) {
    this.#client = client;
    client.calls.endpoints.onHeader = (header) => this.#observe(header);
  }

  static async with(client: Client, run: (cluster: ImportCluster) => Promise<void>): Promise<void> {
    const cluster = new ImportCluster(client);
    // This replaces the errors of the closed client, and their advice to continue.
    await run(cluster).finally(() => cluster.throwIfChanged());
  }

  /** Checks a response that did not pass through the client. */
  expect(header: ResponseHeader | undefined): void {
    this.#observe(header);
    this.throwIfChanged();
  }

  throwIfChanged(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  #observe(header: ResponseHeader | undefined): void {
    // Blank and removed replicas name no leader. They serve no keys, so their cluster does not matter.
    if (header === undefined || header.leaderId === 0n) return;
    this.#clusterId ??= header.clusterId;
    if (header.clusterId === this.#clusterId || this.#failure !== undefined) return;
    const message = `the import began in cluster ${idText(this.#clusterId)}, and now cluster ${idText(header.clusterId)} answers. Either may have a part of the keys: repeat the whole import with --endpoints that lead to only one cluster. See docs/guide/backup.md#two-clusters`;
    this.#failure = new CliError(exitCodes.error, message);
    this.#client.close();
  }
}
