import { Code, ConnectError } from "@connectrpc/connect";
import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { RstoreError } from "../../errors.ts";
import { Keyspace } from "../../keyspace.ts";
import { runCli } from "../../testing/cli-run.ts";
import { clientOf, closedUrl, replica } from "../../testing/client-harness.ts";
import { FakeEtcd } from "../../testing/fake-etcd.ts";
import type { FakeReplica } from "../../testing/fake-replica.ts";
import { LeaseCalls } from "../lease/lease-calls.ts";

let from: FakeEtcd;
let to: FakeReplica;
beforeEach(async () => {
  from = await new FakeEtcd().start();
  const etcd = from;
  onTestFinished(() => etcd.stop());
  to = await replica({ cluster: { listMembers: () => ({ header: to.header() }) } });
});

const importAt = (endpoint: string, ...flags: string[]) =>
  runCli(["--endpoints", endpoint, "--timeout", "20s", "import", "--from-etcd", from.url, ...flags]);
const run = (...flags: string[]) => importAt(to.url, ...flags);

async function contents(): Promise<Record<string, string>> {
  const { keyValues } = await clientOf([to]).range();
  return Object.fromEntries(keyValues.map(({ key, value }) => [String(key), String(value)].map(textOf)));
}
const textOf = (bytes: string) => Buffer.from(bytes.split(",").map(Number)).toString();

/** The fake replica has no leases. This makes every lease exist, without keys. */
function fakeLeases() {
  const calls = LeaseCalls.prototype;
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(calls, "get").mockResolvedValue({ ttlMs: 60_000n, remainingMs: 60_000n, keys: [] });
  vi.spyOn(calls, "revoke").mockResolvedValue({ revision: 1n, deleted: 0n });
  return vi.spyOn(calls, "keepAliveAll").mockResolvedValue([60_000n]);
}

describe("keys with a lease in rstore", () => {
  beforeEach(async () => {
    from.put("a", "1");
    from.leases.add(7n);
    await clientOf([to]).put("lock", "another program's", { lease: 0xabn });
    await clientOf([to]).put("copied", "and deleted in etcd", { lease: 7n });
  });

  test("stay if etcd does not have the lease, such as locks of other programs", async () => {
    expect(await run("--overwrite")).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("have the same key at revision"),
      stderr: expect.stringContaining("1 other deleted"),
    });
    expect(await contents()).toEqual({ a: "1", lock: "another program's" });
  });

  test("are named if they stay, since etcd may have revoked their lease after an earlier import", async () => {
    const stderr = expect.stringMatching(/etcd does not have the key "lock", .*--delete-extra/);
    expect(await run("--overwrite")).toMatchObject({ code: 0, stderr });
  });

  test("are deleted with --delete-extra", async () => {
    expect(await run("--delete-extra", "--overwrite")).toMatchObject({ code: 0 });
    expect(await contents()).toEqual({ a: "1" });
  });
});

describe("the alarm CORRUPT of etcd", () => {
  const alarm = "memberID:8268009370083299031 alarm:CORRUPT ";
  const warnings = (stderr: string) => stderr.match(/has the alarm CORRUPT.*endpoint hashkv/g)?.length ?? 0;
  beforeEach(() => from.put("a", "1"));

  test.each([[[]], [["--dry-run"]]])("is reported once with the flags %j", async (flags) => {
    from.statusErrors = () => [alarm];
    const { code, stderr } = await run(...flags);
    expect([code, warnings(stderr)]).toEqual([0, 1]);
  });

  test("is reported if it begins during the import", async () => {
    from.onRange = ({ revision }) => {
      if (revision !== 0n) from.statusErrors = () => [alarm];
    };
    expect(warnings((await run()).stderr)).toBe(1);
  });

  test("is not confused with the alarm NOSPACE", async () => {
    from.statusErrors = () => ["memberID:1 alarm:NOSPACE "];
    expect(warnings((await run()).stderr)).toBe(0);
  });

  test("is not needed for an import by a user who may not read the status", async () => {
    from.statusErrors = () => {
      throw new ConnectError("etcdserver: permission denied", Code.PermissionDenied);
    };
    expect(await run()).toMatchObject({ code: 0 });
    expect(await contents()).toEqual({ a: "1" });
  });
});

