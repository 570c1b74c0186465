import type { ReplicaEvent } from "../events.ts";
import type { MessageId } from "../messages/messages.ts";
import type { ConsoleEvent } from "./console-state.ts";

/** The kind of event for each message of the log; null if the console does not show the message. */
const kinds: Readonly<Record<MessageId, ConsoleEvent["kind"] | null>> = {
  "replica.starting": null,
  "replica.variable.misspelt": null,
  "replica.identity": "process",
  "replica.started": null,
  "replica.hidden": null,
  "replica.loopback": null,
  "replica.volume.unnamed": "problem",
  "replica.peer.unlisted": null,
  "replica.url.unlisted": null,
  "replica.origin.wildcard": null,
  "replica.founded": "configuration",
  "replica.joins": "configuration",
  "replica.join.waits": "problem",
  "replica.joined": null,
  "replica.leave.failed": "problem",
  "replica.removed": "configuration",
  "replica.reset": "process",
  "replica.stopping": "process",
  "replica.stopped": null,
  "replica.lines.lost": "problem",
  "replica.fatal": "process",
  "problem.raised": "problem",
  "problem.cleared": "problem",
  "cpu.low": "problem",
  "memory.low": "problem",
  "metrics.failed": null,
  "raft.role": "leader",
  "raft.term": null,
  "cluster.version": "configuration",
  "raft.configuration": "configuration",
  "raft.handover": "leader",
  "raft.resigned": "leader",
  "raft.unreached": "leader",
  "raft.failed": "process",
  "snapshot.made": "snapshot",
  "snapshot.refused": "snapshot",
  "snapshot.offered": "snapshot",
  "snapshot.outdated": "snapshot",
  "snapshot.sent": "snapshot",
  "snapshot.send.failed": "snapshot",
  "snapshot.fetch": "snapshot",
  "snapshot.fetch.interrupted": "snapshot",
  "snapshot.fetch.failed": "snapshot",
  "snapshot.installed": "snapshot",
  "storage.repaired": "disk",
  "store.lost": "disk",
  "store.leaks": "problem",
  "store.incomplete": "problem",
  "store.recovered": "disk",
  "disk.low": "disk",
  "disk.full": "disk",
  "disk.ok": "disk",
  "disk.stalled": "disk",
  "flush.slow": "disk",
  "apply.slow": "disk",
  "log.compacted": null,
  "log.moved": "disk",
  "log.move.failed": "problem",
  "history.compacted": null,
  "peer.connected": null,
  "peer.disconnected": null,
  "peer.lost": "peer",
  "peer.unreachable": "peer",
  "peer.stream.closed": null,
  "peer.refused": "peer",
  "peer.refuses": "peer",
  "peer.queue.full": "peer",
  "peer.moved": "peer",
  "peer.address.invalid": "peer",
  "peer.accept.failed": "peer",
  "peer.forward.failed": null,
  "peer.plain": null,
  "peer.call.refused": null,
  "peer.access": null,
  "peer.snapshot.failed": "snapshot",
  "request.received": null,
  "request.forwarded": null,
  "request.accepted": null,
  "request.proposed": null,
  "request.applied": null,
  "request.answered": null,
  "audit.request": null,
  "request.slow": "problem",
  "request.refused": "problem",
  "request.declined": "problem",
  "request.failed": "problem",
  "request.unanswered": null,
  "connection.failed": null,
  "connection.refused": "problem",
  "connection.stalled": null,
  "connection.cut": null,
  "certificate.loaded": null,
  "certificate.refused": "problem",
  "tls.refused": null,
  "trace.on": null,
  "trace.export.failed": "problem",
};

type NameOf = (id: string) => string | undefined;

/**
 * Formats an event for the console; undefined if the console does not show it. `nameOf` expects ids of 16 hexadecimal
 * digits.
 */
export function consoleEvent(event: ReplicaEvent, nameOf: NameOf): ConsoleEvent | undefined {
  const kind = Object.hasOwn(kinds, event.id) ? kinds[event.id] : null;
  if (kind === null) return undefined;
  const isRole = event.id === "raft.role";
  const text = (wordings[event.id] ?? plainText)(event, nameOf);
  return {
    atMs: event.atMs,
    level:
      event.level === "error" || event.level === "fatal" ? "error" : event.level === "warn" ? "warn" : "info",
    kind: isRole && !text.includes("leads") ? "election" : kind,
    text: event.suppressed > 0 ? `${text} (and ${event.suppressed} more like it)` : text,
  };
}

/** Texts for the console that differ from the line in the log. */
const wordings: { readonly [Id in MessageId]?: (event: ReplicaEvent, nameOf: NameOf) => string } = {
  "raft.role": roleText,
  "raft.configuration": configurationText,
  "problem.raised": ({ fields }) => String(fields.problem),
  "problem.cleared": ({ fields }) => `solved: ${fields.problem}`,
  "replica.identity": ({ fields }) => `started: ${fields.state}`,
};

function plainText({ text }: ReplicaEvent, nameOf: NameOf): string {
  return withNames(text, nameOf);
}

function withNames(text: string, nameOf: NameOf): string {
  return text.replace(/\b[0-9a-f]{16}\b/g, (id) => nameOf(id) ?? id);
}

function roleText({ fields, text }: ReplicaEvent, nameOf: NameOf): string {
  const [role, leader, term] = [String(fields.role), String(fields.leader), String(fields.term)];
  if (role === "leader") return `this replica leads in term ${term}`;
  if (!/^0*$/.test(leader)) return `${withNames(leader, nameOf)} leads in term ${term}`;
  if (role === "follower") return `this replica knows no leader in term ${term}`;
  return role.endsWith("candidate") ? `this replica campaigns in term ${term} as ${role}` : text;
}

/** A configuration as formatted by the core, for example `(1 2)&&(2 3) learners=(4) learnersNext=(1)@17`. */
const described =
  /^\(([0-9a-f ]*)\)(?:&&\(([0-9a-f ]*)\))?(?: learners=\(([0-9a-f ]*)\))?(?: learnersNext=\(([0-9a-f ]*)\))?@(\d+)$/;

function configurationText({ fields, text }: ReplicaEvent, nameOf: NameOf): string {
  const match = described.exec(String(fields.configuration));
  if (match === null) return text;
  const [, voters = "", outgoing, learners, , index] = match;
  const list = (ids: string): string =>
    ids
      .split(" ")
      .filter((id) => id !== "")
      .map((id) => nameOf(id.padStart(16, "0")) ?? id)
      .sort((a, b) => a.localeCompare(b, "en", { numeric: true }))
      .join(", ");
  const also = learners === undefined ? "" : `; learners ${list(learners)}`;
  if (outgoing === undefined) return `configuration ${index}: voters ${list(voters)}${also}`;
  return `joint configuration ${index}: from ${list(outgoing)} to ${list(voters)}${also}`;
}
