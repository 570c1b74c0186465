import { create } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { ChangePacker, encodeContent } from "@rstore/proto/backup/changes";
import { encodeLeases, encodeTimes, sectionKinds } from "@rstore/proto/backup/sections";
import { type ReadBackupRequest, ReadBackupResponseSchema } from "@rstore/proto/rstore/v1/backup";
import { expect, it, onTestFinished, vi } from "vitest";
import { clientOf, ends, replica } from "../../testing/client-harness.ts";
import { BackupError } from "./backup-error.ts";
import { Follower } from "./follow.ts";
import { FollowState } from "./follow-state.ts";
import { BackupWriter } from "./format/backup-writer.ts";
import { planRestore } from "./plan-restore.ts";
import { StallTimer } from "./stall-timer.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import type { BackupTarget } from "./targets/target.types.ts";

const eventually = (check: () => void): Promise<void> => vi.waitFor(check, { timeout: 20_000 });

/** A store whose keys, users and leases change when a test says so. */
class Source {
  clusterId = 0xc1n;
  revision = 10;
  users = "alice";
  leases = [{ id: 1n, ttlMs: 600_000 }];
  /** Leases that exist only while a full copy is read. */
  leasesInCopies: typeof this.leases = [];
  /** When the store made its first change. */
  beganMs = 1;
  reads = 0;
  leaderId = 1n;
  /** How far the clock of the answering member is ahead. */
  aheadMs = 0;
  /** Full copies wait for this. */
  copies: Promise<void> = Promise.resolve();
  copiesBegun = 0;
  /** The number of responses without a part in each full copy. */
  keepAlives = 0;
  /** Whether answers end without their last part. */
  isCutOff = false;
  /** If set, the next answer has these users, and breaks off before its end. */
  usersOfBrokenAnswer: string | undefined;

  async *readBackup({ afterRevision }: ReadBackupRequest) {
    const message = (part: Parameters<typeof create<typeof ReadBackupResponseSchema>>[1]) =>
      create(ReadBackupResponseSchema, part);
    const { clusterId, revision, leaderId, isCutOff } = this;
    const begin = { header: { clusterId, leaderId }, afterRevision, revision: BigInt(revision) };
    yield message({
      part: { case: "begin", value: { ...begin, timeMs: BigInt(Date.now() + this.aheadMs) } },
    });
    const times = { kind: sectionKinds.times, data: encodeTimes([{ revision: 1, timeMs: this.beganMs }]) };
    yield message({ part: { case: "section", value: times } });
    const users = { kind: sectionKinds.access, data: Buffer.from(this.usersOfBrokenAnswer ?? this.users) };
    yield message({ part: { case: "section", value: users } });
    // The remaining time differs in each answer, as in a real store.
    const remainingMs = ++this.reads;
    const leases = afterRevision === 0n ? [...this.leases, ...this.leasesInCopies] : this.leases;
    const data = encodeLeases(leases.map((lease) => ({ ...lease, remainingMs })));
    yield message({ part: { case: "section", value: { kind: sectionKinds.leases, data } } });
    if (this.usersOfBrokenAnswer !== undefined) {
      this.usersOfBrokenAnswer = undefined;
      throw new ConnectError("the replica stops", Code.Unavailable);
    }
    if (afterRevision === 0n) {
      this.copiesBegun++;
      await this.copies;
      for (let sent = 0; sent < this.keepAlives; sent++) yield message({});
    }
    const packer = new ChangePacker(100);
    if (revision > Number(afterRevision)) {
      const life = { version: 1, createRevision: revision, lease: 0n };
      packer.add(revision, 0, encodeContent({ ...life, key: Buffer.from("k"), value: Buffer.from("v") }));
      yield message({ part: { case: "changes", value: packer.take() } });
    }
    if (!isCutOff) yield message({ part: { case: "end", value: { changes: BigInt(packer.count) } } });
  }
}

