import type { DataDirectory } from "../storage/types.ts";

/**
 * Gives a blank directory from an earlier start a new member id. Such a directory may be part of a disk image. Every host
 * with this image would then be the same member, and a host that is imaged again would return as a voter that has
 * forgotten its votes and its log (B1).
 *
 * Only replicas with `--join` do this. Other replicas must keep their id, because the operator or a script may have read it.
 */
export async function withNewIdIfBlank(directory: DataDirectory): Promise<DataDirectory> {
  const { clusterId, memberId, incarnation } = directory.identity;
  if (clusterId !== undefined || incarnation === 1n) return directory;
  // A blank directory accepts a reset for any cluster and any index.
  return directory.reset({ clusterId: 0n, memberId, removedIndex: 0n });
}
