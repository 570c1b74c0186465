import { timestampFromMilliseconds } from "../src/api/v1alpha1/timestamp.ts";
import type { ReplicatedStoreStatus } from "../src/api/v1alpha1/types.ts";
import { reportedProblems } from "../src/member/reported-problems.ts";
import type {
  Budget,
  Claim,
  Configuration,
  NodeState,
  Obstacle,
  PlanInput,
  PlanSpec,
  Replica,
  Report,
  Slot,
} from "../src/plan/observation.ts";

/**
 * A short notation for an observed state. A member id is a letter, whose place in the alphabet is its slot, and
 * optionally a digit. Times are in seconds.
 */
export interface Scenario {
  readonly now?: number;
  readonly generation?: number;
  readonly namespace?: string;
  readonly deleting?: boolean;
  readonly spec?: Partial<PlanSpec>;
  readonly status?: Partial<ReplicatedStoreStatus>;
  /** One for each slot from 0 on. Absent: all members of the configuration are healthy. */
  readonly slots?: readonly (SlotScenario | null)[];
  readonly configuration?: ConfigurationScenario;
  readonly template?: { readonly wanted?: string; readonly current?: string | null };
  /** `from to`, or `from to 300` for 300 seconds ago. */
  readonly handovers?: readonly string[];
  /** Every attempt of the latched step was refused. */
  readonly refused?: boolean;
  readonly budget?: number | Budget;
  /** What a taken name blocks; `passing`: the object is being removed. */
  readonly obstacles?: readonly `${Obstacle["blocks"]}${"" | " passing"}`[];
  readonly drift?: readonly string[];
}

/** `says`: `member a`, `full a`, `no-room a`, `no-room-to-create a` and `no-room-to-receive a` (a snapshot), `no-inodes a`, `stalled a`, `no-commit a`, `no-status a`, `lost-directory a`, `denied-directory a`, `stalled-leaderless a`, `blank b`, `removed c@7`, `stale a`, `refused a`, `refused-serving a`, `leaderless a` (`leaderless a 300`: for so many seconds; `leaderless a 300 2@90`: its log ends at index 90 of term 2), `lost-directory-leaderless a 300 2@90`, `denied-directory-leaderless a 300`, `lost-store a` (its log ends at 2@100), `foreign x`, `silent 30`, `damaged`. */
export interface SlotScenario {
  readonly says?: string;
  /** The voters to which the member has no connection. */
  readonly disconnected?: string;
  /** The index of the committed configuration of a member. */
  readonly configured?: number;
  /** The problems in the status of a member. */
  readonly problems?: readonly string[];
  readonly kept?: boolean;
  /** `none`, `deleting`, `lost`, `unbound`, or one of the uids `new`, `restored` and `kept-N`. A `local` one can't be attached elsewhere. */
  readonly claim?: string;
  /** Seconds since a `deleting` claim was deleted; absent: long ago. */
  readonly deleted?: number;
  readonly local?: boolean;
  /** There is no storage class of this name. */
  readonly missingClass?: string;
  readonly missingLabels?: string;
  /** `none`, `deleting`, a waiting reason, or `deleting` and a waiting reason. */
  readonly replica?: string;
  readonly ready?: boolean;
  readonly readinessObstacle?: string;
  /** The process restores a backup first. */
  readonly restores?: boolean;
  /** As `Replica.detail`. */
  readonly detail?: string;
  readonly hash?: string;
  /** Seconds ago; absent: long ago. */
  readonly made?: number;
  /** The platform's message about the process. */
  readonly warning?: string;
  /** A state, `out-of-service tolerated`, or `unreachable 30` for 30 seconds. `on` is the node's name. */
  readonly node?: string;
  readonly on?: string;
}

export interface ConfigurationScenario {
  readonly index?: number;
  readonly voters: string;
  readonly outgoing?: string;
  readonly learners?: string;
  readonly leader?: string;
  /** The leader answers its followers only. */
  readonly silentLeader?: boolean;
  /** Members that the leader does not hear of. */
  readonly dead?: string;
  readonly behind?: string;
  readonly joint?: boolean;
  readonly committed?: boolean;
  /** Removed ids, all at index 9. */
  readonly removed?: string;
}

export const CLUSTER = "c1";