describe("a repeated import", () => {
  beforeEach(async () => {
    for (const key of ["a", "b", "c"]) from.put(key, "old");
    from.leases.add(7n);
    await run();
  });

  test.each([
    ["a new value", "b", () => clientOf([to]).put("b", "new")],
    ["a new lease", "b", () => clientOf([to]).put("b", "old", { lease: 8n })],
    ["a delete", "b", () => clientOf([to]).delete("b")],
    ["a delete of the last key", "c", () => clientOf([to]).delete("c")],
    ["a new key with a copied lease", "d", () => clientOf([to]).put("d", "new", { lease: 7n })],
  ])("undoes %s in rstore only with --overwrite", async (_, key, change) => {
    await change();
    const before = await contents();
    const stderr = expect.stringMatching(`differ in the key "${key}"\\. Nothing was written.*--overwrite`);
    for (const flags of [[], ["--dry-run"], ["--follow"]]) {
      expect(await run(...flags)).toMatchObject({ code: 2, stderr });
    }
    expect(await contents()).toEqual(before);
    expect(await run("--overwrite")).toMatchObject({ code: 0 });
    expect(await contents()).toEqual({ a: "old", b: "old", c: "old" });
  });

  test("names both flags at once if it needs both, and replaces no value with --delete-extra", async () => {
    await clientOf([to]).put("b", "new");
    from.delete("c");
    expect((await run()).stderr).toMatch(/the key "b".*--overwrite.*the key "c".*--delete-extra/s);
    expect(await run("--delete-extra")).toMatchObject({ code: 2 });
    expect(await contents()).toEqual({ a: "old", b: "new", c: "old" });
  });

  test("brings back a deleted key with a lease only with --overwrite", async () => {
    fakeLeases();
    from.put("b", "old", 7n);
    await clientOf([to]).delete("b");
    expect(await run()).toMatchObject({ code: 2, stderr: expect.stringContaining('the key "b"') });
  });

  test("changes the order in the queue of a lock only with --overwrite", async () => {
    fakeLeases();
    from.leases.add(8n);
    for (const lease of [7n, 8n]) from.put(`lock/${lease}`, "", lease);
    for (const lease of [8n, 7n]) await clientOf([to]).put(`lock/${lease}`, "", { lease });
    expect(await run()).toMatchObject({ code: 2, stderr: expect.stringContaining('the key "lock/8"') });
  });

  test("needs no flag if both sides are the same, and does not advise --overwrite", async () => {
    expect(await run()).toMatchObject({ code: 0, stdout: expect.not.stringContaining("--overwrite") });
  });
});

test.each([
  ["put", () => from.put("a", "late")],
  ["delete", () => from.delete("a")],
])(
  "a follower keeps and names a key that a program has written to rstore (%s in etcd)",
  async (_, change) => {
    from.put("a", "old");
    from.onWatch = async () => {
      await clientOf([to]).put("a", "mine");
      change();
    };
    const stderr = expect.stringContaining('differ in the key "a"');
    expect(await run("--until-revision", "3")).toMatchObject({ code: 1, stderr });
    expect(await contents()).toEqual({ a: "mine" });
  },
);

test("a follower deletes a key without reading its value", async () => {
  const get = vi.spyOn(Keyspace.prototype, "get");
  onTestFinished(() => void vi.restoreAllMocks());
  from.put("a", "1");
  from.onWatch = () => from.delete("a");
  expect(await run("--until-revision", "3")).toMatchObject({ code: 0 });
  expect(await contents()).toEqual({});
  expect(get).not.toHaveBeenCalled();
});

