/** The response of `/console/state.json`. Positions and revisions are numbers, since none of them gets near 2^53. */
export interface ConsoleState {
  /** Request `?after=<cursor>` to get only the changes since this response. */
  readonly cursor: string;
  /** False if `history` and `events` contain only the changes since the cursor in the request. */
  readonly full: boolean;
  /** The replica's clock, in milliseconds since 1970. */
  readonly nowMs: number;
  readonly self: ConsoleSelf;
  /** Null if the replica belongs to no cluster, is starting, or was removed. */
  readonly store: ConsoleStore | null;
  readonly configuration: ConsoleConfiguration | null;
  readonly members: readonly ConsoleMember[];
  readonly history: readonly HistoryRow[];
  readonly events: readonly ConsoleEvent[];
}

export interface ConsoleSelf {
  readonly name: string;
  /** 16 hexadecimal digits, like all ids. */
  readonly memberId: string;
  readonly clusterId: string;
  readonly version: string;
  readonly role: string;
  readonly startedMs: number;
  /** The reasons why the replica does not serve; empty if it does. */
  readonly notReady: readonly string[];
  /** The TLS certificates of the ports that have one, with the end of their validity in milliseconds since 1970. */
  readonly certificates: readonly { readonly port: string; readonly endsMs: number }[];
}

export interface ConsoleStore {
  readonly leaderId: string | null;
  readonly term: number;
  /** The highest commit index of any member that answers. */
  readonly commitIndex: number;
  readonly revision: number;
  readonly compactedRevision: number;
  readonly keys: number;
  /** Writes that this replica has proposed and not answered yet. */
  readonly proposalsPending: number;
}

/** The configuration in force, by member ids. */
export interface ConsoleConfiguration {
  readonly index: number;
  readonly committed: boolean;
  /** Whether two configurations are in force: `voters` is the incoming one, `outgoing` the other. */
  readonly joint: boolean;
  readonly voters: readonly string[];
  readonly outgoing: readonly string[];
  readonly learners: readonly string[];
  /** Voters that become learners when the joint configuration is left. */
  readonly learnersNext: readonly string[];
  /** The time at which this replica first saw the configuration in force. */
  readonly sinceMs: number;
  /** The member to which leadership is being transferred. */
  readonly transferTarget: string | null;
}

/** Whether this replica can reach a member. "unasked" means that it has not asked the member yet. */
export type Reach = "self" | "answers" | "silent" | "unasked";

export interface ConsoleMember {
  readonly id: string;
  readonly name: string;
  readonly kind: "voter" | "learner" | "outgoing" | "left";
  readonly reach: Reach;
  /** The time of the first unanswered request; null if there is none. Members are asked only while the console is used. */
  readonly silentSinceMs: number | null;
  /** Whether a replica with another id answers at the member's address, as after the loss of its disk. The member is "silent". */
  readonly displaced: boolean;
  /** The member's last answer; null if it never answered. */
  readonly report: MemberReport | null;
  /** Committed entries that the member has not applied. */
  readonly lag: number | null;
  /** The leader's view of the member; null on other members. */
  readonly progress: MemberProgress | null;
  /** The round trip from this replica; null without a connection. */
  readonly roundTripMs: number | null;
}

export interface MemberReport {
  /** The id in the answer of a peer. */
  readonly memberId?: string;
  readonly role: string;
  readonly leaderId: string | null;
  readonly term: number;
  readonly lastIndex: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly storeBytesUsed: number;
  readonly storeBytesQuota: number;
  readonly logBytesUsed: number;
  readonly diskBytesAvailable: number;
  readonly version: string;
  readonly problems: readonly string[];
}

export interface MemberProgress {
  readonly matchIndex: number;
  readonly state: "probe" | "replicate" | "snapshot";
  readonly active: boolean;
}

/**
 * One second of this replica: the time of its end, then rates per second and latencies in milliseconds. A latency is
 * null if there was nothing to measure.
 */
export type HistoryRow = readonly [
  atMs: number,
  /** Requests that this replica answered. */
  requests: number,
  /** Changes of the whole store, from its revision. */
  changes: number,
  /** Requests that failed because of the store. */
  failed: number,
  requestP50: number | null,
  requestP99: number | null,
  flushP50: number | null,
  flushP99: number | null,
];

export interface ConsoleEvent {
  readonly atMs: number;
  readonly level: "info" | "warn" | "error";
  readonly kind:
    | "leader"
    | "election"
    | "configuration"
    | "snapshot"
    | "disk"
    | "peer"
    | "process"
    | "problem";
  readonly text: string;
}
