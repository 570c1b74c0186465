import { defineMessages, HALF_A_MINUTE_MS, NOTHING_TO_DO } from "@rstore/proto/program/message";

/** The data directory and its disk. */
export const storageMessages = defineMessages({
  "storage.repaired": {
    level: "warn",
    text: "{note}",
    fields: { note: "the repair, or the cause of waiting" },
    meaning:
      "The replica repaired its data directory, usually at the start after a crash. Or it deleted data that was set aside, to make room for a snapshot, or waits because too many files are open.",
    action: "What the message says. If there was no crash, check the disk after a repair.",
  },
  "store.lost": {
    level: "error",
    text: "{why}; fetches a snapshot from a peer",
    fields: { minIndex: "lowest usable index of the snapshot", why: "the reason" },
    meaning:
      "The store is damaged or missing, and the log cannot restore it. The member does not vote or serve until it has a snapshot.",
    action:
      "Let it recover, and check the disk. If no peer answers, bring one back. If no other member has the data, keep this directory, and restore a backup or salvage its keys (docs/guide/salvage.md).",
  },
  "store.recovered": {
    level: "info",
    text: "the store was restored at index {index}",
    fields: { index: "of the snapshot" },
    meaning: "The problem of an earlier `store.lost` is solved.",
    action: NOTHING_TO_DO,
  },
  "store.leaks": {
    level: "warn",
    text: "{problem}",
    fields: { problem: "the problem and the solution" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: [] },
    meaning:
      "LMDB could not account for all pages of the store when it was copied for another member, so the records were copied one by one. A leader with at least three healthy voters transfers its leadership and ends with `corruptStore`; its next start fetches the store from a peer.",
    action:
      "None with at least three voters. With fewer: add members, or remove this one when another member leads.",
  },
  "store.incomplete": {
    level: "error",
    text: "a backup has found that store/ is damaged: {damage}",
    fields: { damage: "what is missing or outdated" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: [] },
    meaning:
      "The disk has lost records. This member serves no more backups, and may give wrong answers to reads.",
    action:
      "Check the disk. If the other members are a healthy majority, replace this one. If it is the only member, save the remaining keys with `rstore export` at once, before it ends with `corruptStore`.",
  },
  "disk.low": {
    level: "warn",
    text: "{problem}",
    fields: {
      problem: "the problem and the solution",
      before: "the previous state: ok, low or full",
      cause: "quota or disk",
      freeBytes: "of the file system",
    },
    meaning:
      "As leader, this member refuses puts, and serves deletes, compaction, reads and membership changes. If the disk is the cause, it hands over when a majority of the voters has room.",
    action: "Delete keys and compact, raise --quota-bytes, or enlarge the disk.",
  },
  "disk.full": {
    level: "error",
    text: "{problem}",
    fields: {
      problem: "the problem and the solution",
      before: "the previous state: ok, low or full",
      cause: "quota or disk",
      freeBytes: "of the file system",
    },
    meaning:
      "The disk is about to refuse writes. The reserve was released, and a leader transfers its leadership.",
    action: "Enlarge the disk at once.",
  },
  "disk.ok": {
    level: "info",
    text: "there is enough disk space again: puts are served",
    fields: { before: "the previous state: low or full", freeBytes: "of the file system" },
    meaning: "The problem of an earlier `disk.low` or `disk.full` is solved.",
    action: NOTHING_TO_DO,
  },
  "disk.stalled": {
    level: "warn",
    text: "a disk write has been in progress for {tookMs} ms: another member should lead",
    fields: { tookMs: "since the start of the write" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: [] },
    meaning: "This leader's disk is stalled, so it transfers its leadership.",
    action: "Check the disk. After --disk-deadline-ms the process ends.",
  },
  "flush.slow": {
    level: "warn",
    text: "a durable write of the {target} took {tookMs} ms",
    fields: {
      target: "log, on which every write depends, or store",
      tookMs: "until the replica saw the disk's confirmation",
      entries: "entries in the write, for the log",
    },
    repeats: { everyMs: 10_000, by: ["target"] },
    meaning:
      "A write took longer than --slow-flush-ms, because the disk is slow or the replica has too little processor time. Writes to the store depend on the leader's log.",
    action:
      "Check the latency of the disk and its other users. If the disk is fast, check the CPU limit and the load of the machine.",
  },
  "apply.slow": {
    level: "warn",
    text: "applying entry {index} blocked the process for {tookMs} ms",
    fields: { index: "of the entry", tookMs: "to apply it" },
    repeats: { everyMs: 10_000, by: [] },
    meaning:
      "One entry changed very many keys, its keys had to be read from the disk, or the replica has too little processor time. All other work waited.",
    action:
      "Delete ranges in smaller parts, or give the replica more processor time. If the store is larger than its memory, give it more memory.",
  },
  "log.compacted": {
    level: "debug",
    text: "the log now begins after index {through}",
    fields: { through: "the last removed index" },
    meaning: "Entries that the store on disk already contains were removed.",
    action: NOTHING_TO_DO,
  },
  "log.moved": {
    level: "info",
    text: "the log is now stored in segments, which replicas of version 0.1.0 cannot read",
    fields: {},
    meaning: "The cluster version rose to 2, and `log/` replaced `raft/`.",
    action: NOTHING_TO_DO,
  },
  "log.move.failed": {
    level: "warn",
    text: "{why}",
    fields: { why: "the reason, with the missing space" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: [] },
    meaning:
      "The disk has no room for the old and the new form of the log at once. The old form stays in use.",
    action: "Enlarge the disk or its quota. The move is retried every minute.",
  },
  "history.compacted": {
    level: "info",
    text: "history before revision {revision} was compacted",
    fields: { revision: "the oldest readable revision", before: "the previous oldest revision" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: [] },
    meaning:
      "A compaction was applied, which a client, --compaction-keep-revisions or --compaction-keep-seconds requested.",
    action: NOTHING_TO_DO,
  },
});