test("a follower writes a key that changes often without reading it again", async () => {
  const get = vi.spyOn(Keyspace.prototype, "get");
  onTestFinished(() => void vi.restoreAllMocks());
  from.onWatch = () => from.put("a", "1");
  const running = run("--until-revision", "3");
  await vi.waitUntil(async () => (await contents()).a === "1", 10_000);
  from.put("a", "2");
  expect(await running).toMatchObject({ code: 0 });
  expect(get).toHaveBeenCalledTimes(1);
});

test.each([
  ["checked", 1],
  ["copied", 2],
])("a signal while the keys are %s ends a --follow with all of them", async (_, read) => {
  for (const key of ["a", "b", "c"]) from.put(key, "1");
  let reads = 0;
  from.onRange = ({ revision }) => {
    if (revision > 0n && ++reads === read) process.emit("SIGINT", "SIGINT");
  };
  const { code, stdout, stderr } = await run("--follow");
  expect({ code, stderr }).toMatchObject({ code: 0, stderr: expect.stringContaining("SIGINT") });
  expect(stdout).toContain("the same 3 keys");
  expect(await contents()).toEqual({ a: "1", b: "1", c: "1" });
});

test.each([
  ["SIGINT", "Next: start the programs"],
  ["SIGTERM", "Next: if programs have written to etcd after this revision"],
] as const)("after %s, the import says: %s", async (signal, advice) => {
  from.put("a", "1");
  let reads = 0;
  from.onRange = ({ revision }) => {
    if (revision > 0n && ++reads === 1) process.emit(signal, signal);
  };
  expect(await run("--follow")).toMatchObject({ code: 0, stdout: expect.stringContaining(advice) });
});

test("an import does not tell programs to use a loopback address, such as that of a pod", async () => {
  from.put("a", "1");
  const stdout = expect.stringContaining("start the programs with the address of rstore instead of etcd");
  expect(await run("--until-revision", "2")).toMatchObject({ code: 0, stdout });
});

describe("a change in etcd after the signal that ends a --follow", () => {
  /** Changes etcd while both sides are compared. */
  function runWith(change: () => void, ...flags: string[]) {
    from.put("a", "1");
    let reads = 0;
    from.onRange = ({ revision }) => {
      if (revision === 0n) return;
      if (++reads === 1) process.emit("SIGINT", "SIGINT");
      if (reads === 3) change();
    };
    return run("--follow", ...flags);
  }

  test.each([
    ["put", () => from.put("a", "2")],
    ["delete", () => from.delete("a")],
  ])("is an error that names the key (%s)", async (_, change) => {
    const stderr = expect.stringMatching(/still writes to etcd.*the key "a"/);
    expect(await runWith(change)).toMatchObject({ code: 1, stdout: "", stderr });
  });

  test("is ignored if a key ends with its lease", async () => {
    from.put("leased", "1", 8n);
    expect(await runWith(() => from.delete("leased"))).toMatchObject({ code: 0 });
  });

  test("is told apart from the ends of leases around it", async () => {
    const deleted = ["p/0", "p/1", "p/2", "p/4"];
    for (const key of deleted) from.put(key, "1", key === "p/1" ? 0n : 8n);
    for (const key of ["p/3", "p/5"]) from.put(key, "1");
    const change = () => {
      for (const key of deleted) from.delete(key);
    };
    const stderr = expect.stringContaining('the changes of the key "p/1" after');
    expect(await runWith(change, "--prefix", "p/")).toMatchObject({ code: 1, stderr });
  });
});

test.each([[[]], [["--dry-run"]]])(
  "an import says that it finds no keys, and names the v2 API %j",
  async (flags) => {
    from.put("a", "1");
    const stderr = expect.stringMatching(/no keys that begin with "b".*v2 API/);
    expect(await run("--prefix", "b", ...flags)).toMatchObject({ code: 0, stderr });
  },
);

// An etcd with the alarm CORRUPT, or with a backlog of revokes, still serves such keys.
test("an import names the keys that it leaves out for their expired lease, and does not count them as written", async () => {
  from.put("a", "1");
  from.put("stale", "1", 7n);
  const { code, stderr } = await run();
  expect([code, await contents()]).toEqual([0, { a: "1" }]);
  expect.soft(stderr).toContain("2 keys, 1 of them written, 0 others deleted");
  expect.soft(stderr).toContain('left out the key "stale": the attached lease has expired in etcd');
});

