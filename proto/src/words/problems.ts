/**
 * Phrases by which the operator and the command line recognize problems in the status of a replica. They must not
 * change, because these programs may run different versions.
 */
export const problemPhrases = {
  certificate: "the TLS certificate for",
  certificateExpires: "expires at",
  certificateNotUsed: "the new TLS certificate for",
  commitStalled: "has seen no commit",
  diskAlmostFull: "disk is almost full",
  diskStalled: "has not completed a write",
  directoryLost: "was deleted, unmounted or replaced",
  directoryDenied: "may no longer write to",
  noInodes: "has no free inodes",
  noRoomToCreateSnapshot: "no room to create the snapshot",
  noRoomToReceiveSnapshot: "no room for the snapshot that it needs",
  otherProcess: "another process of this member answers",
  storeLost: "store was lost",
} as const;
