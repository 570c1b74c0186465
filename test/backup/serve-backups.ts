import { Metrics } from "@rstore/replica/internal/metrics";
import { createBackupApi } from "@rstore/replica/internal/rpc/backup-service";
import { createClientServer } from "@rstore/replica/internal/rpc/client-server";
import { testLimits } from "@rstore/replica/internal/rpc/fake-replica";
import type { RandomStore } from "./random-store.ts";

/** Opens a client port for the backups of a store, until `use` has ended. */
export async function serveBackups<T>(store: RandomStore, use: (url: string) => Promise<T>): Promise<T> {
  const server = await createClientServer({
    api: store,
    apis: [createBackupApi(store, { limits: testLimits })],
    limits: testLimits,
    metrics: new Metrics({ processMetrics: false }),
    listen: { host: "127.0.0.1", port: 0 },
  });
  try {
    return await use(`http://127.0.0.1:${server.address.port}`);
  } finally {
    await server.close(0);
  }
}