test.each([
  ["warns if the lease of a compared key has", true],
  ["does not warn if no lease has", false],
])("an import %s ended in etcd", async (_, ends) => {
  from.leases.add(7n);
  from.put("a", "1", 7n);
  fakeLeases();
  let reads = 0;
  from.onRange = ({ revision }) => {
    // The third read at a revision is the comparison.
    if (revision > 0n && ++reads === 3 && ends) from.leases.delete(7n);
  };
  const { code, stdout, stderr } = await run();
  expect([code, stdout]).toEqual([0, expect.stringContaining("the same key")]);
  expect(stderr.includes("1 lease ended in etcd after revision 2")).toBe(ends);
});

test("an import fails if a lease has ended in rstore after its keys were compared", async () => {
  from.leases.add(7n);
  from.put("a", "1", 7n);
  fakeLeases().mockResolvedValueOnce([60_000n]).mockResolvedValue([0n]);
  const stderr = expect.stringContaining("a lease expired in rstore but not in etcd");
  expect(await run()).toMatchObject({ code: 1, stdout: "", stderr });
});

test("an import names the cause of keys that are missing because their lease has expired in rstore", async () => {
  from.leases.add(7n);
  from.put("a", "1", 7n);
  fakeLeases();
  // The lease expires before the first put, and again after the second one, whose key is therefore not stored.
  vi.spyOn(Keyspace.prototype, "put")
    .mockRejectedValueOnce(new RstoreError("lease-not-found", "the lease has ended"))
    .mockResolvedValueOnce({ revision: 2n } as never);
  const stderr = expect.stringMatching(/writes too slowly for the TTL.*differ in the key "a"/s);
  expect(await run()).toMatchObject({ code: 1, stderr });
});

test("a terminal shows the progress while the order of a lock is restored", async () => {
  fakeLeases().mockResolvedValue([60_000n, 60_000n]);
  for (const lease of [7n, 8n]) {
    from.leases.add(lease);
    from.put(`lock/${lease}`, "", lease);
  }
  for (const lease of [8n, 7n]) await clientOf([to]).put(`lock/${lease}`, "", { lease });
  const argv = ["--endpoints", to.url, "--timeout", "20s", "import", "--from-etcd", from.url, "--overwrite"];
  const stderr = expect.stringMatching(/comparing .*restoring the order /s);
  expect(await runCli(argv, { stderrIsTTY: true })).toMatchObject({ code: 0, stderr });
});

// The deadline is shorter than the retries of a call to etcd.
test("a failed import does not wait for etcd's answer about a lease", { timeout: 45_000 }, async () => {
  from.leases.add(7n);
  from.put("a", "1", 7n);
  // With this TTL, a renewal is always due.
  fakeLeases().mockResolvedValue([1n]);
  from.onWatch = async () => {
    const has = vi.spyOn(from.leases, "has").mockImplementation(() => {
      throw new ConnectError("no leader", Code.Unavailable);
    });
    await vi.waitUntil(() => has.mock.calls.length > 0, 10_000);
    throw new ConnectError("refused", Code.InvalidArgument);
  };
  expect(await run("--follow")).toMatchObject({ code: 1, stderr: expect.stringContaining("refused") });
});