export function inputFromScenario(scenario: Scenario): PlanInput {
  const { configuration } = scenario;
  const nowSeconds = scenario.now ?? 10_000;
  const current = scenario.template?.current === null ? undefined : (scenario.template?.current ?? "h1");
  const slots = scenario.slots ?? healthySlots(configuration);
  const voters = words(configuration?.voters);
  const replicas = scenario.spec?.replicas ?? voters.length;
  const { obstacles = [] } = scenario;
  const isBudgetTaken = obstacles.some((text) => text.startsWith("budget"));
  return {
    now: nowSeconds * 1_000,
    generation: scenario.generation ?? 1,
    ...(scenario.namespace !== undefined && { namespace: scenario.namespace }),
    deleting: scenario.deleting ?? false,
    spec: {
      replicas,
      paused: false,
      whenScaled: "Retain",
      whenDeleted: "Retain",
      replacementMode: "Automatic",
      replaceAfterSeconds: 600,
      catchUpDeadlineSeconds: 600,
      drainsMayInterruptService: false,
      ...scenario.spec,
    },
    status: withoutNulls({
      clusterId: CLUSTER,
      ...(voters.length > 0 ? { settledReplicas: voters.length } : {}),
      ...scenario.status,
    }),
    slots: slots.flatMap((slot, index) =>
      slot === null ? [] : [slotFrom(slot, index, { nowSeconds, current: current ?? "h1" })],
    ),
    configuration: configuration === undefined ? undefined : configurationFrom(configuration),
    template: { wanted: scenario.template?.wanted ?? "h1", current },
    budget: isBudgetTaken ? undefined : budgetFrom(scenario.budget, voters),
    obstacles: obstacles.map(obstacleFrom),
    ...(scenario.drift === undefined ? {} : { drift: scenario.drift }),
    handovers: (scenario.handovers ?? []).map((text) => {
      const [from = "", to = "", seconds = "10"] = text.split(" ");
      return { from, to, at: (nowSeconds - Number(seconds)) * 1_000 };
    }),
    ...(scenario.refused === undefined ? {} : { isChangeRefused: scenario.refused }),
    drawnClusterId: CLUSTER,
  };
}

function obstacleFrom(text: string): Obstacle {
  const [blocks, passing] = text.split(" ");
  const message = `the name of an object is taken: ${blocks}`;
  return { blocks: blocks as Obstacle["blocks"], isPassing: passing !== undefined, message };
}

function withoutNulls<T extends object>(fields: T): T {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null)) as T;
}

export function timeOf(seconds: number): string {
  return timestampFromMilliseconds(seconds * 1_000);
}

function words(text: string | undefined): string[] {
  return (text ?? "").split(" ").filter((word) => word !== "");
}

export function slotOfId(id: string): number {
  return id.charCodeAt(0) - "a".charCodeAt(0);
}

function healthySlots(configuration: ConfigurationScenario | undefined): (SlotScenario | null)[] {
  const ids = [
    ...words(configuration?.learners),
    ...words(configuration?.outgoing),
    ...words(configuration?.voters),
  ];
  const slots: (SlotScenario | null)[] = [];
  for (const id of ids) slots[slotOfId(id)] = { says: `member ${id}` };
  return Array.from(slots, (slot) => slot ?? null);
}

interface Defaults {
  readonly nowSeconds: number;
  readonly current: string;
}

function slotFrom(slot: SlotScenario, index: number, defaults: Defaults): Slot {
  const links = slot.disconnected === undefined ? {} : { disconnectedVoters: words(slot.disconnected) };
  const said = reportFrom(slot.says ?? "silent 1", defaults.nowSeconds);
  const problems = reportedProblems({ problems: slot.problems ?? [], storeBytesUsed: 0, storeBytesQuota: 0 });
  const configured = slot.configured === undefined ? {} : { configurationIndex: BigInt(slot.configured) };
  const report = said.kind === "member" ? { ...said, ...links, ...problems, ...configured } : said;
  const claim = claimFrom(slot, index, defaults.nowSeconds);
  const { made } = slot;
  const madeAt = made === undefined ? {} : { madeAt: (defaults.nowSeconds - made) * 1_000 };
  const seen = replicaFrom(slot, index, report, defaults.current);
  const replica = seen && { ...seen, ...madeAt };
  return {
    index,
    kept: slot.kept ?? replica !== undefined,
    ...(claim === undefined ? {} : { claim }),
    ...(replica === undefined ? {} : { replica }),
    node: nodeFrom(slot.node ?? "ok", defaults.nowSeconds),
    ...(slot.on === undefined ? {} : { nodeName: slot.on }),
    ...(slot.warning === undefined ? {} : { warning: slot.warning }),
    report,
  };
}

function claimFrom(
  { claim = "", deleted, local = false, missingClass, missingLabels }: SlotScenario,
  index: number,
  nowSeconds: number,
): Claim | undefined {
  if (claim === "none") return undefined;
  const isState = ["", "deleting", "lost", "unbound"].includes(claim);
  return {
    uid: isState ? `claim-${index}` : claim,
    deleting: claim === "deleting",
    ...(deleted === undefined ? {} : { deletedAt: (nowSeconds - deleted) * 1_000 }),
    lost: claim === "lost",
    attachableElsewhere: !local,
    ...(claim === "unbound" ? { isEmpty: true } : {}),
    ...(missingLabels === undefined ? {} : { missingLabels }),
    ...(missingClass === undefined ? {} : { missingClass }),
  };
}

function replicaFrom(
  { replica = "", ready, readinessObstacle, hash, restores, detail }: SlotScenario,
  index: number,
  report: Report,
  current: string,
): Replica | undefined {
  if (replica === "none") return undefined;
  const waiting = replica.replace(/^deleting ?/, "");
  const isWaiting = waiting !== "";
  return {
    uid: `pod-${index}`,
    ready: ready ?? (report.kind === "member" && !report.leaderless && !isWaiting),
    ...(readinessObstacle === undefined ? {} : { readinessObstacle }),
    deleting: replica.startsWith("deleting"),
    templateHash: hash ?? current,
    ...(restores === undefined ? {} : { restores }),
    ...(detail === undefined ? {} : { detail }),
    ...(isWaiting ? { waiting: waiting as NonNullable<Replica["waiting"]> } : {}),
  };
}

