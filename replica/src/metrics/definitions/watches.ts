import type { CountedDefinition, ScrapedDefinition } from "@rstore/proto/program/metric-definition";
import type { ReplicaReading } from "../reading.ts";

export const watchesScraped: readonly ScrapedDefinition<ReplicaReading>[] = [
  {
    name: "rstore_watch_open",
    help: "Watches that this member serves.",
    type: "gauge",
    read: ({ member }) => member?.watches.open ?? 0,
  },
  {
    name: "rstore_watch_open_max",
    help: "Most watches that this member may serve.",
    type: "gauge",
    read: ({ member }) => member?.watches.max ?? 0,
  },
  {
    name: "rstore_watch_waiting",
    help: "Watches that are paused until their caller reads earlier events, or until there is memory for a large revision.",
    type: "gauge",
    read: ({ member }) => member?.watches.waiting ?? 0,
  },
];

export const watchesCounted = {
  watchEvents: {
    name: "rstore_watch_events_total",
    help: "Changes sent to watches, counted for each watch.",
    type: "counter",
  },
  watchesCompacted: {
    name: "rstore_watch_compacted_total",
    help: "Watches that ended or could not start because the changes that they need were compacted.",
    type: "counter",
  },
} as const satisfies Record<string, CountedDefinition>;