describe("a failed import", () => {
  const refuse = (): never => {
    throw new ConnectError("refused", Code.InvalidArgument);
  };
  /** Refuses the nth read of etcd at a revision. */
  function refuseRead(read: number): void {
    let reads = 0;
    from.onRange = ({ revision }) => {
      if (revision > 0n && ++reads === read) refuse();
    };
  }
  beforeEach(() => from.put("a", "1"));

  test.each([
    ["copies", [], () => refuseRead(2)],
    ["follows", ["--follow"], () => Object.assign(from, { onWatch: refuse })],
    ["compares", [], () => refuseRead(3)],
  ])("says that written keys stay, and when to repeat it (while it %s)", async (_, flags, prepare) => {
    prepare();
    const stderr = expect.stringMatching(/keys that it has written stay.*if no program writes to rstore yet/);
    expect(await run(...flags)).toMatchObject({ code: 1, stderr });
  });

  test("gives no such advice before it begins to write", async () => {
    refuseRead(1);
    expect(await run()).toMatchObject({ code: 1, stderr: expect.not.stringContaining("--overwrite") });
  });

  test("gives no second advice after a difference", async () => {
    from.onWatch = async () => {
      await clientOf([to]).put("a", "mine");
      from.put("b", "1");
    };
    const { stderr } = await run("--until-revision", "3");
    expect(stderr.match(/--overwrite/g)).toHaveLength(1);
  });
});

describe("when a follower misses changes and copies all keys again", () => {
  /** Makes the changes while the import follows, and compacts them. */
  async function runWith(change: () => unknown) {
    const until = String(from.revision + 2n);
    from.onWatch = async () => {
      from.onWatch = () => {};
      await change();
      while (from.revision < BigInt(until)) from.put("a", "new");
      from.compacted = from.revision;
    };
    return run("--until-revision", until);
  }
  beforeEach(() => from.put("a", "old"));

  test("it replaces and deletes the keys that it has written", async () => {
    from.put("b", "1");
    expect(await runWith(() => from.delete("b"))).toMatchObject({ code: 0 });
    expect(await contents()).toEqual({ a: "new" });
  });

  test.each(["a", "b"])("it keeps and names a key that a program has written to rstore (%s)", async (key) => {
    const stderr = expect.stringContaining(`differ in the key "${key}"`);
    expect(await runWith(() => clientOf([to]).put(key, "mine"))).toMatchObject({ code: 1, stderr });
    expect(await contents()).toMatchObject({ [key]: "mine" });
  });

  test("it does not bring back a key that a program has deleted in rstore, and names it", async () => {
    from.put("b", "1");
    const stderr = expect.stringContaining('differ in the key "b"');
    expect(await runWith(() => clientOf([to]).delete("b"))).toMatchObject({ code: 1, stderr });
    expect(await contents()).toEqual({ a: "new" });
  });

  test("it creates the keys that etcd has got in the meantime", async () => {
    expect(await runWith(() => from.put("b", "1"))).toMatchObject({ code: 0 });
    expect(await contents()).toEqual({ a: "new", b: "1" });
  });

  test("it continues after any number of compactions", async () => {
    const until = from.revision + 24n;
    from.onWatch = () => {
      for (const key of ["a", "b"]) from.put(key, "new");
      from.compacted = from.revision;
    };
    expect(await run("--until-revision", String(until))).toMatchObject({ code: 0 });
    expect(await contents()).toEqual({ a: "new", b: "new" });
  });

  test("it deletes the keys of a lease that it has copied and that has ended in etcd", async () => {
    fakeLeases();
    from.leases.add(7n);
    from.put("lock/7", "", 7n);
    const revoke = () => {
      from.leases.delete(7n);
      from.delete("lock/7");
    };
    expect(await runWith(revoke)).toMatchObject({ code: 0 });
    expect(await contents()).toEqual({ a: "new" });
  });
});

describe("when a key changes in rstore after the copy has read it", () => {
  /** Makes the change just before rstore applies the first write of the import. */
  function runWith(change: () => Promise<unknown>) {
    to.hooks.batch = async () => {
      delete to.hooks.batch;
      await change();
    };
    return run("--delete-extra", "--overwrite");
  }

  test.each([
    ["create", "new", undefined],
    ["replace", "new", "old"],
    ["delete", undefined, "old"],
  ])("the copy does not %s the key, and the comparison names it", async (_, inEtcd, inRstore) => {
    if (inEtcd !== undefined) from.put("a", inEtcd);
    if (inRstore !== undefined) await clientOf([to]).put("a", inRstore);
    const stderr = expect.stringMatching(/0 of them written, 0 others deleted.*differ in the key "a"/s);
    expect(await runWith(() => clientOf([to]).put("a", "mine"))).toMatchObject({ code: 1, stderr });
    expect(await contents()).toEqual({ a: "mine" });
  });

  test("the copy writes a key that has ended with its lease", async () => {
    from.put("a", "new");
    await clientOf([to]).put("a", "old", { lease: 7n });
    expect(await runWith(() => clientOf([to]).delete("a"))).toMatchObject({ code: 0 });
    expect(await contents()).toEqual({ a: "new" });
  });
});

