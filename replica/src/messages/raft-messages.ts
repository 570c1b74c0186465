import { defineMessages, HALF_A_MINUTE_MS, NOTHING_TO_DO } from "@rstore/proto/program/message";

/** Roles, terms, configurations, and snapshots between members. */
export const raftMessages = defineMessages({
  "raft.role": {
    level: "info",
    text: "is {role} in term {term}, leader {leader}",
    fields: {
      role: "leader, follower, candidate or pre-candidate",
      leader: "id of the leader, 0 if it is unknown",
      term: "the current term",
    },
    meaning: "The role of this member or the leader has changed.",
    action:
      "None for a single change. Frequent changes mean slow disks, a blocked process or a bad network; see `flush.slow` and `peer.disconnected`.",
  },
  "raft.term": {
    level: "info",
    text: "term {term}",
    fields: { term: "the current term", before: "the previous term" },
    repeats: { everyMs: 1000, by: [] },
    meaning: "An election has started. Each election has a new term.",
    action: "As for `raft.role`.",
  },
  "raft.configuration": {
    level: "info",
    text: "configuration {configuration}",
    fields: {
      index: "of the entry with the configuration",
      joint: "whether two configurations are in force at once",
      configuration: "index, voters and learners, in the notation of the consensus core",
    },
    meaning:
      "A new configuration is in force on this member from the moment its entry is appended. A joint one is left as soon as it is committed.",
    action: "None, unless it stays joint: then one half has no majority.",
  },
  "cluster.version": {
    level: "info",
    text: "the cluster version is now {version}",
    fields: { version: "the cluster version" },
    meaning:
      "All members support this version, and its features are available. Replicas of releases that lack it can no longer be members.",
    action: NOTHING_TO_DO,
  },
  "raft.handover": {
    level: "info",
    text: "transfers leadership to member {to}: done {done}",
    fields: {
      to: "the successor",
      done: "whether it is the leader now",
      tookMs: "until the transfer succeeded or was aborted",
    },
    meaning:
      "The leader stops, its disk is full or stalled, or writes don't reach it, so another member should lead.",
    action: "None. If done is false, an election follows.",
  },
  "raft.resigned": {
    level: "warn",
    text: "steps down as leader, because a majority answers its heartbeats but does not receive its entries",
    fields: {},
    repeats: { everyMs: HALF_A_MINUTE_MS, by: [] },
    meaning:
      "Entries have a connection of their own, which has stalled or can't be opened. No write was committed meanwhile. The others elect a leader.",
    action:
      "Check whether this host's network drops large packets (MTU) or new connections, or is overloaded. Until it is repaired, send clients to the other members.",
  },
  "raft.unreached": {
    level: "warn",
    text: "the writes that a majority forwards to this leader don't arrive: another member should lead",
    fields: {},
    repeats: { everyMs: HALF_A_MINUTE_MS, by: [] },
    meaning:
      "Within five minutes, the connections for the writes of most voters stalled, while these voters answered heartbeats.",
    action: "As for `raft.resigned`.",
  },
  "raft.failed": {
    level: "error",
    text: "the consensus core failed in state {status}",
    fields: { status: "role, term, indexes and members, in the notation of the core" },
    meaning: "The process ends; `replica.fatal` gives the reason.",
    action: "Add this line to a bug report.",
  },
  "snapshot.made": {
    level: "info",
    text: "created a snapshot at index {index}",
    fields: { index: "of the snapshot", bytes: "of its file", tookMs: "to create it" },
    meaning: "A member needs entries that the log no longer has, so a copy of the store was created for it.",
    action: "None, unless it is frequent: then raise --log-retained-entries and --log-retained-bytes.",
  },
  "snapshot.refused": {
    level: "warn",
    text: "no snapshot can be created: {message}",
    fields: { reason: "the error code of the storage", message: "the error" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["reason"] },
    meaning: "A member needs a snapshot, but the store could not be copied. The copy is retried.",
    action: "Follow the advice in the line. A snapshot needs as much disk space as the store.",
  },
  "snapshot.offered": {
    level: "info",
    text: "offers member {peer} the snapshot at index {index}",
    fields: { peer: "the member that needs the snapshot", index: "of the snapshot", bytes: "of its file" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["peer"] },
    meaning:
      "The member can fetch the snapshot from this replica, because it needs compacted entries or has lost its store.",
    action: NOTHING_TO_DO,
  },
  "snapshot.outdated": {
    level: "warn",
    text: "more than {maxBytes} bytes were written after index {index}, so a member may need another snapshot",
    fields: {
      index: "of the snapshot, or the last one that the member has",
      maxBytes: "`--log-pinned-max-bytes`",
    },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: [] },
    meaning: "The log no longer keeps the entries that a member needs after its snapshot.",
    action:
      "If it repeats, write less until the member has caught up, or raise `--log-pinned-max-bytes` if the disks have room.",
  },
  "snapshot.sent": {
    level: "info",
    text: "member {peer} has fetched the snapshot",
    fields: { peer: "the receiving member" },
    meaning: "The whole file was transferred.",
    action: NOTHING_TO_DO,
  },
  "snapshot.send.failed": {
    level: "warn",
    text: "member {peer} did not fetch the snapshot: {reason}",
    fields: { peer: "the receiving member", reason: "gave-up or no-progress" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["peer"] },
    meaning:
      "The transfer was aborted by either side. The leader offers the snapshot again when it is connected with the member.",
    action: "If it repeats, check that member's log and the network between the members.",
  },
  "snapshot.fetch": {
    level: "info",
    text: "fetches the snapshot at index {index} from member {from}",
    fields: { from: "the sending member", index: "of the snapshot", bytes: "of its file" },
    meaning: "This member needs entries that the leader's log no longer has, or has lost its store.",
    action: NOTHING_TO_DO,
  },
  "snapshot.fetch.interrupted": {
    level: "warn",
    text: "the snapshot transfer was interrupted at byte {offset}: {reason}",
    fields: { offset: "bytes received so far", reason: "the error of the connection or the disk" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: [] },
    meaning: "The transfer continues at this position.",
    action: "If it repeats, check the network between the members.",
  },
  "snapshot.fetch.failed": {
    level: "warn",
    text: "discards the received snapshot: {message}",
    fields: { reason: "the error code of the storage", message: "the error" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["reason"] },
    meaning:
      "The file is damaged or does not fit on the disk. It is deleted, and the snapshot is offered again.",
    action:
      "Check this member's disk space. If the file is damaged repeatedly, the damage is on the sending member.",
  },
  "snapshot.installed": {
    level: "info",
    text: "installed the snapshot at index {index}",
    fields: { index: "of the snapshot", tookMs: "to install it" },
    meaning: "The snapshot has replaced the store, and the log continues after it.",
    action: NOTHING_TO_DO,
  },
});
