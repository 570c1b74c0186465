import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { systemFiles } from "./system/system-files.ts";
import { useTestFolder } from "./testing/use-test-folder.ts";

const { at, open } = useTestFolder();

function create(path: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, "");
}

it.each(["log", "log/app.log", "snapshots/first.backup", "incoming/mail", "raft/raft.db", "store/orders"])(
  "the first start refuses a directory with %s, and leaves that file",
  async (name) => {
    create(at("data", name));
    await expect(open(at("data"))).rejects.toThrow(`${name} is not a file of rstore`);
    expect(existsSync(at("data", name))).toBe(true);
  },
);

it("the first start accepts hidden files and lost+found in store/", async () => {
  create(at("data", "store/.keep"));
  mkdirSync(at("data", "store/lost+found"));
  await expect(open(at("data"))).resolves.toBeDefined();
});

it("the error for a log/ that is a mount point says so", async () => {
  mkdirSync(at("data", "log"), { recursive: true });
  const busy = Object.assign(new Error("resource busy or locked"), { code: "EBUSY" });
  const remove = vi.spyOn(systemFiles, "remove").mockRejectedValue(busy);
  onTestFinished(() => remove.mockRestore());
  await expect(open(at("data"))).rejects.toThrow("none of them may be a mount point");
});

it("a later start removes only the replica's own snapshots", async () => {
  await (await open(at("data"))).close();
  create(at("data", "snapshots/first.backup"));
  create(at("data", "snapshots/0123456789abcdef/data.mdb"));
  await open(at("data"));
  expect(readdirSync(at("data", "snapshots"))).toEqual(["first.backup"]);
});