test("an import continues with the next key when rstore compacts the revision that is read", async () => {
  for (const key of ["a", "b", "c"]) {
    from.put(`app/${key}`, key === "b" ? "new" : "old");
    await clientOf([to]).put(`app/${key}`, "old");
  }
  await clientOf([to]).put("other", "1");
  const { scan } = Keyspace.prototype;
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(Keyspace.prototype, "scan").mockImplementation(async function* (this: Keyspace, options) {
    for await (const keyValue of scan.call(this, options)) {
      yield keyValue;
      throw new RstoreError("compacted", "history was compacted");
    }
  });
  const stderr = expect.stringContaining("3 keys, 1 of them written, 0 others deleted");
  expect(await run("--prefix", "app/", "--overwrite")).toMatchObject({ code: 0, stderr });
});

test("--until-revision 0 is refused, because etcd would read its newest revision", async () => {
  from.put("a", "1");
  const stderr = expect.stringContaining("Give a revision above 0");
  expect(await run("--until-revision", "0")).toMatchObject({ code: 2, stderr });
});

test("an import that ends at --until-revision says that etcd may have later writes", async () => {
  from.put("a", "1");
  from.onWatch = async () => void from.put("a", "2");
  const stdout = expect.stringMatching(
    /Next: if programs have written.*--follow instead of --until-revision/,
  );
  expect(await run("--until-revision", "3")).toMatchObject({ code: 0, stdout });
});

test("a dry run names a key that is empty without its prefix", async () => {
  from.put("app/", "1");
  const stderr = expect.stringMatching(/the key "app\/".*--dest-prefix/);
  expect(await run("--prefix", "app/", "--dest-prefix", "", "--dry-run")).toMatchObject({ code: 2, stderr });
});

test("with --dest-prefix, an extra key of rstore is not confused with the key of that name in etcd", async () => {
  from.put("app/a", "1");
  await clientOf([to]).put("app/a", "1");
  const { code, stderr } = await run("--prefix", "app/", "--dest-prefix", "");
  expect(code).toBe(2);
  expect(stderr).toContain('etcd does not have the source of the key "app/a"');
  expect(stderr).toContain("if you give a --dest-prefix that they don't use");
});

test("a dry run names values that a store with the default limit refuses", async () => {
  from.put("fits", "x".repeat(1_500_000));
  from.put("large", "x".repeat(1_600_000));
  const stderr = expect.stringMatching(/etcd has the key "large", .*--request-max-bytes/);
  expect(await run("--dry-run")).toMatchObject({ code: 0, stderr });
});

test("a write that rstore refuses is reported with the whole key", async () => {
  from.put("app/a", "1");
  to.hooks.batch = async ({ operations }) => {
    if (operations.some(({ operation }) => operation.case === "put"))
      throw new ConnectError("refused", Code.InvalidArgument);
  };
  expect((await run("--prefix", "app/")).stderr).toContain("key app/a: ");
});

test("a write that fails at an old replica is reported with the advice to check its version", async () => {
  from.put("a", "1");
  to.hooks.batch = async ({ operations }) => {
    if (operations.some(({ operation }) => operation.case === "put"))
      throw new ConnectError("not found", Code.Unimplemented);
  };
  expect((await run()).stderr).toMatch(/key a: .*\nrstore: the replicas are older than this command/);
});

