import { systemCodeOf } from "@rstore/proto/words/system-errors";
import { DivergedError } from "../apply/state-hashes.ts";
import { FatalError } from "../errors.ts";
import { LostCommitError, LostEntriesError } from "../raft/log.ts";
import { deniedError } from "../storage/fatal-gate.ts";
import { diskReason, FAILED_DISK_ADVICE, isDenied, machineAdvice } from "../storage/io-error.ts";
import { StorageError } from "../storage/types.ts";
import { ReplicaError } from "./replica-api.ts";

/** Converts an error of the storage for callers. */
export function storageRefusal(error: unknown): unknown {
  if (!(error instanceof StorageError)) return error;
  const reasons = {
    wrongCluster: "wrong-cluster",
    wrongMember: "wrong-member",
    alreadyInitialized: "already-initialized",
    notRemoved: "invalid-argument",
    noSpace: "no-space",
    noResources: "not-ready",
    badSnapshot: "internal",
    closed: "shutting-down",
  } as const;
  return new ReplicaError(reasons[error.code], error.message, { cause: error });
}

/** Converts an error that ends the process. */
export function asFatal(error: unknown): FatalError {
  if (error instanceof FatalError) return error;
  const message = error instanceof Error ? error.message : String(error);
  if (error instanceof Error && error.name === "UnknownCommandError") {
    return new FatalError("unknownCommand", message, { cause: error });
  }
  if (error instanceof DivergedError) {
    const why = `${error.message}. Compare the other members with \`rstore hash\`. If they agree and are a majority: keep this data directory for an examination, remove the member and add a new, empty one. If most replicas end like this: the leader's state is the wrong one, so stop the writers, start these replicas again, and transfer leadership first. Afterwards take a full backup, since earlier ones may have the wrong state`;
    return new FatalError("diverged", why, { cause: error });
  }
  // Not corruptLog: the operator would delete the disk, which may have the only copy of acknowledged writes.
  if (error instanceof LostCommitError) {
    const why = `the leader lacks committed entries (${message}), as after disks were restored from snapshots. If only this member was restored, replace it. Otherwise stop the clients now, because they read and write an old state. Keep all data directories, and see code 80 in docs/reference/exit-codes.md`;
    return new FatalError("diverged", why, { cause: error });
  }
  if (error instanceof LostEntriesError) {
    const why = `the log lacks entries that this member had acknowledged (${message}): it may be an old copy. Remove the member from the cluster and add a new, empty one`;
    return new FatalError("corruptLog", why, { cause: error });
  }
  if (error instanceof Error && error.name === "UnknownFormatError") {
    return new FatalError("unknownFormat", message, { cause: error });
  }
  if (isDenied(error)) return deniedError(error);
  // After an error of the disk, Linux may remount its file system read-only.
  if (systemCodeOf(error) === "EROFS")
    return new FatalError("diskFailed", `${message}: ${FAILED_DISK_ADVICE}`, { cause: error });
  return diskFailure(error) ?? new FatalError("internal", message, { cause: error });
}

/** Converts a failure of the disk or its file system. Undefined for other errors, such as those of sockets. */
export function diskFailure(error: unknown): FatalError | undefined {
  if (!(error instanceof Error)) return undefined;
  const [reason, advice] = [diskReason(error), machineAdvice(error)];
  if (advice === undefined || (reason === undefined && !("path" in error))) return undefined;
  return new FatalError(reason ?? "diskFailed", `${error.message}: ${advice}`, { cause: error });
}

/** The read index is not valid for the empty store of a new member. */
export function resetDuringRead(): ReplicaError {
  return new ReplicaError("not-ready", "this replica was reset while the read waited: use another one");
}
