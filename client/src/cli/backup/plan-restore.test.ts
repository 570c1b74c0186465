import { describe, expect, it } from "vitest";
import { findRevision } from "./find-revision.ts";
import { neededBy } from "./needed-by.ts";
import { keptSince, outdated } from "./outdated.ts";
import { newestChains, planRestore } from "./plan-restore.ts";
import { type BackupEntry, entryFromName, nameOf } from "./targets/backup-name.ts";
import { FolderTarget } from "./targets/folder-target.ts";

/** `10` is a full copy at revision 10, `10-20` has the changes after revision 10 up to 20. Made at that many minutes. */
function entry(text: string, clusterId = "00000000000000c1"): BackupEntry {
  const [first, second] = text.split("-").map(Number);
  const revision = second ?? first!;
  const made = {
    clusterId,
    afterRevision: second === undefined ? 0 : first!,
    revision,
    timeMs: revision * 60_000,
  };
  return { ...made, name: nameOf(made), bytes: 1 };
}

const texts = (entries: readonly BackupEntry[]): string[] =>
  entries.map(({ afterRevision, revision }) =>
    afterRevision === 0 ? `${revision}` : `${afterRevision}-${revision}`,
  );

function plan(backups: string, revision?: number): string {
  const { files, revision: reached } = planRestore(
    backups.split(" ").map((text) => entry(text)),
    "/b",
    { revision },
  );
  return `${texts(files).join(" ")} -> ${reached}`;
}

function revisionAt(entries: readonly BackupEntry[], minute: number) {
  const goal = { clusterId: undefined, timeMs: minute * 60_000, key: undefined };
  return findRevision(new FolderTarget("/b"), entries, goal);
}

describe("the plan of a restore", () => {
  it.each([
    ["10", undefined, "10 -> 10"],
    ["10 10-20 20-30", undefined, "10 10-20 20-30 -> 30"],
    ["10 10-20 20-30 30", undefined, "30 -> 30"],
    ["10 10-20 20-30", 25, "10 10-20 20-30 -> 25"],
    ["10 10-20 20-30", 20, "10 10-20 -> 20"],
    ["10 10-15 10-20 15-30", undefined, "10 10-20 15-30 -> 30"],
    ["10 20 20-30", 12, undefined],
    ["10 20-30", undefined, "10 -> 10"],
  ])("with %s to revision %s is %s", (backups, revision, expected) => {
    if (expected === undefined)
      expect(() => plan(backups, revision)).toThrow("revision 12 can't be restored");
    else expect(plan(backups, revision)).toBe(expected);
  });

  it("names what is missing", () => {
    const gapOf = (backups: string) =>
      planRestore(
        backups.split(" ").map((text) => entry(text)),
        "/b",
      ).gap;
    expect(gapOf("10 10-15 20-30")).toBe("the changes between 15 and 20 are missing");
    expect(gapOf("10 20-30 40 40-50")).toBeUndefined();
    expect(() => plan("10 20-30", 25)).toThrow(
      "/b leads up to revision 10, and the changes between 10 and 20 are missing: revision 25 can't be restored",
    );
    expect(() => plan("10", 25)).toThrow("/b leads up to revision 10, and nothing after it");
    expect(() => plan("10", 5)).toThrow(
      "the oldest full copy in /b is of revision 10 (1970-01-01T00:10:00.000Z)",
    );
    expect(() => plan("10-20")).toThrow("/b has only increments: the full copy before them is missing");
    expect(() => planRestore([entry("10-20")], "/b/x.backup")).toThrow(
      "is an increment, which needs the backups before it: give the folder",
    );
    expect(() => planRestore([], "/b")).toThrow("/b has no backup");
  });

  it.each(["10 20", "10 20 30 30-40"])(
    "with %s names the full copy after a revision that it lacks",
    (backups) => {
      expect(() => plan(backups, 12)).toThrow(
        "/b leads up to revision 10, and the changes between 10 and 20 are missing: revision 12 can't be restored. The next full copy is of revision 20 (1970-01-01T00:20:00.000Z)",
      );
    },
  );

  it("lists the clusters that have backups if the given cluster has none", () => {
    expect(() => planRestore([entry("10")], "/b", { clusterId: "c1" })).toThrow(
      "/b has no backup of cluster c1. It has backups of:\n  00000000000000c1, last at",
    );
  });

  it.each(["s3://b/prod/one.backup", "s3://b/snapshot.db"])("says that %s is taken for a prefix", (place) => {
    expect(() => planRestore([], place)).toThrow(`there is no backup below the prefix ${place}/`);
  });

  it("ends with the newest backup of its revision, whose users and roles count", () => {
    const later = { ...entry("20-20"), name: "later", timeMs: 21 * 60_000 };
    const newest = { ...entry("20-20"), name: "newest", timeMs: 22 * 60_000 };
    for (const first of ["20", "10 10-20"]) {
      const entries = [...first.split(" ").map((text) => entry(text)), newest, later];
      expect(planRestore(entries, "/b").files.at(-1)).toBe(newest);
      expect(planRestore(entries, "/b", { revision: 20 }).files.at(-1)).toBe(newest);
      expect(newestChains(entries, "/b").map((files) => files.at(-1)!)).toEqual([newest]);
    }
  });

  it("to a time has the users and roles of that time, also if the keys have not changed since", () => {
    const at = (text: string, minute: number) => ({
      ...entry(text),
      name: `${minute}`,
      timeMs: minute * 60_000,
    });
    const entries = [
      at("10", 10),
      at("10-20", 20),
      at("20-20", 21),
      at("20-20", 22),
      at("20", 23),
      at("20-20", 24),
    ];
    const lastAt = (minute: number) =>
      planRestore(entries, "/b", { revision: 20, timeMs: minute * 60_000 }).files.at(-1)!.name;
    expect([15, 20, 21, 22, 23, 30].map(lastAt)).toEqual(["20", "20", "21", "22", "23", "24"]);
  });

  it("is made from the increments of months", async () => {
    const entries = [entry("1")];
    for (let at = 1; at < 200_000; at++) entries.push(entry(`${at}-${at + 1}`));
    expect(planRestore(entries, "/b").files).toHaveLength(entries.length);
    expect(await revisionAt(entries, 200_000)).toEqual({ revision: 200_000, endsMs: undefined });
  });

  it("to a time tells when the backups before it end", async () => {
    const entries = ["10", "10-20", "30"].map((text) => entry(text));
    expect(await revisionAt(entries, 25)).toEqual({ revision: 20, endsMs: 20 * 60_000 });
    expect(await revisionAt(entries, 40)).toEqual({ revision: 30, endsMs: 30 * 60_000 });
    await expect(revisionAt(entries, 9)).rejects.toThrow("its first backup is of 1970-01-01T00:10:00.000Z");
  });

  it("can be continued for each cluster that has a full copy", () => {
    const others = [entry("30", "00000000000000c2"), entry("30-40", "00000000000000c3")];
    const entries = [entry("10"), entry("10-20"), ...others];
    expect(texts(newestChains(entries, "/b").map((files) => files.at(-1)!))).toEqual(["30", "10-20"]);
    expect(newestChains([], "/b")).toEqual([]);
  });

  it("never mixes clusters", () => {
    const entries = [entry("10"), entry("10-20", "00000000000000c2"), entry("15", "00000000000000c2")];
    expect(texts(planRestore(entries, "/b").files)).toEqual(["15", "10-20"]);
    expect(texts(planRestore(entries, "/b", { clusterId: "00000000000000c1" }).files)).toEqual(["10"]);
  });
});