function nodeFrom(text: string, nowSeconds: number): NodeState {
  const [state, seconds] = text.split(" ");
  if (text === "out-of-service tolerated") return { state: "out-of-service", isTolerated: true };
  if (state !== "unreachable") return { state: state as "ok" };
  return { state, since: (nowSeconds - Number(seconds)) * 1_000 };
}

function reportFrom(text: string, nowSeconds: number): Report {
  const [kind = "", word = "", seconds = "0", end] = text.split(" ");
  const [lastTerm, lastIndex] = (end ?? "").split("@").map(Number);
  const [memberId = "", removedIndex = "0"] = word.split("@");
  const member = {
    kind: "member",
    memberId,
    clusterId: CLUSTER,
    leaderless: false,
    incarnation: 5n,
  } as const;
  switch (kind) {
    case "silent":
      return { kind, since: (nowSeconds - Number(word)) * 1_000 };
    case "blank":
      return { kind, memberId };
    case "removed":
      return { kind, memberId, clusterId: CLUSTER, removedIndex: BigInt(removedIndex) };
    case "damaged":
      return { kind, detail: "exit code 73 (corruptLog)" };
    case "stale":
      return { ...member, incarnation: 2n };
    case "refused":
      return { ...member, leaderless: true, refused: true };
    case "refused-serving":
      return { ...member, refused: true };
    case "leaderless":
    case "lost-directory-leaderless":
    case "denied-directory-leaderless":
      return {
        ...member,
        ...(kind === "leaderless" ? {} : { directory: kind.startsWith("lost") ? "lost" : "denied" }),
        leaderless: true,
        leaderlessSince: (nowSeconds - Number(seconds)) * 1_000,
        ...(end === undefined ? {} : { logEnd: { lastTerm: lastTerm!, lastIndex: lastIndex! } }),
      };
    case "lost-store":
      return { ...member, leaderless: true, isStoreLost: true, logEnd: { lastTerm: 2, lastIndex: 100 } };
    case "full":
      return { ...member, full: "quota" };
    case "no-room":
      return { ...member, full: "disk" };
    case "no-room-to-create":
      return { ...member, lacksSnapshotRoom: "create" };
    case "no-room-to-receive":
      return { ...member, lacksSnapshotRoom: "receive" };
    case "no-inodes":
      return { ...member, isOutOfInodes: true };
    case "no-status":
      return { ...member, leaderless: true, lacksStatus: true };
    case "no-commit":
      return { ...member, isCommitStalled: true };
    case "stalled":
      return { ...member, isDiskStalled: true };
    case "stalled-leaderless":
      return { ...member, isDiskStalled: true, leaderless: true };
    case "lost-directory":
      return { ...member, directory: "lost" };
    case "denied-directory":
      return { ...member, directory: "denied" };
    case "foreign":
      return { ...member, clusterId: "c2" };
    case "member":
      return member;
    default:
      throw new Error(`unknown report "${text}": SlotScenario lists the values of "says"`);
  }
}

function configurationFrom(scenario: ConfigurationScenario): Configuration {
  const voters = words(scenario.voters);
  const member = (kind: "voter" | "learner" | "outgoing") => (id: string) => ({
    id,
    name: `store-${slotOfId(id)}`,
    slot: slotOfId(id),
    kind,
    active: !words(scenario.dead).includes(id),
    // In an idle store a dead member lacks nothing.
    caughtUp: !words(scenario.behind).includes(id),
  });
  const outgoing = words(scenario.outgoing);
  return {
    term: 3n,
    index: BigInt(scenario.index ?? 10),
    joint: scenario.joint ?? outgoing.length > 0,
    committed: scenario.committed ?? true,
    leader: scenario.leader ?? voters.find((id) => !words(scenario.dead).includes(id)),
    ...(scenario.silentLeader === true ? { isLeaderSilent: true } : {}),
    ...(scenario.removed === undefined
      ? {}
      : { removed: words(scenario.removed).map((id) => ({ id, index: 9n })) }),
    members: [
      ...voters.map(member("voter")),
      ...outgoing.map(member("outgoing")),
      ...words(scenario.learners).map(member("learner")),
    ],
  };
}

function budgetFrom(budget: number | Budget | undefined, voters: readonly string[]): Budget | undefined {
  if (typeof budget === "object") return budget;
  const slots = voters.map(slotOfId).sort((a, b) => a - b);
  const minAvailable = budget ?? Math.floor(voters.length / 2) + 1;
  return voters.length === 0 && budget === undefined ? undefined : { minAvailable, voters: slots };
}

/** All subsets of these members, for tests of every case. */
export function subsets(ids: readonly string[]): string[][] {
  return Array.from({ length: 2 ** ids.length }, (_, bits) => ids.filter((_id, i) => (bits >> i) & 1));
}
