import { defineMessages, HALF_A_MINUTE_MS, NOTHING_TO_DO } from "@rstore/proto/program/message";

const store = "namespace and name of the ReplicatedStore";

/** All messages of the operator's log. Ids are stable, since people search and alert by them. */
export const messages = defineMessages({
  "operator.starts": {
    level: "info",
    text: "rstore-operator {version} starts",
    fields: { version: "of the program", namespaces: "that it watches; empty: all" },
    meaning: "The process has read its settings.",
    action: NOTHING_TO_DO,
  },
  "operator.leads": {
    level: "info",
    text: "leads: reconciles the stores",
    fields: {},
    meaning: "This operator holds the lease, or needs none. Other operators wait.",
    action: NOTHING_TO_DO,
  },
  "operator.stopping": {
    level: "info",
    text: "{signal}: stops after the steps in progress",
    fields: { signal: "that asked for it" },
    meaning: "The operator finishes its steps, and then releases the lease.",
    action: NOTHING_TO_DO,
  },
  "operator.ends": {
    level: "error",
    text: "ends with code {exitCode}: {why}",
    fields: { exitCode: "of the process", why: "the reason" },
    meaning: "The operator lost the lease, or did not stop in time. Kubernetes starts it again.",
    action: "None once. If it repeats, check the API server.",
  },
  "operator.lines.lost": {
    level: "error",
    text: "{lines} lines of this log are lost, because standard output could not be written",
    fields: { lines: "the number of lost lines" },
    meaning: "The operator went on. It kept the first 4 MiB of lines, and dropped later ones.",
    action: "Check the container runtime of the node, and the disk for its logs.",
  },
  "store.condition": {
    level: "info",
    text: "{store}: {condition} is {status} ({reason}): {message}",
    fields: {
      store,
      condition: "its type",
      status: "True, False or Unknown",
      before: "the status until now",
      reason: "as in `kubectl get rstore -o yaml`",
      message: "for people",
    },
    meaning: "A condition of the resource changed. The reasons are in docs/reference/conditions.md.",
    action: "See the reason.",
  },
  "access.changed": {
    level: "info",
    text: "{store}: changed users and roles for spec.access ({changes} changes)",
    fields: { store, changes: "their number" },
    meaning: "Service accounts got or lost rights, or the API server has new keys for their tokens.",
    action: NOTHING_TO_DO,
  },
  "step.taken": {
    level: "info",
    text: "{store}: {step}: {reason}",
    fields: { store, step: "the kind of step, such as startSlot or changeMembership", reason: "why" },
    meaning: "A step of the plan was carried out. Most are also reported as an Event.",
    action: NOTHING_TO_DO,
  },
  "step.refused": {
    level: "info",
    text: "{store}: {step} was not taken: {why}",
    fields: { store, step: "the kind of step", reason: "why it was planned", why: "what refused it" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["store", "step", "why"] },
    meaning:
      "The API server or a replica refused the step, or its plan is outdated. The next reconcile plans again.",
    action: "None once. If it repeats, see `why`.",
  },
  "reconcile.failed": {
    level: "warn",
    text: "{store}: {message}; retry in {retryInMs} ms",
    fields: { store, message: "the error", retryInMs: "until the next attempt" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["store", "message"] },
    meaning: "The store could not be observed or changed.",
    action: "Check the API server and the operator's rights. Other stores are not affected.",
  },
  "replica.stranger": {
    level: "warn",
    text: "{store}: another replica answers at the address of slot {slot}: {name}, {peerUrl}",
    fields: { store, slot: "its index", name: "of the other replica", peerUrl: "of the other replica" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["store", "slot", "name"] },
    meaning: "Another pod has got the address of the slot's pod. The slot counts as silent.",
    action: "None once: the pod's status follows. If it lasts, look at the node of the slot's pod.",
  },
  "namespace.terminating": {
    level: "info",
    text: "{store}: its namespace is being deleted, so no objects are created",
    fields: { store },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["store"] },
    meaning: "Kubernetes refuses new objects in a namespace that is being deleted.",
    action: NOTHING_TO_DO,
  },
  "watch.interrupted": {
    level: "warn",
    text: "watching {kind} was interrupted: {message}",
    fields: { kind: "of the objects", message: "the error" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["kind"] },
    meaning:
      "The watch starts again after a moment. Every store is reconciled every five minutes in any case.",
    action: "If it repeats, look at the API server and at the operator's rights.",
  },
  "event.failed": {
    level: "warn",
    text: "the event {reason} could not be sent: {message}",
    fields: { reason: "of the Event", message: "the error of the API server" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["reason"] },
    meaning: "An Event is missing. The operator does not depend on Events.",
    action: "If it repeats, look at the operator's rights to create events.",
  },
  "lease.trouble": {
    level: "warn",
    text: "the lease: {message}",
    fields: { message: "the error of the API server" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: [] },
    meaning:
      "The lease could not be read, renewed or released. Without a renewal the process ends before another one leads.",
    action: "Check the API server.",
  },
});

export type MessageId = keyof typeof messages;
