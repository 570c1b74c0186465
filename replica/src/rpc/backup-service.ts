import type { ConnectRouter } from "@connectrpc/connect";
import {
  BackupService,
  type ReadBackupRequest,
  type ReadBackupResponse,
} from "@rstore/proto/rstore/v1/backup";
import { formatId } from "@rstore/proto/words/ids";
import { type BackupApi, type BackupPart, readBackup } from "../backup/read-backup.ts";
import { type CallOptions, type ReplicaApi, ReplicaError } from "../runtime/replica-api.ts";
import { answerStream, type ServiceOptions } from "./call-context.ts";
import type { ClientApi } from "./client-api.ts";
import { headerFromState, readOptionsFromRequest } from "./convert.ts";
import { connectErrorFromReplicaError } from "./errors.ts";
import { checkConsistency } from "./validate-request.ts";

/** Each one keeps history on the disk of this member. */
const BACKUPS_MAX = 4;

/** BackupService on the client port. */
export function createBackupApi(api: ReplicaApi, options: ServiceOptions): ClientApi {
  const open = new Set<AbortSignal>();
  const countOpen = (signal: AbortSignal): void => {
    signal.throwIfAborted();
    if (open.size >= BACKUPS_MAX) {
      const message = `this member already answers ${BACKUPS_MAX} backups: wait until one ends, or use another member`;
      throw new ReplicaError("limit-exceeded", message, { detail: { limit: BACKUPS_MAX } });
    }
    open.add(signal);
    signal.addEventListener("abort", () => open.delete(signal), { once: true });
  };
  const routes = (router: ConnectRouter): void => {
    router.service(BackupService, {
      readBackup: (request, context) =>
        answerStream(context, options, async function* (call) {
          const { signal } = context;
          try {
            for await (const response of answer(api, request, { call, signal })) {
              // Count the backup only after the check of the caller's right, so that refused calls can't use up the limit.
              if (response.part.case === "begin") countOpen(signal);
              yield response;
            }
          } finally {
            open.delete(signal);
          }
        }),
    });
  };
  return {
    services: [BackupService],
    routes,
    hotCalls: [],
    hotStreams: [],
    longCalls: [],
    errorFrom: connectErrorFromReplicaError,
  };
}

async function* answer(
  api: BackupApi,
  { afterRevision: after, clusterId, consistency, withoutRests }: ReadBackupRequest,
  { call, signal }: { readonly call: CallOptions; readonly signal: AbortSignal },
): AsyncGenerator<ReadBackupResponse> {
  const problem = checkConsistency(consistency);
  if (problem) throw problem;
  const { clusterId: own } = api.answerState();
  // A replica without a cluster refuses the read below, and the client asks another one.
  if (clusterId !== 0n && own !== 0n && clusterId !== own) {
    const message = `this is cluster ${formatId(own)}, and the earlier backup is of cluster ${formatId(clusterId)}`;
    throw new ReplicaError("wrong-cluster", message);
  }
  const options = readOptionsFromRequest({ consistency, minRevision: 0n }, call);
  for await (const part of readBackup(api, { after, options, withoutRests }, signal)) {
    yield { $typeName: "rstore.v1.ReadBackupResponse", part: messageFrom(part, after) };
  }
}

function messageFrom(part: BackupPart, afterRevision: bigint): ReadBackupResponse["part"] {
  switch (part.type) {
    case "begin": {
      const { state, revision, timeMs, clusterVersion } = part;
      const header = headerFromState(state);
      const value = { header, afterRevision, revision, timeMs: BigInt(timeMs), clusterVersion };
      return { case: "begin", value: { $typeName: "rstore.v1.BackupBegin", ...value } };
    }
    case "section": {
      const { kind, data } = part;
      return { case: "section", value: { $typeName: "rstore.v1.BackupSection", kind, data } };
    }
    case "changes":
      return { case: "changes", value: part.data };
    case "keep-alive":
      return { case: undefined };
    case "end":
      return { case: "end", value: { $typeName: "rstore.v1.BackupEnd", changes: BigInt(part.changes) } };
  }
}