/** Remembers the entries of backups without their contents. */
class MemoryTarget implements BackupTarget {
  readonly name = "memory";
  readonly entries: BackupEntry[] = [];
  /** The keys of encrypted backups, by name. */
  readonly keys = new Map<string, Uint8Array>();
  lostRevision = 0;
  mayDelete = true;
  refusedDeletions = 0;
  /** The names of the backups that were read to their end. */
  readonly readWhole: string[] = [];
  /** Full copies fail while there are more backups than this. */
  room = Number.POSITIVE_INFINITY;
  /** While this is set, the target looks empty and refuses new backups with the error that it returns. */
  missingVolume: (() => Error) | undefined;
  /** New backups wait for this. */
  answers: Promise<void> = Promise.resolve();
  onSent?: () => void;

  async list(): Promise<readonly BackupEntry[]> {
    return this.missingVolume === undefined ? this.entries : [];
  }

  async create(entry: Omit<BackupEntry, "name" | "bytes">) {
    const name = `${entry.afterRevision}-${entry.revision}`;
    await this.answers;
    if (this.missingVolume !== undefined) throw this.missingVolume();
    if (entry.afterRevision === 0 && this.entries.length > this.room)
      throw new BackupError("the disk is full");
    const commit = async (): Promise<void> => void this.entries.push({ ...entry, name, bytes: 1 });
    return { name, write: async () => {}, commit, abort: async () => {} };
  }

  has({ revision }: Pick<BackupEntry, "revision">): boolean {
    return this.missingVolume === undefined && revision !== this.lostRevision;
  }

  /** A backup without changes, or nothing if the entry has no bytes. */
  async *read(name: string): AsyncGenerator<Uint8Array> {
    const { bytes, clusterId, afterRevision, revision } = this.entries.find((entry) => entry.name === name)!;
    if (bytes === 0) return;
    const chunks: Uint8Array[] = [];
    const content = { clusterId, afterRevision, revision, time: "", clusterVersion: 1, writtenBy: "test" };
    const writer = new BackupWriter(
      content,
      { compression: "none", key: this.keys.get(name) },
      async (chunk) => void chunks.push(chunk),
    );
    await writer.begin();
    await writer.end(0);
    yield* chunks;
    this.readWhole.push(name);
  }

  async delete(name: string): Promise<void> {
    if (!this.mayDelete) {
      this.refusedDeletions++;
      throw new BackupError("access denied");
    }
    const index = this.entries.findIndex((entry) => entry.name === name);
    if (index >= 0) this.entries.splice(index, 1);
  }

  get names(): readonly string[] {
    return this.entries.map(({ name }) => name);
  }
}

async function follow(
  source: Source,
  fullEveryMs: number,
  fullMs = Number.NEGATIVE_INFINITY,
  {
    target = new MemoryTarget(),
    keepMs = undefined as number | undefined,
    checkEveryMs = 3_600_000,
    key = undefined as Uint8Array | undefined,
    everyMs = 1,
    stallMs = 3_600_000,
    serializable = false,
    copySource = source,
  } = {},
) {
  // One address leads to both members, as a Service does.
  const readBackup = (request: ReadBackupRequest) =>
    (request.afterRevision === 0n ? copySource : source).readBackup(request);
  const client = clientOf([await replica({ readBackup })]);
  const ending = new AbortController();
  const said: string[] = [];
  const state = new FollowState();
  const follower = new Follower(client, target, {
    everyMs,
    checkEveryMs,
    fullEveryMs,
    stallMs,
    keepMs,
    key,
    compression: "none",
    serializable,
    timeoutMs: 10_000,
    signal: ending.signal,
    created: async () => {},
    state,
    say: (line) => void said.push(line),
  });
  const entry = { name: "0-5", bytes: 1, clusterId: "00000000000000c1", afterRevision: 0, revision: 5 };
  const last = fullMs === Number.NEGATIVE_INFINITY ? undefined : { ...entry, timeMs: Date.now() };
  const ended = follower.run(last, fullMs);
  ends.push(() => {
    ending.abort();
    return ended;
  });
  return { target, said, state };
}

it("answers of a member without a leader are a problem, and don't count as newer backups", async () => {
  const source = new Source();
  const { state, said } = await follow(source, 3_600_000, Date.now(), { serializable: true });
  await eventually(() => expect(state.report.revision).toBe(10));
  source.leaderId = 0n;
  await eventually(() => expect(state.report.problem).toContain("has no leader"));
  const [{ report }, { reads }] = [state, source];
  await eventually(() => expect(source.reads).toBeGreaterThan(reads + 5));
  expect(state.report).toEqual(report);
  expect(said).toEqual([report.problem]);
  source.leaderId = 1n;
  source.revision = 11;
  await eventually(() => expect(state.report).toMatchObject({ revision: 11, problem: undefined }));
});

