import { cpSync, existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { type LocalFolder, memberIds, memberNames, patienceMs } from "./local-folder.ts";
import { useLocalFolder } from "./use-local-folder.ts";

const three = ["r0", "r1", "r2"];

function memberIn(folder: LocalFolder, slot: number): string {
  return folder.resource().status.members!.find((member) => member.slot === slot)!.id;
}

describe("lost data directories", { timeout: 240_000 }, () => {
  const folder = useLocalFolder();

  /** Tries again, because a running replica may create a file while the directory is deleted. */
  function removeDir(slot: number): void {
    rmSync(folder().replicaDir(slot), { recursive: true, maxRetries: 20, retryDelay: 10 });
  }

  async function started() {
    const run = folder().up();
    await run.saw("rstore is ready: 3 members");
    await folder().client().put("kept", "here");
    return run;
  }

  async function replaced(old: readonly string[], count: number) {
    const resource = await folder().settled("replaced", (seen) => {
      const ids = memberIds(seen);
      return ids.length === 3 && ids.filter((id) => !old.includes(id)).length === count;
    });
    expect(memberNames(resource)).toEqual(three);
    expect((await folder().client().get("kept")).keyValue).toBeDefined();
  }

  it.each(["a follower", "the leader"])(
    "of %s, while it runs: the member is replaced in one joint change (B1)",
    async (who) => {
      const run = await started();
      const { leader } = folder().resource().status;
      const name = who === "the leader" ? leader! : three.find((other) => other !== leader)!;
      const old = memberIds(folder().resource());
      const id = memberIn(folder(), Number(name[1]));
      removeDir(Number(name[1]));
      await replaced(old, 1);
      expect(memberIds(folder().resource())).not.toContain(id);
      expect(run.output().match(/replace \w{16} by \w{16} \(/g)).toHaveLength(1);
      expect(run.output()).not.toMatch(/(rstore \| .*bootstrap cluster[\s\S]*){2}/);
    },
  );

  it("of a killed replica, and of a replica while the cluster is stopped", async () => {
    const run = await started();
    const old = memberIds(folder().resource());
    process.kill(folder().replicas().get(2)!, "SIGKILL");
    removeDir(2);
    await replaced(old, 1);
    const then = memberIds(folder().resource());
    expect(await run.end()).toBe(0);
    removeDir(0);
    folder().start();
    await replaced(then, 1);
  });

  it("of two of three replicas: reports the lost majority, changes nothing, and continues when they are restored (B3, E13)", async () => {
    const run = await started();
    const before = folder().resource();
    expect(await run.end()).toBe(0);
    for (const slot of [0, 2]) renameSync(folder().replicaDir(slot), join(folder().path, `aside-${slot}`));
    const second = folder().start();
    await second.saw(/the disks of 2 of 3 voters are lost, and with them the majority/);
    await eventually(
      "conditions say so",
      () => {
        const conditions = folder().resource().status.conditions ?? [];
        const is = (type: string) => conditions.find((one) => one.type === type);
        return is("Degraded")?.reason === "MajorityLost" && is("Available")?.status === "False";
      },
      { timeoutMs: patienceMs },
    );
    expect(memberIds(folder().resource())).toEqual(memberIds(before));
    expect((await folder().rstore("local", "status")).stdout).toMatch(
      /Degraded +True +MajorityLost.*rstore recover \S+replica-1 --in-place/,
    );
    expect(second.output()).not.toMatch(/bootstrap cluster|add learners|replace /);
    for (const slot of [0, 2]) {
      removeDir(slot);
      renameSync(join(folder().path, `aside-${slot}`), folder().replicaDir(slot));
    }
    await second.saw("rstore is ready: 3 members");
    expect(memberIds(folder().resource())).toEqual(memberIds(before));
    expect((await folder().client().get("kept")).keyValue).toBeDefined();
  });

  it("of two of three replicas, replaced by old copies that elect a leader: reports the member with the newer writes (B2)", async () => {
    const copyOf = (slot: number): string => join(folder().path, `copy-${slot}`);
    expect(await (await started()).end()).toBe(0);
    for (const slot of [0, 1]) cpSync(folder().replicaDir(slot), copyOf(slot), { recursive: true });
    const run = folder().start();
    await run.saw("rstore is ready: 3 members");
    await folder().client().put("newer", "here");
    // The third member has to keep running, because it remembers the starts of its peers in memory.
    run.child.kill("SIGSTOP");
    for (const slot of [0, 1]) process.kill(folder().replicas().get(slot)!, "SIGKILL");
    await eventually("both replicas have ended", () => folder().replicas().size === 1);
    for (const slot of [0, 1]) {
      removeDir(slot);
      renameSync(copyOf(slot), folder().replicaDir(slot));
    }
    run.child.kill("SIGCONT");
    await run.saw("the only copy of newer writes may be in slot 2");
    await eventually(
      "the conflict is recorded",
      () => folder().resource().status.diskConflict?.slots?.includes(2),
      {
        timeoutMs: patienceMs,
      },
    );
  });

  it("after damage to a log, the member is removed, its directory is deleted, and a new one joins (B10)", async () => {
    const run = await started();
    const old = memberIds(folder().resource());
    const { leader } = folder().resource().status;
    const slot = leader === "r1" ? 2 : 1;
    const directory = folder().replicaDir(slot);
    const claim = readFileSync(join(directory, "claim"), "utf8");
    await eventually("the log has moved to its segments", () => !existsSync(join(directory, "raft")));
    process.kill(folder().replicas().get(slot)!, "SIGKILL");
    for (const name of readdirSync(join(directory, "log"))) rmSync(join(directory, "log", name));
    await run.saw(/stays down: its log is damaged/);
    await replaced(old, 1);
    expect(readFileSync(join(folder().replicaDir(slot), "claim"), "utf8")).not.toBe(claim);
    expect(readdirSync(folder().data).filter((name) => name.startsWith("deleted-"))).toEqual([]);
  });

  it("if status.json is missing, the members are read from their disks", async () => {
    const run = await started();
    const before = folder().resource();
    expect(await run.end()).toBe(0);
    rmSync(join(folder().data, "status.json"));
    const second = folder().start();
    await second.saw("rstore is ready: 3 members");
    expect(second.output()).toContain("adopt cluster");
    expect(memberIds(folder().resource())).toEqual(memberIds(before));
  });

  it("directories of two clusters: nothing is changed", async () => {
    const run = folder().up("--replicas", "1");
    await run.saw("rstore is ready");
    expect(await run.end()).toBe(0);
    const aside = join(folder().path, "aside");
    renameSync(folder().replicaDir(0), aside);
    for (const name of ["status.json", "processes.json", "store.yaml"]) rmSync(join(folder().data, name));
    const other = folder().up("--replicas", "1");
    await other.saw("rstore is ready");
    expect(await other.end()).toBe(0);
    renameSync(aside, folder().replicaDir(1));
    const path = join(folder().data, "store.yaml");
    writeFileSync(path, readFileSync(path, "utf8").replace("replicas: 1", "replicas: 2"));
    const mixed = folder().start();
    await mixed.saw("the disks belong to different clusters");
    expect(folder().resource().status.members).toHaveLength(1);
    expect(existsSync(folder().replicaDir(1))).toBe(true);
  });
});