describe("backups that are no longer needed", () => {
  const isUsable = async (): Promise<boolean> => true;
  const chosen = async (backups: string, sinceMinute: number): Promise<string> => {
    const entries = backups.split(" ").map((text) => entry(text));
    return texts(await outdated(entries, sinceMinute * 60_000, isUsable)).join(" ");
  };

  it("are those before the newest full copy that the duration needs", async () => {
    expect(await chosen("10 10-20 20-30 30 30-40", 35)).toBe("10 10-20 20-30");
    expect(await chosen("10 10-20 20-30 30 30-40", 25)).toBe("");
    expect(await chosen("10 20 30", 20)).toBe("10");
  });

  it("never include what later ones need, although a clock was wrong", async () => {
    const at = (text: string, minute: number) => ({ ...entry(text), timeMs: minute * 60_000 });
    const [first, increment, second] = [at("10", 10), at("10-20", 20), at("30", 1)];
    expect(await outdated([first, increment, second], 15 * 60_000, isUsable)).toEqual([]);
    expect(await outdated([first, increment, second], 25 * 60_000, isUsable)).toEqual([first, increment]);
  });

  it("never include the newest users and roles of a store whose keys don't change", async () => {
    const [first, second] = [entry("10"), { ...entry("10"), timeMs: 11 * 60_000 }];
    const increment = { ...entry("10-10"), timeMs: 12 * 60_000 };
    expect(await outdated([increment, first, second], 1000 * 60_000, isUsable)).toEqual([first]);
  });

  it("are counted back from the newest one, although a clock has gone forward or backups have stopped", () => {
    const entries = ["10", "10-20", "20"].map((text) => entry(text));
    const since = (nowMinute: number) => keptSince(entries, 5 * 60_000, nowMinute * 60_000) / 60_000;
    expect([since(18), since(20), since(500_000)]).toEqual([13, 15, 15]);
  });

  it("never include the last full copy", async () => {
    expect(await chosen("10", 1000)).toBe("");
    expect(await chosen("10 10-20", 1000)).toBe("");
  });
});

it.each([
  ["10 10-20 20-30", "10", "10-20"],
  ["10 10-20 20-30", "10-20", "20-30"],
  ["10 10-20 20-30", "20-30", undefined],
  ["10 10-20 20-30", "10 10-20 20-30", undefined],
  ["10 10-20 15-30", "10-20", "15-30"],
  ["10 10-15 10-20 15-30", "10-15", undefined],
  ["10 10-20 20 20-30", "10 10-20", undefined],
  ["10 20 20-30", "10", undefined],
])("of %s, without %s, %s can't be restored", (backups, names, expected) => {
  const entries = backups.split(" ").map((text) => entry(text));
  const chosen = entries.filter((one) => names.split(" ").includes(texts([one])[0]!));
  const found = neededBy(entries, chosen);
  expect(found && texts([found])[0]).toBe(expected);
});

it("the name of a backup has everything but its size", () => {
  const full = entry("10");
  expect(full.name).toBe("00000000000000c1-0000000000000010-full-19700101T001000.000Z.backup");
  expect(entryFromName(full.name, 1)).toEqual(full);
  expect(entryFromName(entry("10-20").name, 1)).toEqual(entry("10-20"));
  expect(entryFromName("notes.backup", 1)).toBeUndefined();
  expect(entryFromName(`.unfinished-1-${full.name}`, 1)).toBeUndefined();
});