/** Follows two members. The full copy of `copySource` has begun, and ends when `endCopy` is called. */
async function followTwoMembers(source: Source, copySource: Source) {
  let endCopy = (): void => {};
  copySource.copies = new Promise((resolve) => {
    endCopy = resolve;
  });
  const target = new MemoryTarget();
  const created = vi.spyOn(target, "create");
  const { state } = await follow(source, 3_600_000, 0, { target, copySource, serializable: true });
  await eventually(() => expect(created).toHaveBeenCalledWith(expect.objectContaining({ afterRevision: 0 })));
  // The last answer that has begun is then that of an increment.
  const { reads } = source;
  await eventually(() => expect(source.reads).toBeGreaterThan(reads + 2));
  return { target, state, endCopy };
}

it.each([
  ["counts although the member of the increments", 1n, 0n, true],
  ["does not count if only its own member", 0n, 1n, false],
])("a full copy %s has no leader", async (_, copyLeaderId, leaderId, counts) => {
  const source = Object.assign(new Source(), { leaderId });
  const copySource = Object.assign(new Source(), { leaderId: copyLeaderId, revision: 12 });
  const { state, endCopy } = await followTwoMembers(source, copySource);
  const [copied, reached] = [vi.spyOn(state, "copied"), vi.spyOn(state, "reached")];
  // No further increment succeeds, so only the copy can reach revision 12.
  source.isCutOff = true;
  const failed = vi.spyOn(state, "failed");
  await eventually(() => expect(failed).toHaveBeenCalledWith(expect.stringContaining("ended the backup")));
  endCopy();
  await eventually(() => expect(copied).toHaveBeenCalled());
  expect(reached.mock.calls.some(([{ revision }]) => revision === 12)).toBe(counts);
});

it.each([
  ["behind", 8, ["0-8", "5-10", "10-13"]],
  ["ahead", 12, ["0-12", "12-13"]],
])("increments continue the full copy of a member that is %s", async (_, revision, names) => {
  const source = new Source();
  const { target, state, endCopy } = await followTwoMembers(
    source,
    Object.assign(new Source(), { revision }),
  );
  // Increments pause, so that none begins before the end of the copy and ends after it.
  source.isCutOff = true;
  await eventually(() => expect(state.report.problem).toContain("ended the backup"));
  endCopy();
  await eventually(() => expect(target.names).toContain(names[0]));
  const { reads } = source;
  await eventually(() => expect(source.reads).toBeGreaterThan(reads + 1));
  Object.assign(source, { revision: 13, isCutOff: false });
  await eventually(() => expect(state.report.revision).toBe(13));
  expect(planRestore(target.entries, target.name)).toMatchObject({
    files: names.map((name) => ({ name })),
    gap: undefined,
  });
});

it("increments continue while a full copy is written", async () => {
  const source = new Source();
  let release = (): void => {};
  source.copies = new Promise((resolve) => {
    release = resolve;
  });
  const { target } = await follow(source, 3_600_000, 0);
  await eventually(() => expect([target.names, source.copiesBegun]).toEqual([["5-10"], 1]));
  source.revision = 11;
  await eventually(() => expect(target.names).toEqual(["5-10", "10-11"]));
  release();
  await eventually(() => expect(target.names).toEqual(["5-10", "10-11", "0-10", "11-11"]));
  source.revision = 12;
  await eventually(() => expect(target.names.slice(4)).toEqual(["11-12"]));
});

it("increments continue from the full copy of a new cluster, although its revision is lower", async () => {
  const source = new Source();
  const { target } = await follow(source, 3_600_000);
  await eventually(() => expect(target.names).toEqual(["0-10", "10-10"]));
  Object.assign(source, { clusterId: 0xc2n, revision: 3 });
  target.lostRevision = 10;
  await eventually(() => expect(target.names.slice(2)).toEqual(["0-3", "3-3"]));
});

it("a full copy with a time in the future does not delay the next one", async () => {
  const { target } = await follow(new Source(), 1, Date.now() + 3_600_000);
  await eventually(() => expect(target.names).toContain("0-10"));
});

