import { defineMessages, HALF_A_MINUTE_MS, NOTHING_TO_DO } from "@rstore/proto/program/message";

/** The start, the end and the state of the process. */
export const processMessages = defineMessages({
  "replica.starting": {
    level: "info",
    text: "rstore-replica {version} starts",
    fields: { version: "of the replica", dataDir: "its data directory", node: "version of Node.js" },
    meaning: "The process has read its settings and opens its data directory.",
    action: NOTHING_TO_DO,
  },
  "replica.variable.misspelt": {
    level: "warn",
    text: "the environment variable {variable} is ignored: did you mean {similar}?",
    fields: { variable: "the unknown name", similar: "the variable of a setting with a similar name" },
    meaning: "No setting has this variable, so its value has no effect.",
    action: "Correct or remove the variable, and restart the replica.",
  },
  "replica.identity": {
    level: "info",
    text: "member {member}, cluster {cluster}: {state}",
    fields: {
      member: "the member's id, which is stored on its disk",
      cluster: "id of the cluster, 0 if it belongs to none",
      incarnation: "number of starts with this disk",
      state: "blank, member, recovering or removed",
    },
    meaning:
      "The data directory is open. A blank replica waits to be bootstrapped or added. A removed one serves nothing.",
    action:
      "If the replica stays blank: `rstore bootstrap --peer-url URL` or `rstore member add --peer-url URL`.",
  },
  "replica.started": {
    level: "info",
    text: "serves clients at {clientListen}, members at {peerListen}, metrics at {metricsListen}",
    fields: {
      clientListen: "address for clients; with `--etcd-listen` both addresses",
      peerListen: "address for members",
      metricsListen: "address for metrics and probes",
      tookMs: "since the start of the process",
    },
    meaning: "All ports are open. /readyz reports whether the replica is ready.",
    action: NOTHING_TO_DO,
  },
  "replica.hidden": {
    level: "warn",
    text: "{setting} is {url}, which can only be reached from this machine, although {listens} accepts connections from others",
    fields: {
      setting: "the setting with the address",
      url: "the address that others receive",
      listens: "the listening address",
    },
    meaning: "Members or clients on other machines would connect to themselves.",
    action:
      "Set it to a URL with the name or address of this machine, unless all replicas and clients run on it.",
  },
  "replica.loopback": {
    level: "warn",
    text: "{setting} is {listens}, and this machine resolves the name to {address}, so other machines can't connect: listen at 0.0.0.0 or at an IP address of this machine",
    fields: {
      setting: "the setting with the address",
      listens: "its value",
      address: "the loopback address at which the port is open",
    },
    meaning:
      "The name stands for loopback here. Debian and Ubuntu write such a line for the host's name into /etc/hosts.",
    action: "Change the setting or /etc/hosts, unless all callers of this port run on this machine.",
  },
  "replica.volume.unnamed": {
    level: "warn",
    text: "the data directory {dataDir} is in the unnamed volume {volume}, so the next container may start without this data: mount a named volume or a folder at {dataDir}",
    fields: { dataDir: "the data directory", volume: "the id by which Docker or Podman lists the volume" },
    meaning:
      "No volume was mounted at the data directory, perhaps because of a misspelt path, so the container got a volume of its own. `docker run --rm` deletes it, and `docker compose down` leaves it unused.",
    action:
      "None for a trial. To keep the data, stop the container without removing it, copy the volume into a named one with `cp -a`, and mount that.",
  },
  "replica.peer.unlisted": {
    level: "warn",
    text: "--peer-advertise is {url}, but the list of members has {listedUrl}. Keep that address until the list has the new one. If the other members can reach the new one, run: {command}",
    fields: {
      url: "the value of the setting",
      listedUrl: "the peer URL of this member in the list",
      command: "the command that records the new URL",
    },
    meaning:
      "The list keeps a member's old peer URL as long as the member answers there. If that address is given up while the members are stopped, they may not find each other.",
    action:
      "[Record the new address](../guide/standalone.md#new-addresses). A learner needs its vote first. If the listed URL is right, set `--peer-advertise` to it.",
  },
  "replica.url.unlisted": {
    level: "warn",
    text: "--client-advertise is {url}, but the list of members sends clients to {listedUrl}. Unless that is intended, run: {command}",
    fields: {
      url: "the value of the setting",
      listedUrl: "the client URL of this member in the list",
      command: "the command that records the new URL",
    },
    meaning:
      "A restart with another host or port for clients does not change the list of members. Programs that use the list, such as Patroni and `rstore health --members`, call the listed URL.",
    action:
      "[Record the new URL](../guide/standalone.md#a-new-address-for-clients). If the listed URL is right, such as that of a proxy for this member, set `--client-advertise` to it.",
  },
  "replica.origin.wildcard": {
    level: "warn",
    text: "the allowed origin {origin} matches no page, because * is not a wildcard within an origin: list each origin in full",
    fields: { origin: "the entry of the setting" },
    meaning: "The replica compares origins exactly. The other entries of the setting apply.",
    action:
      "Replace the entry in `--allowed-origins`, or in `spec.allowedOrigins`, with the origins of your pages.",
  },
  "replica.founded": {
    level: "info",
    text: "bootstraps cluster {cluster}",
    fields: { cluster: "id of the new cluster" },
    meaning: "The replica was bootstrapped. It is the first and only member of a new cluster.",
    action: NOTHING_TO_DO,
  },
  "replica.joins": {
    level: "info",
    text: "joins cluster {cluster}, added by member {leader}",
    fields: { cluster: "id of the cluster", leader: "the leader that added it" },
    meaning: "A leader has added this blank replica to its cluster.",
    action: NOTHING_TO_DO,
  },
  "replica.join.waits": {
    level: "info",
    text: "waits to join a cluster: {peerUrl}: {why}",
    fields: { peerUrl: "the member that was asked", why: "its answer, or why there was none" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["peerUrl", "why"] },
    meaning:
      "With `--join`, the replica asks for a place in the cluster about once a second until it has a vote.",
    action:
      "None if it joins soon. Otherwise follow the reason: `rstore bootstrap --peer-url URL` creates the cluster, once, and `rstore member invite` prints a token.",
  },
  "replica.joined": {
    level: "info",
    text: "has joined the cluster and has a vote",
    fields: {},
    meaning: "With `--join`, the replica is a voter and knows the leader. Logged again after each start.",
    action: NOTHING_TO_DO,
  },
  "replica.leave.failed": {
    level: "warn",
    text: "could not leave the cluster: {why}",
    fields: { why: "the last refusal or failure" },
    meaning:
      "With `--leave`, the replica tried to leave before it stopped. It stays a member, unless a request that got no answer takes effect later.",
    action: "`rstore member remove MEMBER` if it does not come back.",
  },
  "replica.removed": {
    level: "warn",
    text: "removed from the cluster at index {index}; serves nothing from now on",
    fields: { index: "of the configuration that removed it" },
    meaning: "A committed configuration has removed this member. It no longer takes part.",
    action:
      "None if this was intended. To use its volume for a new member: `rstore reset --peer-url URL`, then `rstore member add --peer-url URL`.",
  },
  "replica.reset": {
    level: "warn",
    text: "reset: the data was moved aside, and the blank replica has the new id {member}",
    fields: { member: "the new id" },
    meaning: "An administrator reset a removed member. Its old data is in a folder beside the new data.",
    action: "Delete the old data when it is no longer needed.",
  },
  "replica.stopping": {
    level: "info",
    text: "is stopping: {why}",
    fields: { why: "the signal or another reason" },
    meaning:
      "It transfers its leadership, finishes calls in progress and writes everything to disk, for at most 20 s.",
    action: NOTHING_TO_DO,
  },
  "replica.stopped": {
    level: "info",
    text: "stopped after {tookMs} ms",
    fields: { tookMs: "since the request to stop" },
    meaning: "Everything is on disk and the ports are closed. The process ends with code 0.",
    action: NOTHING_TO_DO,
  },
  "replica.lines.lost": {
    level: "error",
    text: "{lines} lines of this log are lost, because standard output could not be written",
    fields: { lines: "the number of lost lines" },
    meaning:
      "The replica went on serving. It kept the first 4 MiB of lines, and dropped later ones, also those of the audit log.",
    action: "Make room on the disk that standard output is written to, or check the program that reads it.",
  },
  "replica.fatal": {
    level: "fatal",
    text: "ends with code {exitCode}: {message}",
    fields: {
      reason: "as in the list of exit codes",
      exitCode: "of the process",
      message: "what happened",
      err: "the error, if it is a bug",
    },
    meaning: "The process cannot continue. The failed operation is not retried.",
    action: "Look up the code in [exit codes](exit-codes.md).",
  },
  "problem.raised": {
    level: "warn",
    text: "problem: {problem}",
    fields: { problem: "as in `rstore status` and /readyz" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["problem"] },
    meaning:
      "The replica is not ready or refuses some requests. Checked once a second, from five seconds after the start on.",
    action: "Follow the advice in the line. `problem.cleared` is logged when the problem is solved.",
  },
  "problem.cleared": {
    level: "info",
    text: "problem solved: {problem}",
    fields: { problem: "as in `problem.raised`", lastedMs: "since `problem.raised`" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["problem"] },
    meaning:
      "The problem of an earlier `problem.raised` no longer exists. A problem that only changes, such as a certificate that expires and then has expired, is raised again in its new words instead.",
    action: NOTHING_TO_DO,
  },
  "cpu.low": {
    level: "warn",
    text: "the process waits for a processor {percent} % of the time, which makes the disk and the network look slow",
    fields: { percent: "of the last ten seconds" },
    repeats: { everyMs: 60_000, by: [] },
    meaning:
      "A CPU limit throttles the replica, or other programs keep the processors busy. Only Linux reports this.",
    action:
      "If requests are slow or the leader changes: remove the CPU limit, raise `spec.resources.requests.cpu`, or move other programs away.",
  },
  "memory.low": {
    level: "warn",
    text: "the store ({storeMiB} MiB) and the process ({processMiB} MiB) exceed the memory of {memoryMiB} MiB, so requests may wait for the disk",
    fields: {
      storeMiB: "used pages of the store, with its history",
      processMiB: "memory of the process without pages of files",
      memoryMiB: "the memory limit, or the memory of the machine",
    },
    repeats: { everyMs: 3_600_000, by: [] },
    meaning:
      "The page cache can't hold the whole store. The replica does nothing else while it reads a missing page.",
    action:
      "If requests are slow: add memory, compact the history, or [lower the read-ahead](../guide/running.md#a-store-that-is-larger-than-memory).",
  },
  "metrics.failed": {
    level: "error",
    text: "a request for {path} on the metrics port failed",
    fields: { path: "path of the request", err: "the error" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["path"] },
    meaning: "The response could not be created because of a bug.",
    action: "Report it with the stack trace in this line.",
  },
});
