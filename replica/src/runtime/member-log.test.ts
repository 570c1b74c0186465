import { beforeEach, expect, test } from "vitest";
import { ReplicaEvents } from "../events.ts";
import type { Logger } from "../log.ts";
import { anyPut, openLoneMember, soon } from "./lone-member-harness.ts";
import type { Member } from "./member.ts";
import { MemberLog } from "./member-log.ts";

type Fields = Readonly<Record<string, unknown>>;

let lines: Fields[];
let log: ReplicaEvents;

beforeEach(() => {
  lines = [];
  log = new ReplicaEvents({ level: "info", write: (_, fields) => lines.push(fields) });
});

const linesOf = (msgId: string): Fields[] => lines.filter((line) => line.msgId === msgId);

/** Runs a member that leads its own cluster. Writes and applies that take `slowMs` are logged as slow. */
async function leads(slowMs: number, run: (member: Member) => Promise<void>): Promise<void> {
  const { member, close } = await openLoneMember({
    config: { slowFlushMs: slowMs },
    limits: { slowApplyMs: slowMs },
    log,
  });
  try {
    await run(member);
  } finally {
    await close();
  }
}

async function write(member: Member, type: "put" | "compact"): Promise<void> {
  const operation = type === "put" ? anyPut() : ({ type, revision: member.machine.store.revision } as const);
  await member.writes.write([operation], { deadlineMs: soon(), forward: false });
}

test("a configuration in the log has the leading zero of a member's id, so that a search finds it", () => {
  const voters = [0x0123_4567_89ab_cdefn];
  const configuration = { voters, outgoing: [], learners: [], learnersNext: [], context: new Uint8Array(0) };
  new MemberLog(log, { term: 1n, compactedRevision: 0n }).configurationChanged({ index: 7n, configuration });
  expect(linesOf("raft.configuration")).toMatchObject([{ configuration: "(0123456789abcdef)@7" }]);
});

test("the log contains identity, cluster, configuration and role of a new cluster's first member", async () => {
  await leads(60_000, async () => {});
  expect(lines.map(({ msgId }) => msgId).filter((id) => id !== "raft.role")).toEqual([
    "replica.identity",
    "replica.founded",
    "raft.configuration",
  ]);
  expect(linesOf("replica.identity")).toMatchObject([{ state: "blank" }]);
  expect(linesOf("raft.configuration")).toMatchObject([{ index: "1", joint: false }]);
  expect(linesOf("raft.role").at(-1)).toMatchObject({ role: "leader" });
});

test("slow disk writes and slow applies are logged", async () => {
  await leads(0, async (member) => {
    await write(member, "put");
    await member.machine.flush();
  });
  const targets = linesOf("flush.slow").map(({ target }) => target);
  expect(new Set(targets)).toEqual(new Set(["log", "store"]));
  expect(linesOf("apply.slow").length).toBe(1);
});

test("a compaction is logged when it is applied, whatever caused it", async () => {
  await leads(60_000, async (member) => {
    await write(member, "put");
    await write(member, "put");
    await write(member, "compact");
    await write(member, "put");
  });
  expect(linesOf("history.compacted")).toHaveLength(1);
  expect([...linesOf("flush.slow"), ...linesOf("apply.slow")]).toEqual([]);
});

test("a new term is logged once, with the role or alone", () => {
  const told: unknown[] = [];
  const logger: Logger = { isDebug: false, record: (id, fields) => void told.push([id, fields]) };
  const memberLog = new MemberLog(logger, { term: 1n, compactedRevision: 0n });
  memberLog.roleChanged({ role: "candidate", leader: 0n }, { term: 2n, resignations: 0 });
  memberLog.progressed({ term: 2n, compactedRevision: 0n });
  memberLog.progressed({ term: 3n, compactedRevision: 0n });
  memberLog.progressed({ term: 3n, compactedRevision: 0n });
  expect(told).toEqual([
    ["raft.role", { role: "candidate", leader: "0".repeat(16), term: 2n }],
    ["raft.term", { term: 3n, before: 2n }],
  ]);
});

test("a leader that steps down because its entries are lost says so once", () => {
  const ids: string[] = [];
  const memberLog = new MemberLog(
    { isDebug: false, record: (id) => void ids.push(id) },
    { term: 2n, compactedRevision: 0n },
  );
  for (const resignations of [0, 1, 1])
    memberLog.roleChanged({ role: "follower", leader: 0n }, { term: 2n, resignations });
  expect(ids).toEqual(["raft.role", "raft.resigned", "raft.role", "raft.role"]);
});