it("an increment is written when only users have changed, and nothing without changes", async () => {
  const source = new Source();
  const { target } = await follow(source, 3_600_000);
  await eventually(() => expect(target.names).toEqual(["0-10", "10-10"]));
  source.users = "";
  await eventually(() => expect(target.names).toEqual(["0-10", "10-10", "10-10"]));
  source.revision = 11;
  await eventually(() => expect(target.names).toEqual(["0-10", "10-10", "10-10", "10-11"]));
});

it("an answer that broke off and was repeated does not count as a change", async () => {
  const source = new Source();
  const { target } = await follow(source, 3_600_000);
  await eventually(() => expect(target.names).toEqual(["0-10", "10-10"]));
  const { reads } = source;
  source.usersOfBrokenAnswer = "bob";
  await eventually(() => expect(source.reads).toBeGreaterThan(reads + 5));
  expect(target.names).toEqual(["0-10", "10-10"]);
});

it.each([
  [
    "granted",
    [
      { id: 1n, ttlMs: 600_000 },
      { id: 2n, ttlMs: 600_000 },
    ],
  ],
  ["revoked", []],
  ["granted again with another TTL", [{ id: 1n, ttlMs: 5_000 }]],
])("an increment is written when a lease without keys was %s, but not for a renewal", async (_, leases) => {
  const source = new Source();
  const { target } = await follow(source, 3_600_000);
  await eventually(() => expect(source.reads).toBeGreaterThan(5));
  expect(target.names).toEqual(["0-10", "10-10"]);
  source.leases = leases;
  await eventually(() => expect(target.names).toEqual(["0-10", "10-10", "10-10"]));
});

it("an increment is written when a lease without keys has ended that only the full copy has", async () => {
  const source = new Source();
  const { target } = await follow(source, 3_600_000, undefined, { checkEveryMs: 1 });
  await eventually(() => expect(target.names).toEqual(["0-10", "10-10"]));
  source.leasesInCopies = [{ id: 2n, ttlMs: 600_000 }];
  await target.delete("0-10");
  await eventually(() => expect(target.names).toEqual(["10-10", "0-10", "10-10"]));
});

it.each([
  ["has passed", 11],
  ["has exactly", 10],
])(
  "a full copy follows when the store was set back and %s the revision of the last backup",
  async (_, revision) => {
    const source = new Source();
    const { target, said } = await follow(source, 3_600_000);
    await eventually(() => expect(target.names).toEqual(["0-10", "10-10"]));
    Object.assign(source, { beganMs: 2, revision });
    await eventually(() =>
      expect(target.names.slice(2)).toEqual([`0-${revision}`, `${revision}-${revision}`]),
    );
    expect(said).toEqual([expect.stringContaining("another history")]);
  },
);

it("a full copy follows when the last backup is gone, because increments would lead to nothing", async () => {
  const source = new Source();
  const { target, said } = await follow(source, 3_600_000);
  await eventually(() => expect(target.names).toEqual(["0-10", "10-10"]));
  target.lostRevision = 10;
  await eventually(() => expect(target.names.slice(2)).toContain("0-10"));
  expect(said.join()).toContain("the backup of revision 10 is gone from memory: making a full copy");
});

it.each([
  ["the full copy", "0-10"],
  ["an increment before the last one", "10-11"],
])("a full copy follows when %s is deleted, and the backups count as late until then", async (_, name) => {
  const source = new Source();
  const { target, said, state } = await follow(source, 3_600_000, undefined, { checkEveryMs: 1 });
  await eventually(() => expect(target.names).toEqual(["0-10", "10-10"]));
  for (const revision of [11, 12]) {
    source.revision = revision;
    await eventually(() => expect(state.report.revision).toBe(revision));
  }
  expect(said).toEqual([]);
  target.room = 0;
  await target.delete(name);
  await eventually(() => expect(state.report.problem).toBe("the disk is full"));
  expect(said[0]).toBe(
    "a backup that the restore of revision 12 needs is gone from memory: making a full copy",
  );
  const { copiesBegun } = source;
  source.revision = 13;
  await eventually(() => expect(source.copiesBegun).toBeGreaterThan(copiesBegun + 2));
  expect(state.report.revision).toBe(12);
  target.room = Number.POSITIVE_INFINITY;
  await eventually(() => expect(target.names).toContain("0-13"));
  source.revision = 14;
  await eventually(() => expect(target.names).toContain("13-14"));
});

