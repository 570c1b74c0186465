import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { clusterId, seed } from "./testing/fixtures.ts";
import { runChild } from "./testing/run-child.ts";
import { useTestFolder } from "./testing/use-test-folder.ts";

const { at, open, opened, seeded } = useTestFolder();

describe("reset", () => {
  it("moves the data of a removed member aside and creates a new id; one old member is kept", async () => {
    await seeded(10, 5);
    mkdirSync(at("removed-00000000000000aa"));
    const old = await open();
    const { memberId } = old.identity;
    await old.markRemoved(9n);
    const fresh = await old.reset({ clusterId, memberId, removedIndex: undefined });
    opened.push(fresh);
    expect(fresh.identity.memberId).not.toBe(memberId);
    expect(fresh.identity).toMatchObject({ clusterId: undefined, incarnation: 1n, removedIndex: undefined });
    expect(fresh.log.lastIndex()).toBe(0n);
    expect(fresh.store.usage().usedBytes).toBeLessThan(100_000);
    const kept = readdirSync(at()).filter((name) => name.startsWith("removed-"));
    expect(kept).toEqual([`removed-${memberId.toString(16).padStart(16, "0")}`]);
    expect(readdirSync(at(kept[0]!)).sort()).toEqual(["raft", "store", "superblock"]);
  });

  it("keeps the user's copy of a former member's data", async () => {
    await seeded(10, 5);
    const copy = at("removed-00000000000000aa.keep");
    mkdirSync(copy);
    const old = await open();
    await old.markRemoved(9n);
    opened.push(await old.reset({ clusterId, memberId: old.identity.memberId, removedIndex: undefined }));
    expect(existsSync(copy)).toBe(true);
  });

  it("is refused for another cluster, for another member, and without a removal", async () => {
    await seeded(10, 5);
    const directory = await open();
    const { memberId } = directory.identity;
    const refused = (request: { clusterId: bigint; memberId: bigint; removedIndex: bigint | undefined }) =>
      directory.reset(request).then(
        () => "reset",
        (error: { code: string }) => error.code,
      );
    expect(await refused({ clusterId: 5n, memberId, removedIndex: 9n })).toBe("wrongCluster");
    expect(await refused({ clusterId, memberId: memberId + 1n, removedIndex: 9n })).toBe("wrongMember");
    expect(await refused({ clusterId, memberId, removedIndex: undefined })).toBe("notRemoved");
    expect(directory.log.lastIndex()).toBe(10n);
  });

  it("gives a blank disk a new id, and keeps data that was set aside before (A7)", async () => {
    await seeded(10, 5);
    const old = await open();
    const kept = `removed-${old.identity.memberId.toString(16).padStart(16, "0")}`;
    const blank = await old.reset({ clusterId, memberId: old.identity.memberId, removedIndex: 9n });
    const { memberId } = blank.identity;
    await expect(blank.reset({ clusterId, memberId, removedIndex: undefined })).rejects.toMatchObject({
      code: "notRemoved",
    });
    const fresh = await blank.reset({ clusterId, memberId, removedIndex: 12n });
    opened.push(fresh);
    expect(fresh.identity.memberId).not.toBe(memberId);
    expect(fresh.identity).toMatchObject({ clusterId: undefined, incarnation: 1n, removedIndex: undefined });
    expect(readdirSync(at()).filter((name) => name.startsWith("removed-"))).toEqual([kept]);
    expect(readdirSync(at(kept)).sort()).toEqual(["raft", "store", "superblock"]);
  });

  it("is finished at the next start if it was interrupted on a blank disk (E3)", async () => {
    for (const gone of [[], ["store"], ["store", "superblock"], ["store", "superblock", "raft"]]) {
      const path = at(`blank-${gone.length}`);
      const old = await open(path);
      const { memberId } = old.identity;
      await old.close();
      writeFileSync(join(path, "resetting"), "blank");
      for (const part of gone) rmSync(join(path, part), { recursive: true });
      const fresh = await open(path);
      expect(fresh.identity.memberId).not.toBe(memberId);
      expect(fresh.identity).toMatchObject({ clusterId: undefined, incarnation: 1n });
      expect(
        readdirSync(path)
          .filter((name) => name.startsWith("re"))
          .sort(),
      ).toEqual([]);
    }
  });

  it("is finished at the next start if it was interrupted between any two steps (E3)", async () => {
    for (const moved of [[], ["store"], ["store", "superblock"], ["store", "superblock", "raft"]]) {
      const path = at(`cut-${moved.length}`);
      const old = await open(path);
      await seed(old, 10, 5);
      const { memberId } = old.identity;
      await old.close();
      const name = memberId.toString(16).padStart(16, "0");
      writeFileSync(join(path, "resetting"), name);
      mkdirSync(join(path, `removed-${name}`));
      for (const part of moved) {
        cpSync(join(path, part), join(path, `removed-${name}`, part), { recursive: true });
        rmSync(join(path, part), { recursive: true });
      }
      const fresh = await open(path);
      expect(fresh.identity.memberId).not.toBe(memberId);
      expect(fresh.identity.incarnation).toBe(1n);
      expect(existsSync(join(path, `removed-${name}`, "raft", "data.mdb"))).toBe(true);
      expect(existsSync(join(path, "resetting"))).toBe(false);
    }
  });

  it("survives a kill at each of its steps", async () => {
    let kills = 0;
    for (const step of [
      "reset: marked",
      "reset: store",
      "reset: superblock",
      "reset: raft",
      "reset: moved",
    ]) {
      const path = at(step.replace(/\W+/g, "-"));
      const old = await open(path);
      await seed(old, 10, 5);
      const { memberId } = old.identity;
      await old.close();
      const { signal } = await runChild({ do: "reset", path, killAt: step });
      expect(signal).toBe("SIGKILL");
      kills++;
      const fresh = await open(path);
      expect(fresh.identity.memberId).not.toBe(memberId);
      expect(fresh.log.lastIndex()).toBe(0n);
    }
    expect(kills).toBe(5);
  });
});