test("a user who may not read all keys is told to give a prefix, unless there is one", async () => {
  from.onRange = () => {
    throw new ConnectError("etcdserver: permission denied", Code.PermissionDenied);
  };
  expect(await run()).toMatchObject({ code: 1, stderr: expect.stringContaining("--prefix") });
  const { stderr } = await run("--prefix", "app");
  expect(stderr).toContain('all keys that begin with "app"');
  expect(stderr).not.toContain("--prefix");
});

test("rstore that can't be reached ends an import, also a dry run", async () => {
  const url = await closedUrl();
  for (const flags of [[], ["--dry-run"]]) {
    const failed = await importAt(url, "--timeout", "3s", ...flags);
    expect(failed).toMatchObject({ code: 6, stderr: expect.stringContaining(url) });
  }
});

describe("when etcd compacts the revision that is read", () => {
  /** Changes etcd and compacts it before the nth read at a revision. */
  function compactBefore(read: number): void {
    let reads = 0;
    from.onRange = ({ revision }) => {
      if (revision === 0n || ++reads !== read) return;
      from.put("a", "2");
      from.compacted = from.revision;
    };
  }

  test.each([1, 2, 3])("the import continues with a newer one (read %i)", async (read) => {
    from.put("a", "1");
    compactBefore(read);
    const { code, stdout, stderr } = await run();
    expect({ code, stderr }).toMatchObject({
      code: 0,
      stderr: expect.stringContaining("has compacted revision 2"),
    });
    expect(stdout).toContain("at revision 3");
    expect(await contents()).toEqual({ a: "2" });
  });

  test("an import that never comes to its end says what to do", async () => {
    from.put("a", "1");
    from.onRange = ({ revision }) => {
      if (revision === 0n) return;
      from.put("a", "2");
      from.compacted = from.revision;
    };
    expect(await run()).toMatchObject({ code: 1, stderr: expect.stringContaining("stop the programs") });
  });
});

test("an import copies all keys again if a message of its watch is too large, as from etcd's gRPC proxy", async () => {
  from.put("a", "1");
  from.onWatch = () => {
    from.put("a", "2");
    const message = "message size 80026324 is larger than configured readMaxBytes 67108864";
    throw new ConnectError(message, Code.ResourceExhausted);
  };
  const stderr = expect.stringMatching(/comparing all keys again.*gRPC proxy/);
  expect(await run("--until-revision", "3")).toMatchObject({ code: 0, stderr });
  expect(await contents()).toEqual({ a: "2" });
});

describe("--until-revision", () => {
  test("copies exactly this revision if it has passed", async () => {
    from.put("a", "1");
    from.put("a", "2");
    const { code, stdout } = await run("--until-revision", "2");
    expect({ code, stdout }).toMatchObject({ code: 0, stdout: expect.stringContaining("at revision 2 of") });
    expect(await contents()).toEqual({ a: "1" });
  });

  test("copies no later change after a signal", async () => {
    from.put("a", "1");
    from.delete("a");
    let reads = 0;
    from.onRange = ({ revision }) => {
      if (revision > 0n && ++reads === 1) process.emit("SIGINT", "SIGINT");
    };
    expect(await run("--until-revision", "2")).toMatchObject({ code: 0 });
    expect(await contents()).toEqual({ a: "1" });
  });

  test("of a compacted revision is refused", async () => {
    from.put("a", "1");
    from.put("a", "2");
    from.compacted = 3n;
    const { code, stderr } = await run("--until-revision", "2");
    expect({ code, stderr }).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("newer --until-revision"),
    });
    expect(await contents()).toEqual({});
  });

  test("gets the changes that an old etcd sends after the answer to a progress request", async () => {
    from.isEarly = true;
    from.put("a", "1");
    let reads = 0;
    from.onRange = ({ revision }) => {
      // The first read is the check, the second one the copy.
      if (revision !== 0n && ++reads === 2) from.put("b", "2");
    };
    expect(await run("--until-revision", "3")).toMatchObject({ code: 0 });
    expect(await contents()).toEqual({ a: "1", b: "2" });
  });
});