it("an answer that is cut off counts as a failure, not as a store without changes", async () => {
  const source = new Source();
  source.isCutOff = true;
  const { target, said } = await follow(source, 3_600_000, Date.now());
  await eventually(() => expect(said.join()).toContain("ended the backup before it was complete"));
  expect(target.names).toEqual([]);
});

it("a nightly backup that fails is tried again soon, and not the next night", async () => {
  const source = new Source();
  source.isCutOff = true;
  const { target, said } = await follow(source, 7 * 86_400_000, Date.now(), { everyMs: 86_400_000 });
  await eventually(() => expect(said.join()).toContain("Trying again"));
  source.isCutOff = false;
  await eventually(() => expect(target.names).toEqual(["5-10"]));
});

it("a full copy that fails beside a nightly increment is tried again soon", async () => {
  const target = new MemoryTarget();
  target.room = -1;
  const { said } = await follow(new Source(), 86_400_000, 0, { target, everyMs: 86_400_000 });
  await eventually(() => expect(said.join()).toContain("no full copy"));
  target.room = 10;
  await eventually(() => expect(target.names).toContain("0-10"));
});

it("a full copy that is due does not wait for the next increment", async () => {
  const source = new Source();
  await follow(source, 50, undefined, { everyMs: 86_400_000 });
  await eventually(() => expect(source.copiesBegun).toBeGreaterThan(1));
});

it("a deleted nightly backup is replaced after the next check, and not the next night", async () => {
  const source = new Source();
  const { target } = await follow(source, 86_400_000, undefined, { everyMs: 86_400_000, checkEveryMs: 1 });
  await eventually(() => expect(target.names).toEqual(["0-10"]));
  await target.delete("0-10");
  await eventually(() => expect(target.names).toEqual(["0-10"]));
});

/** Follows a store, and then adds an encrypted full copy, as a command beside the follower does. */
async function followBesideEncrypted(key: Uint8Array | undefined) {
  const followed = await follow(new Source(), 3_600_000, undefined, { checkEveryMs: 1, key });
  const { target } = followed;
  await eventually(() => expect(target.names).toEqual(["0-10", "10-10"]));
  target.keys.set("other", Buffer.alloc(32, 2));
  target.entries.push({ ...target.entries[0]!, name: "other", revision: 11 });
  return followed;
}

it("the newest full copy is a problem as long as it has another key than the increments", async () => {
  const { target, said, state } = await followBesideEncrypted(Buffer.alloc(32, 1));
  await eventually(() => expect(state.report.problem).toMatch(/^other is encrypted with another key/));
  expect(said).toEqual([state.report.problem]);
  await target.delete("other");
  await eventually(() => expect(state.report.problem).toBeUndefined());
});

it("a full copy with another key does not replace the copy that the increments need", async () => {
  const target = new MemoryTarget();
  const copy = { clusterId: "00000000000000c1", afterRevision: 0, bytes: 1 };
  target.entries.push(
    { ...copy, name: "own", revision: 1, timeMs: 1 },
    { ...copy, name: "other", revision: 3, timeMs: 3 },
    { ...copy, name: "1-5", afterRevision: 1, revision: 5, timeMs: Date.now() },
  );
  target.keys.set("other", Buffer.alloc(32, 2));
  const listed = vi.spyOn(target, "list");
  const options = { target, keepMs: 60_000, checkEveryMs: 1, key: Buffer.alloc(32, 1) };
  await follow(new Source(), 3_600_000, Date.now(), options);
  await eventually(() => expect(listed.mock.calls.length).toBeGreaterThan(3));
  expect(target.names).toContain("own");
});

it("a follower without a key warns when an encrypted full copy appears", async () => {
  const { said, state } = await followBesideEncrypted(undefined);
  await eventually(() => expect(said).toEqual([expect.stringMatching(/^other is encrypted, but/)]));
  expect(state.report.problem).toBeUndefined();
});

