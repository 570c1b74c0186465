import { ClusterService } from "@rstore/proto/rstore/v1/cluster";
import { KvService } from "@rstore/proto/rstore/v1/kv";
import { RstoreError } from "../errors.ts";
import type { CommandContext } from "./context.ts";
import { DirectCalls } from "./direct-calls.ts";

/** No key ever has this revision. A delete that requires it is written to the log like any other, and deletes nothing. */
const impossibleRevision = 2n ** 63n - 1n;
const probeKey = new TextEncoder().encode("rstore/health");

/** Sends a linearizable read through one replica, and with `write` a write that changes nothing. */
export function probe(
  context: CommandContext,
  endpoint: string,
  write: boolean,
): Promise<{ readonly tookMs: number }> {
  return DirectCalls.with(
    context,
    async (calls) => {
      const beganMs = performance.now();
      await probeRead(calls);
      if (write) await probeWrite(calls);
      return { tookMs: performance.now() - beganMs };
    },
    { only: endpoint },
  );
}

/** A user without the right to read the key lists the members instead, which needs a majority as well. */
async function probeRead(calls: DirectCalls): Promise<void> {
  try {
    await calls.call(KvService.method.get, { key: probeKey });
  } catch (error) {
    const reason = error instanceof RstoreError ? error.reason : undefined;
    if (reason !== "permission-denied" && reason !== "unauthenticated") throw error;
    await calls.call(ClusterService.method.listMembers, {});
  }
}

async function probeWrite(calls: DirectCalls): Promise<void> {
  const request = { key: probeKey, expectedModRevision: impossibleRevision };
  const unknownAdvice = "the write of this check changes nothing";
  try {
    await calls.call(KvService.method.delete, request, { write: true, unknownAdvice });
  } catch (error) {
    if (!(error instanceof RstoreError) || error.reason !== "compare-failed") throw error;
  }
}
