import { timeoutField } from "./call-options.ts";
import { type ClientOptions, checkIsObject, checkTls } from "./client-options.ts";
import { connectWith } from "./connection.ts";
import { StoreClient } from "./store-client.ts";

/**
 * A client of one rstore cluster. It finds the leader, combines calls into batches, and retries calls when that is
 * safe. Otherwise it throws an {@link RstoreError}. Concurrent calls are not ordered: if the order matters, await one
 * call before the next.
 */
export class Client extends StoreClient {
  constructor(options: ClientOptions) {
    checkIsObject(options);
    checkTls(options);
    const { connectTimeoutMs, tls } = options;
    super(
      options,
      connectWith({
        ...(connectTimeoutMs !== undefined && {
          connectTimeoutMs: timeoutField(connectTimeoutMs, "connectTimeoutMs"),
        }),
        ...(tls !== undefined && { tls }),
      }),
    );
  }
}