it("a full copy that can't be opened is named, and is not reported as a failure of the whole check", async () => {
  const { target, said } = await follow(new Source(), 3_600_000, undefined, { checkEveryMs: 1 });
  await eventually(() => expect(target.names).toEqual(["0-10", "10-10"]));
  target.read = () => {
    throw new BackupError("access denied");
  };
  await eventually(() => expect(said).not.toEqual([]));
  expect(said).toEqual([
    expect.stringMatching(/^the newest full copy, 0-10, can't be opened.*access denied/),
  ]);
});

it("an interval of a month does not overflow the timer, which would end at once", async () => {
  const warned = vi.spyOn(process, "emitWarning");
  onTestFinished(() => warned.mockRestore());
  const { target } = await follow(new Source(), 30 * 86_400_000, undefined, { everyMs: 30 * 86_400_000 });
  await eventually(() => expect(target.names).toContain("0-10"));
  expect(warned).not.toHaveBeenCalled();
});

it("the state says from when to when a restore is possible, and why the last attempt failed", async () => {
  const source = new Source();
  const { target, state } = await follow(source, 3_600_000);
  await eventually(() => expect(state.report).toMatchObject({ revision: 10, problem: undefined }));
  const [copy] = target.entries;
  expect(state.report.clusterId).toBe("00000000000000c1");
  await eventually(() => expect(state.report.oldestTime).toBe(new Date(copy!.timeMs).toISOString()));
  // Time goes on without changes, too.
  const { newestTime } = state.report;
  await eventually(() => expect(state.report.newestTime! > newestTime!).toBe(true));
  source.isCutOff = true;
  source.revision = 11;
  await eventually(() => expect(state.report.problem).toMatch("ended the backup"));
  expect(state.report.revision).toBe(10);
  source.isCutOff = false;
  await eventually(() => expect(state.report).toMatchObject({ revision: 11, problem: undefined }));
});

it("old backups are deleted, except those of other clusters in the same place", async () => {
  const target = new MemoryTarget();
  for (const clusterId of ["00000000000000c1", "00000000000000c2"]) {
    for (const revision of [1, 2]) {
      const name = `${clusterId} ${revision}`;
      target.entries.push({ name, bytes: 1, clusterId, afterRevision: 0, revision, timeMs: revision });
    }
  }
  await follow(new Source(), 3_600_000, undefined, { target, keepMs: 60_000 });
  const old = () => target.names.filter((name) => name.includes(" "));
  await eventually(() =>
    expect(old()).toEqual(["00000000000000c1 2", "00000000000000c2 1", "00000000000000c2 2"]),
  );
});

it("a refused deletion is reported until a retry succeeds, and failed retries don't read the full copy", async () => {
  const target = new MemoryTarget();
  for (const revision of [1, 2, 3]) {
    const copy = { clusterId: "00000000000000c1", afterRevision: 0, revision, timeMs: revision };
    target.entries.push({ ...copy, name: `old ${revision}`, bytes: 1 });
  }
  target.mayDelete = false;
  const options = { target, keepMs: 60_000, checkEveryMs: 1 };
  const { state } = await follow(new Source(), 3_600_000, undefined, options);
  const old = (names: readonly string[]) => names.filter((name) => name.startsWith("old"));
  await eventually(() => expect(target.refusedDeletions).toBeGreaterThan(2));
  expect(state.report.problem).toBe("old backups were not deleted: access denied");
  expect(old(target.readWhole)).toEqual(["old 3"]);
  target.mayDelete = true;
  await eventually(() => expect(state.report.problem).toBeUndefined());
  expect(old(target.names)).toEqual(["old 3"]);
});

it("old increments are deleted before their full copy, so that an interruption leaves none without it", async () => {
  const target = new MemoryTarget();
  for (const [index, afterRevision] of [0, 1, 2, 0].entries()) {
    const revision = index + 1;
    const backup = { clusterId: "00000000000000c1", afterRevision, revision, timeMs: revision };
    target.entries.push({ ...backup, name: `old ${revision}`, bytes: 1 });
  }
  const deletions = vi.spyOn(target, "delete");
  await follow(new Source(), 3_600_000, undefined, { target, keepMs: 60_000 });
  await eventually(() => expect(deletions.mock.calls.flat()).toEqual(["old 3", "old 2", "old 1"]));
});

it("a refused deletion is reported again after a restart, without waiting for a full copy", async () => {
  const target = new MemoryTarget();
  for (const [revision, timeMs] of [
    [1, 1],
    [2, 2],
    [5, Date.now()],
  ] as const) {
    const copy = { clusterId: "00000000000000c1", afterRevision: 0, revision, timeMs };
    target.entries.push({ ...copy, name: `old ${revision}`, bytes: 1 });
  }
  target.mayDelete = false;
  const source = new Source();
  const { state } = await follow(source, 3_600_000, Date.now(), { target, keepMs: 60_000, checkEveryMs: 1 });
  await eventually(() => expect(state.report.problem).toBe("old backups were not deleted: access denied"));
  expect(source.copiesBegun).toBe(0);
});

it("a backup with a time in the future is reported, because it keeps all later ones", async () => {
  const target = new MemoryTarget();
  const copy = { clusterId: "00000000000000c1", afterRevision: 0, revision: 1, bytes: 1 };
  target.entries.push({ ...copy, name: "ahead", timeMs: Date.now() + 86_400_000 });
  const { said } = await follow(new Source(), 3_600_000, undefined, { target, keepMs: 60_000 });
  await eventually(() => expect(said.join()).toContain("ahead has a time in the future"));
});

it("the copy before a damaged one is not deleted", async () => {
  const target = new MemoryTarget();
  for (const revision of [1, 2, 3]) {
    const copy = { clusterId: "00000000000000c1", afterRevision: 0, revision, timeMs: revision };
    target.entries.push({ ...copy, name: `old ${revision}`, bytes: revision === 3 ? 0 : 1 });
  }
  const { said } = await follow(new Source(), 3_600_000, undefined, { target, keepMs: 60_000 });
  await eventually(() => expect(target.names).not.toContain("old 1"));
  expect(target.names).toContain("old 2");
  expect(said.join()).toContain("old 3 is empty");
});

it("backups that are no longer kept make room for a full copy on a full disk", async () => {
  const target = new MemoryTarget();
  const clusterId = "00000000000000c1";
  for (const revision of [1, 2, 3]) {
    const name = `old ${revision}`;
    target.entries.push({ name, bytes: 1, clusterId, afterRevision: 0, revision, timeMs: revision });
  }
  target.room = 2;
  await follow(new Source(), 3_600_000, 0, { target, keepMs: 60_000 });
  await eventually(() => expect(target.names).toContain("0-10"));
  expect(target.names.filter((name) => name.startsWith("old"))).toEqual(["old 3"]);
});

it("the state shows that full copies fail while increments succeed", async () => {
  const source = new Source();
  const target = new MemoryTarget();
  target.room = -1;
  const { state } = await follow(source, 3_600_000, 0, { target });
  await eventually(() => expect(state.report.problem).toBe("the disk is full"));
  source.revision = 11;
  await eventually(() => expect(state.report.revision).toBe(11));
  expect(state.report.problem).toBe("the disk is full");
  target.room = 10;
  await eventually(() => expect(state.report.problem).toBeUndefined());
});

it("the state shows no problem when a missing volume is back and increments continue", async () => {
  const source = new Source();
  const target = new MemoryTarget();
  target.lostRevision = 5;
  target.room = -1;
  const { state } = await follow(source, 3_600_000, Date.now(), { target });
  await eventually(() => expect(state.report.problem).toBe("the disk is full"));
  target.lostRevision = 0;
  await eventually(() => expect(target.names).toEqual(["5-10"]));
  await eventually(() => expect(state.report).toMatchObject({ revision: 10, problem: undefined }));
});

it("a missing volume is reported once, and the state has the oldest time when the volume is back", async () => {
  const source = new Source();
  const { target, said, state } = await follow(source, 3_600_000);
  await eventually(() => expect(target.names).toEqual(["0-10", "10-10"]));
  const { oldestTime } = state.report;
  const draws = ["f3fa1cd1", "66f58b7c", "554ddf91"];
  target.missingVolume = () => new BackupError(`can't open .unfinished-${draws[source.copiesBegun % 3]}`);
  await eventually(() => expect(source.copiesBegun).toBeGreaterThan(10));
  expect(said).toEqual([expect.stringContaining("is gone"), expect.stringContaining("can't open")]);
  target.missingVolume = undefined;
  source.revision = 11;
  await eventually(() => expect(state.report.revision).toBe(11));
  expect(state.report.oldestTime).toBe(oldestTime);
});

it("a target that does not answer is reported until the backup continues", async () => {
  const target = new MemoryTarget();
  let answer = (): void => {};
  target.answers = new Promise((resolve) => {
    answer = resolve;
  });
  const options = { target, everyMs: 86_400_000, stallMs: 1 };
  const { said, state } = await follow(new Source(), 86_400_000, Date.now(), options);
  ends.push(answer);
  await eventually(() => expect(state.report.problem).toContain("check that memory answers"));
  expect(said).toEqual([state.report.problem]);
  // A slow upload is progress, although the target accepts no further data meanwhile.
  target.onSent?.();
  expect(state.report.problem).toBeUndefined();
  answer();
  await eventually(() => expect(state.report).toMatchObject({ revision: 10, problem: undefined }));
});

it.each([
  ["is progress if increments wait for it", undefined, true],
  ["does not hide a stall of the increments beside it", 0, false],
])("a full copy that skips history %s", async (_, fullMs, counts) => {
  const progressed = vi.spyOn(StallTimer.prototype, "progressed");
  onTestFinished(() => progressed.mockRestore());
  const source = new Source();
  source.keepAlives = 100;
  const { target } = await follow(source, 86_400_000, fullMs, { everyMs: 86_400_000 });
  await eventually(() => expect(target.names).toContain("0-10"));
  expect(progressed.mock.calls.length >= source.keepAlives).toBe(counts);
});

it("increments and full copies that fail for different reasons are each reported once", async () => {
  const source = new Source();
  const target = new MemoryTarget();
  source.isCutOff = true;
  target.room = -1;
  const { said } = await follow(source, 3_600_000, 0, { target });
  await eventually(() => expect(source.copiesBegun).toBeGreaterThan(10));
  await eventually(() => expect(said.join()).toContain("no backup"));
  expect(said).toHaveLength(2);
});

it("the state shows a second cluster while backups succeed (B3)", async () => {
  const { state } = await follow(new Source(), 3_600_000);
  state.clusterProblem = "different clusters";
  await eventually(() => expect(state.report).toMatchObject({ revision: 10, problem: "different clusters" }));
});

it("gives backups of one revision rising times, although a clock was ahead", async () => {
  const source = new Source();
  source.aheadMs = 3_600_000;
  const { target, said } = await follow(source, 3_600_000);
  await eventually(() => expect(target.names).toEqual(["0-10", "10-10"]));
  source.aheadMs = 0;
  // A read that has begun still has the old time.
  const { reads } = source;
  await eventually(() => expect(source.reads).toBeGreaterThan(reads));
  source.users = "bob";
  await eventually(() => expect(target.names).toHaveLength(3));
  expect(target.entries[2]!.timeMs).toBe(target.entries[1]!.timeMs + 1);
  expect(said.join()).toContain("check the clocks of the members");
});

it("continues the times of increments that were written during a full copy, although a clock was ahead", async () => {
  const source = new Source();
  source.revision = 5;
  // The last backup before this process has the present time, so it is an hour ahead of the member.
  source.aheadMs = -3_600_000;
  let release = (): void => {};
  source.copies = new Promise((resolve) => {
    release = resolve;
  });
  const { target } = await follow(source, 3_600_000, 0);
  await eventually(() => expect([target.names, source.copiesBegun]).toEqual([["5-5"], 1]));
  for (const [index, users] of ["bob", "carol", "dave"].entries()) {
    source.users = users;
    await eventually(() => expect(target.names).toHaveLength(index + 2));
  }
  release();
  await eventually(() => expect(target.names).toContain("0-5"));
  source.users = "";
  await eventually(() => expect(target.names.length).toBeGreaterThan(5));
  expect(target.entries[5]!.timeMs).toBeGreaterThan(target.entries[3]!.timeMs);
});

it("advises a restart if its certificate is refused, because it does not read a renewed one", async () => {
  const source = new Source();
  source.readBackup = () => {
    throw new ConnectError("the certificate of the caller is not accepted", Code.FailedPrecondition);
  };
  const { said } = await follow(source, 3_600_000, Date.now());
  await eventually(() => expect(said.join()).toContain("Trying again"));
  expect(said.join()).toContain("restart this command");
});
